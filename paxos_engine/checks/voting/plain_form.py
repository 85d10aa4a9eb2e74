"""Judges a plain log by the voting rules. Only the order of each node's own lines counts.

The log is read up to three times: to count its acceptors, to apply the rules, and to collect the
lines that the report shows. Wrapped events cost more passes, as does each other way to read them.
"""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from itertools import chain
from typing import Final

from paxos_engine.checks.departures import doubt_text
from paxos_engine.checks.judgement import Departure, Judgement, PlainSummary
from paxos_engine.checks.voting.cluster_size import (
    ClusterSize,
    assumed_size,
    size_doubt,
    size_with_deciders,
)
from paxos_engine.checks.voting.plain_evidence import PlainEvidence, short_value
from paxos_engine.checks.voting.plain_readings import Reading, Readings
from paxos_engine.checks.voting.records import (
    ABSENCE_KINDS,
    DEPARTURE_KINDS,
    QUORUM_KINDS,
    VALUE_KINDS,
    VOTING_RULES,
    Finding,
)
from paxos_engine.checks.voting.rules import VotingRules
from paxos_engine.roles.events import Header, Violation
from paxos_engine.trace.level import TraceLevel
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.plain.lines import ACCEPTED, DECIDED, EXAMPLES, PROMISED
from paxos_engine.trace.recording.plain.log import PlainLog
from paxos_engine.trace.wording import counted

NO_VOTES: Final = f"no line is a vote, such as {EXAMPLES[ACCEPTED]}"

_FORGETTING_KINDS: Final = (
    "promised lower",
    "accepted lower",
    "accepted lower rank",
    "accepted below vote",
    "number shared",
    "learned two",
)
"""What a node does after it has lost its state, and seems to do when the next run begins."""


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
            If counting the nodes that only decide gives another verdict, the log is not checked.
        phase2: how many votes choose a value; by default a majority.
        votes_only: whether departures from the paper are only warnings.

    Raises:
        ClusterSizeError: `acceptors` is too low, `phase2` too high, or the log has too many nodes.
        OSError: a file cannot be read.
    """
    log = PlainLog(files, progress)
    size = assumed_size(log, acceptors, phase2)
    larger = None if acceptors else size_with_deciders(log, size, phase2)
    judgement = _judgement_of(log, *size)
    reading, ambiguity = Readings(log, *size, votes_only=votes_only).certain()
    judgement.agreed = reading.rules.chosen
    judgement.why_unchecked = judgement.why_unchecked or ambiguity
    if reading.violations:
        if larger and not _stays_violated(log, reading, larger):
            judgement.why_unchecked = judgement.why_unchecked or size_doubt(log, size, larger)
        else:
            _add_violations(judgement, log, reading)
        return judgement
    if judgement.why_unchecked:
        return judgement
    found = _open_findings(reading.rules)
    if larger:
        reading.rules.enlarge(*larger)
        if _outcome(found, votes_only) != _outcome(_open_findings(reading.rules), votes_only):
            judgement.why_unchecked = size_doubt(log, size, larger)
            return judgement
    if phase2 is None:
        assert judgement.plain is not None
        advice = _quorum_advice(reading.rules, found, size.phase2)
        judgement.plain = replace(judgement.plain, quorum_advice=advice)
    judgement.why_unchecked = log.values.doubt  # it gives way to a doubt about a finding
    _add_open_findings(judgement, log, found, votes_only=votes_only)
    return judgement


def _stays_violated(log: PlainLog, reading: Reading, larger: ClusterSize) -> bool:
    if any(finding.kind not in QUORUM_KINDS for finding in reading.violations):
        return True
    other, _ = Readings(log, *larger, votes_only=True).certain()
    return bool(other.violations)


def _outcome(found: list[Finding], votes_only: bool) -> str:
    """Return what the open findings make of a log without a violation."""
    if any(finding.kind not in DEPARTURE_KINDS for finding in found):
        return "not checked"
    return "departs" if found and not votes_only else "safe"


def _judgement_of(log: PlainLog, acceptors: int, phase2: int) -> Judgement:
    """Return what can be said of a log before its rules are checked."""
    quorum = (acceptors - phase2 + 1, phase2)  # the smallest phase 1 that is safe
    names = tuple(sorted(log.acceptors))
    header = Header(names, (), quorum, "multi", 0, {}, level=TraceLevel.PROTOCOL.value)
    counts = log.counts
    summary = PlainSummary(
        acceptors,
        counts[PROMISED],
        counts[ACCEPTED],
        counts[DECIDED],
        dict(log.unknown_events),
        log.has_instances,
        values=log.values.count,
        example_value=short_value(log.values.example),
        are_values_alike=log.values.are_alike,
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


def _add_violations(judgement: Judgement, log: PlainLog, reading: Reading) -> None:
    judgement.omitted_violations = reading.omitted
    judgement.chosen_before_violation = reading.chosen_before_violation
    first, *others = reading.violations
    # The order of ballots is in doubt after a format error, and that of a node's files always.
    steps_back = () if log.format_error else reading.rules.steps_back()
    certain = [step for step in steps_back if len(log.acceptors[step.record.node]) == 1]
    contradiction = _first_self_contradiction([*certain, *reading.violations])
    in_instance = (it for it in reading.violations if it.instance == first.instance)
    shared = next((it for it in in_instance if it.kind == "number shared"), None)
    evidence = PlainEvidence(log, [it for it in (first, contradiction, shared) if it])
    _add_possible_causes(judgement, evidence, contradiction, shared)
    judgement.violations = [evidence.violation(first)]
    judgement.violations += [Violation(it.rule, it.evidence, kind=it.kind) for it in others]
    _show(judgement, evidence, first)


def _first_self_contradiction(findings: Iterable[Finding]) -> Finding | None:
    """Return the first finding in which a node acts as if it had forgotten its own line."""
    for finding in findings:
        is_same_node = finding.other and finding.other.node == finding.record.node
        if is_same_node and finding.kind in _FORGETTING_KINDS:
            return finding
    return None


def _add_possible_causes(
    judgement: Judgement,
    evidence: PlainEvidence,
    contradiction: Finding | None,
    shared: Finding | None = None,
) -> None:
    """Explain a ballot that is `shared` by two values, and then a node's self-contradiction."""
    assert judgement.plain is not None
    causes = [evidence.usual_cause(shared)] if shared else []
    if contradiction:
        causes.append(evidence.possible_causes(contradiction))
    judgement.plain = replace(judgement.plain, possible_causes="\n".join(causes))


def _open_findings(rules: VotingRules) -> list[Finding]:
    """Return the first doubt if there is one, and the first departure from each rule before it."""
    departures: dict[str, Finding] = {}
    steps_back = sorted(rules.steps_back(), key=lambda step: step.kind != "promised lower")
    for finding in chain(steps_back, rules.open_findings()):
        if finding.kind not in DEPARTURE_KINDS:
            return [finding, *departures.values()]
        departures.setdefault(finding.rule, finding)
    return list(departures.values())


def _quorum_advice(rules: VotingRules, found: list[Finding], phase2: int) -> str:
    """Return which other quorum than the assumed majority may explain a finding, or ""."""
    kinds = [finding.kind for finding in found if finding.kind in ABSENCE_KINDS and finding.votes]
    if not kinds:
        return ""
    if kinds[0] == "overrules choosable":
        return f"a majority is only a guess. If a value needs over {phase2:,} votes, give --phase2"
    votes = rules.votes_behind_decisions()
    return (
        f"a majority is only a guess. If your design chooses a value with {counted(votes, 'vote')},"
        f" give --phase2 {votes}"
    )


def _add_open_findings(
    judgement: Judgement, log: PlainLog, found: list[Finding], *, votes_only: bool
) -> None:
    if not found:
        return
    evidence = PlainEvidence(log, found)
    _add_possible_causes(judgement, evidence, _first_self_contradiction(found))
    departures = [finding for finding in found if finding.kind in DEPARTURE_KINDS]
    if len(departures) < len(found):
        doubt = found[0]
        finding = evidence.violation(doubt)
        if doubt.kind == "overrules choosable" and not log.counts[PROMISED]:
            judgement.why_unchecked = f"{finding.text}. To rule that out, log the promises too"
        elif judgement.plain and judgement.plain.quorum_advice:
            excuse = "the quorum (--phase2) is wrong or lines are missing"
            judgement.why_unchecked = doubt_text(finding, excuse)
        else:
            judgement.why_unchecked = doubt_text(finding)
        _show(judgement, evidence, doubt)
    shown = [Departure(evidence.violation(it), evidence.proof(it)) for it in departures]
    judgement.add_departures(shown, votes_only=votes_only)


def _show(judgement: Judgement, evidence: PlainEvidence, finding: Finding) -> None:
    assert judgement.plain is not None
    judgement.proof = evidence.proof(finding)
    judgement.plain = replace(judgement.plain, compares_values=finding.kind in VALUE_KINDS)
    judgement.plain.table.extend(evidence.table())
    judgement.plain.legend.update(evidence.legend())
