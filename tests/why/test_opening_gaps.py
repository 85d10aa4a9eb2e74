"""Enter on a gap says how a leader has fetched what it missed."""

import pytest
from msgspec.structs import replace

from paxos_engine import Command
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.view.gap_ranges import GapRange
from paxos_engine.why.opening.gaps import open_with_gap
from tests.tui.driving import open_console
from tests.why.handwritten import evidence_of, trace


def learned(instance: int, source: str = "catch-up") -> ev.Learned:
    value = Command("C1", instance, "x")
    return ev.Learned(instance, ProposalNumber(1, 2), value, source, peer="L2")


def opening(events: list[ev.Event], last: int, count: int, outcome: str) -> list[tuple]:
    """Return each sentence about gaps of L1 from #2 on, with the events that it cites."""
    entries = trace(*(("L1", event) for event in events))
    gap = GapRange(0.0, 0.0, "L1", 2, last, count, "missed", outcome)
    return [
        (reason.text, [entry.event for entry in entries if entry.seq in reason.events])
        for reason in open_with_gap(evidence_of(entries), gap)
    ]


@pytest.mark.parametrize(
    ("last", "count", "words"),
    [
        (2, 1, "#2, and fetched it from L2"),
        (4, 2, "2 of #2 to #4, and fetched them from L2"),
        (9, 7, "7 of #2 to #9, and fetched them from another leader"),
    ],
)
def test_a_fetch_names_its_source_if_all_of_it_was_seen(last, count, words) -> None:
    events = [learned(1), learned(2), learned(3, "decision"), learned(4)]
    text = f"L1 had missed {words}, without a new vote."
    assert opening(events, last, count, "catch-up") == [(text, [learned(2)])]
    assert not opening(events, last, count, "no-op")


def test_a_fetch_whose_event_names_no_peer_is_from_another_leader() -> None:
    ((text, _),) = opening([replace(learned(2), peer=None)], 2, 1, "catch-up")
    assert "fetched it from another leader" in text


def test_a_snapshot_is_called_fetched_unless_it_may_be_the_leaders_own() -> None:
    outcome = "covered by a snapshot"
    text = "L1 had missed #2 to #4, and fetched a snapshot of another leader's state instead."
    installs = [ev.SnapshotMade("installed", applied, "", 0) for applied in (1, 4, 8)]
    assert opening(installs, 4, 3, outcome) == [(text, [installs[1]])]
    assert opening([], 4, 3, outcome) == [(text, [])]
    assert not opening([ev.Skipped(5), ev.SnapshotMade("taken", 4, "", 0)], 4, 3, outcome)


@pytest.mark.slow
async def test_enter_in_the_gap_pane_explains_the_fetch_and_then_the_instance() -> None:
    async with open_console() as console:
        await console.press("p")
        await console.wait_for_text("L1★")
        await console.submit("x")
        await console.wait_for_answers(1)
        await console.press("r")
        await console.until(lambda: console.view.filled_gap_count)
        await console.press("l", "g")
        text = await console.why("enter")
        assert text.startswith("L2 had missed #1 to #2, and fetched them from L1")
        assert "#1 holds" in text
