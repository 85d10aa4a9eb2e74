"""All rules over a recorded trace, whoever wrote it, with the lines of the file that prove it.

That includes the one on what clients saw, which only a whole trace shows.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final, Literal, TypeAlias

from paxos_engine.checks.base import Invariant
from paxos_engine.checks.linear import LINEARIZABLE, MOST_STEPS, ClientHistory, OtherMachine
from paxos_engine.checks.orders import NotDecided
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.roles.events import Entry, Header, Violation
from paxos_engine.trace.files import file_lines
from paxos_engine.trace.keptfile import KeptFile
from paxos_engine.trace.replay import Damage, Recording
from paxos_engine.why.telling import tell

EVIDENCE_TOLD: Final = 20
"""Entries that are told as evidence; of more, the first and the last."""

Verdict: TypeAlias = Literal["safe", "violated", "not checked"]


@dataclass(frozen=True, slots=True)
class Proof:
    """One entry that shows a violation: the line of the file (the first is 1), and what it says."""

    line: int
    seq: int
    t: float
    text: str

    def __str__(self) -> str:
        return f"line {self.line:,}, {self.t:.3f} s: {self.text}"


@dataclass(slots=True)
class Judgement:
    """The result of checking a trace.

    `violations` are in the order in which they were found, and `proof` shows the first. `reported`
    says that only the trace itself reports a violation, and none was found here. `why_unchecked` is
    why the trace cannot be called safe, empty if it can. `left_out` counts unknown events. `rules`
    are those that were checked, which at trace level protocol are not all. `hole` is what is
    missing before the first violation, empty if nothing is. `other_machine` is a command that shows
    that the cluster ran another state machine than the key-value store, so that linearizability
    could not be checked; empty if there is none.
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

    def __post_init__(self) -> None:
        # The first release had no `other_machine`, so its positional calls arrive one field early.
        shifted: tuple[Any, ...] = (self.other_machine, self.violations, self.reported)
        violations, reported, proof = shifted
        if not isinstance(violations, str):
            self.other_machine, self.violations = "", violations
            if not isinstance(reported, list):
                self.reported = reported
            if not isinstance(proof, bool):
                self.proof = proof

    @property
    def verdict(self) -> Verdict:
        """The verdict: a violation stands whatever else is missing."""
        if self.violations:
            return "violated"
        return "not checked" if self.why_unchecked else "safe"


def judge_trace(
    path: Path | str, progress: Callable[[int], None] = lambda entries: None
) -> Judgement:
    """Check a recorded trace against every rule.

    Args:
        path: the trace, in the format that `docs/trace-format.md` defines.
        progress: called now and then with the number of entries that have been checked.

    Raises:
        TraceFormatError: it is not a trace, or of a later version.
        OSError: the file cannot be read.
    """
    file = KeptFile(Path(path))  # read twice
    judgement = judge(Recording(file_lines(file), str(path)), progress)
    if judgement.violations:
        proof = Recording(file_lines(file), str(path))
        judgement.proof = find(proof, judgement.violations[0].evidence)
    return judgement


def judge(
    recording: Recording, progress: Callable[[int], None] = lambda entries: None
) -> Judgement:
    """Check a trace against every rule, without looking for the lines that prove a violation."""
    checker, clients = SafetyChecker.of(recording.header), ClientHistory()
    judgement = Judgement(recording.header, checker.rules)
    claims: list[Violation] = []
    for entry in recording:
        if recording.gap:
            checker.miss(recording.gap)
        checker.observe(entry)
        clients.observe(entry)
        judgement.entries += 1
        if isinstance(entry.event, Violation):
            claims.append(entry.event)
        if judgement.entries % 10_000 == 0:
            progress(judgement.entries)
    if recording.gap:
        checker.miss(recording.gap)
    judgement.agreed = checker.agreed
    judgement.left_out, judgement.damage = recording.left_out, recording.damage
    judgement.why_unchecked = str(recording.damage) if recording.damage else checker.unchecked
    judgement.violations = checker.violations
    if not (judgement.violations or judgement.why_unchecked):
        _judge_clients(clients, judgement)
    judgement.reported = bool(claims) and not judgement.violations
    judgement.violations = judgement.violations or claims
    judgement.hole = checker.hole
    return judgement


def _judge_clients(clients: ClientHistory, judgement: Judgement) -> None:
    """Ask whether what clients saw is linearizable."""
    try:
        found = clients.judge(MOST_STEPS + 2 * clients.count)  # a long history may take its time
    except OtherMachine as error:
        judgement.other_machine = str(error)
        return
    except NotDecided as error:
        judgement.why_unchecked = f"whether {LINEARIZABLE.name}: {error}"
        return
    judgement.rules = (*judgement.rules, LINEARIZABLE)
    if found is not None:
        judgement.violations = [found]


def find(recording: Recording, evidence: Collection[int]) -> list[Proof]:
    """Return the entries of a trace with these `seq`, with their lines."""
    wanted = sorted(evidence)
    if len(wanted) > EVIDENCE_TOLD:
        wanted = [*wanted[: EVIDENCE_TOLD // 2], *wanted[-EVIDENCE_TOLD // 2 :]]
    kept, last, found = set(wanted), max(wanted, default=-1), []
    for entry in recording:
        if entry.seq > last:
            break
        if entry.seq in kept:
            found.append(_proof(recording.line, entry))
    return found


def _proof(line: int, entry: Entry) -> Proof:
    return Proof(line, entry.seq, entry.t, f"{entry.node} {tell(entry.event)}")
