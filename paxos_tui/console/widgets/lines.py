"""The top line (title, active faults, safety verdict) and the status line."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final

from rich.cells import cell_len
from rich.text import Text

from paxos_engine import Header, words
from paxos_tui.console.widgets.drawn import Drawn, DrawnLine
from paxos_tui.picture.parts import Part, width_of
from paxos_tui.picture.status import active_faults, names, status_sentences
from paxos_tui.text import Quoted, counted, fit, visible
from paxos_tui.timeline.lab import LabTimeline
from paxos_tui.timeline.timeline import Timeline

MAX_MESSAGE_LINES: Final = 5


class Line(Drawn):
    """One line of parts, painted again only when they change."""

    def __init__(self, *, id: str | None = None) -> None:  # noqa: A002
        super().__init__(id=id)
        self.parts: tuple[Part, ...] = ()

    def set_parts(self, parts: Iterable[Part]) -> None:
        """Show these parts."""
        self.parts = tuple(parts)
        self.refresh_changed()

    @property
    def text(self) -> str:
        """The line as plain text."""
        return "".join(part.text for part in self.parts)

    def line(self, y: int, width: int) -> DrawnLine:
        """Return the line; what does not fit is cut with an ellipsis."""
        return DrawnLine(_fitted(self.parts, width)) if y == 0 else DrawnLine()


class TopLine(Line):
    """Shows the title, active faults, how far back the cursor is, and the safety verdict."""

    def show(self, timeline: Timeline, hidden: Sequence[str] = ()) -> None:
        """Update the line, always keeping the verdict; the nodes in `hidden` have no column."""
        width = self.size.width
        alarm = "alarm" if timeline.verdict.violation else "doubt"
        verdict = Part(
            Quoted(f" {visible(timeline.verdict.label, max(10, width - 30))} "),
            "badge" if timeline.verdict.is_good else alarm,
        )
        title = Part(Quoted(f" {timeline.title} "), "title")
        summary = Part(_cluster_summary(timeline.header), "plain")
        hints = [Part(f"{names(hidden)} not shown", "dim")] if hidden else []
        signals = [Part(f" {text} ", "doubt") for text in active_faults(timeline.view)]
        if timeline.is_live and not timeline.is_now:
            signals.append(Part(f" {timeline.seconds_back:.1f} s AGO ", "doubt"))
            hints.append(Part("End returns to the present", "dim"))
        if timeline.story is not None and timeline.story.performance.wrong_rule:
            signals.append(Part(f" WRONG RULE: {timeline.story.performance.wrong_rule} ", "alarm"))
        if isinstance(timeline, LabTimeline):
            hints.append(summary._replace(text=f"{max(timeline.header.quorum)} must agree"))
            summary = Part("time stands still", "dim")
            signals.insert(0, _lab_position(timeline))
            if timeline.wrong_rule:
                signals.append(Part(f" WRONG RULE: {timeline.wrong_rule} ", "alarm"))
        max_width = width - width_of([verdict])
        items = [summary, *signals, *hints]
        for optional in (summary, *hints, *signals):
            if width_of([title, *items]) + 2 * len(items) >= max_width:
                items.remove(optional)
        parts = [title, *(piece for part in items for piece in (Part("  "), part))]
        self.set_parts([*parts, Part(" " * max(1, max_width - width_of(parts))), verdict])


class StatusLine(Line):
    """Shows notes on background activity, followed by the cluster's status."""

    _wrapped: Sequence[Part] = ()  # the lines of a message that does not fit in one

    def line(self, y: int, width: int) -> DrawnLine:
        """Return the status, or one line of a long message."""
        if y < len(self._wrapped):
            return DrawnLine(_fitted([Part(" "), self._wrapped[y]], width))
        return super().line(y, width)

    def _wrap(self, message: Part) -> None:
        width, lines = self.size.width - 1, []
        if 0 < width < cell_len(message.text):
            lines = [line.plain for line in Text(message.text).wrap(self.app.console, width)]
        if len(lines) > MAX_MESSAGE_LINES:
            lines[MAX_MESSAGE_LINES - 1 :] = [" ".join(lines[MAX_MESSAGE_LINES - 1 :])]
        if len(lines) != len(self._wrapped):
            self.styles.height = len(lines) or 1
        self._wrapped = [Part(Quoted(line), message.paint) for line in lines]

    def show(self, timeline: Timeline, notes: Sequence[str], message: Part) -> None:
        """Update the line.

        Args:
            timeline: the displayed run.
            notes: background activity, such as a workload or a failed recording.
            message: a transient message that replaces everything else, unless it is empty.
        """
        self._wrap(message)
        if message.text:
            self.set_parts([Part(" "), _quoted(message)])
            return
        is_over = not (timeline.is_live or isinstance(timeline, LabTimeline)) and timeline.is_now
        leading, *others = status_sentences(timeline.view, is_over=is_over)
        redundant = [leading]
        if timeline.is_live and not timeline.is_now:
            past = Part("This is the past; the cluster keeps running.", "doubt")
            redundant = [past, leading]
        first = [Part(f"{note}.", "fault") for note in notes]
        if isinstance(timeline, LabTimeline):
            first += _lab_advice(timeline)
        if timeline.is_single:
            redundant, others = [], [_single_status(timeline)]
        fitting = fit_sentences(first, redundant, others, self.size.width - 1)
        self.set_parts(
            [Part(" "), *(piece for part in fitting for piece in (_quoted(part), Part(" ")))]
        )


def _lab_position(lab: LabTimeline) -> Part:
    position = f"branch {lab.branch}, move {lab.move_number}"
    if lab.follows:
        return Part(position, "strong")
    return Part(f" {position} of {len(lab.moves)} ", "doubt")


def _lab_advice(lab: LabTimeline) -> list[Part]:
    if not lab.follows:
        return [Part("This is the past: a new move starts a branch. End returns.", "strong")]
    if lab.queued_moves:
        left = counted(len(lab.queued_moves), "more move")
        return [Part(f"Playing {left}. Space skips ahead, escape stops.", "strong")]
    return []


def _single_status(timeline: Timeline) -> Part:
    values = [visible(words(value), 20) for _, value in timeline.view.chosen_values(1)]
    if len(values) > 1:
        return Part(f"{' and '.join(values)} are both chosen.", "fault")
    return Part(f"{values[0]} is chosen.", "chosen") if values else Part("Nothing is chosen yet.")


def fit_sentences(
    first: Sequence[Part], redundant: Sequence[Part], others: Sequence[Part], width: int
) -> list[Part]:
    """Drop whole sentences until the rest fits, since a truncated one is useless.

    Args:
        first: the most important sentences.
        redundant: dropped first, because the top line and the headers repeat them.
        others: dropped next, from the end.
        width: the available cells.
    """
    above = [*redundant]
    while above and _width([*first, *above, *others]) > width:
        del above[0]
    left = [*first, *above, *others]
    while len(left) > 1 and _width(left) > width and left[-1].paint != "fault":
        left.pop()
    return left


def _width(sentences: list[Part]) -> int:
    return width_of(sentences) + len(sentences) - 1


def _quoted(sentence: Part) -> Part:
    """Mark a sentence as `Quoted`: it has no drawing glyphs and may contain a user's value."""
    return sentence._replace(text=Quoted(sentence.text))


def _cluster_summary(header: Header) -> str:
    leaders, acceptors = len(header.leaders), len(header.acceptors)
    phase1, phase2 = header.quorum
    agree = f"{phase2} must agree" if phase1 == phase2 else f"{phase1} promise, {phase2} accept"
    return f"{counted(leaders, 'leader')}  {counted(acceptors, 'acceptor')}  {agree}"


def _fitted(parts: Sequence[Part], width: int) -> tuple[Part, ...]:
    fitted = []
    for part in parts:
        if width <= 0:
            break
        text = part.text if cell_len(part.text) <= width else fit(part.text, width)
        fitted.append(Part(text, part.paint))
        width -= cell_len(text)
    return tuple(fitted)
