"""The status line: notes, messages and the state of the cluster, as far as they fit."""

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from rich.cells import cell_len
from rich.text import Text

from paxos_engine import words
from paxos_engine.trace.pending import PendingCommand
from paxos_engine.why.waits import oldest_blocked
from paxos_tui.console.restrictions import refusal
from paxos_tui.console.view_spec import ViewSpec
from paxos_tui.console.widgets.drawn import DrawnLine, InPreview
from paxos_tui.console.widgets.lines import Line
from paxos_tui.course.detect import as_lesson
from paxos_tui.picture.parts import Part, clipped, width_of
from paxos_tui.picture.status import (
    GRACE_SECONDS,
    HELP_HINT,
    SHORT_HELP_HINT,
    LoadNote,
    cluster_summaries,
    current_outage,
    is_routine,
    recovery_hint,
    status_sentences,
)
from paxos_tui.text import Quoted, visible
from paxos_tui.timeline.lab import as_lab
from paxos_tui.timeline.timeline import Timeline

MAX_MESSAGE_LINES: Final = 5

NO_QUORUM_REACHED: Final = Part("This console reaches no quorum.", "fault")


class StatusLine(Line):
    """Shows notes on background activity, followed by the cluster's status."""

    IN_PREVIEW = InPreview.RIGHT  # `status_sentences` leaves out what it cannot vouch for

    _wrapped: Sequence[Sequence[Part]] = ()  # the lines of a message that does not fit in one
    _hint_wraps_at: int | None = None  # the width at which this outage has needed a second line

    def line(self, y: int, width: int) -> DrawnLine:
        """Return the status, or one line of a long message."""
        if not self._wrapped:
            return super().line(y, width - 1)
        parts = self._wrapped[y] if y < len(self._wrapped) else ()
        return DrawnLine(tuple(clipped(parts, width - 1)))

    def _set_wrapped(self, lines: Sequence[Sequence[Part]]) -> None:
        if len(lines) != len(self._wrapped):
            self.styles.height = len(lines) or 1
        self._wrapped = lines

    def _message_lines(self, message: Part, width: int) -> list[list[Part]]:
        texts = [message.text]
        if 0 < width < cell_len(message.text):
            texts = [
                line.plain.rstrip() for line in Text(message.text).wrap(self.app.console, width)
            ]
        if len(texts) > MAX_MESSAGE_LINES:
            texts[MAX_MESSAGE_LINES - 1 :] = [" ".join(texts[MAX_MESSAGE_LINES - 1 :])]
        return [[Part(" "), Part(Quoted(text), message.paint)] for text in texts]

    def show(
        self,
        timeline: Timeline,
        spec: ViewSpec,
        notes: Sequence[str],
        message: Part,
        *,
        is_wait_explained: bool,
    ) -> None:
        """Update the line.

        Args:
            timeline: the displayed run.
            spec: what its view has.
            notes: background activity, such as a workload or a failed recording.
            message: a transient message that replaces the notes, unless it is empty.
            is_wait_explained: whether the explanation that `E` would open is open.
        """
        width = self.screen.size.width - 2  # its own is 0 while the progress line covers it
        self.set_class(not (spec.has_status or message.text or notes or timeline.advice), "-blank")
        status = _status(timeline, spec, notes, width)
        blocked = None if is_wait_explained else _blocked_command(timeline, spec)
        needs_hint = blocked is not None and timeline.view.now - blocked.since >= GRACE_SECONDS
        if needs_hint:
            status = _with_help_hint(status, notes, width)
        lines = [_spaced(status)]
        if timeline.reaches_no_quorum:
            lines = _wrap_sentences([*status, NO_QUORUM_REACHED], width, max_lines=3)
            status = [NO_QUORUM_REACHED, *status]
        elif needs_hint and not _shows_help_hint(status, width):
            lines = _wrap_sentences(_split_long(status, width), width, max_lines=2)
            self._hint_wraps_at = width
        if blocked is None:
            self._hint_wraps_at = None
        min_lines = 2 if self._hint_wraps_at == width else 1  # or the layout would jump at each key
        parts = _spaced(status)
        if message.text:
            lines = self._message_lines(message, width)
            if timeline.has_clock and spec.has_elections:
                hint = [SHORT_HELP_HINT] if needs_hint else []
                _add_summary(lines, timeline, hint, width, min_lines)
            parts = lines[0] if len(lines) == 1 else [Part(" "), _quoted(message)]
        if len(lines) < min_lines:
            lines.append([])
        self._set_wrapped(lines if len(lines) > 1 else ())
        self.set_parts(parts)


def _status(timeline: Timeline, spec: ViewSpec, notes: Sequence[str], width: int) -> list[Part]:
    """Return the notes and the sentences about the cluster, as far as they fit in one line."""
    is_over = timeline.is_recorded and timeline.is_now and not timeline.is_growing
    leading, *others = status_sentences(
        timeline.view, is_over=is_over, is_cause_noted=timeline.reaches_no_quorum
    )
    redundant = [leading]
    if timeline.is_live and not timeline.is_now:
        state = "is stopped" if timeline.is_stopped else "keeps running"
        past = Part(f"This is the past; the cluster {state}.", "doubt")
        redundant = [past, leading]
    if spec.has_one_instance:
        redundant = []
        others = [_single_status(timeline)]
    if not spec.has_status:
        redundant = []
        others = []
    advice = [Part(timeline.advice, "strong")] if timeline.advice else []
    is_present = timeline.is_live and timeline.is_now
    can_recover = is_present and not refusal(timeline, "nodes.recover_all")
    hint = recovery_hint(timeline.view) if can_recover else []
    return fit_status(notes, redundant, others, width, advice, hint)


def _blocked_command(timeline: Timeline, spec: ViewSpec) -> PendingCommand | None:
    """Return the oldest command that is blocked at present, if the user's keys can help it."""
    is_free_lab = as_lab(timeline) and not (as_lesson(timeline) or spec.has_one_instance)
    return oldest_blocked(timeline.latest) if timeline.is_live or is_free_lab else None


def _with_help_hint(status: list[Part], notes: Sequence[str], width: int) -> list[Part]:
    """Return `status` with the hint to press `E`, which comes last if one line cannot show it."""
    if _shows_help_hint(status, width):
        return status
    sentences = [part for part in status if part != HELP_HINT]
    sentences.append(SHORT_HELP_HINT)
    load = [_note(note) for note in notes if isinstance(note, LoadNote)]
    without_load = [part for part in sentences if part not in load]
    return without_load if _width(without_load) <= width < _width(sentences) else sentences


def _shows_help_hint(status: list[Part], width: int) -> bool:
    if _width(status) > width:
        width -= 1  # for the ellipsis
    ends = (at for at, part in enumerate(status, 1) if part in (HELP_HINT, SHORT_HELP_HINT))
    return any(_width(status[:end]) <= width for end in ends)


def _add_summary(
    lines: list[list[Part]], timeline: Timeline, hint: list[Part], width: int, min_lines: int
) -> None:
    """Add the cluster's state to a message: with a hint, a result or an outage, or if it fits."""
    ways = [_spaced([*sentences, *hint]) for sentences in _summaries(timeline)]
    room = width - width_of(lines[-1]) if len(lines) >= min_lines else 0
    if fitting := next((way for way in ways if width_of(way) <= room), None):
        lines[-1] += [Part(" "), *fitting]
    elif hint:
        lines.append(next((way for way in ways if width_of(way) <= width), _spaced(hint)))
    elif ways[0] and (lines[-1][-1].paint == "result" or current_outage(timeline.view)):
        lines.append(ways[0])


def _summaries(timeline: Timeline) -> list[list[Part]]:
    """Return ever shorter ways to tell the state, unless a message may be about a later moment."""
    if timeline.is_live and not timeline.is_now:
        return [[]]
    summaries = list(cluster_summaries(timeline.view))
    if timeline.is_behind_faults:  # only for a frame or two, so blanks keep the layout still
        return [[Part(" " * _width(summary))] for summary in summaries]
    return summaries


def _split_long(sentences: Iterable[Part], width: int) -> Iterator[Part]:
    """Yield the sentences, but the clauses of those that are wider than a line."""
    for sentence in sentences:
        if cell_len(sentence.text) <= width:
            yield sentence
        else:
            yield from (sentence._replace(text=it) for it in re.split("(?<=[:,]) ", sentence.text))


def _wrap_sentences(sentences: Iterable[Part], width: int, max_lines: int) -> list[list[Part]]:
    """Fill lines with whole sentences. Beyond `max_lines`, the first one overflows."""
    lines: list[list[Part]] = []
    for sentence in sentences:
        if not lines or _width([*lines[-1], sentence]) > width:
            lines.append([])
        lines[-1].append(sentence)
    while len(lines) > max_lines:
        lines[0] += lines.pop(1)
    return [_spaced(line) for line in lines]


def _spaced(sentences: Iterable[Part]) -> list[Part]:
    return [piece for sentence in sentences for piece in (Part(" "), _quoted(sentence))]


def _single_status(timeline: Timeline) -> Part:
    values = [visible(words(value), 20) for _, value in timeline.view.chosen_values(1)]
    if len(values) > 1:
        return Part(f"{' and '.join(values)} are both chosen.", "fault")
    return Part(f"{values[0]} is chosen.", "chosen") if values else Part("Nothing is chosen yet.")


def fit_status(
    notes: Sequence[str],
    redundant: Sequence[Part],
    others: Sequence[Part],
    width: int,
    advice: Sequence[Part] = (),
    hint: Sequence[Part] = (),
) -> list[Part]:
    """Choose the sentences of the status line. The note on the load gives way to trouble.

    Args:
        notes: background activity.
        redundant: sentences that the top line and the headers repeat.
        others: the remaining sentences about the cluster.
        width: the available cells.
        advice: sentences that follow the notes, and are always kept.
        hint: shown last, if it displaces only routine sentences, or in a fault redundant ones.
    """
    first = [*map(_note, notes), *advice]
    news = [other for other in others if not is_routine(other)]
    has_fault = any(new.paint == "fault" for new in news)
    if _width([*first, *(() if has_fault else redundant), *news, *hint]) > width:
        hint = ()
    trouble = [new for new in news if new.paint != "dim"]
    if _width([*first, *trouble]) > width:
        first = [*(_note(note) for note in notes if not isinstance(note, LoadNote)), *advice]
    kept = [*others, *hint]
    for sentence in filter(is_routine, others):
        if _width([*first, *redundant, *kept]) > width:
            kept.remove(sentence)
    return fit_sentences(first, redundant, kept, width)


def _note(note: str) -> Part:
    return Part(f"{note}.", "plain" if isinstance(note, LoadNote) else "fault")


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
    above = list(redundant)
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
