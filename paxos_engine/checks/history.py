"""Log checks: learned values are chosen, leaders apply one log, each command has one reply.

The checks query the agreement checker for chosen values. In a trace a send precedes its delivery,
so all votes that a leader can know of are counted before its `learned` event.
"""

from __future__ import annotations

from array import array
from collections import defaultdict
from typing import ClassVar, Final

from paxos_engine.checks.acceptor_state import AcceptorTracker
from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.checks.base import IntSet, Invariant, InvariantCheck, WatchedTypes, digest
from paxos_engine.checks.batches import AppliedRow, BatchAssembler
from paxos_engine.roles.events import (
    Answered,
    Applied,
    Entry,
    Learned,
    Restarted,
    SnapshotMade,
    Submitted,
    Violation,
)
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import Command, commands_of, value_of
from paxos_engine.trace.value_text import brief
from paxos_engine.trace.wording import counted

LEARNED_IS_CHOSEN: Final = "what is learned was chosen"
VOTERS_ARE_QUORUM: Final = "learned from a quorum of distinct acceptors"
IN_ORDER: Final = "applied in order, without holes"
SAME_PREFIX: Final = "leaders apply the same history"
APPLIED_ONCE: Final = "a command is applied once"
STATES_KEPT: Final = 100_000
"""Minimum number of recent state hashes kept, for comparison with lagging leaders."""

ONE_ANSWER: Final = "a command is answered once"
ANSWER_IS_TRUE: Final = "what is answered was asked and chosen"


class LearnerCheck(InvariantCheck):
    """Checks that leaders learn only chosen values.

    Args:
        quorums: the acceptors and the phase 2 quorum size.
        agreement: the source of chosen values; must observe each entry before this check.
        acceptors: the acceptors' state; must also observe each entry first.
    """

    watches: ClassVar[WatchedTypes] = (Learned, Restarted)
    rules: ClassVar[tuple[Invariant, ...]] = (
        Invariant(
            LEARNED_IS_CHOSEN,
            '"Paxos Made Simple", 2.1',
            "A leader learns that a value is chosen only if it has been chosen by votes, whichever"
            " node it learns it from.",
        ),
        Invariant(
            VOTERS_ARE_QUORUM,
            '"Paxos Made Simple", 2.3',
            "A leader that learns from votes has those of a quorum of distinct acceptors: a"
            " message that arrives twice is not a second vote.",
        ),
    )

    def __init__(
        self,
        quorums: Quorums,
        agreement: AgreementChecker,
        acceptors: AcceptorTracker | None = None,
    ) -> None:
        self._quorums = quorums
        self._agreement = agreement
        self._acceptors = acceptors or AcceptorTracker()
        self._applied_before_trace = 0  # up to here, the votes may predate the trace

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if not isinstance(event, Learned):
            if isinstance(event, Restarted):
                self._applied_before_trace = max(self._applied_before_trace, event.applied)
            return None
        if event.source == "votes":
            distinct = self._quorums.distinct(event.voters)
            if len(distinct) < self._quorums.phase2:
                text = (
                    f"{entry.node} learned instance {event.instance} from"
                    f" {counted(len(distinct), 'distinct acceptor')}, {self._quorums.phase2} needed"
                )
                return Violation(VOTERS_ARE_QUORUM, (entry.seq,), text)
        is_chosen = self._agreement.is_chosen(event.instance, event.value)
        if is_chosen:
            return None
        before = max(self._applied_before_trace, self._acceptors.inherited_up_to)
        if is_chosen is None and 0 < event.instance <= before:
            return None
        reason = "nothing is chosen there" if is_chosen is None else "another value is chosen there"
        text = f"{entry.node} learned {brief(event.value)} for #{event.instance}, but {reason}"
        evidence = (*self._agreement.evidence(event.instance), entry.seq)
        return Violation(LEARNED_IS_CHOSEN, evidence, text)


class ApplyOrderCheck(InvariantCheck):
    """Checks that all leaders apply instances in order and reach the same states.

    Memory: a state hash and a value digest for the last one to two `STATES_KEPT` instances, and an
    `IntSet` of applied sequence numbers per session.
    """

    watches: ClassVar[WatchedTypes] = (Applied, Restarted, SnapshotMade)
    rules: ClassVar[tuple[Invariant, ...]] = (
        Invariant(
            IN_ORDER,
            '"Paxos Made Simple", 3',
            "A leader applies instance 1, then 2, then 3, without holes; after a restart or a"
            " snapshot it continues from there.",
        ),
        Invariant(
            SAME_PREFIX,
            '"Paxos Made Simple", 3',
            "Leaders that have applied the same instances applied the same commands and are in the"
            " same state, snapshots included.",
        ),
        Invariant(
            APPLIED_ONCE,
            'Ongaro, "Consensus: Bridging Theory and Practice", 6.3',
            "A command takes effect once for each client, session and sequence, however often it"
            " is chosen.",
        ),
    )

    def __init__(self) -> None:
        self._last_applied: dict[str, int] = {}
        self._base = 0  # the instance before the first of `_states`
        self._states = array("q")
        self._digests = array("q")  # value digests, parallel to `_states`
        self._assembler = BatchAssembler()
        self._commands: dict[tuple[str, int], IntSet] = defaultdict(IntSet)

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        match entry.event:
            case Applied() as event:
                return self._check_order(entry, event) or self._check_state(entry, event)
            case Restarted(applied=applied):
                self._assembler.discard(entry.node)
                self._last_applied[entry.node] = applied
            case SnapshotMade(kind, applied, state):
                if kind == "installed":
                    self._last_applied[entry.node] = applied
                return self._check_snapshot(entry, applied, state)
        return None

    def applied_up_to(self, leader: str) -> int:
        """Return the last instance that `leader` has applied since its latest start."""
        return self._last_applied.get(leader, 0)

    def _check_order(self, entry: Entry, event: Applied) -> Violation | None:
        before = self._last_applied.get(entry.node, 0)
        if not event.more:
            self._last_applied[entry.node] = event.instance
        if event.instance == before + 1:
            return None
        text = (
            f"{entry.node} applied #{event.instance} after {f'#{before}' if before else 'nothing'}"
        )
        return Violation(IN_ORDER, (entry.seq,), text)

    def _check_state(self, entry: Entry, event: Applied) -> Violation | None:
        rows = self._assembler.add(entry, event)
        if not rows:
            return None
        value = value_of([row.command for _, row in rows if row.command is not None])
        state_hash, value_digest = hash(event.state), digest(value)
        if not self._states:
            self._base = event.instance - 1
        elif len(self._states) > 2 * STATES_KEPT:
            del self._states[:STATES_KEPT], self._digests[:STATES_KEPT]
            self._base += STATES_KEPT
        index = event.instance - 1 - self._base
        if index < 0:
            return None  # already evicted
        if index > len(self._states):
            # The leader continues from a snapshot of instances that were applied before this trace.
            self._base, index = event.instance - 1, 0
            del self._states[:], self._digests[:]
        if index == len(self._states):
            self._states.append(state_hash)
            self._digests.append(value_digest)
            for row in rows:
                if violation := self._check_applied_once(entry.node, row):
                    return violation
            return None
        if self._digests[index] != value_digest:
            text = (
                f"{entry.node} applied {brief(value)} in #{event.instance}, but another value"
                " was applied there"
            )
            return Violation(SAME_PREFIX, (entry.seq,), text)
        if self._states[index] == state_hash:
            return None
        text = (
            f"{entry.node} has another state after #{event.instance} than the leader that applied"
            " it first"
        )
        return Violation(SAME_PREFIX, (entry.seq,), text)

    def _check_snapshot(self, entry: Entry, applied: int, state: str) -> Violation | None:
        index = applied - 1 - self._base
        if not 0 <= index < len(self._states) or self._states[index] == hash(state):
            return None
        text = (
            f"the snapshot of {entry.node} has another state after #{applied} than the leader that"
            " applied it first"
        )
        return Violation(SAME_PREFIX, (entry.seq,), text)

    def _check_applied_once(self, node: str, row: AppliedRow) -> Violation | None:
        seq, event = row
        command = event.command
        if command is None or event.duplicate_of is not None or event.expired:
            return None
        if command.opens_session:
            return None  # a retry opens a second session, which stays unused
        known = self._commands[command.client, command.session]
        if known.add(command.sequence):
            return None
        text = f"{node} applied {brief(command)} again, in #{event.instance}"
        return Violation(APPLIED_ONCE, (seq,), text)


class ReplyOnceCheck(InvariantCheck):
    """Checks that a command gets one reply, which names the instance that chose it.

    Memory: the pending commands, and an `IntSet` of answered sequence numbers per client.

    Args:
        agreement: the source of chosen values; must observe each entry before this check.
    """

    watches: ClassVar[WatchedTypes] = (Submitted, Answered)
    rules: ClassVar[tuple[Invariant, ...]] = (
        Invariant(
            ONE_ANSWER,
            'Ongaro, "Consensus: Bridging Theory and Practice", 6.3',
            "A client gets one answer to a command, however often it retries.",
        ),
        Invariant(
            ANSWER_IS_TRUE,
            '"Paxos Made Simple", 3',
            "An answer is to a command that was submitted, and names the instance for which that"
            " command was chosen.",
        ),
    )

    def __init__(self, agreement: AgreementChecker) -> None:
        self._agreement = agreement
        self._answered: dict[str, IntSet] = defaultdict(IntSet)
        self._pending: dict[tuple[str, int], tuple[Command, ...]] = {}

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if type(event) is Submitted:
            key = (event.client, event.sequence)  # a restart reuses the sequence
            self._pending[key] = (*self._pending.get(key, ()), event.command)
        elif type(event) is Answered:
            return self._check_reply(entry, event)
        return None

    def _check_reply(self, entry: Entry, event: Answered) -> Violation | None:
        label = f"{event.client}#{event.sequence}"
        if not self._answered[event.client].add(event.sequence):
            return Violation(ONE_ANSWER, (entry.seq,), f"{label} was answered a second time")
        submitted = self._pending.pop((event.client, event.sequence), ())
        if not submitted:
            return Violation(ANSWER_IS_TRUE, (entry.seq,), f"{label} was answered, but not asked")
        if event.outcome != "chosen":
            return None
        for command in submitted:
            if self._is_chosen(event.instance, command):
                return None
        text = f"{label} was answered, but it is not chosen in #{event.instance}"
        return Violation(ANSWER_IS_TRUE, (entry.seq,), text)

    def _is_chosen(self, instance: int, command: Command) -> bool:
        found = self._agreement.chosen(instance)
        if found is None:
            return self._agreement.is_chosen(instance, command) is not None
        # Its session may have been opened only after it was submitted.
        for each in commands_of(found):
            if each.sequence == command.sequence and (each.client, each.value) == (
                command.client,
                command.value,
            ):
                return True
        return False
