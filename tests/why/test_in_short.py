"""The status line's short reasons for waiting commands and blocked compaction."""

import pytest

from paxos_engine import NOOP, why_kept, why_pending
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import ProposalNumber
from tests.trace.view_feeder import N1, ViewFeeder, X

GROUPS = {"groups": [["L1", "A1"], ["L2", "A2"]]}
"""A partition in which no side has a majority."""


@pytest.fixture
def feeder() -> ViewFeeder:
    """Return a cluster in which L2 leads, and a command waits."""
    feeder = ViewFeeder()
    feeder.emit("L2", ev.BecamePrimary(N1, "takeover"))
    feeder.emit("C1", ev.Submitted("C1", 1, X), t=1.0)
    return feeder


def applied(instance: int) -> ev.Applied:
    return ev.Applied(instance, X, "ok", "0" * 16)


def test_a_command_is_under_way_at_first_and_nothing_waits_once_it_is_answered(
    feeder: ViewFeeder,
) -> None:
    assert why_pending(feeder.view) == "under way"
    feeder.emit("C1", ev.Answered("C1", 1, 1, "ok", "chosen", 0.01))
    assert why_pending(feeder.view) == ""


@pytest.mark.parametrize(
    ("events", "said"),
    [
        ([("A1", ev.Failed()), ("A2", ev.Paused())], "1 of 3 acceptors up, 2 needed"),
        ([("L1", ev.Failed()), ("L2", ev.Failed())], "no leader is up"),
        ([("L2", ev.Failed())], "L2 no longer leads, and nobody has taken over yet"),
        (
            [("L2", ev.Failed()), ("L1", ev.Prepared(ProposalNumber(2, 1), 1, None, "takeover"))],
            "nobody leads yet, L1 asks for promises",
        ),
        ([("network", ev.FaultsChanged(GROUPS, ""))], "L2 reaches 1 of 3 acceptors, 2 needed"),
        (
            [
                ("L1", ev.BecamePrimary(ProposalNumber(2, 1), "takeover")),
                ("L2", ev.BecamePrimary(ProposalNumber(3, 2), "takeover")),
                ("network", ev.FaultsChanged(GROUPS, "")),
            ],
            "L2 reaches 1 of 3 acceptors, 2 needed",
        ),
        (
            [("network", ev.FaultsChanged({"groups": [["L2"]]}, ""))],
            "L2 is cut off, and nobody has taken over yet",
        ),
    ],
)
def test_the_cause_is_said_in_a_few_words(
    feeder: ViewFeeder, events: list[tuple[str, ev.Event]], said: str
) -> None:
    for node, event in events:
        feeder.emit(node, event)
    assert why_pending(feeder.view) == said


def test_an_open_instance_is_of_interest_only_when_later_ones_wait_for_it_for_long(
    feeder: ViewFeeder,
) -> None:
    for instance in (1, 3):
        for acceptor in ("A1", "A2"):
            feeder.vote(acceptor, instance, N1, X)
    feeder.emit("L2", applied(1))
    assert why_pending(feeder.view) == "under way", "that is nothing unusual for a moment"
    feeder.view.advance(3.0)
    assert why_pending(feeder.view) == "#2 is open, and later ones wait for it"
    for acceptor in ("A1", "A2"):
        feeder.vote(acceptor, 2, N1, X)
    assert why_pending(feeder.view) == "#2 is not known to L2, and later ones wait for it"
    feeder.emit("L2", ev.Learned(2, N1, NOOP, "votes", ("A1", "A2")))
    assert why_pending(feeder.view) == "under way"


def test_a_missing_snapshot_is_named_while_nothing_can_be_dropped(feeder: ViewFeeder) -> None:
    for leader in ("L1", "L2"):
        feeder.emit(leader, applied(100))
        feeder.emit(leader, ev.SnapshotMade("taken", 100, "0" * 16, 1))
        feeder.emit(leader, ev.Dropped(100))
    feeder.emit("L1", ev.Failed())
    feeder.emit("L2", applied(250))
    assert why_kept(feeder.view) == "", "no newer snapshot waits yet"
    feeder.emit("L2", ev.SnapshotMade("taken", 200, "0" * 16, 1))
    assert why_kept(feeder.view) == "logs wait for a snapshot of L1: 150 of 1,000,000 kept"
    feeder.emit("L1", ev.Recovered())
    feeder.emit("L1", applied(250))
    assert why_kept(feeder.view) == ""
