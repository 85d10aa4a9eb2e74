"""`paxos-tui check`: checks all safety invariants on a recording, from any program."""

import json
from collections.abc import Iterator, Sequence
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any, Final

import click
from rich.cells import cell_len

from paxos_engine import LINEARIZABLE, Damage, Judgement, SafetyChecker, Violation, warn_of
from paxos_engine.checks.departures import departure_text
from paxos_engine.checks.explain import RULES_BY_NAME
from paxos_engine.checks.judgement import Departure, PlainSummary, Proof
from paxos_engine.checks.offline import judge_recording
from paxos_engine.checks.voting.cluster_size import ClusterSizeError
from paxos_engine.checks.voting.plain_form import judge_plain_log
from paxos_engine.progress import stages
from paxos_engine.trace.recording.files import file_lines
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.plain.lines import is_plain_log
from paxos_engine.trace.recording.plain.values import MAX_VALUES_COUNTED, WHAT_TO_LOG
from paxos_engine.trace.wording import listed
from paxos_tui.commands.shared import traces
from paxos_tui.commands.shared.progress import file_progress, progress_bar
from paxos_tui.text import chosen_count_text, counted, invariant_count_text, visible
from paxos_tui.wrapping import Verbatim, fit, output_width, wrap

EXIT_CODES: Final = {"safe": 0, "violated": 1, "not checked": 3}
"""The exit code for each verdict. Code 2 is for bad input, such as a file that is no trace."""

ALL_RULES: Final = (*SafetyChecker.INVARIANTS, LINEARIZABLE)
MAX_OTHER_RULES: Final = 5
PIPED_WIDTH: Final = 100
INDENT: Final = " " * 11

SINGLE_DECREE: Final = 'no line has an "instance", so this is taken for a single decree'
LOGGED_ALIKE: Final = (
    "All commands look alike, so no disagreement between them could have shown. If the run had"
    f" different ones, {WHAT_TO_LOG}."
)
LOGGED_DIFFERENTLY: Final = (
    f"The two values may be one command that is logged differently: if so, {WHAT_TO_LOG}."
)
ON_PURPOSE: Final = "That is a bug, unless your design does so on purpose."
NO_HARM: Final = (
    "This did no harm in this run. It is a bug, unless your design does so on purpose: then"
    " --votes-only makes it a warning."
)
NO_HARM_OR_OTHER_QUORUM: Final = (
    "If the quorum above is wrong, correct it with --phase2 and check again. Otherwise, this is a"
    " bug that did no harm in this run. If your design does so on purpose, --votes-only makes it a"
    " warning."
)


def check_file(
    *paths: Path, votes_only: bool = False, acceptors: int | None = None, phase2: int | None = None
) -> Judgement:
    """Check a recording or a plain log, in one file or several, showing progress on a terminal.

    Raises:
        TraceFormatError: it is neither.
        ClusterSizeError: `acceptors` or `phase2` does not fit it.
        OSError: it cannot be read.
    """
    files = {path: PinnedFile(path) for path in paths}
    with progress_bar("reading") as bar:
        if any(is_plain_log(file_lines(file)) for file in files.values()):
            named = {str(path): file for path, file in files.items()}
            progress = file_progress(bar, files.values(), passes=2)  # a survey, then the rules
            return judge_plain_log(
                named, progress, acceptors=acceptors, phase2=phase2, votes_only=votes_only
            )
        if acceptors or phase2:
            traces.read(files)  # a file that is no recording at all has its own error
            option = "--acceptors" if acceptors else "--phase2"
            raise ClusterSizeError(f"{option} is for a plain log: this one has a header instead")
        reading, searching = stages(bar, 4, 1)
        return judge_recording(
            lambda: traces.read(files, file_progress(reading, files.values())),
            votes_only=votes_only,
            searching=searching,
        )


def show(paths: Sequence[Path], judgement: Judgement, *, as_json: bool) -> None:
    """Print the result as text or JSON."""
    output = [json.dumps(as_data(paths, judgement))] if as_json else fit(lines(paths, judgement))
    for line in output:
        click.echo(line)


def lines(paths: Sequence[Path], judgement: Judgement) -> Iterator[str]:
    """Yield the lines of the text report."""
    yield f"recording  {', '.join(map(str, paths))}"
    if judgement.plain:
        yield from _plain_overview(judgement, judgement.plain)
    else:
        yield from _overview(judgement)
    if damage := judgement.damage:
        if judgement.verdict == "not checked" and damage.reason in judgement.why_unchecked:
            damage = replace(damage, reason="the rest of it was not read", own=())
        yield f"DAMAGED    {damage.file or paths[0]} is {damage}"
    if judgement.slip and (judgement.violations or judgement.slip != judgement.why_unchecked):
        yield from _labelled("format", judgement.slip)
    for warning in judgement.leads:
        yield from _labelled("warning", departure_text(warning))
    if judgement.leads and not judgement.header.variant_file:
        yield from _labelled("", ON_PURPOSE)
    if judgement.verdict == "not checked" and not judgement.only_departs:
        for departure in judgement.departures:
            yield from _labelled("departure", departure_text(departure.violation))
            yield from _proof_lines(departure.proof, len(INDENT))
    yield from _verdict(judgement)


def _overview(judgement: Judgement) -> Iterator[str]:
    header = judgement.header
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


def _plain_overview(judgement: Judgement, plain: PlainSummary) -> Iterator[str]:
    writers = len(judgement.header.acceptors)
    silent = f" ({plain.acceptors - writers:,} without a line)" if writers < plain.acceptors else ""
    quorum = judgement.header.quorum[1]
    cluster = f"{counted(plain.acceptors, 'acceptor')}{silent}, and a quorum of {quorum:,}"
    yield from _labelled("cluster", f"{cluster}; if not, give --acceptors or --phase2")
    kinds = {"promise": plain.promises, "vote": plain.votes, "decision": plain.decisions}
    yield f"events     {listed(counted(count, noun) for noun, count in kinds.items())}"
    skipped = [f"{name!r:.60} ({count:,})" for name, count in plain.unknown_events.items()]
    if more := judgement.left_out - sum(plain.unknown_events.values()):
        skipped.append(f"others ({more:,})")
    if skipped:
        yield from _labelled("skipped", f"unknown events: {', '.join(skipped)}")
    if judgement.other_lines:
        yield f"skipped    {counted(judgement.other_lines, 'line')} of other output"
    if plain.has_instances or not plain.votes:
        yield f"instances  {judgement.agreed:,} with a chosen value"
    else:
        chosen = "a value" if judgement.agreed else "no value"
        yield from _labelled("instances", f"{SINGLE_DECREE}, in which {chosen} is chosen")
    if not judgement.violations:
        yield from _labelled("values", _values(plain))
        if plain.are_values_alike and WHAT_TO_LOG not in judgement.why_unchecked:
            yield from _labelled("", LOGGED_ALIKE)
    if plain.quorum_advice:
        yield from _labelled("quorum", plain.quorum_advice)


def _values(plain: PlainSummary) -> str:
    if not plain.values:
        return "none"
    if plain.values == 1:
        return f"only {plain.example_value}"
    if plain.are_values_alike:
        return f"only {plain.example_value} and the no-op"
    at_least = "at least " if plain.values == MAX_VALUES_COUNTED else ""
    return f"{at_least}{plain.values:,} different, such as {plain.example_value}"


def _checks(judgement: Judgement) -> str:
    invariants = invariant_count_text(len(set(judgement.rules) & set(SafetyChecker.INVARIANTS)))
    return f"{invariants} and linearizability" if LINEARIZABLE in judgement.rules else invariants


def _skipped_checks(judgement: Judgement) -> Iterator[str]:
    """Yield a line for each kind of check that this trace does not support, with the reason."""
    if judgement.unordered:
        yield "the others depend on the order between the files, which is not known throughout."
        if judgement.verdict == "safe" and judgement.silent_acceptors:
            yield f"no file has a line of {listed(judgement.silent_acceptors)}: is one missing?"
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
        case "not checked" if judgement.only_departs:
            yield from _departs(judgement)
            doubts_quorum = judgement.plain and judgement.plain.quorum_advice
            yield from _paragraph(NO_HARM_OR_OTHER_QUORUM if doubts_quorum else NO_HARM)
        case "not checked":
            yield from _labelled("verdict", f"not checked: {judgement.why_unchecked}")
            yield from _possible_causes(judgement.plain)
            yield from _proof_lines(judgement.proof)
            yield from _table(judgement.plain)
        case "violated":
            yield from _violated(judgement)


def _violated(judgement: Judgement) -> Iterator[str]:
    first, *others = judgement.violations
    by = ", as the recording itself reports" if judgement.reported else ""
    yield f"verdict    VIOLATED{by}: {first.rule}"
    yield from _possible_causes(judgement.plain)
    yield from _rule_and_case(first)
    if judgement.hole:
        yield from _paragraph(warn_of(judgement.hole))
    yield from _proof_lines(judgement.proof)
    yield from _table(judgement.plain)
    if cause := judgement.cause:
        yield from _paragraph(f"Probable cause: {departure_text(cause.violation)}.")
        yield from _proof_lines(cause.proof)
    if others:
        names = dict.fromkeys(violation.rule for violation in others)
        named = "; ".join(list(names)[:MAX_OTHER_RULES])
        more = "; ..." if len(names) > MAX_OTHER_RULES else ""
        count = len(others) + judgement.omitted_violations
        when = "" if judgement.plain else " later"  # a plain log has no order between its nodes
        yield from _paragraph(f"{counted(count, 'more violation')}{when}: {named}{more}.")


def _departs(judgement: Judgement) -> Iterator[str]:
    first, *others = judgement.departures
    yield f"verdict    DEPARTS from the paper: {first.violation.rule}"
    yield from _possible_causes(judgement.plain)
    yield from _rule_and_case(first.violation)
    yield from _proof_lines(first.proof)
    for other in others:
        yield from _paragraph(f"Also, {departure_text(other.violation)}.")
        yield from _proof_lines(other.proof)


def _possible_causes(plain: PlainSummary | None) -> Iterator[str]:
    if plain:
        for line in plain.possible_causes.splitlines():
            yield from _labelled("", line)


def _rule_and_case(violation: Violation) -> Iterator[str]:
    if rule := RULES_BY_NAME.get(violation.rule):
        yield from _paragraph(f"{rule.sentence} ({rule.source})")
    yield from _paragraph(f"Here, {violation.text}.")


def _paragraph(text: str) -> list[str]:
    return wrap(_printable(text), 2, piped_width=PIPED_WIDTH)


def _proof_lines(proofs: list[Proof], indent: int = 2) -> Iterator[str]:
    for proof in proofs:
        yield from wrap(" " * indent + _printable(str(proof)), indent + 2, piped_width=PIPED_WIDTH)


def _printable(text: str) -> str:
    """Return text from a log as it is, unless it could control the terminal."""
    return text if text.isprintable() else visible(text, full=True)


def _table(plain: PlainSummary | None) -> Iterator[str]:
    """Yield the table of a plain log, if it has one, between an empty line and its notes."""
    if plain is None or not plain.table:
        return
    rows = [[visible(cell) if cell else "" for cell in row] for row in plain.table]
    full_rows = [row for row in rows if len(row) > 1]  # the others are remarks
    widths = [max(map(cell_len, column)) for column in zip(*full_rows, strict=True)]
    yield ""
    for row in rows:
        cells = (
            cell + " " * (width - cell_len(cell)) for cell, width in zip(row, widths, strict=False)
        )
        yield Verbatim(f"  {'  '.join(cells)}".rstrip())
    for name, value in plain.legend.items():
        yield Verbatim(f"  {name} is {_printable(value)}")
    if plain.compares_values:
        yield ""
        yield from _paragraph(LOGGED_DIFFERENTLY)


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
        "departures": [_departure_data(departure) for departure in judgement.departures],
        "only_departs": judgement.only_departs,
        "probable_cause": judgement.cause and _departure_data(judgement.cause),
        "plain": judgement.plain
        and asdict(judgement.plain) | {"phase2": judgement.header.quorum[1]},
    }


def _departure_data(departure: Departure) -> dict[str, Any]:
    found = departure.violation
    return {"rule": found.rule, "text": found.text, "proof": list(map(_with_file, departure.proof))}


def _with_file(place: Damage | Proof) -> dict[str, Any]:
    """Return the fields of `place`, with `file` and `own` only if they are not empty."""
    fields = ((key, value) for key, value in asdict(place).items() if key != "is_plain")
    return {key: value for key, value in fields if value or key not in ("file", "own")}
