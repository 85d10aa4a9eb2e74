"""Every key that acts on a cluster, tested on a real one; each test is one console session."""

import shutil
from inspect import signature
from pathlib import Path

import pytest
from rich.cells import cell_len

from paxos_engine import ClusterConfig
from paxos_tui.console.actions import ACTIONS
from paxos_tui.console.handlers import submit as submit_module
from paxos_tui.console.screens.help import HelpScreen
from tests.runtime.driving import new_cluster
from tests.tui.driving import FAST_FAILOVER, new_console, open_console

LARGE = "漢" * 19_000
"""A value that nearly fills a datagram."""

HARMFUL = ("[/", "[type=x, v={'a[0]'}]", "\x1b[2J", "\u202eabc", "hello [red]", "   ", LARGE)

LEFT = {"A": "4 of 5 acceptors are up, 3 needed.", "L": "1 of 2 leaders are up."}


def test_each_action_has_a_handler_that_accepts_its_arguments() -> None:
    with new_cluster(ClusterConfig()) as cluster:
        parts = new_console(cluster).handlers.usual
    for action in ACTIONS:
        part, _, method = action.name.partition(".")
        signature(getattr(parts[part](), method)).bind(*action.args)


async def test_a_submitted_value_is_chosen_reported_and_shown() -> None:
    async with open_console() as console:
        await console.submit("")
        await console.wait_for_status("Nothing was submitted")
        assert not console.view.pending
        for count, (text, result) in enumerate(
            (("set a 3", "ok"), ("get a", "3"), ("cas a 7 7", "error: a is 3, not 7")), 1
        ):
            await console.submit(text)
            await console.wait_for_status(f"{text} -> {result}, in #")
            await console.wait_for_answers(count)
        assert console.top().endswith(" SAFE ")
        await console.until(lambda: len(console.values("L1")) == 3)  # L2 may have answered
        state = console.cluster.applied("L1")[1]
        await console.until(lambda: state in "".join(console.rows("state")))
        for value in HARMFUL:
            if value.strip():
                console.app.submit._submit(value)
            else:  # blanks cannot be typed as a value, but a program can submit them
                console.cluster.submit(value)
        await console.wait_for_answers(3 + len(HARMFUL))
        await console.until(lambda: console.values()[3:] == list(HARMFUL))
        # The node pane shows L1, which may learn after L2 has answered, and after the last frame.
        await console.until(lambda: console.view.nodes["L1"].applied_up_to == 11)
        await console.next_frame()
        await console.press("tab", "up", "enter")  # they came so fast that they form a stretch
        assert console.pane("instances").row_count() == 1 + 11
        for name in ("instances", "node", "log"):
            rows = console.rows(name, 120)
            assert all(cell_len(row) <= 120 and row.isprintable() for row in rows), name
            assert any("漢…" in row or "漢 …" in row for row in rows), name
        assert "␣␣␣" in console.rows("instances")[1]
        await console.wait_for_status("漢…")
        assert cell_len(console.last_message()) < 120
        assert console.screen().replace("\n", "").isprintable()


async def test_keys_break_nodes_and_bring_them_back() -> None:
    async with open_console() as console:
        for action in (action for action in ACTIONS if action.name == "nodes.toggle"):
            (node,) = action.args
            await console.press(action.keys)
            if node not in console.cluster.nodes:
                await console.wait_for_status(f"There is no {node} in this cluster.")
                continue
            await console.wait_for_status(f"{node} failed. {LEFT[node[0]]}")
            await console.wait_for_node(node, "failed")
            await console.press(action.keys)
            await console.wait_for_status(f"{node} recovers.")
            await console.wait_for_node(node, "up")
        await console.press("n", "n", "f")
        await console.wait_for_node("A1", "failed")
        await console.press("v")
        await console.wait_for_status("A1 is down (failed), so it cannot be paused.")
        await console.press("r")
        await console.wait_for_status("Every node is up again.")
        await console.wait_for_node("A1", "up")
        await console.press("N")
        for key, kind, head in (("C", "crash", "CRASHED"), ("K", "power cut", "DOWN")):
            await console.press(key)
            await console.wait_for_question("L2? It loses ")
            await console.press("enter")
            await console.wait_for_node("L2", "crashed")
            assert console.view.nodes["L2"].status_reason == kind
            await console.wait_for_text(head)
            await console.press("f")
            await console.wait_for_node("L2", "up")
        await console.press("v")
        await console.wait_for_node("L2", "paused")
        await console.wait_for_text("PAUSED")
        await console.press("v")
        await console.wait_for_node("L2", "up")


async def test_the_last_copy_of_the_history_is_not_wiped() -> None:
    async with open_console() as console:
        cluster = console.cluster
        console.app.main.select_node("L2")
        await console.press("D")
        await console.wait_for_question("Type yes to wipe L2.")
        cluster.crash("L1")
        cluster.write_off("L1")
        answer = cluster.submit("x")
        await console.until(answer.done)
        cluster.crash("A1", "wipe")
        await console.until(cluster.new_disk("A1").done)
        await console.type("yes")
        await console.wait_for_status("Not wiped: L2 has the only copy of the history up to #2.")
        await console.press("D")
        assert console.app.screen is console.app.main, "it does not even ask"
        assert cluster.status("L2") == "up"


@pytest.mark.slow
async def test_a_wiped_node_stays_down_until_it_gets_a_new_disk() -> None:
    async with open_console() as console:
        for node, did in (("A3", "voted"), ("L1", "prepared")):
            console.app.main.select_node(node)
            await console.press("D")
            await console.wait_for_question(f"Type yes to wipe {node}.")
            assert f"may have {did}" in console.question_text()
            await console.type("no")
            await console.wait_for_status(f"{node} was not wiped")
            assert console.cluster.status(node) == "up"
            await console.press("D")
            await console.type("yes")
            await console.wait_for_status(f"{node} is wiped. D gives it a new disk")
            await console.wait_for_node(node, "crashed")
            await console.wait_for_text("WIPED")
            await console.wait_for_text("D new disk")
            await console.press("f")
            await console.wait_for_status(f"{node} is wiped. Select it and press D")
        await console.press("5", "r")
        await console.wait_for_status("A3 are wiped. Select each and press D")
        assert not console.cluster.is_failed("A5")
        for node in ("L1", "A3"):
            console.app.main.select_node(node)
            await console.press("D")
            await console.wait_for_status(f"{node} got a new disk")
        await console.until(lambda: all(n.takes_part for n in console.view.nodes.values()))


@pytest.mark.slow
async def test_a_node_whose_log_is_missing_is_offered_a_new_disk(tmp_path: Path) -> None:
    config = ClusterConfig(**FAST_FAILOVER, data_dir=tmp_path)
    with new_cluster(config):
        pass
    shutil.rmtree(tmp_path / "A2")
    async with open_console(config=config) as console:
        await console.wait_for_node("A2", "broken")
        console.app.main.select_node("A2")
        await console.wait_for_text("D new disk")
        await console.press("r")
        await console.wait_for_status("A2 is broken. Select it and press D")
        await console.press("D")
        await console.until(lambda: console.view.nodes["A2"].takes_part)


@pytest.mark.slow
async def test_without_a_quorum_commands_wait_and_say_why_or_are_given_up(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(submit_module, "MAX_PENDING", 50)
    async with open_console(size=(80, 24)) as console:
        submit = console.app.submit
        await console.press("u")
        await console.wait_for_status("No command is waiting.")
        await console.press("1", "2", "3")  # a refusal does not hide what the next key does
        await console.wait_for_status("A3 failed. 2 of 5 acceptors are up, 3 needed.")
        await console.submit("x" * 500)
        await console.wait_for_text("s: 2 of 5 acceptors up, 3 needed.")
        assert "xxx…' has waited " in console.status()
        await console.press("u")
        await console.wait_for_status("xxx…: the outcome is unknown. It may or may not be chosen.")
        await console.wait_for_text("The outcome of 1 command is unknown.")
        assert (console.cluster.agreed, console.view.answered) == (0, 0)

        await console.press("b")  # a burst waits for answers, and is given up with the rest
        await console.type(" 1000000 ")
        await console.wait_for_text("burst: 999950 to go")
        await console.press("question_mark")  # and keys are answered meanwhile
        await console.until(lambda: isinstance(console.app.screen, HelpScreen))
        await console.close()
        await console.press("u")
        await console.wait_for_status("Stopped waiting. The outcome is unknown")
        await console.until(lambda: not console.cluster.unanswered)
        assert not submit.notes()

        await console.resize(220, 24)  # the note on the load gives way to all this trouble
        await console.press("W")  # a workload is held back, and nothing of it is made up later
        await console.type("1000")
        await console.wait_for_text("load 1000/s, held back")
        await console.until(lambda: console.cluster.unanswered == 50)
        assert submit._workload_count == 50
        await console.press("w", "3")
        await console.wait_for_answers(50)
        assert submit._workload_count == 50
        await console.press("w")
        await console.until(lambda: submit._workload_count > 50)
        await console.press("w", "b")
        await console.type("200")
        await console.wait_for_answers(submit._workload_count + 200)
        values = console.values()
        assert len(values) == len(set(values)), "no value comes twice"


@pytest.mark.slow
async def test_the_history_stays_one_whatever_is_done_to_the_network() -> None:
    async with open_console() as console:
        faults = console.cluster.faults
        await console.press("a")
        await console.wait_for_text(" ADVERSARY ON ")
        seen = [faults.profile]
        for key in ("a", "A", "A", "A", "A"):
            await console.press(key)
            seen.append(faults.profile)
        assert seen == ["hostile", "calm", "jittery", "lossy", "hostile", "calm"]
        await console.press("d")
        await console.wait_for_text(" DISKS SLOW ")
        await console.press("d")
        assert faults.disk_delay == 0.0

        await console.press("X")
        for wrong, reason in (
            ("L1,A1 | L2,Z9", "There is no Z9 in this cluster."),
            ("L1 | L1", "L1 is in two groups."),
            ("L1 |", "A group is empty."),
        ):
            await console.type(wrong)
            await console.wait_for_question(reason)
            assert not faults.is_partitioned
        await console.type("L1 A1 | L2,A2")
        await console.wait_for_text(" SPLIT: L1, L2, A1 and A2 cut off ")
        assert faults.to_dict()["groups"] == [["A1", "L1"], ["A2", "L2"], ["A3", "A4", "A5"]]
        await console.press("h")
        assert not faults.is_partitioned
        await console.press("h")
        await console.wait_for_status("There is no partition.")

        await console.until(lambda: len(console.view.primaries) == 1)
        (first,) = console.view.primaries
        await console.press("x")
        await console.wait_for_text("L1 and L2 believe that they are primary.")
        await console.submit("one history")
        await console.wait_for_answers(1)
        await console.press("h")
        await console.until(lambda: console.view.primaries not in ([first], []))
        await console.until(lambda: len(console.view.primaries) == 1)

        await console.press("p")
        (failed,) = filter(console.cluster.is_failed, console.cluster.leaders)
        (other,) = {*console.cluster.leaders} - {failed}
        await console.wait_for_text(f"{other}★")
        assert f"{failed}★" not in console.screen()
        await console.until(lambda: "p PRIMARY" in console.app.main.footer.text)
        await console.press("p")
        await console.wait_for_node(failed, "up")
        await console.until(lambda: "p primary" in console.app.main.footer.text)
        await console.until(lambda: console.values("L1") == console.values("L2") == ["one history"])

        await console.press("up", "up")
        await console.wait_for_text(" s AGO ")
        await console.press("1")
        await console.wait_for_status("A1 failed.")
        assert console.app.timeline.is_now, "what a key does has to be seen"


@pytest.mark.slow
async def test_g_fills_a_gap_now_and_the_cluster_runs_on_while_time_stands_still() -> None:
    config = ClusterConfig(gap_fill_after=3600, past_bytes=1 << 24, **FAST_FAILOVER)
    async with open_console(config=config) as console:
        await console.press("g")
        await console.wait_for_status("There is no gap.")
        await console.submit("before")
        await console.wait_for_answers(1)
        primary = console.view.primaries[0]
        other = next(name for name in console.cluster.leaders if name != primary)
        for acceptor in console.cluster.acceptors:  # votes for the next one are lost to one leader
            console.cluster.faults.cut(acceptor, other)
        console.cluster.faults.cut(primary, other)
        await console.submit("missed")
        await console.wait_for_answers(2)
        console.cluster.faults.heal()

        await console.press("space")
        await console.wait_for_text(" s AGO ")
        await console.until(console.cluster.submit("known").done)
        assert (console.view.answered, console.app.timeline.is_now) == (2, False)
        await console.press("end")
        await console.wait_for_answers(3)
        await console.press("g")
        await console.until(lambda: console.cluster.applied(other)[0] == 4)
        await console.until(lambda: not console.view.open_gaps)
        await console.press("q")
        await console.until(lambda: not console.app.is_running)
    assert console.cluster.submit("late").done()


@pytest.mark.slow
async def test_the_gap_key_stops_at_the_open_gap_and_says_how_to_step_on() -> None:
    async with open_console((80, 24)) as console:
        app = console.app
        await console.press("g")
        await console.wait_for_status("press G")
        await console.press("w", "G")
        assert "w LOAD" in app.main.footer.text
        await console.wait_for_status("is open: the primary was cut off")
        await console.why("enter")
        await console.wait_for_status("Press escape, then down")
        await console.press("escape")
        await console.wait_for_status("heartbeats are missed. Press down to step on.")
        assert console.view.open_gaps
        assert not app.timeline.follows
        while "is open" in console.status():
            await console.press("down")
        await console.wait_for_status("is filled with a no-op.")
        await console.why("enter")
        await console.press("end", "w")
        assert not app.main.is_explaining
        assert "Gap" not in app.dialogs.status_message.text
        await console.wait_for_text("G makes one")
        assert "w load" in app.main.footer.text
        app.action_do("network.make_gap", "found")
        await console.wait_for_status("is open:")
        while "is open" in console.status():
            await console.press("down")
        await console.wait_for_status("is filled with X.")
        await console.press("1", "2", "3", "G")
        await console.wait_for_status("A gap needs a quorum of acceptors: 2 up, 3 needed.")


@pytest.mark.slow
async def test_quitting_while_a_gap_is_made_leaves_no_fault_behind() -> None:
    async with open_console() as console:
        await console.press("G")
        await console.until(lambda: console.cluster.is_failed("L2"))
        await console.press("q")
    assert (console.app.return_code, console.cluster.failures) == (0, ())
    assert not console.cluster.faults.is_partitioned
    assert not console.cluster.is_failed("L2")
