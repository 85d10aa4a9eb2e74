"""`paxos-tui check`: checks all safety invariants on a recording, from any program."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any, Final

import click

from paxos_engine import LINEARIZABLE, Damage, Judgement, SafetyChecker, warn_of
from paxos_engine.checks.offline import Proof, judge_recording
from paxos_tui.commands.shared import traces
from paxos_tui.commands.shared.progress import event_progress
from paxos_tui.text import chosen_count_text, counted, invariant_count_text, visible
from paxos_tui.wrapping import Verbatim, fit, output_width, wrap

EXIT_CODES: Final = {"safe": 0, "violated": 1, "not checked": 3}
"""The exit code for each verdict. Code 2 is for bad input, such as a file that is no trace."""

ALL_RULES: Final = (*SafetyChecker.INVARIANTS, LINEARIZABLE)
MAX_OTHER_RULES: Final = 5
PIPED_WIDTH: Final = 100
INDENT: Final = " " * 11


def check_file(*paths: Path) -> Judgement:
    """Check a recording, or the files of its processes, showing progress on a terminal.

    Raises:
        TraceFormatError: it is no trace.
        OSError: it cannot be read.
    """
    files = traces.pin(paths)
    with event_progress() as progress:
        return judge_recording(lambda: traces.read(files), progress)


def show(paths: Sequence[Path], judgement: Judgement, *, as_json: bool) -> None:
    """Print the result as text or JSON."""
    output = [json.dumps(as_data(paths, judgement))] if as_json else fit(lines(paths, judgement))
    for line in output:
        click.echo(line)


def lines(paths: Sequence[Path], judgement: Judgement) -> Iterator[str]:
    """Yield the lines of the text report."""
    header = judgement.header
    yield f"recording  {', '.join(map(str, paths))}"
    if header.command:
        yield Verbatim(f"made by    {header.command}")
    yield (
        f"cluster    {counted(len(header.leaders), 'leader')},"
        f" {counted(len(header.acceptors), 'acceptor')}, quorums of"
        f" {header.quorum[0]} and {header.quorum[1]}, {header.mode} mode"
    )
    yield f"events     {judgement.entries:,}{_left_out(judgement)}"
    yield f"instances  {_chosen(judgement)}"
    yield f"checks     {_checks(judgement)}"
    for line in _skipped_checks(judgement):
        yield from wrap(INDENT + line, len(INDENT) + 2, piped_width=PIPED_WIDTH)
    if damage := judgement.damage:
        if judgement.verdict == "not checked" and damage.reason in judgement.why_unchecked:
            damage = replace(damage, reason="the rest of it was not read", own=())
        yield f"DAMAGED    {damage.file or paths[0]} is {damage}"
    if judgement.slip and (judgement.violations or judgement.slip != judgement.why_unchecked):
        yield from _labelled("format", judgement.slip)
    for warning in judgement.leads:
        yield from _labelled("warning", f'it departs from "{warning.rule}": {warning.text}')
    if judgement.leads and not header.variant_file:
        yield from _labelled("", "A correct Paxos may do this: see `paxos-tui help invariants`.")
    yield from _verdict(judgement)


def _checks(judgement: Judgement) -> str:
    invariants = invariant_count_text(sum(rule != LINEARIZABLE for rule in judgement.rules))
    return f"{invariants} and linearizability" if LINEARIZABLE in judgement.rules else invariants


def _skipped_checks(judgement: Judgement) -> Iterator[str]:
    """Yield a line for each kind of check that this trace does not support, with the reason."""
    if judgement.unordered:
        yield "the others depend on the order between the files, which is not known throughout."
    elif variant := visible(judgement.header.variant_file):
        yield f"only outcomes count, because this is a run of the variant {variant}."
    elif unchecked := _unchecked_invariants(judgement):
        level = judgement.header.level
        named = "; ".join(unchecked)
        yield f"not checked, because a recording of level {level} has no messages: {named}."
    if judgement.verdict == "safe" and not judgement.answers:
        yield "no line is `answered`, so the checks of answers had nothing to judge."
    if judgement.other_machine:
        reason = f"the cluster ran another state machine ({judgement.other_machine})"
        yield f"linearizability not checked: {reason}."


def _unchecked_invariants(judgement: Judgement) -> list[str]:
    """Return the names of the invariants skipped because the trace has no messages."""
    return [rule.name for rule in SafetyChecker.INVARIANTS if rule not in judgement.rules]


def _chosen(judgement: Judgement) -> str:
    if judgement.verdict == "violated":
        return (
            f"{judgement.chosen_before_violation:,} with a chosen value up to the first violation"
        )
    return chosen_count_text(judgement.agreed)


def _left_out(judgement: Judgement) -> str:
    parts = []
    if judgement.left_out:
        parts.append(f"{judgement.left_out:,} of unknown kinds")
    if judgement.own_events:
        parts.append(f"{judgement.own_events:,} of the program's own")
    if judgement.other_lines:
        parts.append(f"{counted(judgement.other_lines, 'line')} of other output")
    return f", without {' and '.join(parts)}" if parts else ""


def _verdict(judgement: Judgement) -> Iterator[str]:
    match judgement.verdict:
        case "safe":
            yield "verdict    safe"
        case "not checked":
            yield from _labelled("verdict", f"not checked: {judgement.why_unchecked}")
        case "violated":
            yield from _violated(judgement)


def _violated(judgement: Judgement) -> Iterator[str]:
    first, *others = judgement.violations
    by = ", as the recording itself reports" if judgement.reported else ""
    yield f"verdict    VIOLATED{by}: {first.rule}"
    for rule in ALL_RULES:
        if rule.name == first.rule:
            yield from wrap(f"{rule.sentence} ({rule.source})", 2, piped_width=PIPED_WIDTH)
    yield from wrap(f"Here, {first.text}.", 2, piped_width=PIPED_WIDTH)
    if judgement.hole:
        yield from wrap(warn_of(judgement.hole), 2, piped_width=PIPED_WIDTH)
    for proof in judgement.proof:
        yield from wrap(f"  {proof}", 4, piped_width=PIPED_WIDTH)
    if others:
        names = dict.fromkeys(violation.rule for violation in others)
        named = "; ".join(list(names)[:MAX_OTHER_RULES])
        more = "; ..." if len(names) > MAX_OTHER_RULES else ""
        count = len(others) + judgement.omitted_violations
        later = f"{counted(count, 'more violation')} later: {named}{more}."
        yield from wrap(later, 2, piped_width=PIPED_WIDTH)


def _labelled(label: str, text: str) -> list[str]:
    """Return a row of the report, wrapped under its label. Paths stay whole."""
    row = label.ljust(len(INDENT)) + visible(text, full=True)
    return wrap(row, len(INDENT), width=output_width(PIPED_WIDTH))


def as_data(paths: Sequence[Path], judgement: Judgement) -> dict[str, Any]:
    """Return the result as JSON-serialisable data."""
    first = judgement.violations[0] if judgement.violations else None
    return {
        "trace": str(paths[0]),
        "files": list(map(str, paths)),
        "command": judgement.header.command,
        "verdict": judgement.verdict,
        "events": judgement.entries,
        "left_out": judgement.left_out,
        "own_events": judgement.own_events,
        "other_lines": judgement.other_lines,
        "instances": judgement.agreed,
        "level": judgement.header.level,
        "checks": [rule.name for rule in judgement.rules],
        "checks_left_out": [rule.name for rule in ALL_RULES if rule not in judgement.rules],
        "why_not_checked": judgement.why_unchecked,
        "other_machine": judgement.other_machine,
        "damage": judgement.damage and _with_file(judgement.damage),
        "slip": judgement.slip,
        "hole_before_the_violation": judgement.hole,
        "violations": len(judgement.violations) + judgement.omitted_violations,
        "violation": first and {"rule": first.rule, "text": first.text, "evidence": first.evidence},
        "leads": [{"rule": it.rule, "text": it.text} for it in judgement.leads],
        "reported_by_the_trace_only": judgement.reported,
        "proof": [_with_file(proof) for proof in judgement.proof],
    }


def _with_file(place: Damage | Proof) -> dict[str, Any]:
    """Return the fields of `place`, with `file` and `own` only if they are not empty."""
    fields = asdict(place).items()
    return {key: value for key, value in fields if value or key not in ("file", "own")}
