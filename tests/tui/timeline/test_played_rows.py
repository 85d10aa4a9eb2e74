"""The rows that a slow playback has shown stay while the user moves among them."""

from functools import cache

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.roles import events as ev
from paxos_tui.timeline import cursor
from tests.runtime.driving import new_cluster
from tests.tui.driving import open_run
from tests.tui.folding.runs import indexed


@cache
def many_tries(has_load=False):
    """Return a run in which `x` is tried for 2 s without a quorum, and `y` comes much later."""
    cluster = new_cluster(ClusterConfig(acceptors=3))
    reader = cluster.trace.reader(limit=100_000)
    with cluster:
        for number in range(3 if has_load else 0):
            cluster.submit(f"work-{number}").result()
        cluster.submit("set a 0").result()
        cluster.fail("A1")
        cluster.fail("A2")
        answer = cluster.submit("x")
        cluster.runner.sleep(2)
        cluster.recover("A1")
        answer.result()
        cluster.runner.sleep(10)
        cluster.submit("y").result()
        return list(reader.drain(100_000))


def failure_seq(entries):
    return max(it.seq for it in entries if type(it.event) is ev.Failed)


def play_tries(timeline, entries, count=5):
    """Play slowly from the failure on, until the log has so many rows of further tries."""
    timeline.go_to_event(failure_seq(entries))
    timeline.finish_seek()
    timeline.player.set_slow_motion(1.0)
    timeline.player.toggle()
    timeline.play(0.0, lambda: False)
    while sum(row.again for row in timeline.log.lines()) < count:
        timeline.play(0.2, lambda: False)
    timeline.player.toggle()
    return seqs(timeline)


def seqs(timeline):
    return [line.seq for line in timeline.log.lines()]


def move(timeline, rows):
    timeline.halt()
    timeline.log.move(rows)
    timeline.finish_seek()
    return timeline.log.selected_seq


@pytest.mark.parametrize("has_load", [True, pytest.param(False, marks=pytest.mark.slow)])
async def test_up_and_down_go_by_the_rows_on_the_screen_until_a_jump(has_load):
    entries = many_tries(has_load)
    async with open_run(entries) as console:
        timeline = console.app.timeline
        seen = play_tries(timeline, entries)
        for key, at in [("up", -2), ("up", -3), ("down", -2), ("down", -1)]:
            await console.press(key)
            assert timeline.log.selected_seq == seen[at]
            assert seqs(timeline)[: len(seen)] == seen
        for key in ("down", "left", "full_stop", "space", "up"):
            await console.press(key)
            assert seqs(timeline)[: len(seen)] == seen, key
        await console.press("end")
        assert timeline.log.is_folded == has_load
        assert not set(seen) <= set(seqs(timeline))


def test_down_goes_on_beyond_the_played_rows_and_across_a_silence(monkeypatch):
    monkeypatch.setattr(cursor, "LOOKAHEAD_ENTRIES", 200)
    entries = many_tries()
    timeline = indexed(entries)
    seen = play_tries(timeline, entries)
    passed = []
    while not timeline.is_at_end:
        move(timeline, 1)
        passed.append(timeline.log.selected_line())
        assert seqs(timeline)[: len(seen)] == seen
    assert [row.what for row in passed if row.subject == "y"][:2] == ["request", "accept"]


def test_down_returns_to_the_usual_rows_if_the_next_have_left_the_memory(monkeypatch):
    monkeypatch.setattr(cursor, "LOOKAHEAD_ENTRIES", 200)
    entries = many_tries()
    timeline = indexed(entries)
    play_tries(timeline, entries)
    latest = timeline.latest_ladder
    while latest.rows[0].subject != "y":
        latest.rows.popleft()
        latest._table.dropped += 1
    while not timeline.is_at_end:
        move(timeline, 1)
    assert timeline.cursor.played_rows() is None


def test_a_long_playback_keeps_its_rows_without_reading_all_again(monkeypatch):
    monkeypatch.setattr(cursor, "MAX_PLAYED_ENTRIES", 20)
    entries = many_tries()
    timeline = indexed(entries)
    seen = play_tries(timeline, entries)
    assert timeline.cursor.played_from[0].entry.seq > failure_seq(entries) + 20
    assert move(timeline, -4) == seen[-5]
    assert seqs(timeline)[: len(seen)] == seen


async def test_leaving_slow_motion_brings_the_folds_back():
    entries = many_tries(has_load=True)
    async with open_run(entries) as console:
        play_tries(console.app.timeline, entries)
        await console.press("up", "plus")
        assert console.app.timeline.log.is_folded
        assert console.cursor_row()
