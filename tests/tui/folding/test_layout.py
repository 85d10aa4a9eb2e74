"""The log tells the whole run: one line for each earlier incident, at a bounded cost."""

import re
import sys
from functools import cache
from itertools import count
from operator import methodcaller

import pytest

from paxos_engine.ladder.rows import Row
from paxos_engine.roles import events as ev
from paxos_engine.trace.view.incidents.headlines import headlines
from paxos_tui.folding.fold import Fold, IncidentFold
from paxos_tui.folding.headlines import HeadlineCache
from paxos_tui.picture.folds import fold_text
from tests.tui.folding.runs import growing, indexed, loaded_run, page, six_faults
from tests.virtual_time import current_runner


@cache
def flapping(incidents=30):
    toggles = [methodcaller("recover", "A1"), methodcaller("fail", "A1")]
    seconds = 2 * incidents + 1
    return loaded_run(seconds, 3, {second: toggles[second % 2] for second in range(1, seconds)})


def at_end(entries):
    timeline = indexed(entries)
    timeline.cursor.follow()
    return timeline


def text(lines):
    return "\n".join(
        fold_text(line) if isinstance(line, Fold) else f"{line.node} {line.what}" for line in lines
    )


@pytest.mark.slow
def test_a_small_screen_tells_six_faults_in_order():
    expected = [
        r"1 earlier incident, longest wait 0.\d s; also 'set x 1'",
        "A3 was down for 3.0 s",
        "meanwhile the network was lossy for 1.0 s.*",
        r"A1 A2 were down for 2.0 s: no quorum.*, commands waited 2.\d s",
        "A1 is paused",
        r"L\d fails",
        "commands had waited .*",
        r"L\d leads",
        ".* chosen in .*",
    ]
    shown = text(page(at_end(six_faults()), 11))
    assert re.match("\n".join(expected), shown), shown


@pytest.mark.slow
def test_a_line_with_the_calm_start_only_counts_its_incident_and_opens_into_both():
    timeline = at_end(six_faults())
    oldest = page(timeline, 11)[0]
    timeline.log.open_fold(oldest)
    assert re.match(r"the run began.*\nL2 was down for 2.0 s", text(timeline.log.lines()))


@pytest.mark.slow
def test_an_earlier_typed_command_keeps_its_row_where_there_is_room():
    lines = page(at_end(six_faults()), 20)
    assert "set x 1" in [line.subject for line in lines if isinstance(line, Row)]
    assert "contains" not in text(lines)


@pytest.mark.slow
def test_a_lost_quorum_is_told_with_the_fault_that_completed_it():
    actions = {
        1: methodcaller("fail", "A1"),
        3: methodcaller("fail", "A2"),
        4: lambda cluster: [cluster.recover(name) for name in ("A1", "A2")],
        6: methodcaller("fail", "A3"),
    }
    shown = text(page(at_end(loaded_run(8, 5, actions)), 6))
    assert "A1 was down for 3.0 s\nA2 was down for 1.0 s, with A1 down: no quorum" in shown


@pytest.mark.slow
def test_the_loss_of_every_leader_is_told_with_the_fault_that_completed_it():
    actions = {
        1: methodcaller("fail", "L1"),
        3: methodcaller("fail", "L2"),
        4: methodcaller("recover", "L2"),
        7: methodcaller("fail", "A3"),
    }
    shown = text(page(at_end(loaded_run(9, 5, actions)), 6))
    assert "L1 is down\nL2 was down for 1.0 s, with L1 down: no leader, commands" in shown


@pytest.mark.slow
def test_the_past_does_not_know_how_an_incident_ends():
    timeline = indexed(six_faults())
    timeline.go_to_time(7.9)
    timeline.finish_seek()
    assert "A3 is down\n" in text(page(timeline, 8))


@pytest.mark.slow
def test_an_incident_with_too_many_rows_for_the_room_keeps_its_sentence():
    timeline = indexed(six_faults())
    timeline.go_to_time(12.9)
    timeline.finish_seek()
    assert "A1 A2 were down for 2.0 s: no quorum" in text(page(timeline, 10))


@pytest.mark.slow
@pytest.mark.parametrize("step", [-1, 1])
def test_stepping_and_the_filter_reach_every_fault(step):
    timeline = at_end(six_faults()) if step < 0 else indexed(six_faults())
    log = timeline.log
    log.resize(7)
    kinds = (ev.Failed, ev.Recovered, ev.Paused, ev.FaultsChanged)
    faults = {entry.seq for entry in six_faults() if isinstance(entry.event, kinds)}
    reached = set()
    while log.go_to_notable(step):
        reached.add(log.selected_line().seq)
    *_, first_of_two, _second = [it.seq for it in six_faults() if it.event.name == "recovered"]
    assert faults - reached == {first_of_two}  # recoveries of one moment are one stop
    log.filter_text = "fails"
    assert len(log.shown_lines()) == 5


@pytest.mark.slow
@pytest.mark.parametrize(
    "limit",
    [
        "paxos_tui.folding.run_outline.MAX_LINES",
        "paxos_engine.trace.view.incidents.record.MAX_INCIDENTS",
        "paxos_tui.folding.layout.MAX_OPENED_LINES",
    ],
)
def test_the_oldest_incidents_share_a_line_that_counts_them_all(monkeypatch, limit):
    monkeypatch.setattr(limit, 20)
    timeline = at_end(flapping())
    lines = page(timeline, 11)
    oldest, *others = [line for line in lines if isinstance(line, IncidentFold)]
    assert len(others) >= 3
    assert fold_text(oldest) == f"{29 - len(others)} earlier incidents"
    timeline.log.open_fold(oldest)
    opened = [line for line in timeline.log.lines() if isinstance(line, IncidentFold)]
    assert sum(line.incident_count for line in opened) == 29
    assert {fold_text(line) for line in opened[1:]} == {"A1 was down for 1.0 s"}


def calls_of_a_frame(timeline):
    """Count on this thread alone. cProfile would add the one that packs checkpoints."""
    events = []
    sys.setprofile(lambda frame, event, argument: events.append(event))
    try:
        page(timeline, 11)
        timeline.log.lines()
    finally:
        sys.setprofile(None)
    return events.count("call") + events.count("c_call")


@pytest.mark.slow
def test_a_frame_makes_no_more_calls_after_many_incidents():
    costs = []
    cached = HeadlineCache()
    for timeline in growing(flapping(), 500):
        costs.append(calls_of_a_frame(timeline))
        assert cached.read(timeline.view.incidents).incidents == headlines(timeline.view.incidents)
    half = len(costs) // 2
    assert max(costs[-5:]) <= 1.03 * max(costs[half : half + 5])


@pytest.mark.slow
@pytest.mark.parametrize("max_lines", [2, 2_000])
def test_a_violation_is_never_folded(monkeypatch, max_lines):
    monkeypatch.setattr("paxos_tui.folding.run_outline.MAX_LINES", max_lines)
    entries = six_faults().copy()
    beat = next(it for it in entries if it.t > 4 and isinstance(it.event, ev.HeartbeatHeard))
    entries[beat.seq] = ev.Entry(beat.seq, beat.t, beat.node, ev.Violation("agreement", "two", ()))
    for timeline in growing(entries, 800):
        for height in (5, 11, 40) if timeline.seq > beat.seq else ():
            assert text(page(timeline, height)).count("violation") == 1


@pytest.mark.slow
def test_a_fold_ends_at_a_long_silence():
    timeline = at_end(loaded_run(4, actions={2: lambda cluster: cluster.runner.sleep(9)}))
    expected = r"#1 to #41 chosen in 1.9 s, then idle for 9 s\n#42 to #\d+ chosen in 1.\d s"
    assert re.search(expected, text(page(timeline, 11)))
    assert re.search(r"#1 to #\d+ chosen\n", text(page(timeline, 3))), "one fold gives no duration"


@pytest.mark.slow
def test_the_log_says_when_the_whole_process_stood_still():
    def suspend(cluster):
        current_runner().now += 21

    timeline = at_end(loaded_run(4, actions={2: suspend}))
    shown = text(page(timeline, 20))
    assert re.search(r"chosen in 1.9 s\n the whole cluster stood still for 21 s", shown), shown
    timeline.log.filter_text = "still"
    assert len(timeline.log.shown_lines()) == 1


@pytest.mark.slow
@pytest.mark.parametrize("height", [24, 11, 40])
def test_only_a_slow_load_fills_the_spare_lines(height):
    def submit(cluster):
        cluster.submit(f"work-{next(numbers)}")

    numbers = count(1)
    actions = dict.fromkeys(range(0, 26, 2), submit) | {1: methodcaller("fail", "A1")}
    lines = page(at_end(loaded_run(26, 0, actions)), height)
    assert len(lines) == height
    assert "A1 fails" in text(lines)
    assert len(page(at_end(loaded_run(2, 10)), height)) < 20
