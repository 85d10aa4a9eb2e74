"""A widget of one line, and the top line: title, active faults and safety verdict."""

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING

from rich.cells import cell_len

from paxos_engine import Header
from paxos_engine.trace.value_text import with_typed_commands
from paxos_tui.console.view_spec import ViewSpec
from paxos_tui.console.widgets.drawn import Drawn, DrawnLine, InPreview
from paxos_tui.picture.columns import USUAL_WIDTH
from paxos_tui.picture.parts import Part, clipped, width_of
from paxos_tui.picture.status import (
    active_faults,
    names,
)
from paxos_tui.prose import readable
from paxos_tui.text import Quoted, counted, fit, visible
from paxos_tui.timeline.lab import LabTimeline, as_lab
from paxos_tui.timeline.timeline import Timeline
from paxos_tui.timeline.verdict import SafetyVerdict

if TYPE_CHECKING:
    from paxos_tui.course.session import LessonTimeline


class Line(Drawn):
    """One line of parts, painted again only when they change."""

    parts: tuple[Part, ...] = ()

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
        return DrawnLine(tuple(clipped(self.parts, width))) if y == 0 else DrawnLine()


class TopLine(Line):
    """Shows the title, active faults, how far back the cursor is, and the safety verdict."""

    IN_PREVIEW = InPreview.RIGHT

    def show(self, timeline: Timeline, hidden: Sequence[str] = ()) -> None:
        """Update the line, always keeping the verdict, and a note on the `hidden` nodes."""
        width = self.size.width
        note = _hidden_note(hidden, width)
        room = width - width_of(note)
        title, verdict = title_and_verdict(
            timeline.title, timeline.verdict, room, has_store=timeline.header.has_store
        )
        summary = Part(_cluster_summary(timeline.header), "plain")
        hints = []
        signals = [Part(f" {text} ", "doubt") for text in active_faults(timeline.view)]
        if timeline.is_seeking and (timeline.log.selection or timeline.log.is_folded):
            signals.append(Part(" REPLAYING ", "doubt"))
            hints.append(Part("the panes follow in a moment", "dim"))
        elif timeline.is_live and not timeline.is_now:
            signals.append(Part(f" {timeline.seconds_back:.1f} s AGO ", "doubt"))
            hints.append(Part("End returns to the present", "dim"))
        if timeline.is_slow or timeline.flights is not None:
            signals.append(_slow_motion(timeline))  # of all signals, it gives way last
        if timeline.flights is not None:
            space = "goes on" if timeline.is_still else "stops"
            hints.append(Part(f"space {space}  + faster", "dim"))
        if timeline.rules.is_user_code:
            signals.append(Part(" YOUR CODE ", "doubt"))
        elif timeline.rules.is_variant or (
            timeline.header.variant_file and not timeline.takes_moves
        ):
            name = visible(timeline.header.variant_file or timeline.rules.name, 24)
            signals.append(Part(f" VARIANT: {name} ", "doubt"))
        elif timeline.rules.is_wrong:
            signals.append(Part(f" WRONG RULE: {timeline.rules.name} ", "alarm"))
        if lab := as_lab(timeline):
            hints.append(summary._replace(text=f"{max(timeline.header.quorum)} must agree"))
            summary = Part("time stands still", "dim")
            signals.insert(0, _lab_position(lab))
        max_width = room - width_of([verdict])
        items = [summary, *signals, *hints]
        more = Part("…", "fault")
        for optional in (summary, *hints, *signals, more):
            if optional in items and width_of([title, *items]) + 2 * len(items) >= max_width:
                items.remove(optional)
                if optional in signals and more not in items:
                    items.append(more)
        parts = [title, *(piece for part in items for piece in (Part("  "), part))]
        self.set_parts([*parts, Part(" " * (max_width - width_of(parts))), *note, verdict])

    def show_lesson(self, lesson: LessonTimeline, spec: ViewSpec, hidden: Sequence[str]) -> None:
        """Show the lesson's number and title, the page or move, and perhaps the verdict."""
        width = self.size.width
        session = lesson.session
        number = Part(Quoted(f" {lesson.title} "), "title")
        title = Part(readable(f"  {session.lesson.scenario.title}"), "strong")
        position = Part(f"  {session.position} ", "dim" if lesson.follows else "doubt")
        faults = [Part(f" {text} ", "doubt") for text in active_faults(lesson.view)]
        warning = Part(" WRONG RULE " if lesson.rules.is_wrong else "", "alarm")
        right = [*_hidden_note(hidden, width), *faults, position, warning, Part(" ")]
        if spec.has_verdict and lesson.verdict.violation:
            right.append(Part(" NOT SAFE ", "alarm"))  # the log has the details
        elif spec.has_verdict:
            right.append(title_and_verdict("", lesson.verdict, width)[1])
        for optional in (position, warning, *faults):
            if width_of([number, *right]) + width_of([title]) > width:
                right.remove(optional)
        free = width - width_of([number, *right])
        title = title._replace(text=readable(title.text, free))
        self.set_parts([number, title, Part(" " * (free - width_of([title]))), *right])


def title_and_verdict(
    title: str, verdict: SafetyVerdict, width: int, *, has_store: bool = False
) -> tuple[Part, Part]:
    """Fit both ends of the top line. A violation loses its details, then displaces the title."""
    labels = [with_typed_commands(verdict.label, has_store)]
    if verdict.violation is not None:
        labels.append(f"NOT SAFE: breaks '{verdict.violation.rule}'")
    labels = [visible(label) for label in labels]
    title = f" {title} "
    label = next((text for text in labels if cell_len(title + text) + 3 <= width), "")
    if not label and verdict.violation is not None:
        title = ""
        label = next((text for text in labels if cell_len(text) + 2 <= width), labels[-1])
    label = visible(label or labels[0], width - 2 if label else max(10, width - 30))
    paint = "badge" if verdict.is_good else "alarm" if verdict.violation else "doubt"
    badge = Part(Quoted(f" {label} "), paint)
    room = width - width_of([badge]) - 1
    return Part(Quoted(title if cell_len(title) <= room else fit(title, room)), "title"), badge


def _hidden_note(hidden: Sequence[str], width: int) -> list[Part]:
    short = f" {counted(len(hidden), 'node')} hidden "
    text = short if width < USUAL_WIDTH else f" {names(hidden)} not shown "
    return [Part(text, "dim")] if hidden else []


def _slow_motion(timeline: Timeline) -> Part:
    state = "STOPPED" if timeline.is_stopped else "SLOW MOTION"
    if timeline.flights is not None and not timeline.follows:
        state = "PAUSED" if timeline.is_still else "SLOW MOTION"
    clock = "" if timeline.flights is None else f" {timeline.view.now:.3f} s"
    return Part(f" {state}{clock} ", "doubt")


def _lab_position(lab: LabTimeline) -> Part:
    position = f"branch {lab.branch}, move {lab.move_number}"
    if lab.follows:
        return Part(position, "strong")
    return Part(f" {position} of {len(lab.moves)} ", "doubt")


def _cluster_summary(header: Header) -> str:
    leaders = len(header.leaders)
    acceptors = len(header.acceptors)
    phase1, phase2 = header.quorum
    agree = f"{phase2} must agree" if phase1 == phase2 else f"{phase1} promise, {phase2} accept"
    return f"{counted(leaders, 'leader')}  {counted(acceptors, 'acceptor')}  {agree}"
