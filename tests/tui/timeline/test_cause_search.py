"""A long search for a format error leaves the console alive, and changes no verdict."""

import os
import threading
from pathlib import Path

import pytest

from paxos_engine import Recording, TraceFile
from paxos_engine.checks.offline import judge_recording
from paxos_tui.commands.replay import open_timeline
from paxos_tui.commands.shared.traces import merged_file
from paxos_tui.timeline import cause_search
from paxos_tui.timeline.timeline import RecordedTimeline
from tests.checks.malformed_logs import AT_ANY_LEVEL, HARMLESS, WITH_MESSAGES, without
from tests.trace.other_program import by_process, encoded, run, saved
from tests.tui.driving import ConsoleDriver, new_console

CHANGES = HARMLESS | {name: change for name, (change, _) in (AT_ANY_LEVEL | WITH_MESSAGES).items()}
BUGS = ["", "ignores reports", "hides votes"]


@pytest.fixture(autouse=True)
def _every_log_is_long(monkeypatch):
    monkeypatch.setattr(cause_search, "DIRECT_ENTRIES", 0)


@pytest.fixture
def may_go_on(monkeypatch):
    """Hold a search in the middle of its first pass, until the returned event is set."""
    event = threading.Event()
    percent = cause_search.unfinished_percent

    def held(done, total):
        if percent(done, total) > 50:
            assert event.wait(60)
        return percent(done, total)

    monkeypatch.setattr(cause_search, "unfinished_percent", held)
    yield event
    event.set()


def written(folder, lines):
    path = Path(*saved(folder, {"log.jsonl": lines}))
    os.utime(path, (0, 0))  # or it would count as still growing
    return path


def verdict(timeline):
    while timeline.work_once():
        pass
    index = timeline.cursor.index
    return {
        "violation": (index.violation, index.violation_lines, index.explanation),
        "unchecked": (index.unchecked, index.unchecked_from),
        "rows": [(row.seq, row.kind) for row in index.ladder.rows],
    }


@pytest.mark.parametrize("bug", BUGS)
@pytest.mark.parametrize("name", CHANGES)
@pytest.mark.quick_one_in(50)
def test_the_verdict_is_that_of_a_direct_search_and_of_check(tmp_path, name, bug):
    lines = CHANGES[name](run(commands=2, bug=bug))
    path = written(tmp_path, lines)
    timeline = open_timeline([path])
    assert verdict(timeline) == verdict(RecordedTimeline(TraceFile(path), ""))
    judgement = judge_recording(lambda: Recording(encoded(lines)))
    assert timeline.violation == next(iter(judgement.violations), None)


@pytest.mark.slow
@pytest.mark.parametrize("bug", BUGS)
@pytest.mark.parametrize("event", ["", "submitted", "proposed", "synced"])
def test_merged_files_get_the_verdict_of_a_direct_search(tmp_path, event, bug):
    paths = list(map(Path, saved(tmp_path, by_process(without(event)(run(bug=bug))))))
    assert verdict(open_timeline(paths)) == verdict(RecordedTimeline(merged_file(paths), ""))


def test_playback_waits_for_the_search_and_then_goes_on(tmp_path, may_go_on):
    timeline = open_timeline([written(tmp_path, without("submitted")(run()))])
    timeline.player.toggle()
    timeline.play(1_000, lambda: False)
    assert timeline.is_waiting
    assert timeline.violation is None
    may_go_on.set()
    verdict(timeline)
    timeline.play(1_000, lambda: False)
    assert timeline.is_at_end


@pytest.mark.real_time
async def test_the_console_shows_the_share_and_takes_escape_and_q(tmp_path, may_go_on):
    timeline = open_timeline([written(tmp_path, without("submitted")(run()))])
    app = new_console(timeline=timeline)
    async with app.run_test(size=(80, 24)) as pilot:
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted and "50 %" in console.status())
        await console.tap("end")
        await console.wait_for_status("checking the format (pass 1, 50 %): escape cancels")
        await console.tap("escape")
        await console.wait_for_status("Cancelled.")
        console.press_at_once("q")
        await console.until(lambda: not app.is_running)
        assert timeline.is_waiting
