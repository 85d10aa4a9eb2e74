"""Reads causes from the words of the log, the table, the chart and the explanations."""

import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from paxos_engine import ClusterView, Entry, explain_wait
from paxos_engine.trace.view.stretch import count_stretch
from paxos_engine.why.stretch import explain_stretch
from paxos_tui.picture.folds import fold_text
from paxos_tui.picture.stretch_layout import divide
from paxos_tui.picture.stretch_remarks import stretch_remarks
from tests.trace.causes.experiments import Fault
from tests.tui.activity_runs import series_of
from tests.tui.folding.runs import indexed

_BE = r"(?: was| were| is| are| has been| have been)?"
_WORDS = {
    "split": "cut off",
    "cut": r"links?(?: from \w+ to \w+)?" + _BE + r" cut\b",
    "slow disk": r"slow",
    "narrow": r"limited|narrow",
    "jittery": r"network",
    "lossy": r"network",
    "hostile": r"network",
}


class Claim(NamedTuple):
    """The screen says that `cause` had an effect."""

    cause: frozenset[Fault]
    effect: str  # "wait", "outage" or "takeover"
    seconds: float = 0.0


def named(text: str, faults: Sequence[Fault]) -> frozenset[Fault]:
    """Return the faults that a text speaks of."""
    absent = {
        (state, node)
        for nodes, state in re.findall(r"((?:[AL]\d ?)+?)" + _BE + r" (down|paused)", text)
        for node in nodes.split()
    }
    return frozenset(
        fault
        for fault in faults
        if (fault.kind, *fault.nodes) in absent or re.search(_WORDS.get(fault.kind, "$^"), text)
    )


def claims_of(entries: Sequence[Entry], faults: Sequence[Fault]) -> dict[Claim, str]:
    """Return each claim about a run, with a text that makes it."""
    series = series_of(entries)
    claims = {}
    for text in (*_log_sentences(entries), *_stretch_explanations(series.view)):
        claims |= dict.fromkeys(_in_sentence(text, faults), text)
    for text in _table_remarks(series.view):
        claims |= dict.fromkeys(_in_remark(text, faults), text)
    outages = [cause for outage in series.outages(series.end) for cause in outage.causes]
    for text in (*outages, *_explanations_of_waits(entries)):
        first_sentence, _, _ = text.partition(". ")
        if re.search("quorum|No leader", first_sentence):
            claims[Claim(named(first_sentence, faults), "outage")] = text
        if named(text, faults) and "asked" not in text:
            claims[Claim(named(text, faults), "wait")] = text
    return claims


def _in_sentence(text: str, faults: Sequence[Fault]) -> Iterator[Claim]:
    """Read "X, with Y: effects; with Z: effects", in which each Y or Z adds to the cause X."""
    incident = ""
    for part in text.split("; "):
        subject, _, effects = part.partition(": ")
        if not subject.startswith("with"):
            incident = subject.partition(", with")[0]
        causes = [named(f"{incident}. {it}", faults) for it in subject.split("and then")]
        if re.search("no quorum|no leader", part):
            yield from (Claim(cause, "outage") for cause in causes)
            if "there" in subject:  # its wait is that of the outage
                continue
        if not causes[0]:
            continue
        if re.search("took over|takeovers", effects) and not re.search("no (quorum|leader)", part):
            yield Claim(causes[0], "takeover")
        if wait := re.search(r"wait(?:ed)? ([\d.]+) s", effects):
            yield Claim(causes[0], "wait", float(wait[1]))


def _in_remark(text: str, faults: Sequence[Fault]) -> Iterator[Claim]:
    """Read a wait in the table, as an effect of its own clause or else of all before it."""
    if wait := re.search(r"(?:commands waited|wait) ([\d.]+) s( with [^;]*)?", text):
        yield Claim(named(wait[2] or text, faults), "wait", float(wait[1]))


def _log_sentences(entries: Sequence[Entry]) -> set[str]:
    timeline = indexed(entries)
    timeline.cursor.follow()
    return {fold_text(line) for line in timeline.log.incident_lines()}


def _rows(view: ClusterView) -> set[range]:
    return {row for room in (2, 5, 12) for row in divide(view, room)}


def _table_remarks(view: ClusterView) -> set[str]:
    stretches = (count_stretch(view, row[0], row[-1]) for row in _rows(view))
    return {remark.text for it in stretches for remark in stretch_remarks(view, it)[:1]}


def _stretch_explanations(view: ClusterView) -> set[str]:
    reasons = (it for row in _rows(view) for it in explain_stretch(view, row[0], row[-1]).reasons)
    return {reason.given["what"] for reason in reasons if "what" in reason.given}


def _explanations_of_waits(entries: Sequence[Entry]) -> Iterator[str]:
    view = ClusterView()
    for entry in entries:
        view.apply(entry)
        has_waited = view.now - (view.pending.waiting_since or view.now) > 0.3
        if entry.event.name == "submitted" and has_waited:
            yield from (it.text for it in explain_wait(view).reasons if it.kind == "whole cause")
