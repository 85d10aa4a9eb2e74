"""`--ladder` and `--mermaid`: prints the message diagram of a recording or a scenario."""

import shutil
import sys
from collections.abc import Iterable, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Final

import click

from paxos_engine import Header, Recording
from paxos_engine.checks.recording_checker import RecordingChecker
from paxos_engine.ladder.rows import NOW, Row
from paxos_engine.progress import reporting, stages
from paxos_engine.trace.level import TraceLevel
from paxos_tui.commands.shared import traces
from paxos_tui.commands.shared.files import INCOMPLETE
from paxos_tui.commands.shared.progress import file_progress, progress_bar
from paxos_tui.picture.mermaid import diagram, length_warning
from paxos_tui.picture.notes import attach_notes
from paxos_tui.picture.parts import glyphs_for
from paxos_tui.picture.plain import LOOKAHEAD_ENTRIES, lines, rows_of
from paxos_tui.picture.selection import Span, select_events, select_instances
lazy from paxos_engine.scenarios import Scenario
lazy from paxos_tui.commands.reports.scenarios import run_and_record
lazy from paxos_tui.timeline.narrated_scenario import NarratedScenario

WIDTH: Final = 120
"""The line width if neither `--width` nor the terminal gives one."""

NO_MESSAGES: Final = (
    "has no messages (level protocol), and the rows of promises and votes are drawn from those;"
    " `paxos-tui explain` needs none"
)


def show(
    files: Sequence[Path],
    *,
    mermaid: bool,
    width: int | None,
    plain: bool,
    instances: Span | None = None,
    events: Span | None = None,
) -> None:
    """Print the ladder rows of a recording. Exit with `INCOMPLETE` if some may be missing.

    Args:
        files: the recording, or one file for each process.
        mermaid: as a sequence diagram in place of text.
        width: cells of a line; None for those of the terminal.
        plain: whether to draw only ASCII glyphs.
        instances: print only the rows about these.
        events: print only the rows of these.

    Raises:
        TraceFormatError: it is no trace.
        OSError: it cannot be read.
        click.UsageError: no row is selected.
    """
    name = traces.trace_name(files)
    has_hole = False

    def note_hole(row: Row) -> Row:
        nonlocal has_hole
        has_hole |= row.what == "missing"
        return row

    with ExitStack() as progress:
        bar = progress.enter_context(progress_bar("reading"))
        is_streamed = not (mermaid or instances or events)
        reading, drawing = stages(bar, 4, 0 if is_streamed else 1)
        is_pipe = not all(file.is_file() for file in files)  # it is printed as it comes
        sources = {file: file for file in files} if is_pipe else traces.pin(files)
        last = events.last + LOOKAHEAD_ENTRIES if events else None
        recording = traces.read(
            sources, file_progress(bar if is_pipe else reading, sources.values(), last=last)
        )
        reread = None if is_pipe else partial(traces.read, sources)
        checker = RecordingChecker(recording.header, reread)
        rows = rows_of(checker.entries_of(recording), checker, events.last if events else NOW)
        if instances or events:
            selected = _select_rows(rows, name, recording, instances, events)
            rows = iter(selected) if mermaid else reporting(selected, len(selected), drawing)
        rows = map(note_hole, rows)
        if mermaid:
            text = "\n".join(diagram(recording.header, list(rows), progress=drawing)) + "\n"
            progress.close()
            click.echo(text, nl=False)
            if warning := length_warning(text):
                advice = "choose a part with --instance or --events"
                click.echo(f"paxos-tui: {warning}: {advice}", err=True)
        else:
            cells = width or shutil.get_terminal_size((WIDTH, 0)).columns
            to_file = sys.stdout is not None and sys.stdout.seekable() and not sys.stdout.isatty()
            for line in lines(recording.header, rows, cells, glyphs_for(plain=plain)):
                if not to_file:
                    progress.close()  # the rows or a pager need the terminal now
                click.echo(line)
    if recording.header.level == TraceLevel.PROTOCOL:
        click.echo(f"paxos-tui: {name} {NO_MESSAGES}", err=True)
    for omission in traces.omissions(recording, checker):
        click.echo(f"paxos-tui: {name} {omission}", err=True)
    if recording.damage or has_hole or checker.format_error:
        sys.exit(INCOMPLETE)


def _select_rows(
    rows: Iterable[Row],
    name: str,
    recording: Recording,
    instances: Span | None,
    events: Span | None,
) -> list[Row]:
    rows = select_events(rows, events) if events else rows
    selected = select_instances(rows, instances) if instances else list(rows)
    if not selected:
        spans = {"--instance": instances, "--events": events}
        wanted = " ".join(f"{flag} {span}" for flag, span in spans.items() if span)
        causes = recording.omissions
        if recording.header.level == TraceLevel.PROTOCOL:
            causes = [NO_MESSAGES, *causes]
        because = "".join(f"; it {cause}" for cause in causes)
        raise click.UsageError(f"{name}: no rows found for {wanted}{because}")
    return selected


def show_scenario(
    scenario: Scenario, wrong: bool, record: Path | None, *, mermaid: bool, plain: bool
) -> int:
    """Play a scenario, and print its ladder rows with the narration; return the exit code."""
    with progress_bar("replaying") as bar:
        playing, folding, drawing = stages(bar, 6, 2, 1)
        performance = run_and_record(scenario, wrong, record, playing)
        entries = performance.entries
        header = entries[0].event
        assert isinstance(header, Header), "a trace begins with its header"
        rows = list(rows_of(reporting(entries, len(entries), folding)))
        notes = attach_notes(rows, NarratedScenario(performance).transcript)
        if mermaid:
            text = "\n".join(diagram(header, rows, notes, drawing))
        else:
            width = max(40, shutil.get_terminal_size((WIDTH, 0)).columns)
            drawn = reporting(rows, len(rows), drawing)
            text = "\n".join(lines(header, drawn, width, glyphs_for(plain=plain), notes=notes))
    if mermaid and (warning := length_warning(text)):
        click.echo(f"paxos-tui: {warning}", err=True)
    click.echo(text)
    if not performance.good:
        click.echo(f"paxos-tui: {performance.verdict}", err=True)
    return 0 if performance.good else 1
