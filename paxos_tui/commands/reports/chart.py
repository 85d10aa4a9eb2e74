"""`replay --chart`: prints the activity of a recording, as a chart or as JSON."""

import json
import shutil
import sys
from collections.abc import Iterator, Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Any, Final

import click

from paxos_engine import ClusterView
from paxos_tui.activity.intervals import Interval
from paxos_tui.activity.series import ActivitySeries
from paxos_tui.activity.window import ActivityWindow
from paxos_tui.commands.shared.files import INCOMPLETE
from paxos_tui.commands.shared.traces import read_with_progress, trace_name
from paxos_tui.picture.activity_chart import ActivityChartPicture, plot_cells
from paxos_tui.picture.activity_text import describe_outage, run_summary
from paxos_tui.picture.ascii import to_ascii
from paxos_tui.picture.parts import ASCII, Glyphs, glyphs_for, text_of
from paxos_tui.prose import wrap_prose

DEFAULT_WIDTH = 120
MIN_WIDTH = 40
MAX_WIDTH = 500
HEIGHT: Final = 19
INSTANCES_KEPT = 1_000
"""The chart reads only the incidents of its view, so that needs few cells."""

MAX_JSON_INTERVALS: Final = 1_000
MAX_LISTED_OUTAGES: Final = 10


def show_chart(files: Sequence[Path], *, as_json: bool, width: int | None, plain: bool) -> None:
    """Print the activity of a recording. Exit with `INCOMPLETE` if events are missing.

    Args:
        files: the recording, or one file for each process.
        as_json: print the series in place of the chart.
        width: cells of a line; None for those of the terminal.
        plain: whether to draw only ASCII glyphs.

    Raises:
        TraceFormatError: it is no trace.
        OSError: it cannot be read.
    """
    with read_with_progress(files) as recording:
        view = ClusterView(kept=INSTANCES_KEPT)
        series = ActivitySeries(recording.header, view)
        for entry in recording.with_skips():
            view.apply(entry)
            series.apply(entry)
    width = width or shutil.get_terminal_size((DEFAULT_WIDTH, 0)).columns
    width = min(max(width, MIN_WIDTH), MAX_WIDTH)
    count = MAX_JSON_INTERVALS if as_json else plot_cells(width)
    window = ActivityWindow.whole_run(series, series.end, count)
    is_complete = not (recording.damage or recording.slip or window.total.is_incomplete)
    if as_json:
        click.echo(json.dumps(_to_json(window, is_complete=is_complete)))
    else:
        glyphs = glyphs_for(plain=plain)
        for line in _text_lines(window, width, glyphs):
            click.echo(to_ascii(line) if glyphs is ASCII else line)
    for omission in recording.omissions:
        click.echo(f"paxos-tui: {trace_name(files)} {omission}", err=True)
    if not is_complete:
        sys.exit(INCOMPLETE)


def _text_lines(window: ActivityWindow, width: int, glyphs: Glyphs) -> Iterator[str]:
    picture = ActivityChartPicture(window, width, glyphs)
    yield from wrap_prose(", ".join(run_summary(window)), width)
    yield ""
    yield from map(text_of, (*picture.lines(HEIGHT), *picture.legend()))
    longest = sorted(window.outages, key=lambda outage: -outage.seconds)[:MAX_LISTED_OUTAGES]
    if len(longest) > 1:
        which = f"{len(longest)} longest " if len(longest) < len(window.outages) else ""
        yield from ("", f"The {which}outages, in time order:")
    for outage in sorted(longest, key=lambda outage: outage.start):
        yield ""
        for paragraph in describe_outage(outage):
            yield from wrap_prose(paragraph, width)


def _to_json(window: ActivityWindow, *, is_complete: bool) -> dict[str, Any]:
    return {
        "complete": is_complete,
        "interval_seconds": window.width_ms / 1000,
        "total": _values(window.total),
        "intervals": [
            {
                **_values(interval),
                "marks": [mark._asdict() for mark in interval.marks],
                "omitted_marks": interval.omitted_marks,
            }
            for interval in window.intervals
        ],
        "outages": [
            {
                **asdict(outage),
                "seconds": _rounded(outage.seconds),
                "marks": [mark._asdict() for mark in outage.marks],
            }
            for outage in window.outages
        ],
        "omitted_outages": window.dropped_outages,
    }


def _values(interval: Interval) -> dict[str, Any]:
    return {
        "start": interval.start,
        "end": interval.end,
        "complete": not interval.is_incomplete,
        "answers": interval.answer_count,
        "answers_by_primary": {name or "unknown": n for name, n in interval.answers.items()},
        "answers_per_second": None if interval.is_incomplete else _rounded(interval.rate),
        "given_up": interval.given_up,
        "p50": _rounded(interval.latencies.percentile(50)),
        "p99": _rounded(interval.latencies.percentile(99)),
        "longest_wait": _rounded(interval.longest),
    }


def _rounded(value: float | None) -> float | None:
    return None if value is None else round(value, 6)
