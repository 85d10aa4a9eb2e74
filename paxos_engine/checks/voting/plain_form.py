"""Judges a plain log by the voting rules. Only the order of each node's own lines counts.

The log is read up to three times: to count its acceptors, to apply the rules, and to collect the
lines that the report shows.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Final

from paxos_engine.checks.departures import doubt_text
from paxos_engine.checks.judgement import Departure, Judgement, PlainSummary
from paxos_engine.checks.safety import MAX_VIOLATIONS
from paxos_engine.checks.voting.plain_evidence import SINGLE_DECREE, PlainEvidence
from paxos_engine.checks.voting.records import (
    DEPARTURE_KINDS,
    DISAGREEMENT_KINDS,
    VOTING_RULES,
    Finding,
    Record,
)
from paxos_engine.checks.voting.rules import VotingRules
from paxos_engine.roles.events import Header, Violation
from paxos_engine.trace.level import TraceLevel
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.plain_lines import ACCEPTED, DECIDED, NO_OP, PROMISED
from paxos_engine.trace.recording.plain_log import PlainLog
from paxos_engine.trace.wording import counted

MIN_ACCEPTORS: Final = 3
"""This many are assumed even if fewer have written a line."""

MAX_ACCEPTORS: Final = 1_000
"""Some rules cost time for each acceptor. More names mean that `node` holds something else."""

NO_VOTES: Final = (
    'no line is a vote, such as {"node": 0, "event": "accepted", "instance": 0, "ballot": 7,'
    ' "value": "x"}'
)


class ClusterSizeError(ValueError):
    """The given number of acceptors or size of a quorum does not fit the log."""


def judge_plain_log(
    files: Mapping[str, PinnedFile],
    progress: Callable[[int], None] = lambda lines: None,
    *,
    acceptors: int | None = None,
    phase2: int | None = None,
    votes_only: bool = False,
) -> Judgement:
    """Check a plain log against the voting rules.

    Args:
        files: its files, by their names.
        progress: called now and then with the number of lines that have been read.
        acceptors: how many there are; by default the nodes that promise or vote, at least three.
        phase2: how many votes choose a value; by default a majority.
        votes_only: whether departures from the paper are only warnings.

    Raises:
        ClusterSizeError: `acceptors` is too low, `phase2` too high, or the log has too many nodes.
        OSError: a file cannot be read.
    """
    log = PlainLog(files, progress)
    acceptors = acceptors or max(MIN_ACCEPTORS, len(log.acceptors))
    phase2 = phase2 or acceptors // 2 + 1
    if len(log.acceptors) > MAX_ACCEPTORS:
        raise ClusterSizeError(f"over {MAX_ACCEPTORS:,} nodes promise or vote: give each one name")
    if acceptors < len(log.acceptors):
        voters = f"{len(log.acceptors):,} nodes promise or vote"
        raise ClusterSizeError(
            f"{voters}, so there cannot be only {counted(acceptors, 'acceptor')}"
        )
    if phase2 > acceptors:
        raise ClusterSizeError(f"a quorum of {phase2:,} needs more than {acceptors:,} acceptors")
    rules = VotingRules(acceptors, phase2, hash(NO_OP))
    rules.is_ordered = False
    judgement = _judgement_of(log, acceptors, phase2)
    violations: list[Finding] = []
    for finding in _findings(log, rules):
        if len(violations) < MAX_VIOLATIONS:
            violations.append(finding)
        else:
            judgement.omitted_violations += 1
        if len(violations) == 1:
            judgement.chosen_before_violation = rules.chosen
    judgement.agreed = rules.chosen
    if violations:
        _add_violations(judgement, log, violations)
    elif not judgement.why_unchecked:
        _add_open_findings(judgement, log, rules.open_findings(), votes_only=votes_only)
    return judgement


def _judgement_of(log: PlainLog, acceptors: int, phase2: int) -> Judgement:
    """Return what can be said of a log before its rules are checked."""
    quorum = (acceptors - phase2 + 1, phase2)  # the smallest phase 1 that is safe
    names = tuple(sorted(log.acceptors))
    header = Header(names, (), quorum, "multi", 0, {}, level=TraceLevel.PROTOCOL.value)
    counts = log.counts
    summary = PlainSummary(
        acceptors, counts[PROMISED], counts[ACCEPTED], counts[DECIDED], dict(log.unknown_events)
    )
    judgement = Judgement(header, VOTING_RULES, counts.total(), plain=summary)
    judgement.left_out = log.left_out
    judgement.other_lines = log.other_lines
    judgement.damage = log.damage
    judgement.slip = log.format_error
    if log.format_error:
        judgement.why_unchecked = log.format_error
    elif damage := log.damage:
        judgement.why_unchecked = f"{damage.file} is {damage}" if damage.file else str(damage)
    elif not summary.votes:
        judgement.why_unchecked = NO_VOTES
    return judgement


def _findings(log: PlainLog, rules: VotingRules) -> Iterator[Finding]:
    """Feed the log to the rules, and yield each violation that its lines prove."""
    for place, line in log:
        record = Record(line.node, place.position, line.ballot, hash(line.value))
        instance = SINGLE_DECREE if line.instance is None else line.instance
        if line.event == ACCEPTED:
            rules.vote(instance, record)
        elif line.event == DECIDED:
            rules.decide(instance, record)
        elif line.instance is None:
            rules.promise(record)
        else:
            rules.promise(record, instance, instance)
        for finding in rules.findings:
            if not log.format_error or finding.kind in DISAGREEMENT_KINDS:
                yield finding
        rules.findings.clear()


def _add_violations(judgement: Judgement, log: PlainLog, findings: list[Finding]) -> None:
    first, *others = findings
    evidence = PlainEvidence(log, [first])
    judgement.violations = [evidence.violation(first)]
    judgement.violations += [Violation(it.rule, it.evidence, kind=it.kind) for it in others]
    _show(judgement, evidence, first)


def _add_open_findings(
    judgement: Judgement, log: PlainLog, findings: Iterable[Finding], *, votes_only: bool
) -> None:
    """Add the first doubt, and the first departure from each rule before it."""
    doubt = None
    departures: dict[str, Finding] = {}
    for finding in findings:
        if finding.kind not in DEPARTURE_KINDS:
            doubt = finding
            break
        departures.setdefault(finding.rule, finding)
    cited = [finding for finding in (doubt, *departures.values()) if finding]
    if not cited:
        return
    evidence = PlainEvidence(log, cited)
    if doubt:
        text = evidence.violation(doubt).text
        if doubt.kind == "overrules choosable" and not log.counts[PROMISED]:
            judgement.why_unchecked = f"{text}. To rule that out, log the promises too"
        else:
            judgement.why_unchecked = doubt_text(text)
        _show(judgement, evidence, doubt)
    shown = [Departure(evidence.violation(it), evidence.proof(it)) for it in departures.values()]
    judgement.add_departures(shown, votes_only=votes_only)


def _show(judgement: Judgement, evidence: PlainEvidence, finding: Finding) -> None:
    assert judgement.plain is not None
    judgement.proof = evidence.proof(finding)
    judgement.plain.table.extend(evidence.table())
    judgement.plain.legend.update(evidence.legend())
