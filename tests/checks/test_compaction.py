"""Only instances covered by snapshots on a majority of leaders may be compacted."""

from paxos_engine.checks.compaction import COVERED, CompactionCheck
from paxos_engine.checks.history import SAME_PREFIX, ApplyOrderCheck
from paxos_engine.roles.events import Dropped, Header, SnapshotMade, WrittenOff
from tests.checks.histories import History, cmd, find_violations, rules

LEADERS = ("L1", "L2", "L3")


def begin() -> History:
    header = Header(("A1", "A2", "A3"), LEADERS, (2, 2), "multi", 0, {})
    return History().emit("cluster", header)


def taken(applied: int, state: str = "s") -> SnapshotMade:
    return SnapshotMade("taken", applied, state, 10)


def broken(history: History) -> set[str]:
    return rules([CompactionCheck()], history)


def test_instances_in_snapshots_on_two_of_three_leaders_may_be_compacted() -> None:
    history = begin().emit("L1", taken(10)).emit("L2", taken(15))
    assert not broken(history.emit("A1", Dropped(10)).emit("L1", Dropped(10)))


def test_dropping_more_than_a_majority_of_snapshots_covers_is_caught() -> None:
    history = begin().emit("L1", taken(10)).emit("L2", taken(15)).emit("A1", Dropped(11))
    [violation] = find_violations([CompactionCheck()], history)
    assert (violation.rule, violation.evidence) == (COVERED, (2, 3, 4))
    assert violation.text == (
        "A1 drops everything up to 11, and the snapshots of a majority of leaders cover 10"
    )


def test_one_snapshot_is_no_majority() -> None:
    history = begin().emit("L1", taken(10)).emit("A1", Dropped(10))
    assert broken(history) == {COVERED}


def test_a_snapshot_that_was_installed_covers_as_well() -> None:
    history = begin().emit("L1", taken(10)).emit("L2", SnapshotMade("installed", 10, "s", 10))
    assert not broken(history.emit("A1", Dropped(10)))


def test_snapshots_may_predate_the_trace() -> None:
    history = begin().restart("L1", None, applied=20).restart("L2", None, applied=30)
    assert not broken(history.emit("A1", Dropped(20)))
    assert broken(history.emit("A1", Dropped(21))) == {COVERED}


def test_a_snapshot_of_another_state_than_the_history_led_to_is_caught() -> None:
    history = History().apply("L1", 1, cmd("x"), state="right")
    assert not rules([ApplyOrderCheck()], history.emit("L1", taken(1, "right")))
    assert rules([ApplyOrderCheck()], history.emit("L2", taken(1, "wrong"))) == {SAME_PREFIX}


def test_a_written_off_leader_does_not_count_towards_the_majority() -> None:
    history = begin().emit("L1", taken(10)).emit("L2", taken(15)).emit("L3", taken(20))
    assert broken(history.emit("A1", Dropped(18))) == {COVERED}
    history = begin().emit("L1", taken(10)).emit("L2", taken(15)).emit("L3", taken(20))
    history.emit("cluster", WrittenOff(("L1", "L2"), "gone"))
    assert not broken(history.emit("A1", Dropped(20)))
    assert broken(history.emit("A2", Dropped(21))) == {COVERED}


def test_instances_covered_without_a_leader_may_be_compacted_after_its_return() -> None:
    """A heartbeat that says so may still be on its way."""
    history = begin().emit("L2", taken(15)).emit("L3", taken(20))
    history.emit("cluster", WrittenOff(("L1", "L2"), "gone"))
    history.emit("cluster", WrittenOff(("L1",), "back"))
    assert not broken(history.emit("A1", Dropped(20)))
    history.emit("L3", taken(30))
    assert broken(history.emit("A1", Dropped(30))) == {COVERED}
