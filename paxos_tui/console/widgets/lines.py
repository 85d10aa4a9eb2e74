"""The top line (title, active faults, safety verdict) and the status line."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from rich.cells import cell_len

from paxos_engine import Header
from paxos_tui.console.widgets.drawn import Drawn, DrawnLine
from paxos_tui.picture.parts import Part, width_of
from paxos_tui.picture.standing import standing, unusual
from paxos_tui.telling.text import Quoted, counted, fit, visible
from paxos_tui.timeline.timeline import Timeline


class Line(Drawn):
    """One line of parts, painted again only when they change."""

    def __init__(self, *, id: str | None = None) -> None:  # noqa: A002
        super().__init__(id=id)
        self.parts: tuple[Part, ...] = ()

    def say(self, parts: Iterable[Part]) -> None:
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

    def show(self, timeline: Timeline) -> None:
        """Update the line, always keeping the verdict at the right end."""
        width = self.size.width
        alarm = "alarm" if timeline.verdict.broken else "doubt"
        verdict = Part(
            Quoted(f" {visible(timeline.verdict.words, max(10, width - 30))} "),
            "badge" if timeline.verdict.is_good else alarm,
        )
        title = Part(Quoted(f" {timeline.title} "), "title")
        shape = Part(_shape(timeline.playback.source.header), "plain")
        hints = []
        signals = [Part(f" {said} ", "doubt") for said in unusual(timeline.view)]
        if timeline.is_live and not timeline.is_now:
            signals.append(Part(f" {timeline.seconds_back:.1f} s AGO ", "doubt"))
            hints.append(Part("End returns to the present", "dim"))
        if timeline.story is not None and timeline.story.performance.wrong:
            signals.append(Part(f" WRONG RULE: {timeline.story.scenario.wrong_rule} ", "alarm"))
        room = width - width_of([verdict])
        told = [shape, *signals, *hints]
        for least_needed in (shape, *hints, *signals):
            if width_of([title, *told]) + 2 * len(told) >= room:
                told.remove(least_needed)
        parts = [title, *(piece for part in told for piece in (Part("  "), part))]
        self.say([*parts, Part(" " * max(1, room - width_of(parts))), verdict])


class StatusLine(Line):
    """Shows notes on background activity, followed by the cluster's status."""

    def show(self, timeline: Timeline, notes: Sequence[str], saying: Part) -> None:
        """Update the line.

        Args:
            timeline: the displayed run.
            notes: background activity, such as a workload or a failed recording.
            message: a transient message that replaces everything else, unless it is empty.
        """
        if saying.text:
            self.say([Part(" "), _quoted(saying)])
            return
        is_over = not timeline.is_live and timeline.is_now
        leading, *others = standing(timeline.view, is_over=is_over)
        told_above = [leading]
        if timeline.is_live and not timeline.is_now:
            past = Part("This is the past; the cluster keeps running.", "doubt")
            told_above = [past, leading]
        first = [Part(f"{note}.", "fault") for note in notes]
        fitting = whole(first, told_above, others, self.size.width - 1)
        self.say([Part(" "), *(piece for part in fitting for piece in (_quoted(part), Part(" ")))])


def whole(
    first: Sequence[Part], told_above: Sequence[Part], others: Sequence[Part], room: int
) -> list[Part]:
    """Drop whole sentences until the rest fits, since a truncated one is useless.

    Args:
        first: the most important sentences.
        redundant: dropped first, because the top line and the headers repeat them.
        others: dropped next, from the end.
        width: the available cells.
    """
    above = [*told_above]
    while above and _width([*first, *above, *others]) > room:
        del above[0]
    left = [*first, *above, *others]
    while len(left) > 1 and _width(left) > room and left[-1].paint != "fault":
        left.pop()
    return left


def _width(sentences: list[Part]) -> int:
    return width_of(sentences) + len(sentences) - 1


def _quoted(sentence: Part) -> Part:
    """Mark a sentence as `Quoted`: it has no drawing glyphs and may contain a user's value."""
    return sentence._replace(text=Quoted(sentence.text))


def _shape(header: Header) -> str:
    leaders, acceptors = len(header.leaders), len(header.acceptors)
    agree = f"{max(header.quorum)} must agree"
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
