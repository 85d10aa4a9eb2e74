"""The activity series, compared with an independent count of the events."""

import math
import random
from collections import Counter
from collections.abc import Iterable

import pytest
from msgspec.structs import replace

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_tui.activity import series as series_module
from paxos_tui.activity.intervals import MAX_MARKS
from paxos_tui.activity.window import ActivityWindow
from tests.tui.activity_runs import HEADER, RunBuilder, failover, series_of
from tests.tui.driving import TRACES, recorded


def by_second(run: RunBuilder) -> ActivityWindow:
    series = series_of(run.entries)
    return ActivityWindow.recent(series, series.end, 600)


def random_run(seed: int, seconds: float) -> list[ev.Entry]:
    """Return overlapping commands with waits of every size, quiet times and takeovers."""
    rng = random.Random(seed)
    run = RunBuilder()
    t = 0.0
    while (t := t + rng.expovariate(2_000 / seconds) * rng.choice((0.1, 0.1, 1, 10))) < seconds:
        outcome = "chosen" if rng.random() < 0.95 else "unknown"
        run.command(t, seconds * 10 ** rng.uniform(-6, -1.7), outcome)
        if rng.random() < 0.01:
            run.leads(t, rng.choice(HEADER.leaders))
    return run.entries


def assert_counts_agree(entries: Iterable[ev.Entry], window: ActivityWindow) -> None:
    submitted: dict[tuple[str, int], float] = {}
    ended: dict[tuple[str, int], tuple[float, ev.Answered, str]] = {}
    primary = ""
    for entry in entries:
        match entry.event:
            case ev.BecamePrimary():
                primary = entry.node
            case ev.Submitted(client, sequence) if sequence:
                submitted[client, sequence] = entry.t
            case ev.Answered(client, sequence):
                ended[client, sequence] = entry.t, entry.event, primary
    assert window.intervals[0].start_ms == window.start_ms
    assert window.intervals[-1].end == window.end_ms / 1000
    for interval in window.intervals:
        low = interval.start_ms
        high = interval.start_ms + interval.width_ms
        here = [found for found in ended.values() if low <= int(found[0] * 1000) < high]
        answers = [(event.seconds, by) for _, event, by in here if event.outcome == "chosen"]
        assert interval.answers == Counter(by for _, by in answers)
        assert interval.given_up == len(here) - len(answers)
        waits = [event.seconds for _, event, _ in here] + [
            interval.end - since
            for key, since in submitted.items()
            if int(since * 1000) < high and (key not in ended or int(ended[key][0] * 1000) >= high)
        ]
        assert interval.longest == pytest.approx(max(waits, default=None))
        ranked = sorted(seconds for seconds, _ in answers)
        for percent in (50, 99):
            exact = ranked[math.ceil(len(ranked) * percent / 100) - 1] if ranked else None
            assert interval.latencies.percentile(percent) == pytest.approx(
                exact, rel=0.05, abs=1e-6
            )
        assert not interval.is_incomplete


@pytest.mark.parametrize("name", sorted(path.stem for path in TRACES.iterdir()))
def test_the_series_of_a_recording_agrees_with_a_count_of_its_events(name: str) -> None:
    entries = recorded(name)
    for count in (7, 69):
        assert_counts_agree(entries, ActivityWindow.whole_run(series_of(entries), 0, count))


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("seconds", [0.05, 7, 70, 700, 90_000])
def test_merged_intervals_agree_with_a_count_of_the_events(seconds: float) -> None:
    entries = random_run(int(seconds), seconds)
    series = series_of(entries)
    assert_counts_agree(entries, ActivityWindow.whole_run(series, 0, 100))
    if seconds > 1:
        assert_counts_agree(entries, ActivityWindow.recent(series, series.end, 120))


@pytest.mark.slow
def test_memory_is_bounded_however_long_the_run_is(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(series_module, "MAX_OUTAGES", 20)
    run = RunBuilder()
    for step in range(3_000):
        run.command(step * 2.0, 1.9 if step == 5 else 0.3)
        run.add(step * 2.0, "A1", ev.Failed())
    series = series_of(run.entries)
    window = ActivityWindow.whole_run(series, 0, 50)
    assert len(series.store) < 1_500
    assert all(len(interval.marks) <= MAX_MARKS for interval in reversed(series.store))
    assert window.total.answer_count == 3_000
    assert len(window.total.marks) + window.total.omitted_marks == 3_000
    assert (len(window.outages), window.dropped_outages) == (20, 2_980)
    assert window.outages[0].seconds == pytest.approx(1.9)  # the longest stays


def test_commands_that_are_never_answered_take_bounded_memory(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(series_module, "MAX_PENDING", 10)
    run = RunBuilder()
    for step in range(50):
        run.command(step / 10, None)
    window = by_second(run.add(6, "A1", ev.TimerRanOut(())))
    assert (window.outages[0].waiting, window.total.longest) == (50, 6)
    assert len(series_of(run.entries)._pending) == 10


@pytest.mark.parametrize("last", ["unknown", "chosen"])
def test_an_outage_counts_the_commands_that_were_given_up_in_it(last: str) -> None:
    run = RunBuilder().command(0.9, 0.11).command(1, 1, "unknown").command(1.5, 1.5, "unknown")
    run.command(2.5, 0.5, last).command(5, 1)
    assert [outage.waiting for outage in by_second(run).outages] == [3, 1]


def test_the_wait_rises_during_an_outage_even_without_events() -> None:
    window = by_second(RunBuilder().command(1.5, 3.0).add(7, "A1", ev.TimerRanOut(())))
    assert [interval.longest for interval in window.intervals] == [
        None,
        0.5,
        1.5,
        2.5,
        3.0,
        None,
        None,
    ]


def test_each_kind_of_fault_has_a_mark_but_a_first_start_has_none() -> None:
    run = RunBuilder().add(0.1, "A1", ev.Restarted(None, 0, 0, 0)).leads(0.2, "L2")
    run.add(1, "A1", ev.Crashed("power cut", "")).add(2, "A1", ev.Restarted(None, 0, 0, 0))
    run.plan(3, groups=[["L2", "A1"]]).plan(4).plan(5, profile="hostile").plan(6, profile="hostile")
    marks = [mark for interval in by_second(run).intervals for mark in interval.marks]
    assert [(mark.kind, mark.text) for mark in marks] == [
        ("takeover", "L2 leads"),
        ("failure", "A1 loses power"),
        ("recovery", "A1 is back"),
        ("partition", "network splits: L2 A1 | L1 A2 A3"),
        ("recovery", "network is whole again"),
        ("network", "network is hostile"),
    ]


def test_a_failover_is_one_outage_with_its_cause() -> None:
    (outage,) = by_second(failover()).outages
    assert (outage.start, outage.end, outage.ending) == (pytest.approx(6.05), 8.51, "answered")
    assert outage.causes == ["The primary could not go on: L2 was down."]
    assert outage.marks[-1].text == "L1 leads"


STOPPED = "The primary could not go on"


@pytest.mark.parametrize(
    ("down", "plan", "cause"),
    [
        ("A1 A3", {}, "There was no quorum, which takes 2 of 3 acceptors: A1 A3 were down."),
        ("L1 L2", {}, "No leader could lead: L1 L2 were down."),
        ("C1", {}, "The client got no reply: C1 was down."),
        ("A1", {"disk_delay": 0.5}, "A sync took 0.5 s: every disk was slow."),
        ("", {"groups": [["L2"]]}, f"{STOPPED}: L2 was cut off."),
        ("", {"groups": [["L2"], ["A1"]]}, f"{STOPPED}: L2 A1 were cut off."),
        ("", {"cuts": [["L2", "A1"], ["L2", "A2"]]}, f"{STOPPED}: 2 links were cut."),
        (
            "A2",
            {"cuts": [["L2", "A1"], ["A1", "L2"]]},
            f"{STOPPED}: A2 was down and the link between A1 and L2 was cut.",
        ),
        (
            "A3",
            {"disk_delays": {"A1": 2, "A2": 0}},
            "A sync took 2 s: the disk of A1 was slow and A3 was down.",
        ),
        # A quorum is left that these do not touch.
        ("", {"cuts": [["L2", "L1"]]}, "Its cause is not known."),
        ("", {"cuts": [["L2", "A1"]]}, "Its cause is not known."),
        ("", {"disk_delays": {"A1": 2}}, "Its cause is not known."),
        ("A1", {}, "Its cause is not known."),
    ],
)
def test_an_outage_names_the_faults_in_force(
    down: str, plan: dict[str, object], cause: str
) -> None:
    run = RunBuilder().leads(0.1, "L2").plan(0.5, **plan).command(1, 2).plan(2.9)
    for node in down.split():
        run.add(0.5, node, ev.Failed()).add(2.9, node, ev.Recovered())
    assert [outage.causes for outage in by_second(run).outages] == [[cause]]


def test_an_outage_without_any_fault_says_so() -> None:
    (outage,) = by_second(RunBuilder().leads(0.1, "L2").command(1, 2)).outages
    assert outage.causes == ["No recorded fault explains it."]


def test_a_failed_leader_is_blamed_only_if_the_client_asked_it() -> None:
    run = RunBuilder().add(0.1, "L2", ev.Failed()).leads(0.5, "L1")
    run.command(1, 0.5).add(1.3, "C1", ev.Retried("C1", 3, "L2", "no answer"))
    run.command(3, 0.5).add(3.3, "C1", ev.Retried("C1", 6, "L1", "no answer"))
    assert [outage.causes for outage in by_second(run).outages] == [
        ["The client asked L2, which was down."],
        ["Its cause is not known."],
    ]


def test_a_link_between_leaders_is_blamed_only_if_the_client_asked_the_follower() -> None:
    run = RunBuilder().leads(0.1, "L2").plan(0.5, cuts=[["L2", "L1"]])
    run.command(1, 0.5).add(1.3, "C1", ev.Retried("C1", 3, "L1", "no answer"))
    (outage,) = by_second(run).outages
    assert outage.causes == ["The client asked L1, which was cut off from the primary."]


def test_commands_of_a_crashed_client_stop_waiting() -> None:
    run = RunBuilder().command(0.5, None).add(1.5, "C1", ev.Crashed.by_exit("killed"))
    window = by_second(run.add(3, "A1", ev.TimerRanOut(())))
    assert [interval.longest for interval in window.intervals] == [0.5, 1.0, None]
    assert [outage.ending for outage in window.outages] == ["given up"]


def incomplete(run: RunBuilder) -> str:
    return "".join("?" if interval.is_incomplete else "." for interval in by_second(run).intervals)


@pytest.mark.parametrize("skipped_at", [1.5, 4.5])
def test_a_hole_lasts_from_the_entry_before_it_to_the_entry_after_it(skipped_at: float) -> None:
    run = RunBuilder().command(1.2, None).add(skipped_at, "trace", ev.Skipped(9))
    run.add(4.6, "A1", ev.HeartbeatHeard(ProposalNumber(2, 1), "L1")).command(5.5, 0.01)
    run.add(7, "A1", ev.TimerRanOut(()))
    assert incomplete(run) == ".????.."
    window = by_second(run)
    assert (window.intervals[5].answers, window.total.longest) == ({"L1": 1}, 0.01)
    assert not window.outages  # its answer may be among the missing events


def test_a_command_from_a_hole_makes_the_time_until_its_answer_incomplete() -> None:
    run = RunBuilder().add(0.5, "trace", ev.Skipped(9)).add(0.6, "A1", ev.TimerRanOut(()))
    run.add(2.5, "C1", ev.Retried("C1", 7, "L1", "no answer"))
    run.add(4.5, "C1", ev.Answered("C1", 7, 1, "ok", "chosen", 4.0))
    run.add(7, "C1", ev.Submitted("C1", 0, Command("C1", 0, "open session")))
    assert incomplete(run) == "?????.."


def test_the_time_in_which_a_client_is_unreachable_is_incomplete() -> None:
    run = RunBuilder().add(1.1, "A1", ev.TimerRanOut(()))
    run.add(1.2, "trace", ev.Skipped(1, "contact with C1 and A2 was lost", ("C1", "A2")))
    run.add(1.3, "A1", ev.TimerRanOut(())).command(3.5, 0.01).add(5, "A1", ev.TimerRanOut(()))
    assert incomplete(run) == ".???."


def test_a_trace_of_counters_does_not_look_idle() -> None:
    window = ActivityWindow.recent(
        series_of([ev.Entry(0, 0.0, "cluster", replace(HEADER, level="counters"))]), 3, 10
    )
    assert [interval.is_incomplete for interval in window.intervals] == [True] * 3
