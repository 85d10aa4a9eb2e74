"""Compaction needs snapshots on a majority of the leaders that are not written off."""

import pytest

from paxos_engine.roles.history.compaction import SnapshotTracker


def tracker_with(**reached: int) -> SnapshotTracker:
    """Return L1's tracker, given the instance of each leader's snapshot."""
    found = SnapshotTracker("L1", reached)
    for leader, snapshot in reached.items():
        found.update(leader, snapshot)
    return found


@pytest.mark.parametrize(
    ("gone", "covered"),
    [
        ((), 30),
        (("L5",), 20),  # three of four, as three of five
        (("L4", "L5"), 20),
        (("L2", "L3", "L4", "L5"), 10),
    ],
)
def test_compaction_point_needs_a_majority_of_leaders_not_written_off(
    gone: tuple[str, ...], covered: int
) -> None:
    known = tracker_with(L1=10, L2=20, L3=30, L4=40, L5=50)
    known.write_off(gone)
    assert known.compaction_point == covered


def test_one_of_two_leaders_compacts_alone_only_if_the_other_is_written_off() -> None:
    known = tracker_with(L1=50, L2=0)
    assert known.compaction_point == 0
    known.write_off(("L2",))
    assert known.compaction_point == 50


def test_a_returning_leader_counts_again_and_starts_without_a_snapshot() -> None:
    """What a leader had on a disk that is gone it no longer has."""
    known = tracker_with(L1=50, L2=40)
    known.write_off(("L2",))
    known.write_off(())
    assert known.compaction_point == 0
    known.update("L2", 50)
    assert known.compaction_point == 50


def test_a_late_report_from_a_written_off_leader_does_not_count_on_its_return() -> None:
    known = tracker_with(L1=50, L2=0)
    known.write_off(("L2",))
    known.update("L2", 40)
    known.write_off(())
    assert known.compaction_point == 0


def test_tracker_ignores_its_own_write_off_and_reports_from_non_leaders() -> None:
    known = tracker_with(L1=50, L2=40)
    known.write_off(("L1", "L2"))
    known.update("A1", 1000)
    assert known.compaction_point == 50
