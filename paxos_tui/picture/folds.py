"""Renders the line that stands for folded rows of the message log."""

import sys
from collections.abc import Iterator
from typing import Final, NamedTuple

from paxos_engine.ladder.clients import SLOW_REPLY_SECONDS
from paxos_engine.ladder.label_parts import format_nodes
from paxos_engine.trace.value_text import format_instance_range
from paxos_tui.folding.fold import NOTHING_NOTABLE, Contents, Fold, IncidentFold, Summary
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.incident_lines import LONG_WAIT_SECONDS, command_phrases, incident_label
from paxos_tui.picture.parts import GLYPHS, Canvas, Glyphs, Part, clipped, text_of, width_of
from paxos_tui.picture.phrases import clipped_phrase
from paxos_tui.picture.rows import MARGIN, draw_lifelines, draw_time
from paxos_tui.picture.trouble import NO_TROUBLE, Trouble
from paxos_tui.text import counted, visible

MIN_SHOWN_SECONDS: Final = 0.05
"""A fold that is shorter would say that it took 0.0 s."""

SAME_WAIT_RATIO: Final = 1.1
"""A wait that ends within this factor of what the line above says is not told again."""


class _Fact(NamedTuple):
    """A phrase of a fold's label, and its form for a narrow one."""

    text: str
    short: str
    paint: str = "dim"


def draw_fold(
    fold: Fold, columns: Columns, glyphs: Glyphs = GLYPHS, trouble: Trouble = NO_TROUBLE
) -> list[Part]:
    """Render a fold: a break in each node's line and its contents, or a sentence across them."""
    if isinstance(fold, IncidentFold):
        label_x = columns.ends[0] + 2
        canvas = Canvas(label_x)
        canvas.put(columns.ends[0], glyphs.focus, "plain")
    else:
        label_x = columns.label_x
        canvas = Canvas(label_x)
        draw_lifelines(canvas, fold.setting, columns, glyphs._replace(alive=glyphs.folded))
    draw_time(canvas, fold.t, columns)
    return [*canvas.parts(), *_label(fold, columns.width - label_x - MARGIN, trouble)]


def fold_text(fold: Fold) -> str:
    """Return all that a fold says, as plain text."""
    return text_of(_label(fold, sys.maxsize, NO_TROUBLE))


def dated_fold_text(fold: Fold) -> str:
    """Return all that a fold says, after the time at which its line begins."""
    return f"{fold.t:.3f} s  {fold_text(fold)}"


def fold_wordings(fold: Fold) -> list[str]:
    """Return enough forms of a fold's label to have every word that it shows at any width."""
    summary = None if isinstance(fold, IncidentFold) else fold.summary()
    if summary is None:
        return [fold_text(fold)]
    tenses = (_labels(summary, fold.contents, still_waits=it) for it in (False, True))
    return [text_of(label) for labels in tenses for label in labels]


def _label(fold: Fold, width: int, trouble: Trouble) -> list[Part]:
    if isinstance(fold, IncidentFold):
        return incident_label(fold, width, trouble)
    return fold_label(fold.summary(), width, fold.contents, still_waits=trouble.still_waits(fold))


def fold_label(
    summary: Summary | None,
    width: int,
    contents: Contents = NOTHING_NOTABLE,
    *,
    still_waits: bool = False,
) -> list[Part]:
    """Return the most detailed label that fits. `still_waits` says that its last wait goes on."""
    if summary is None:
        return clipped([Part("folded, events are missing", "fault")], width)
    for label in _labels(summary, contents, still_waits=still_waits):
        if width_of(label) <= width:
            return label
    return clipped_phrase(label, width)


def _labels(summary: Summary, contents: Contents, *, still_waits: bool) -> Iterator[list[Part]]:
    """Yield ever shorter labels. The time goes before any count, since the next row has it too."""
    first, *others = _facts(summary, contents, still_waits=still_waits)
    duration = ""
    if summary.seconds >= MIN_SHOWN_SECONDS and summary.chosen and not contents.votes:
        duration = f" in {summary.seconds:,.1f} s"
    full = [Part(fact.text, fact.paint) for fact in others]
    short = [Part(fact.short, fact.paint) for fact in others]
    yield _joined([Part(first.text + duration, first.paint), *full])
    yield _joined([Part(first.text + duration, first.paint), *short])
    yield _joined([Part(first.short + duration, first.paint), *short])
    yield _joined([Part(first.short, first.paint), *short])
    for kept in reversed(range(len(short))):
        if not summary.chosen:
            yield _joined([Part(first.text, first.paint), *short[:kept]])
        yield _joined([Part(first.short + duration, first.paint), *short[:kept]])
        yield _joined([Part(first.short, first.paint), *short[:kept]])


def _facts(summary: Summary, contents: Contents, *, still_waits: bool) -> Iterator[_Fact]:
    """Yield what a fold contains, the most important first."""
    notable = list(_notable_facts(contents))
    network = list(_network_facts(summary))
    if contents.votes:
        votes = counted(contents.votes, "vote")
        named = f"{votes} for #{contents.voted_instance}"
        yield _Fact(named, named if summary.chosen else votes, "chosen")
    if summary.chosen:
        yield _chosen(summary)
    if summary.absent_voters:
        voted = f"{visible(format_nodes(summary.absent_voters, ' '))} voted"
        yield _Fact(f"{voted} before going down", f"{voted} earlier", "plain")
    if _is_stalled(summary):
        seconds = f"{summary.waiting_seconds:,.1f} s"
        if still_waits:
            yield _Fact(f"commands wait, {seconds} so far", f"wait {seconds} so far", "fault")
        else:
            yield _Fact(f"commands had waited {seconds}", f"waited {seconds}", "plain")
    elif not summary.chosen and (
        summary.idle_seconds or not (contents.votes or notable or network)
    ):
        yield _Fact("more messages", "more messages")
    if summary.failures:
        failures = counted(summary.failures, "failure")
        yield _Fact(failures, failures, "plain")
    if summary.idle_seconds:
        seconds = f"{summary.idle_seconds:,.0f} s"
        yield _Fact(f"then idle for {seconds}", f"idle {seconds}", "plain")
    if _is_news(summary.longest_wait, summary) and not _is_stalled(summary):
        seconds = f"{summary.longest_wait:,.1f} s"
        yield _Fact(f"longest wait {seconds}", f"wait {seconds}", "plain")
    yield from notable
    yield from network


def _notable_facts(contents: Contents) -> Iterator[_Fact]:
    if contents.command_count:
        yield _Fact(*command_phrases(contents), "primary")
    if len(contents.new_primaries) > 1:
        takeovers = f"{len(contents.new_primaries):,} elections"
        yield _Fact(takeovers, takeovers, "plain")
    elif contents.new_primaries:
        leads = f"{visible(contents.new_primaries[0])} elected"
        yield _Fact(leads, leads, "plain")


def _network_facts(summary: Summary) -> Iterator[_Fact]:
    """Yield what the network did. Losses and delays are one fact, so neither is named alone."""
    if summary.lost and summary.late:
        both = f"lost, {summary.late:,} late"
        yield _Fact(f"{counted(summary.lost, 'message')} {both}", f"{summary.lost:,} {both}")
    elif count := summary.lost or summary.late:
        fate = "lost" if summary.lost else "late"
        text = f"{counted(count, 'message')} {fate}"
        yield _Fact(text, f"{count:,} {fate}" if summary.duplicated else text)
    if summary.duplicated:
        yield _Fact(counted(summary.duplicated, "duplicate"), f"{summary.duplicated:,} doubled")


def _chosen(summary: Summary) -> _Fact:
    count = f"{summary.chosen:,} chosen"
    if not summary.chosen_up_to:  # others between them were chosen earlier, or not yet
        return _Fact(f"{counted(summary.chosen, 'instance')} chosen", count)
    first = summary.chosen_up_to - summary.chosen + 1
    instances = format_instance_range(first, summary.chosen_up_to)
    return _Fact(f"{instances} chosen", count)


def _is_stalled(summary: Summary) -> bool:
    """Return whether a fold's longest wait goes on at its end. Retries prove even a short one."""
    if summary.chosen and _only_prolongs_wait(summary):
        return False
    min_seconds = (
        MIN_SHOWN_SECONDS if summary.retries and not summary.chosen else SLOW_REPLY_SECONDS
    )
    return summary.waiting_seconds >= max(min_seconds, summary.longest_wait)


def _only_prolongs_wait(summary: Summary) -> bool:
    """Return whether a fold is a mere moment of a wait that an earlier line tells."""
    added_seconds = summary.waiting_seconds - summary.waited_before
    is_brief = max(summary.seconds, abs(added_seconds)) < LONG_WAIT_SECONDS
    return is_brief and not _is_news(summary.waiting_seconds, summary)


def _is_news(wait: float, summary: Summary) -> bool:
    """Return whether a wait in a fold is more than the end of one that an earlier line tells."""
    told = summary.waited_before
    if told < SLOW_REPLY_SECONDS:
        return wait > 0
    return wait > max(told + SLOW_REPLY_SECONDS, told * SAME_WAIT_RATIO)


def _joined(phrases: list[Part]) -> list[Part]:
    parts = phrases[:1]
    for phrase in phrases[1:]:
        parts += [Part(", ", "dim"), phrase]
    return parts
