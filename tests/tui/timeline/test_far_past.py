"""An old moment of a live run costs as little as a recent one, as far as the past reaches."""

import math
from unittest.mock import Mock

import pytest

from paxos_engine import ClusterView, MessageLog, Past
from paxos_engine.lab import Lab
from paxos_engine.roles.events import Failed, Recovered
from paxos_engine.trace.store.quota import QUOTA, Quota
from paxos_tui.timeline import index, lab
from tests.trace.contents import contents
from tests.tui.long_runs import PACKED_GAP, SPACING, run_with_faults, shrink_caches


@pytest.fixture(autouse=True)
def _small_caches(monkeypatch) -> None:
    shrink_caches(monkeypatch)


def jump(timeline, seq: int) -> None:
    timeline.go_to_now()
    timeline.go_to_event(seq)
    timeline.finish_seek()


@pytest.mark.slow
def test_the_events_that_a_seek_applies_do_not_grow_with_the_age_of_its_target(monkeypatch):
    timeline, entries = run_with_faults(10, QUOTA.journal_bytes)
    assert len(entries) > 15 * PACKED_GAP
    applied = []
    apply = ClusterView.apply
    monkeypatch.setattr(ClusterView, "apply", lambda *args: applied.append(apply(*args)))
    monkeypatch.setattr(Past, "replay_from", Mock(side_effect=AssertionError("a replay")))

    def cost(seq: int) -> int:
        applied.clear()
        jump(timeline, seq)
        assert timeline.entry == entries[seq]
        return len(applied)

    costs = [cost(seq) for seq in range(1, len(entries), PACKED_GAP - 61)]
    assert SPACING < max(costs) < PACKED_GAP
    faults = [entry.seq for entry in entries if isinstance(entry.event, Failed | Recovered)]
    assert max(map(cost, faults)) < SPACING


@pytest.mark.slow
def test_beyond_the_limit_the_timeline_says_how_far_back_it_reaches(monkeypatch) -> None:
    monkeypatch.setattr(Quota, "archive_bytes", 40_000)
    timeline, entries = run_with_faults(5)
    _, (line, oldest), *_ = timeline.index.checkpoints
    assert PACKED_GAP < timeline.index.source.complete_from <= line < len(entries) - PACKED_GAP
    for seq in (line, len(entries) - PACKED_GAP):
        jump(timeline, seq)
        view = ClusterView(kept=index.INSTANCES_KEPT)
        view.messages = MessageLog(index.MESSAGES_KEPT)
        view.apply_all(entries[: seq + 1])
        assert contents(timeline.view) == contents(view)
        assert not timeline.describe_missing()
    for seq in (0, PACKED_GAP):
        jump(timeline, seq)
        assert timeline.describe_missing() == (
            f"The past reaches back to {math.ceil(oldest.place.entry.t)} s"
            " (temporary files are limited to 1,024 MiB)."
        )
    assert timeline.view.skipped == timeline.index.source.complete_from - 1


@pytest.mark.slow
def test_a_lab_reads_the_events_before_it_from_the_archive(monkeypatch) -> None:
    monkeypatch.setattr(lab, "TRACKED_EVENTS", SPACING)
    timeline, entries = run_with_faults(2, QUOTA.journal_bytes)
    cut = Lab.from_past(timeline.origin, len(entries) // 2)
    monkeypatch.setattr(Past, "replay_from", Mock(side_effect=AssertionError("a replay")))
    opened = lab.LabTimeline(cut, known=lab.index_snapshot(timeline))
    assert list(opened.cursor.source.after(0))[: cut.begins] == entries[1 : cut.begins + 1]


def test_the_journal_replays_what_the_archive_has_dropped(monkeypatch) -> None:
    monkeypatch.setattr(Quota, "archive_bytes", 10_000)
    timeline, entries = run_with_faults(1, QUOTA.journal_bytes)
    assert timeline.index.source.complete_from > SPACING
    assert list(timeline.origin.entries(1, len(entries))) == entries[1:]
