"""Says in words what the activity chart shows: the whole run, one interval, or an outage."""

from collections.abc import Sequence
from itertools import groupby
from typing import Final

from paxos_engine.trace.wording import listed
from paxos_tui.activity.intervals import Interval, Mark
from paxos_tui.activity.series import Outage, OutageEnd
from paxos_tui.activity.window import ActivityWindow
from paxos_tui.picture.activity_parts import answers_unit, format_duration, format_rate, is_long
from paxos_tui.picture.parts import Part
from paxos_tui.text import counted, visible

_LONGEST_WAIT: Final = "longest wait"

_ENDINGS: Final[dict[OutageEnd, str]] = {
    "answered": "",
    "given up": " Then the client gave up.",
    "events missing": " Then events are missing, so its end is unknown.",
    "not over": " It is not over.",
}


def run_summary(window: ActivityWindow) -> list[str]:
    """Return the totals of a run as phrases, the most important first."""
    total = window.total
    at_least = "at least " if total.is_incomplete else ""
    answers = f"{at_least}{counted(total.answer_count, 'answer')} in {format_duration(total.end)}"
    outages = len(window.outages) + window.dropped_outages
    phrases = [answers, *([counted(outages, "outage")] if outages else []), *_waits(total)]
    return phrases + ([f"{total.given_up:,} given up"] if total.given_up else [])


def interval_summary(window: ActivityWindow, index: int) -> list[str]:
    """Return the values of one interval as phrases, the most important first."""
    interval = window.intervals[index]
    phrases = [f"{interval.start:,.10g}-{interval.end:,.10g} s"]
    if interval.is_incomplete:
        return [*phrases, "events are missing", f"{counted(interval.answer_count, 'answer')} seen"]
    if interval.answers:
        primary = f" by {visible(interval.primary, 8)}" if interval.primary else ""
        rate = format_rate(interval.rate)
        phrases.append(f"{rate} {answers_unit(rate)}{primary}")
    else:
        phrases.append("no commands" if interval.longest is None else "no answers")
    goes_on = any(outage.end > interval.end for outage in window.outages_in(interval))
    phrases += _waits(interval, " so far" if goes_on else "")
    return phrases + ([f"{interval.given_up:,} given up"] if interval.given_up else [])


def painted_phrases(phrases: Sequence[str], interval: Interval) -> list[list[Part]]:
    """Return the phrases about an interval, of which a long wait stands out."""
    wait_paint = "fault" if is_long(interval.longest or 0.0) else "plain"
    return [[Part(it, wait_paint if it.startswith(_LONGEST_WAIT) else "plain")] for it in phrases]


def _waits(interval: Interval, note: str = "") -> list[str]:
    if interval.longest is None:
        return []
    waits = {f"p{percent}": interval.latencies.percentile(percent) for percent in (50, 99)}
    return [
        f"{_LONGEST_WAIT} {format_duration(interval.longest)}{note}",
        *(f"{name} {format_duration(wait)}" for name, wait in waits.items() if wait is not None),
    ]


def describe_marks(marks: Sequence[Mark], omitted: int = 0) -> str:
    """List marks with their times; nodes to which the same happens in a row share a phrase."""
    texts = []
    for plural, run in groupby(marks, key=lambda mark: mark.plural):
        group = list(run)
        if len(group) > 1 and plural:
            nodes = listed(sorted(str(visible(mark.node)) for mark in group))
            times = dict.fromkeys(f"{mark.t:,.3f}" for mark in (group[0], group[-1]))
            texts.append(f"{nodes} {plural} at {'-'.join(times)} s")
        else:
            texts += [f"{visible(mark.text)} at {mark.t:,.3f} s" for mark in group]
    return "; ".join([*texts, *([f"{omitted:,} more"] if omitted else [])])


def describe_outage(outage: Outage) -> tuple[str, str]:
    """Return how long an outage lasted, and why."""
    at_least = "at least " if outage.ending in ("events missing", "not over") else ""
    length = (
        f"No answer for {at_least}{format_duration(outage.seconds)}, from {outage.start:,.3f} to"
        f" {outage.end:,.3f} s; {counted(outage.waiting, 'command')} waited."
    ) + _ENDINGS[outage.ending]
    why = [str(visible(cause)) for cause in outage.causes]
    if outage.ending == "answered" and outage.marks and (relief := _relief(outage.marks[-1])):
        why.append(f"It ended after {relief}.")
    return length, " ".join(why)


def _relief(mark: Mark) -> str:
    """Return what happened at a mark that can end an outage; empty for other marks."""
    match mark.kind:
        case "takeover":
            return f"{visible(mark.node)} took over"
        case "recovery":
            return f"{visible(mark.node)} came back" if mark.node else "the network healed"
        case "network" | "partition":
            return "the faults changed"
        case "failure":
            return ""


def explain_interval(window: ActivityWindow, index: int) -> tuple[str, str]:
    """Return a headline and details on the longest outage in an interval, or on its absence."""
    interval = window.intervals[index]
    if outages := window.outages_in(interval):
        length, why = describe_outage(max(outages, key=lambda outage: outage.seconds))
        more = f" This is the longest of {len(outages):,} outages here." if len(outages) > 1 else ""
        return length, why + more
    if interval.is_incomplete:
        return "Events are missing here, so an outage would not be seen.", ""
    if interval.longest is None:
        return "There was no outage here: no command was waiting.", ""
    if window.dropped_outages and is_long(interval.longest):
        return "Commands waited here, but the details of short, old outages are not kept.", ""
    return "There was no outage here.", ""
