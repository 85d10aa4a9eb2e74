"""Checks a recorded trace, from any program, and cites the lines that prove a violation.

Unlike the live checker, this includes linearizability, which needs the complete trace.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final, Literal, TypeAlias

from paxos_engine.caller import user_path
from paxos_engine.checks.base import Invariant
from paxos_engine.checks.design_choices import WEAKER_SERVICES
from paxos_engine.checks.linearizability import LINEARIZABLE, MAX_STEPS, ClientHistory, OtherMachine
from paxos_engine.checks.linearization_search import NotDecided
from paxos_engine.checks.recording_checker import ORDER_FREE_RULES, RecordingChecker
from paxos_engine.roles.events import Answered, Header, Sent, Violation
from paxos_engine.trace.event_text import tell
from paxos_engine.trace.recording.files import file_lines
from paxos_engine.trace.recording.line_decoder import place_text
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.reader import SEQ_RULE, Damage, Recording

MAX_EVIDENCE_SHOWN: Final = 20
"""Maximum evidence entries shown; beyond that, the middle ones are omitted."""

Verdict: TypeAlias = Literal["safe", "violated", "not checked"]


@dataclass(frozen=True, slots=True)
class Proof:
    """One evidence entry of a violation, with its line number (from 1) and description.

    `file` is empty unless the trace has several.
    """

    line: int
    seq: int
    t: float
    text: str
    file: str = ""

    def __str__(self) -> str:
        if self.file:  # `t` is that of the merged trace, and not the one in that line
            return f"{place_text(self.file, self.line)}: {self.text}"
        return f"{place_text(self.file, self.line)}, {self.t:.3f} s: {self.text}"


@dataclass(slots=True)
class Judgement:
    """The result of checking a trace.

    Attributes:
        rules: the invariants checked; not all of them at trace level protocol.
        left_out: the number of unknown events.
        why_unchecked: why the trace cannot be declared safe; empty if it can.
        hole: describes entries missing before the first violation; empty if none are.
        other_machine: a command that shows that the state machine is not the key-value store,
            so that linearizability was not checked; otherwise empty.
        violations: in the order in which they were found.
        reported: the trace contains a `violation` event, but this check found none.
        proof: the evidence for the first violation.
        omitted_violations: how many further violations were found; `violations` has the first.
        slip: the first line that departs from the format, and what it should be; or empty.
        unordered: why the order between the files of several processes is unknown; or empty.
        answers: how many commands were answered.
        chosen_before_violation: the instances with a chosen value at the first violation.
        leads: the warnings. For a variant or another program, they are its first departure from
            each rule that it need not keep.
        own_events: the number of events that the header lists as the program's own.
        other_lines: the number of lines that are other output of the program.
    """

    header: Header
    rules: tuple[Invariant, ...] = ()
    entries: int = 0
    agreed: int = 0
    left_out: int = 0
    damage: Damage | None = None
    why_unchecked: str = ""
    hole: str = ""
    other_machine: str = ""
    violations: list[Violation] = field(default_factory=list)
    reported: bool = False
    proof: list[Proof] = field(default_factory=list)
    omitted_violations: int = 0
    slip: str = ""
    unordered: str = ""
    answers: int = 0
    chosen_before_violation: int = 0
    leads: list[Violation] = field(default_factory=list)
    own_events: int = 0
    other_lines: int = 0

    def __post_init__(self) -> None:
        # The first release had no `other_machine`, so its positional calls arrive one field early.
        shifted: tuple[Any, ...] = (self.other_machine, self.violations, self.reported)
        violations, reported, proof = shifted
        if not isinstance(violations, str):
            self.other_machine = ""
            self.violations = violations
            if not isinstance(reported, list):
                self.reported = reported
            if not isinstance(proof, bool):
                self.proof = proof

    @property
    def verdict(self) -> Verdict:
        """The verdict; a violation counts even if the trace is incomplete."""
        if self.violations:
            return "violated"
        return "not checked" if self.why_unchecked else "safe"


def judge_trace(
    path: Path | str, progress: Callable[[int], None] = lambda entries: None
) -> Judgement:
    """Check a recorded trace against every rule.

    Args:
        path: the trace, in the format that `docs/reference/trace-format.md` defines.
        progress: called now and then with the number of entries that have been checked.

    Raises:
        TraceFormatError: it is not a trace, or of a later version.
        OSError: the file cannot be read.
    """
    file = PinnedFile(user_path(path))
    return judge_recording(lambda: Recording(file_lines(file), str(path)), progress)


def judge_recording(
    read: Callable[[], Recording], progress: Callable[[int], None] = lambda entries: None
) -> Judgement:
    """Check a trace against every rule; `read` opens it at its start, as often as is needed."""
    recording = read()
    checker = RecordingChecker(recording.header, read)
    checker.follow(recording)
    clients = ClientHistory(allows_repeats=recording.header.is_foreign)
    judgement = Judgement(recording.header, checker.rules)
    claims: list[Violation] = []
    first_gap = ""
    for entry in recording:
        if recording.skip or recording.slip:
            checker.follow(recording)
            first_gap = first_gap or recording.gap
        checker.observe(entry)
        clients.observe(entry)
        judgement.entries += 1
        if type(entry.event) is Violation:
            claims.append(entry.event)
        elif type(entry.event) is Answered:
            judgement.answers += 1
        if judgement.entries % 10_000 == 0:
            progress(judgement.entries)
    checker.finish(recording)
    judgement.agreed = checker.agreed
    judgement.left_out = recording.left_out
    judgement.own_events = recording.own_events
    judgement.other_lines = recording.other_lines
    judgement.damage = recording.damage
    judgement.slip = str(checker.format_error or "")
    judgement.why_unchecked = _why_unchecked(checker, recording)
    if first_gap and judgement.why_unchecked == first_gap:
        judgement.why_unchecked += f" ({SEQ_RULE})"
    judgement.violations = checker.violations
    judgement.leads = checker.leads
    judgement.omitted_violations = checker.omitted_violations
    if checker.unordered:
        judgement.rules = tuple(rule for rule in checker.rules if rule in ORDER_FREE_RULES)
        judgement.unordered = checker.unordered
    if not (judgement.violations or judgement.why_unchecked):
        _check_linearizability(clients, judgement)
    judgement.reported = bool(claims) and not judgement.violations
    judgement.violations = judgement.violations or claims
    judgement.hole = checker.hole
    judgement.chosen_before_violation = checker.chosen_before_violation
    if judgement.violations:
        first = judgement.violations[0]
        cited = dict(first.fields).get("cited", "") if first.kind == "cites no promise" else ""
        judgement.proof = find_evidence(read(), first.evidence, cited)
    return judgement


def _why_unchecked(checker: RecordingChecker, recording: Recording) -> str:
    if checker.format_error:
        return checker.unchecked
    reason = checker.unchecked
    if damage := recording.damage:
        reason = f"{damage.file} is {damage}" if damage.file else str(damage)
    return (
        f"{reason}; it has {recording.unknown_messages}" if recording.unknown_messages else reason
    )


def _check_linearizability(clients: ClientHistory, judgement: Judgement) -> None:
    """Check the client history for linearizability, and update `judgement`."""
    try:
        # a longer history gets more steps
        found = clients.check(MAX_STEPS + 2 * clients.count)
    except OtherMachine as error:
        judgement.other_machine = str(error)
        return
    except NotDecided as error:
        judgement.why_unchecked = f"whether {LINEARIZABLE.name}: {error}"
        return
    judgement.rules = (*judgement.rules, LINEARIZABLE)
    if found is None:
        return
    is_weaker = any(warning.rule in WEAKER_SERVICES for warning in judgement.leads)
    if is_weaker and not judgement.header.variant_file:
        judgement.why_unchecked = (
            f"the answers are not linearizable, which this design may allow: {found.text}"
        )
    else:
        judgement.violations = [found]


def find_evidence(
    recording: Recording, evidence: Collection[int], message: str = ""
) -> list[Proof]:
    """Return a `Proof` for each entry whose `seq` is in `evidence`, or that sends `message`."""
    wanted = sorted(evidence)
    if len(wanted) > MAX_EVIDENCE_SHOWN:
        wanted = [*wanted[: MAX_EVIDENCE_SHOWN // 2], *wanted[-MAX_EVIDENCE_SHOWN // 2 :]]
    wanted_set = set(wanted)
    last = max(wanted, default=-1)
    found = []
    for entry in recording:
        if entry.seq > last:
            break
        is_cited = bool(message) and type(entry.event) is Sent and entry.event.message == message
        if entry.seq in wanted_set or is_cited:
            text = f"{entry.node} {tell(entry.event)}"
            found.append(Proof(recording.line, entry.seq, entry.t, text, recording.file))
    return found
