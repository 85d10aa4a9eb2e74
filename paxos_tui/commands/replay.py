"""`paxos-tui replay`: opens a recording in the console, or prints it."""

import shlex
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click

from paxos_engine import TraceFile, TraceFormatError
from paxos_tui.commands.shared.console import open_console, prepare_console, require_terminal
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.files import trace_argument, unreadable
from paxos_tui.commands.shared.options import console_options, rule_option
from paxos_tui.commands.shared.user_code import load_rule
from paxos_tui.picture.selection import Span, parse_span
lazy from paxos_engine.runner import THREADS
lazy from paxos_tui.commands.reports.chart import show_chart
lazy from paxos_tui.commands.reports.ladder import show
lazy from paxos_tui.commands.shared.traces import merged_file
lazy from paxos_tui.text import visible
lazy from paxos_tui.timeline.cause_search import CauseSearch
lazy from paxos_tui.timeline.previewing import PreviewingTimeline


def _span(context: click.Context, parameter: click.Parameter, text: str | None) -> Span | None:
    try:
        return None if text is None else parse_span(text)
    except ValueError as error:
        raise click.BadParameter(str(error)) from error


@click.command()
@trace_argument()
@click.option("--ladder", is_flag=True, help="Print what happened as text, without a console.")
@click.option("--mermaid", is_flag=True, help="Print it as a Mermaid sequence diagram.")
@click.option("--chart", is_flag=True, help="Print answers, waits and faults over time.")
@click.option("--json", "as_json", is_flag=True, help="With --chart: print the series as JSON.")
@click.option(
    "--width",
    type=click.IntRange(40, 500),
    help="With --ladder or --chart: columns of the text; by default, those of the terminal.",
)
@click.option(
    "--instance",
    "instances",
    metavar="N[-M]",
    callback=_span,
    help="Print only the rows about this instance, or this range of instances.",
)
@click.option(
    "--events", metavar="N-M", callback=_span, help="Print only the rows of this range of events."
)
@rule_option("The file of a variant for the lab, such as the one that was recorded.")
@console_options
def replay(
    files: tuple[Path, ...],
    ladder: bool,
    mermaid: bool,
    chart: bool,
    as_json: bool,
    width: int | None,
    instances: Span | None,
    events: Span | None,
    rule: str,
    **console: Any,
) -> None:
    """Open a recording in the console, or print it.

    The console opens at the first violation, if there is one. With --ladder, --mermaid or --chart,
    the exit code is 3 if the file is damaged or the printed part lacks events.

    FILE may come from another program, and may still be growing. A damaged file is read up to the
    damage. It may be compressed with gzip or zstd. When printing, - is standard input.
    Several files, one for each process, are merged by their messages, as they are at the start.

    First keys: space plays, . and , step, ! goes to a violation, # to an event, ? explains all.
    "paxos-tui help keys" lists them too.
    """
    if width is not None and not (ladder or chart):
        fail("--width needs --ladder or --chart")
    if as_json and not chart:
        fail("--json needs --chart")
    if as_json and width is not None:
        fail("--width is for text: leave it out with --json")
    if ladder and mermaid:
        fail("--ladder prints text and --mermaid a diagram: choose one")
    if chart and (ladder or mermaid):
        fail(f"--chart and {'--ladder' if ladder else '--mermaid'} exclude each other")
    if (instances or events) and not (ladder or mermaid):
        fail(f"{'--instance' if instances else '--events'} needs --ladder or --mermaid")
    if not (ladder or mermaid or chart):
        require_terminal(f"paxos-tui replay {shlex.join(map(str, files))} --ladder")
    variant = load_rule(rule) if rule else None
    plain = bool(console["plain"])
    try:
        if chart:
            show_chart(files, as_json=as_json, width=width, plain=plain)
            return
        if ladder or mermaid:
            show(
                files, mermaid=mermaid, width=width, plain=plain, instances=instances, events=events
            )
            return
        timeline = open_timeline(files)
    except TraceFormatError as error:
        fail(str(error))
    except OSError as error:
        fail(unreadable(error, files))
    timeline.variant = variant
    sys.exit(open_console(prepare_console(**console), timeline=timeline))


def open_timeline(files: Sequence[Path]) -> PreviewingTimeline:
    """Return the timeline of a recording, or of the merged files of its processes."""
    title = f"paxos-tui replay {visible(' '.join(file.name for file in files), 40)}"
    source = TraceFile(files[0]) if len(files) == 1 else merged_file(files)
    timeline = PreviewingTimeline(source, title, CauseSearch(source, THREADS))
    if len(files) > 1:
        timeline.origin = None  # the lab would find no inputs to replay
    return timeline
