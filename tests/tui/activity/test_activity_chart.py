"""The activity strip, the enlarged chart and `replay --chart`."""

import json
import math
import random
from collections.abc import Sequence
from itertools import pairwise, product
from pathlib import Path
from unittest.mock import Mock

import pytest
from textual.geometry import Size

from paxos_engine import Entry
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_engine.trace.recording.json_codec import to_line
from paxos_tui.activity.window import ActivityWindow
from paxos_tui.console.screens.chart import ActivityChart, ChartScreen
from paxos_tui.console.widgets.activity_strip import ActivityStrip
from paxos_tui.picture.activity_chart import ActivityChartPicture, plot_cells
from paxos_tui.picture.activity_parts import mark_signs
from paxos_tui.picture.activity_strip import ActivityStripPicture, strip_cells
from paxos_tui.picture.activity_text import describe_marks, explain_interval, interval_summary
from paxos_tui.picture.parts import ASCII, GLYPHS, Glyphs, text_of, width_of
from paxos_tui.picture.value_axes import RateAxis, WaitAxis
from tests.tui.activity_runs import HEADER, RunBuilder, failover, series_of
from tests.tui.command import call
from tests.tui.driving import TRACES, lines_of, open_trace, timeline_of


def saved(tmp_path: Path, entries: Sequence[Entry]) -> str:
    path = tmp_path / "run.jsonl"
    path.write_bytes(b"".join(map(to_line, entries)))
    return str(path)


def strip(run: RunBuilder, glyphs: Glyphs = GLYPHS, cursor: int | None = None) -> list[str]:
    window = ActivityWindow.recent(series_of(run.entries), 12, strip_cells(26))
    return [*map(text_of, ActivityStripPicture(window, 26, cursor, glyphs).lines(3, "T"))]


def test_the_strip_shows_a_failover_without_colour() -> None:
    assert strip(failover()) == [
        "··▃▃▃▃__▇▃▃▃ 10 answers/s",
        "··▁▁▁▁▆▇█▁▁▁ 2 ms wait",
        "★     ▼ ★    T last 12 s",
    ]
    assert strip(failover(), ASCII, cursor=7) == [
        "..----__#--- 0 answers/s",
        "..----=##--- 2 s wait",
        "*     v^*    T last 12 s",
    ]


@pytest.mark.parametrize(("cursor", "loud"), [(None, ""), (7, "▆▇2 s")])
def test_the_strip_warns_only_of_waits_that_go_on(cursor: int | None, loud: str) -> None:
    window = ActivityWindow.recent(series_of(failover().entries), 12, strip_cells(26))
    _, waits, _ = ActivityStripPicture(window, 26, cursor, GLYPHS).lines(3, "T")
    assert "".join(part.text for part in waits if part.paint == "fault") == loud


@pytest.mark.parametrize(("seconds", "loud"), [(4, set()), (8, {"fault", "down"}), (11, set())])
def test_the_large_chart_warns_only_of_waits_that_go_on(seconds, loud):
    window = ActivityWindow.whole_run(series_of(failover().entries), 0, plot_cells(80))
    chart = ActivityChartPicture(window, 80, GLYPHS, window.index_at(seconds))
    *plots, _marks, _axis, _times = chart.lines(19)
    assert {part.paint for line in plots for part in line} & {"fault", "down"} == loud


def test_a_wide_strip_names_the_chart_and_the_time_that_it_covers() -> None:
    window = ActivityWindow.recent(series_of(failover().entries), 12, strip_cells(137))
    *_, marks = ActivityStripPicture(window, 137, None, GLYPHS).lines(3, "T")
    assert text_of(marks).endswith(" T chart of 120 s")


def test_the_strip_shows_missing_events_as_neither_quiet_nor_an_outage() -> None:
    run = RunBuilder().command(1.5, 0.002).command(3.5, 2).add(9.5, "A1", ev.TimerRanOut(()))
    answers, waits, _ = strip(run.add(9.5, "trace", ev.Skipped(5)))
    assert (answers, waits) == ("·▇·__▇···??? ? answers/s", "·▁·▆▇█···??? ? wait")


def test_a_slow_load_has_a_steady_rate_until_it_stops_or_stalls() -> None:
    def labels(cursor: int) -> list[str]:
        return [line[13:] for line in strip(run, cursor=cursor)[:2]]

    run = RunBuilder()
    for second in (0.5, 2.5, 4.5, 6.5):
        run.command(second, 0.002)
    assert labels(0) == ["1 answer/s", "2 ms wait"]
    assert [labels(cursor) for cursor in range(2, 9)] == [["0.5/s", "2 ms wait"]] * 7
    assert labels(10) == ["0 answers/s", "no wait"]
    run.command(8.5, 3)
    assert labels(9) == ["0 answers/s", "1.5 s wait"]


def test_marks_of_one_interval_stand_apart() -> None:
    run = RunBuilder().add(2.1, "L2", ev.Failed()).leads(2.6, "L1")
    run.plan(11.1, profile="lossy").add(11.2, "L2", ev.Recovered())
    assert strip(run)[2] == "  ▼ ★    ~ + T last 12 s"


def test_of_crowded_marks_the_newest_and_the_most_important_stay() -> None:
    run = RunBuilder().plan(3.1, profile="lossy").add(3.2, "L2", ev.Failed()).leads(3.3, "L1")
    run.plan(4.1).add(5.1, "L2", ev.Recovered())
    assert strip(run)[2][:12] == "   ▼ ★ +    "


def test_in_ascii_no_mark_looks_like_the_cursor() -> None:
    assert not {sign.text for sign in mark_signs(ASCII).values()} & {ASCII.alive, "^"}


def test_the_arrows_skip_short_outages_but_not_the_longest() -> None:
    run = RunBuilder().command(2.1, 0.8).add(4.1, "A1", ev.Failed())
    for second in range(5, 12):
        run.command(second, 0.3)
    assert ActivityWindow.recent(series_of(run.entries), 12, 12).stops() == {2, 4}
    assert ActivityWindow.recent(series_of(run.command(0.1, 1).entries), 12, 12).stops() == {0, 4}


def test_nodes_that_fail_together_are_all_named() -> None:
    run = failover().add(3.1, "A1", ev.Failed()).add(3.2, "A2", ev.Failed())
    window = ActivityWindow.whole_run(series_of(run.entries), 0, plot_cells(80))
    marks = window.intervals[window.index_at(3.1)].marks
    assert describe_marks(marks) == "A1 and A2 fail at 3.100-3.200 s"
    assert "▼A1,A2" in text_of(ActivityChartPicture(window, 80, GLYPHS).lines(19)[-3])


def test_a_wait_that_outlasts_its_interval_says_so() -> None:
    window = ActivityWindow.recent(series_of(RunBuilder().command(0.7, 0.4).entries), 2, 2)
    assert "longest wait 300 ms so far" in interval_summary(window, 0)
    assert "longest wait 400 ms" in interval_summary(window, 1)


def test_zooming_out_keeps_the_numbers_at_the_cursor(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ActivityStrip, "size", Size(26, 3))
    monkeypatch.setattr(ActivityStrip, "refresh_changed", Mock())
    entries = RunBuilder().command(1.1, 0.002).command(1.2, 0.002).command(60, 0.002).entries
    timeline = Mock(activity=series_of(entries), is_live=True, follows=False)
    timeline.has_slow_motion = False
    timeline.revealed_seconds = None
    timeline.view.now = 1.5
    timeline.latest.now = 60.002
    widget = ActivityStrip(GLYPHS)
    widget.show(timeline)
    labels = [text_of([*widget.line(y, 26).parts])[13:] for y in range(3)]
    assert labels == ["2 answers/s", "2 ms wait", "T all 60 s"]


def test_answers_have_the_colour_of_their_primary() -> None:
    window = ActivityWindow.recent(series_of(failover().entries), 12, 12)
    answers, *_ = ActivityStripPicture(window, 26, None, GLYPHS).lines(3, "T")
    assert [part.paint for part in answers[1:4]] == ["primary", "dim", "other-primary"]


def hostile_entries(rng: random.Random) -> list[Entry]:
    """Return events in any order, with absurd times and control characters."""
    names = ("C1", "L1", "A1", "\x1b[2J")

    def seconds() -> float:
        absurd = rng.choice((-1.0, 0.0, 1e-300, 1e7, 1e300, math.inf, math.nan))
        return absurd if rng.random() < 0.05 else 10 ** rng.uniform(-4, 2)

    def event() -> ev.Event:
        name = rng.choice(names)
        n = rng.randrange(3)
        return rng.choice(
            (
                ev.Submitted("C1", n, Command("C1", n, "x")),
                ev.Retried("C1", n, name, ""),
                ev.Answered("C1", n, 1, "", rng.choice(("chosen", "unknown")), seconds()),
                rng.choice((ev.Failed(name), ev.Crashed.by_exit(name), ev.Recovered())),
                rng.choice((ev.BecamePrimary(ProposalNumber(1, 1), ""), ev.Skipped(n, name))),
                ev.FaultsChanged({"profile": name, "cuts": [[name, "A1"]] * n}, name),
            )
        )

    events = [(seconds(), rng.choice(names), event()) for _ in range(rng.randrange(20))]
    return [Entry(seq, *event) for seq, event in enumerate([(0.0, "cluster", HEADER), *events])]


@pytest.mark.parametrize("count", [40, pytest.param(1_000, marks=pytest.mark.soak)])
def test_any_events_give_a_chart_that_fits(count: int) -> None:
    for seed in range(count):
        assert_chart_fits(random.Random(seed))


def assert_chart_fits(rng: random.Random) -> None:
    entries = hostile_entries(rng)
    width = rng.randint(40, 200)
    height = rng.randint(9, 50)
    series = series_of(entries)
    window = ActivityWindow.whole_run(series, 0, plot_cells(width))
    chart = ActivityChartPicture(window, width, GLYPHS, cursor=0)
    lines = chart.lines(height)
    assert len(lines) == height
    small = ActivityWindow.whole_run(series, 0, strip_cells(width))
    lines += [*chart.legend(), *ActivityStripPicture(small, width, 0, GLYPHS).lines(4, "T")]
    assert all(width_of(line) <= width for line in lines)
    texts = [*map(text_of, lines)]
    for at in range(len(window.intervals)):
        texts += [*interval_summary(window, at), *explain_interval(window, at)]
    assert all(text.isprintable() for text in texts)


@pytest.mark.slow
async def test_the_chart_moves_the_cursor_and_explains_an_outage() -> None:
    async with open_trace("adversarial", (80, 24)) as console:
        app = console.app
        widget = app.main.query_one(ActivityStrip)
        outage = app.timeline.activity.outages(0)[0]
        x = lines_of(widget)[2].index("~")
        await console.pilot.click(widget, (x, 0))
        await console.until(lambda: isinstance(app.timeline.entry.event, ev.FaultsChanged))
        await console.pilot.click(widget, (x - 2, 1))
        await console.until(lambda: "↑" in lines_of(widget)[2][:x])
        assert app.timeline.view.now < outage.start

        await console.press("T")
        await console.until(lambda: isinstance(app.screen, ChartScreen))
        chart = app.screen.query_one(ActivityChart)
        await console.press("down", "right", "right", "enter")
        text = " ".join(" ".join(lines_of(chart)).split())
        assert f"No answer for {outage.seconds * 1000:.0f} ms, from {outage.start:.3f} to" in text
        assert "The network was hostile." in text
        longest = chart.window.longest_outage
        assert longest is not None
        await console.press("home", "enter", "l")
        assert f"from {longest.start:.3f} to" in " ".join(lines_of(chart))
        chart.move_to(chart.window.index_at(outage.start) + 1)
        await console.close()
        await console.until(lambda: outage.start < app.timeline.view.now < outage.end)


def test_the_strip_of_a_live_cluster_changes_once_a_second(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ActivityStrip, "size", Size(32, 3))
    repaints = Mock()
    monkeypatch.setattr(ActivityStrip, "refresh_changed", repaints)
    timeline = timeline_of(failover().entries)
    widget = ActivityStrip(GLYPHS)
    timeline.is_live = True
    timeline.cursor.follows = True
    while not timeline.is_indexed:
        timeline.cursor.index.advance(1)
        widget.show(timeline)
    assert repaints.call_count == 11  # the seconds with events: 0, and 2 to 11


def seconds_of(label: str) -> float:
    """Return the power of ten that a label names; 1,000 s are "17 min"."""
    number, unit = label.split()
    seconds = float(number) * {"ms": 0.001, "s": 1, "min": 60, "h": 3_600, "d": 86_400}[unit]
    power = 10 ** round(math.log10(seconds))
    assert seconds == pytest.approx(power, rel=0.1 if power > 100 else 1e-9)
    return power


@pytest.mark.parametrize("rows", [*range(2, 12), 14, 19, 25])
def test_each_label_names_the_height_of_its_tick(rows: int) -> None:
    for highest in (0, 1.2, 7, 20, 21, 49, 130, 1_250, 12_400, 99_000):
        axis = RateAxis(rows, highest)
        rates = [
            float(text.replace("k", "000").removesuffix("/s")) for text in axis.labels.values()
        ]
        assert [*map(axis.height, rates)] == pytest.approx([row + 0.5 for row in axis.labels])
        assert len({high - low for low, high in pairwise(axis.labels)}) == 1
        assert axis.height(highest) <= rows + 1e-9
    for usual, longest in product((0.00001, 0.002, 0.3), (0.3, 2.5, 40)):
        waits = WaitAxis(rows, usual, longest)
        heights = [waits.height(seconds_of(text)) for text in waits.labels.values()]
        assert heights == pytest.approx([row + 0.5 for row in waits.labels])
        assert len({high - low for low, high in pairwise(waits.labels)}) <= 1
        assert heights
        assert waits.height(longest) <= rows


@pytest.mark.parametrize("height", [9, 16, 19, 28, 42])
def test_a_steady_rate_ends_at_its_tick(height: int) -> None:
    run = RunBuilder()
    for step in range(200):
        run.command(step / 20 + 0.01, 0.002)
    window = ActivityWindow.whole_run(series_of(run.entries), 0, plot_cells(80))
    lines = [*map(text_of, ActivityChartPicture(window, 80, GLYPHS).lines(height))]
    top = next(line for line in lines if line[20:21] in {*"▁▂▃▄▅▆▇█"})
    assert top.startswith("   20/s ┤▄▄▄")


def test_replay_prints_the_chart_with_axes_and_outages(tmp_path: Path) -> None:
    done = call("replay", saved(tmp_path, failover().entries), "--chart", "--width=60", "--ascii")
    assert (done.returncode, done.stderr) == (0, "")
    assert done.stdout.isascii()
    assert max(map(len, done.stdout.splitlines())) <= 60
    for words in ("100 answers in 12 s, 1 outage", "20/s +", "1 s +", "vL2", "10 s", "% p99"):
        assert words in done.stdout
    assert "No answer for 2.5 s" in done.stdout


def test_replay_names_each_cause_once_and_says_how_outages_are_ordered(tmp_path: Path) -> None:
    run = RunBuilder().leads(0.1, "L1").command(1, 3).plan(1.1, groups=[["L1"]]).plan(2)
    run.plan(2.5, groups=[["L1"]]).plan(3, groups=[["L1"]], profile="lossy").plan(3.9)
    for second in range(5, 16):
        run.command(second, 0.3)
    text = call("replay", saved(tmp_path, run.entries), "--chart", "--width=200").stdout
    assert (
        "The 10 longest outages, in time order:\n\n"
        "No answer for 3 s, from 1.000 to 4.000 s; 1 command waited.\n"
        "The primary could not go on: L1 was cut off. It ended after the network healed.\n"
    ) in text


def test_the_json_series_agrees_with_the_lines_of_the_file() -> None:
    path = TRACES / "adversarial.jsonl"
    lines = [json.loads(line) for line in path.read_text(encoding="utf-8").splitlines()]
    answered = [line for line in lines if line["event"] == "answered"]
    found = json.loads(call("replay", str(path), "--chart", "--json").stdout)
    assert found["complete"]
    assert found["total"]["answers"] == len(answered) > 0
    assert found["total"]["p99"] == pytest.approx(max(line["seconds"] for line in answered), 1e-5)
    for interval in found["intervals"]:
        assert interval["answers"] == sum(
            interval["start"] <= line["t"] < interval["end"] for line in answered
        )


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    "kind", ["empty", "foreign", "header only", "cut", "hole", "late", "unknown event", "absent"]
)
def test_bad_recordings_are_treated_as_by_ladder(tmp_path: Path, kind: str) -> None:
    lines = (TRACES / "load.jsonl").read_bytes().splitlines(keepends=True)
    contents = {
        "empty": [],
        "foreign": [b'{"a": 1}\n'],
        "header only": lines[:1],
        "cut": [*lines[:90], lines[90][:20]],
        "hole": lines[:50] + lines[90:],
        "late": lines[:1] + lines[90:],
        "unknown event": [*lines[:9], b'{"seq": 9, "t": 1, "node": "L1", "event": "new"}\n'],
    }
    path = tmp_path / "bad.jsonl"
    if kind in contents:
        path.write_bytes(b"".join(contents[kind]))
    expected = call("replay", str(path), "--ladder")
    for flags in ((), ("--json",)):
        done = call("replay", str(path), "--chart", *flags)
        assert (done.returncode, done.stderr) == (expected.returncode, expected.stderr)
    if done.stdout:
        assert json.loads(done.stdout)["complete"] == (done.returncode == 0)


@pytest.mark.parametrize(
    "flags", ["--json", "--chart --ladder", "--chart --instance 1", "--chart --json --width 80"]
)
def test_options_that_would_have_no_effect_are_refused(flags: str) -> None:
    done = call("replay", str(TRACES / "load.jsonl"), *flags.split())
    assert (done.returncode, done.stdout, done.stderr.count("\n")) == (2, "", 1)
