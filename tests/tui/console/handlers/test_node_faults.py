"""Node faults injected by keys: no command is lost, and a lost leader can be written off."""

import asyncio
from pathlib import Path

import pytest

from paxos_engine import ClusterConfig
from paxos_tui.console.screens.prompt import ConfirmScreen
from tests.runtime.driving import new_cluster
from tests.tui.driving import FAST_FAILOVER, TIMEOUT, open_console


@pytest.mark.slow
async def test_the_console_says_why_a_node_has_stopped_by_itself(tmp_path: Path) -> None:
    config = ClusterConfig(data_dir=tmp_path / "data", **FAST_FAILOVER)
    async with open_console(config=config, size=(80, 24)) as console:
        away = (tmp_path / "data/A2").rename(tmp_path / "away")
        await console.wait_for_text("A2 waits: its log is out of reach")
        next(away.glob("log-*")).unlink()
        await console.wait_for_text("A2 is broken: disk: its log was deleted")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("keys", "step"),
    [
        pytest.param(("K", "enter"), 3, id="power cut of every third"),
        pytest.param(("K", "enter"), 1, id="power cut", marks=pytest.mark.soak),
        pytest.param(("C", "enter"), 1, id="crash", marks=pytest.mark.soak),
        pytest.param(("f",), 1, id="fail", marks=pytest.mark.soak),
    ],
)
async def test_breaking_the_nodes_of_a_durable_cluster_under_load_loses_nothing(
    tmp_path: Path, keys: tuple[str, ...], step: int
) -> None:
    config = ClusterConfig(data_dir=tmp_path / "data", **FAST_FAILOVER)
    async with open_console(config=config) as console:
        await console.press("w")
        await console.until(lambda: console.view.answered >= 10)
        for node in console.cluster.nodes[::step]:
            console.app.main.select_node(node)
            await console.press(*keys)
            await console.until(lambda node=node: console.view.nodes[node].status != "up")
            await console.press("f")
            await console.wait_for_node(node, "up")
        await console.press("w")
        submitted = console.app.submit._workload_count
        await console.until(lambda: console.view.answered == submitted)
        await console.until(lambda: len({console.cluster.applied(n) for n in ("L1", "L2")}) == 1)
        history = [value for _, value in console.cluster.history("L1") if value is not None]
        assert sorted(set(history)) == sorted(f"work-{n}" for n in range(1, submitted + 1))
        assert console.cluster.violation is None
        assert console.view.unknown == 0
    with new_cluster(config) as again:  # and what the console has left on disk is all of it
        assert again.applied("L1")[0] >= submitted
        assert again.submit("after").result(TIMEOUT).instance > submitted


@pytest.mark.slow
async def test_capital_f_writes_off_a_leader_for_which_the_logs_wait_and_f_brings_it_back() -> None:
    config = ClusterConfig(**FAST_FAILOVER, snapshot_every=20, retain=100)
    async with open_console(config=config) as console:
        console.app.main.select_node("L1")
        await console.press("F")
        await console.wait_for_status("L1 is up")
        await console.press("f", "b")
        await console.type("500")  # more than the logs and the window of the client together
        await console.wait_for_text(
            "the logs are full, and wait for L1: bring it back, or write it off."
        )
        await console.press("F")
        await console.until(lambda: isinstance(console.app.screen, ConfirmScreen))
        await console.press("enter")
        await console.wait_for_answers(500)
        assert console.view.written_off == ("L1",)
        await console.wait_for_status(
            "L1 is written off. Nothing waits for its snapshots any more."
        )
        await console.wait_for_text("L1 is written off. ")
        assert "logs" not in console.status()
        await console.press("F")
        await console.wait_for_status("L1 is already written off")
        await console.press("f")
        await console.until(lambda: console.view.nodes["L1"].applied_up_to >= 500)
        assert console.view.written_off == ()


@pytest.mark.slow
async def test_no_key_for_the_selected_node_fails_on_a_client() -> None:
    async with open_console() as console:
        await console.submit("x")
        console.app.main.select_node("C1")  # as a click on its column does
        for key in "fCKDFv":
            await console.press("r", key)
            await console.wait_for_status("C1 is a client. Select a leader or an acceptor.")


@pytest.mark.slow
@pytest.mark.parametrize("key", "CK")
async def test_under_load_the_question_before_a_crash_stands_still(key: str) -> None:
    async with open_console(size=(80, 24)) as console:
        await console.press("w", key)
        await console.wait_for_question("L1? It loses its memory")
        question = console.question_text()
        console.cluster.faults.set_disk_delay(0.5)
        for _ in range(15):
            await asyncio.sleep(0.1)
            assert console.question_text() == question


@pytest.mark.slow
async def test_without_load_the_question_lists_what_is_not_on_disk() -> None:
    async with open_console() as console:
        console.cluster.faults.set_disk_delay(5)
        console.app.main.select_node("A1")
        await console.submit("x")
        await console.press("K")
        await console.wait_for_question("1 accepted value not yet on disk")


@pytest.mark.slow
@pytest.mark.parametrize(("node", "key"), [("L2", "C"), ("L1", "K"), ("A1", "C"), ("A1", "K")])
async def test_capital_d_offers_to_wipe_a_crashed_node(tmp_path: Path, node: str, key: str) -> None:
    config = ClusterConfig(data_dir=tmp_path / "data", **FAST_FAILOVER)
    async with open_console(config=config) as console:
        await console.submit("x")
        await console.wait_for_answers(1)
        console.app.main.select_node(node)
        await console.press(key, "enter", "D")
        await console.wait_for_question(f"Type yes to wipe {node}. It loses its disk: ")
        await console.type("yes")
        await console.wait_for_text("WIPED")
        await console.press("D")
        await console.until(lambda: console.view.nodes[node].admitted)
        assert console.cluster.violation is None
