"""A far jump shows a preview at once, and the exact view takes over when all before is read."""

import gzip
import os
import re
from itertools import pairwise

import pytest
from msgspec.structs import replace

from paxos_engine import ClusterConfig, Entry, TraceFile, instance_of
from paxos_engine.roles.events import Learned, Skipped, Synced
from paxos_engine.trace.recording import files
from paxos_engine.trace.recording.json_codec import to_line
from paxos_tui.console.actions import works_in_preview
from paxos_tui.console.garbage import GarbageCollector
from paxos_tui.console.screens.help import ViolationScreen
from paxos_tui.console.widgets.drawn import InPreview
from paxos_tui.console.widgets.heads import Heads
from paxos_tui.picture.instances import cell_glyph
from paxos_tui.picture.parts import GLYPHS
from paxos_tui.timeline import previewing
from paxos_tui.timeline.previewing import PreviewingTimeline
from paxos_tui.timeline.timeline import RecordedTimeline
from tests.runtime.driving import new_cluster
from tests.tui.driving import FAST_FAILOVER, lines_of, open_run
from tests.tui.picture.pane_feeder import PaneFeeder
from tests.tui.timeline.previews import (
    eventful_run,
    lasting_run,
    open_held,
    save,
    shrink_previews,
    with_violation,
)
from tests.virtual_time import current_runner

_RUNS: list[list[Entry]] = []


@pytest.fixture
def entries(monkeypatch) -> list[Entry]:
    shrink_previews(monkeypatch)
    if not _RUNS:
        _RUNS.append(eventful_run(5, 3, has_faults=False))
    return _RUNS[0]


@pytest.fixture
def path(entries, tmp_path):
    return save(tmp_path / "run.jsonl", entries)


def jumped(path, move="go_to_now", *arguments, kind=PreviewingTimeline):
    timeline = kind(TraceFile(path), "")
    timeline.halt()
    getattr(timeline, move)(*arguments)
    timeline.finish_seek()
    return timeline


def ending(timeline):
    """Do all the work that is left, and return what the user has then."""
    while timeline.work_once():
        pass
    return timeline.place, timeline.verdict, timeline.follows, timeline.pop_missed_target()


@pytest.mark.parametrize("suffix", [".jsonl", ".gz"])
@pytest.mark.parametrize("move", ["go_to_now", "go_to_event", "go_to_time", "go_to_instance"])
@pytest.mark.quick_one_in(7)
def test_a_jump_reads_only_its_lead_in_and_ends_as_without(move, suffix, entries, tmp_path) -> None:
    path = save(tmp_path / f"run{suffix}", entries)
    goal = next(filter(instance_of, entries[-1_500:]))
    targets = {"go_to_event": [goal.seq], "go_to_time": [goal.t], "go_to_now": []}
    arguments = targets.get(move, [instance_of(goal)])
    timeline = jumped(path, move, *arguments)
    exact = jumped(path, move, *arguments, kind=RecordedTimeline)
    assert timeline.view.is_preview
    assert timeline.indexed_count == 0
    assert timeline.entry == exact.entry
    assert timeline.verdict.label == "NOT CHECKED: 0 % read"
    assert ending(timeline) == ending(exact)
    assert timeline.verdict.label == "SAFE"


def test_a_near_target_or_a_single_block_gets_no_preview(path, tmp_path) -> None:
    assert not jumped(path, "go_to_event", 650).view.is_preview
    whole = tmp_path / "whole.gz"
    whole.write_bytes(gzip.compress(path.read_bytes(), 1))
    assert not jumped(whole, "go_to_event", 2_000).view.is_preview


@pytest.mark.parametrize("move", [("go_to_now",), ("go_to_event", 2_500), ("go_to_event", 10**9)])
@pytest.mark.parametrize("line", [500, 2_400, -1])
@pytest.mark.quick_one_in(9)
def test_a_damaged_file_ends_as_without_a_preview(move, line, path) -> None:
    lines = path.read_bytes().splitlines(keepends=True)
    lines[line] = lines[line][:30]
    path.write_bytes(b"".join(lines))
    os.utime(path, (0, 0))
    assert ending(jumped(path, *move)) == ending(jumped(path, *move, kind=RecordedTimeline))


def test_end_follows_a_growing_file_once_it_is_read(entries, tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(TraceFile, "is_growing", True)
    path = save(tmp_path / "run.jsonl", entries[:2_000])
    timeline = jumped(path)
    assert timeline.view.is_preview
    with path.open("ab") as file:
        file.writelines(map(to_line, entries[2_000:2_200]))
    ending(timeline)
    assert timeline.follows
    assert timeline.seq == 2_199


@pytest.mark.parametrize("second", [("go_to_start",), ("go_to_event", 2_000)])
def test_a_cancelled_jump_leaves_the_preview_that_was_shown(second, path) -> None:
    timeline = jumped(path)
    cursor = timeline.cursor
    getattr(timeline, second[0])(*second[1:])
    assert "escape cancels" in timeline.notes[0]
    timeline.cancel_seek()
    assert (timeline.cursor, timeline.is_seeking) == (cursor, False)
    assert ending(timeline)[0] == cursor.place


def test_a_jump_that_is_cancelled_at_any_step_leaves_the_user_in_place(path) -> None:
    timeline = jumped(path, "go_to_event", 100)
    timeline.go_to_now()
    for _ in range(5):
        timeline.work_once()
        assert (timeline.seq, timeline.is_seeking) == (100, True)
    timeline.cancel_seek()
    assert ending(timeline)[0].entry.seq == 100


def test_a_missing_target_leaves_the_preview(path) -> None:
    timeline = jumped(path, "go_to_event", 2_000)
    timeline.go_to_instance(10**6)
    timeline.finish_seek()
    assert timeline.pop_missed_target() == "instance 1,000,000"
    assert ending(timeline)[0].entry.seq == 2_000


@pytest.mark.parametrize("suffix", [".jsonl", ".zst"])
@pytest.mark.parametrize("move", ["go_to_event", "go_to_instance"])
def test_a_target_past_the_end_is_refused_unread(move, suffix, entries, tmp_path) -> None:
    path = save(tmp_path / f"run{suffix}", entries)
    highest = max(filter(None, map(instance_of, entries)))
    last = entries[-1].seq if move == "go_to_event" else highest
    timeline = jumped(path, move, last + 1)
    assert timeline.pop_missed_target()
    assert (timeline.seq, timeline.indexed_count) == (0, 0)
    assert not jumped(path, move, last).pop_missed_target()


@pytest.mark.parametrize("excess", [0.0004, pytest.param(100, marks=pytest.mark.slow)])
def test_a_time_past_the_end_leads_there_as_without_a_preview(excess, entries, path) -> None:
    move = ("go_to_time", entries[-1].t + excess)  # the screen may round the last time up
    timeline = jumped(path, *move)
    assert (timeline.seq, timeline.indexed_count) == (entries[-1].seq, 0)
    assert ending(timeline) == ending(jumped(path, *move, kind=RecordedTimeline))


def test_an_instance_that_is_named_but_never_proposed_is_found(entries, tmp_path) -> None:
    early = next(filter(instance_of, entries))
    changed = list(entries)
    changed[early.seq] = replace(early, event=replace(early.event, instance=9_000))
    assert jumped(save(tmp_path / "run.jsonl", changed), "go_to_instance", 9_000).seq == early.seq


def test_a_shorter_run_at_the_end_of_the_file_hides_no_event(entries, tmp_path) -> None:
    path = save(tmp_path / "run.jsonl", [*entries[:2_000], *entries[:1_500] * 9])
    assert jumped(path, "go_to_event", 1_999).seq == 1_999


@pytest.mark.parametrize("suffix", [".jsonl", ".zst"])
def test_long_lines_shorten_the_lead_in(suffix, entries, tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(previewing, "LEAD_IN_BYTES", 30_000)
    timeline = jumped(save(tmp_path / f"run{suffix}", entries), "go_to_event", 650)
    assert timeline.view.is_preview  # which ordinary lines do not get so near the start
    read = entries[timeline.view.skipped : 650]
    assert 10_000 < sum(len(to_line(entry)) for entry in read) <= 30_000


@pytest.mark.parametrize("move", ["go_to_now", "go_to_event"])
def test_a_preview_unpacks_large_blocks_about_once(move, entries, tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(files, "MAX_UNVERIFIED_BYTES", 4_000)
    monkeypatch.setattr(files, "READ_BYTES", 2_000)
    lines = list(map(to_line, entries))
    bounds = (0, 20, len(lines) // 3, len(lines) - 400, len(lines))
    blocks = [b"".join(lines[start:end]) for start, end in pairwise(bounds)]
    path = tmp_path / "run.gz"
    path.write_bytes(b"".join(gzip.compress(block, 1, mtime=0) for block in blocks))
    os.utime(path, (0, 0))
    unpacked = bytearray()
    decompress = files._GzipDecompressor.decompress

    def counting(*arguments):
        unpacked.extend(data := decompress(*arguments))
        return data

    monkeypatch.setattr(files._GzipDecompressor, "decompress", counting)
    targets = [] if move == "go_to_now" else [len(lines) - 500]
    timeline = jumped(path, move, *targets)
    assert timeline.view.is_preview
    assert len(unpacked) < 1.2 * sum(map(len, blocks))
    assert ending(timeline) == ending(jumped(path, move, *targets, kind=RecordedTimeline))
    assert not timeline._file.content.kept_blocks


def test_the_reason_of_a_hole_makes_no_preview(entries, tmp_path) -> None:
    hole = Entry(1, 0.0, "trace", Skipped(1, "not read yet"))
    timeline = jumped(save(tmp_path / "run.jsonl", [entries[0], hole, *entries[2:50]]))
    assert timeline.view.skipped
    assert not timeline.view.is_preview


def test_playback_goes_on_through_the_change(path) -> None:
    timeline = jumped(path, "go_to_event", 2_000)
    timeline.player.toggle()
    timeline.play(0.05, lambda: False)
    moment = timeline.seq, timeline.view.now
    ending(timeline)
    assert (timeline.seq, timeline.view.now) == moment
    timeline.play(1.0, lambda: False)
    assert timeline.seq > moment[0]


async def test_escape_cancels_a_jump_and_keeps_the_selected_row(path, monkeypatch) -> None:
    def slowly(timeline, jump, goal):
        while True:
            current_runner().now += 0.01
            yield 0.5

    async with open_held(path) as console:
        await console.press("end", "up", "up")
        before = console.app.timeline.log.selected_seq, console.cursor_row()
        monkeypatch.setattr(PreviewingTimeline, "_preview", slowly)
        monkeypatch.setattr(current_runner(), "cpu_clock", current_runner().clock)
        await console.press("end")
        await console.wait_for_status("going to the end (50 %): escape cancels")
        await console.press("escape")
        assert console.last_message() == "Cancelled."
        assert console.app.timeline.log.selection.seq == before[0]
        assert console.cursor_row() == before[1]


async def test_a_preview_does_not_pass_off_what_it_has_not_read_as_none(path) -> None:
    async with open_held(path) as console:
        await console.press("end")
        numbers = next(line for line in console.screen().splitlines() if line.startswith(" number"))
        assert numbers.split()[1:3] == ["?", "1.L2"]
        assert "Waiting commands, and all that has a ?, are not read yet." in console.status()
        assert "gap filling  not read yet" in console.screen()
        assert "older keys are not read yet" in console.rows("state")[-1]


async def test_an_ordinary_preview_has_unmarked_rows_and_states(monkeypatch, tmp_path) -> None:
    shrink_previews(monkeypatch)
    entries = lasting_run("failed", commands=8)
    async with open_held(save(tmp_path / "run.jsonl", entries), (80, 24)) as console:
        await console.press("#")
        await console.type("2.4s")
        assert console.view.is_preview
        assert console.status().startswith(" L2 is primary.")
        assert re.search("state +up +up +DOWN +up", console.screen())
        assert re.search(r"set during \d$", lines_of(console.pane("instances"))[-1])
        rows = [row for row in console.ladder() if "accept" in row]
        assert rows
        assert all("╎" in row and "✗" not in row and row.endswith("?") for row in rows)


async def test_a_value_that_no_leader_is_seen_to_know_is_marked(monkeypatch, tmp_path) -> None:
    shrink_previews(monkeypatch)
    entries = lasting_run("failed", commands=8)
    last = max(it.event.instance for it in entries if type(it.event) is Learned)
    learned = next(it for it in entries if type(it.event) is Learned and it.event.instance == last)
    async with open_held(save(tmp_path / "run.jsonl", entries)) as console:
        await console.press("#")
        await console.type(f"event {learned.seq - 1}")
        assert console.view.is_preview
        assert lines_of(console.pane("instances"))[-1].endswith("no leader seen to know ?")
        console.app.timeline.release()
        await console.wait_for_text("chosen, but no leader knows")


@pytest.mark.parametrize("is_preview", [True, False])
def test_an_unsynced_promise_is_no_vote_in_an_instance_that_was_not_seen(is_preview) -> None:
    feeder = PaneFeeder()
    feeder.view.is_preview = is_preview
    feeder.miss_events()
    feeder.choose(5)
    feeder.promise("A1")
    assert cell_glyph(feeder.view, "A1", 2, GLYPHS)[0] != GLYPHS.unsynced
    feeder.vote("A1", 6, is_synced=False)
    assert cell_glyph(feeder.view, "A1", 6, GLYPHS)[0] == GLYPHS.unsynced


async def test_the_list_of_a_node_says_that_it_may_lack_rows(path) -> None:
    async with open_held(path) as console:
        await console.press("end", "l", "n")
        assert console.view.is_preview
        assert console.pane("node").border_subtitle.strip() == "other rows: not read yet"


async def test_a_pane_that_declares_nothing_is_left_out(path, monkeypatch) -> None:
    monkeypatch.delattr(Heads, "IN_PREVIEW")
    assert Heads.IN_PREVIEW is InPreview.UNREAD
    async with open_held(path) as console:
        await console.press("end")
        assert "".join(lines_of(console.app.main.picture.heads)) == "not read yet"
        await release(console)
        assert "primary" in "".join(lines_of(console.app.main.picture.heads))


def test_an_action_that_declares_nothing_waits() -> None:
    assert not works_in_preview("look.something_new")


async def test_a_log_without_rows_says_that_they_are_being_read(entries, tmp_path) -> None:
    last = next(it for it in reversed(entries[:1_000]) if type(it.event) is Synced)
    quiet = [replace(last, seq=seq, t=entries[999].t) for seq in range(1_000, 2_000)]
    async with open_held(save(tmp_path / "run.jsonl", [*entries[:1_000], *quiet])) as console:
        await console.press("end")
        assert console.ladder()[0] == " The rows are still being read."
        await release(console)
        assert "being read" not in console.screen()


async def test_an_open_explanation_waits_for_the_next_node(path) -> None:
    async with open_held(path) as console:
        before = await console.why("e")
        await console.press("end", "n")
        assert console.app.main.why.text == before
        assert "any key cancels" in console.status()
        await release(console)
        assert console.app.main.why.sentences[0].startswith("L2")
        assert "not seen" not in console.app.main.why.text


async def test_a_key_during_a_jump_waits_for_the_exact_view(path, monkeypatch) -> None:
    preview = PreviewingTimeline._preview

    def slowly(timeline, jump, goal):
        for _ in range(200):
            current_runner().now += 0.01
            yield 0.5
        return (yield from preview(timeline, jump, goal))

    monkeypatch.setattr(PreviewingTimeline, "_preview", slowly)
    async with open_held(path) as console:
        monkeypatch.setattr(current_runner(), "cpu_clock", current_runner().clock)
        await console.tap("end")
        await console.tap("T")
        await console.wait_for_status("This needs the earlier events")
        assert console.app.screen is console.app.main
        await release(console)
        assert console.app.screen is not console.app.main


async def test_collections_spare_the_keys_until_all_is_read(path, monkeypatch) -> None:
    spared = []
    monkeypatch.setattr(GarbageCollector, "note_input", lambda self, live: spared.append(live))
    async with open_held(path) as console:
        await console.press("end", "up")
        assert set(spared) == {True}
        await release(console)
        await console.press("up")
        assert not spared[-1]


async def release(console) -> None:
    console.app.timeline.release()
    await console.until(lambda: "SAFE" in console.top())
    await console.settle()


async def test_the_exact_view_keeps_the_place_the_filter_and_the_pane(path) -> None:
    async with open_held(path, (200, 50)) as console:
        await console.press("end", "/", *"accept", "enter", "up", "up")
        assert "NOT CHECKED: 0 % read" in console.top()
        await console.press("tab", "up", "up", "up")
        table = console.pane("instances")
        timeline = console.app.timeline
        before = timeline.seq, timeline.log.selected_seq, table.instance_at_cursor
        await release(console)
        assert (timeline.seq, timeline.log.selected_seq, table.instance_at_cursor) == before
        assert (timeline.log.filter_text, console.app.main.active) == ("accept", "instances")
        assert "not read yet" not in console.screen()


@pytest.mark.parametrize("key", ["<", "e", "y", "O", "T", "i"])
@pytest.mark.quick_one_in(6)
async def test_what_needs_the_past_waits_and_gives_the_usual_result(key, path) -> None:
    def result(console):
        main = console.app.main
        saved = [file.read_text() for file in path.parent.glob("paxos-tui-ladder-*.txt")]
        for file in path.parent.glob("paxos-tui-ladder-*"):
            file.unlink()
        return console.app.timeline.seq, main.why.text, type(console.app.screen), saved

    async with open_run(TraceFile(path)) as console:
        await console.press("end", key)
        await console.settle()
        usual = result(console)
    async with open_held(path) as console:
        await console.press("end")
        before = result(console)
        await console.press(key)
        assert "(0 % read). Wait, or any key cancels." in console.last_message()
        assert result(console) == before
        console.app.timeline.release()
        await console.until(lambda: not console.view.is_preview)
        await console.settle()
        assert result(console) == usual


@pytest.fixture
def proposed_twice(monkeypatch, tmp_path):
    """Return a recording in which instance 5 is proposed again, long after the first time."""
    shrink_previews(monkeypatch)
    cluster = new_cluster(ClusterConfig(**FAST_FAILOVER, seed=1))
    reader = cluster.trace.reader()
    with cluster:
        cluster.submit("first").result()
        for name in ("A1", "A2", "A3"):
            cluster.fail(name)
        answers = [cluster.submit(f"value {number}") for number in range(5)]
        current_runner().sleep(8)
        cluster.fail("L2")
        cluster.recover("A1")
        answers[-1].result()
    return save(tmp_path / "run.jsonl", reader.drain())


@pytest.mark.parametrize("keys", [[], ["e"]])
@pytest.mark.quick_one_in(2)
async def test_a_jump_to_an_instance_ends_at_its_first_proposal(keys, proposed_twice) -> None:
    def result(console):
        timeline = console.app.timeline
        return timeline.seq, timeline.log.selected_seq, console.app.main.why.text

    async with open_run(TraceFile(proposed_twice)) as console:
        await console.press("#", "5", "enter", *keys)
        await console.settle()
        usual = result(console)
    async with open_held(proposed_twice) as console:
        await console.press("#", "5", "enter", *keys)
        assert console.view.is_preview
        assert console.app.timeline.seq > usual[0]
        await release(console)
        assert result(console) == usual
        assert keys or "Instance 5 began before the preview" in console.last_message()


@pytest.mark.slow
async def test_a_user_who_has_moved_on_from_a_later_proposal_stays(proposed_twice) -> None:
    async with open_held(proposed_twice) as console:
        await console.press("#", "5", "enter", "down")
        assert console.view.is_preview
        seq = console.app.timeline.seq
        await release(console)
        assert console.app.timeline.seq == seq


@pytest.mark.slow
async def test_any_key_cancels_the_wait(path) -> None:
    async with open_held(path) as console:
        await console.press("end", "<", "n")
        seq = console.app.timeline.seq
        assert "any key cancels" not in console.status()
        await release(console)
        assert console.app.timeline.seq == seq


@pytest.mark.parametrize("key", ["pageup", "left"])
@pytest.mark.quick_one_in(2)
async def test_going_before_the_preview_waits_for_the_past(key, path) -> None:
    async with open_held(path) as console:
        await console.press("end")
        if key == "left":
            console.app.timeline.cursor.go_to_event(console.app.timeline.log.startup_seq + 3)
            console.app.timeline.finish_seek()
        await console.press(*[key] * 5)
        assert "any key cancels" in console.status()
        seq = console.app.timeline.seq
        assert seq >= console.app.timeline.log.startup_seq
        await release(console)
        assert console.app.timeline.seq < seq


async def test_a_violation_is_announced_as_soon_as_it_is_found(entries, tmp_path) -> None:
    async with open_held(save(tmp_path / "run.jsonl", with_violation(entries, 1))) as console:
        await console.press("end")
        assert "NOT CHECKED" in console.top()
        console.app.timeline.limit = len(entries) - 300
        await console.until(lambda: "NOT SAFE" in console.top())
        assert console.view.is_preview
        assert "% read" in console.status()
        await console.press("!")
        await console.until(lambda: isinstance(console.app.screen, ViolationScreen))
        assert not console.view.is_preview


@pytest.mark.parametrize("is_paused", [False, True])
def test_arrows_and_rows_of_a_slow_playback_go_on_through_the_change(path, is_paused) -> None:
    timeline = jumped(path, "go_to_event", 2_000)
    timeline.player.set_slow_motion(1.0)
    timeline.player.toggle()
    start = timeline.seq
    while timeline.seq < start + 150 or not 0.3 < max(timeline.flights.values(), default=0) < 0.8:
        timeline.play(0.25, lambda: False)
    if is_paused:
        timeline.player.toggle()

    def picture():
        return timeline.flights, [row.seq for row in timeline.log.lines() if row.seq > start]

    before = picture()
    assert timeline.view.is_preview
    while timeline.view.is_preview:
        timeline.work_once()
    timeline.play(0.0, lambda: False)
    assert picture() == before
