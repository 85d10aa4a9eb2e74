"""A split without a quorum stays readable, in the status line and in the message log."""

import asyncio

import pytest

from paxos_engine import ClusterConfig, Ladder
from tests.tui.driving import open_console, painted

UNREACHED = "A3 failed. 4 of 5 acceptors are up, but no leader reaches 3."


async def split(console):
    """Cut the primary, A1 and A2 off, and wait for a second primary."""
    await console.submit("set x 1")
    await console.wait_for_answers(1)
    await console.press("x")
    await console.until(lambda: len(console.view.primaries) == 2)


@pytest.mark.parametrize(
    ("keys", "status"),
    [
        ("3", UNREACHED),
        ("1", "A1 failed. 4 of 5 acceptors are up, 3 needed."),
        ("345", "A5 failed. 2 of 5 acceptors are up, 3 needed."),
        ("3h4", "A4 failed. 3 of 5 acceptors are up, 3 needed."),
    ],
    ids=["unreached", "reached", "too few", "just healed"],
)
async def test_the_status_says_if_no_leader_reaches_enough_acceptors(keys, status):
    async with open_console((80, 24), ClusterConfig(seed=1)) as console:
        await split(console)
        await console.send(keys)
        await console.wait_for_text(status)


async def test_only_a_leader_that_is_up_counts():
    async with open_console((80, 24), ClusterConfig(seed=1)) as console:
        await split(console)
        console.cluster.fail("L1")
        await console.press("1")
        await console.wait_for_text("4 of 5 acceptors are up, but no leader reaches 3.")
        console.cluster.fail("L2")
        await console.press("1")
        await console.wait_for_text("5 of 5 acceptors are up, 3 needed.")


async def test_the_status_knows_the_split_of_another_console(monkeypatch):
    async with open_console((80, 24), ClusterConfig(seed=1)) as console:
        await split(console)
        monkeypatch.setattr(type(console.app.viewer.home), "has_foreign_faults", True)
        monkeypatch.setattr(console.cluster._parts, "faults", type(console.cluster.faults)())
        await console.press("3")
        await console.wait_for_text(UNREACHED)


@pytest.mark.parametrize(("mode", "kind"), [("multi", "accept"), ("classic", "prepare")])
async def test_each_of_two_primaries_keeps_its_retries_in_one_row(mode, kind):
    async with open_console((80, 24), ClusterConfig(seed=1, mode=mode)) as console:
        reader = console.cluster.trace.reader(limit=1_000_000)
        await split(console)
        await console.press("3")
        await console.submit("set y 2")
        await asyncio.sleep(6)
        ladder = Ladder()
        ladder.apply_all(reader.drain(1_000_000))
        retries = [row.node for row in ladder.rows if row.again and row.what == kind]
        assert sorted(retries) == ["L1", "L2"]
        assert not [row for row in ladder.rows if row.what == "arrival"]
        assert painted(console).count(f"{kind} again") == 2
