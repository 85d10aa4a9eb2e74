"""Log checks: learned values are chosen, leaders apply one log, each command has one reply.

The checks query the agreement checker for chosen values. In a trace a send precedes its delivery,
so all votes that a leader can know of are counted before its `learned` event.
"""

from __future__ import annotations

from array import array
from typing import ClassVar, Final

from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.checks.applying import Row, WholeInstances
from paxos_engine.checks.base import Check, IntSet, Invariant, Watched, digest
from paxos_engine.checks.holdings import Holdings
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
from paxos_engine.trace.words import brief

LEARNED_IS_CHOSEN: Final = "what is learned was chosen"
VOTERS_ARE_QUORUM: Final = "learned from a quorum of distinct acceptors"
IN_ORDER: Final = "applied in order, without holes"
SAME_PREFIX: Final = "leaders apply the same history"
APPLIED_ONCE: Final = "a command is applied once"
STATES_KEPT: Final = 100_000
"""Minimum number of recent state hashes kept, for comparison with lagging leaders."""

ONE_ANSWER: Final = "a command is answered once"
ANSWER_IS_TRUE: Final = "what is answered was asked and chosen"


class LearnedIsChosen(Check):
    """Checks that leaders learn only chosen values.

    Args:
        quorums: the acceptors and the phase 2 quorum size.
        agreement: the source of chosen values; must observe each entry before this check.
        acceptors: the acceptors' state; must also observe each entry first.
    """

    watches: ClassVar[Watched] = (Learned, Restarted)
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
        self, quorums: Quorums, agreement: AgreementChecker, holdings: Holdings | None = None
    ) -> None:
        self._quorums = quorums
        self._agreement = agreement
        self._holdings = holdings or Holdings()
        self._before = 0  # up to here, the votes may predate the trace

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if not isinstance(event, Learned):
            if isinstance(event, Restarted):
                self._before = max(self._before, event.applied)
            return None
        if event.source == "votes":
            distinct = self._quorums.distinct(event.voters)
            if len(distinct) < self._quorums.phase2:
                text = (
                    f"{entry.node} learned instance {event.instance} from {len(distinct)} distinct"
                    f" acceptors, {self._quorums.phase2} needed"
                )
                return Violation(VOTERS_ARE_QUORUM, (entry.seq,), text)
        holds = self._agreement.holds(event.instance, event.value)
        before = max(self._before, self._holdings.inherited_up_to)
        if holds or (holds is None and 0 < event.instance <= before):
            return None
        truth = "nothing is chosen there" if holds is None else "another value is chosen there"
        text = f"{entry.node} learned {brief(event.value)} for #{event.instance}, but {truth}"
        evidence = (*self._agreement.evidence(event.instance), entry.seq)
        return Violation(LEARNED_IS_CHOSEN, evidence, text)


class AppliedInOrder(Check):
    """Checks that all leaders apply instances in order and reach the same states.

    Memory: a state hash and a value digest for the last one to two `STATES_KEPT` instances, and an
    `IntSet` of applied sequence numbers per session.
    """

    watches: ClassVar[Watched] = (Applied, Restarted, SnapshotMade)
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
        self._last: dict[str, int] = {}
        self._base = 0  # the instance before the first of `_states`
        self._states = array("q")
        self._applied = array("q")  # value digests, parallel to `_states`
        self._whole = WholeInstances()
        self._commands: dict[tuple[str, int], IntSet] = {}

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        match entry.event:
            case Applied() as event:
                return self._order(entry, event) or self._state(entry, event)
            case Restarted(applied=applied):
                self._whole.forget(entry.node)
                self._last[entry.node] = applied
            case SnapshotMade(kind, applied, state):
                if kind == "installed":
                    self._last[entry.node] = applied
                return self._snapshot(entry, applied, state)
        return None

    def _order(self, entry: Entry, event: Applied) -> Violation | None:
        before = self._last.get(entry.node, 0)
        if not event.more:
            self._last[entry.node] = event.instance
        if event.instance == before + 1:
            return None
        text = (
            f"{entry.node} applied #{event.instance} after {f'#{before}' if before else 'nothing'}"
        )
        return Violation(IN_ORDER, (entry.seq,), text)

    def _state(self, entry: Entry, event: Applied) -> Violation | None:
        rows = self._whole.take(entry, event)
        if not rows:
            return None
        value = value_of([row.command for _, row in rows if row.command is not None])
        code, what = hash(event.state), digest(value)
        if not self._states:
            self._base = event.instance - 1
        elif len(self._states) > 2 * STATES_KEPT:
            del self._states[:STATES_KEPT], self._applied[:STATES_KEPT]
            self._base += STATES_KEPT
        at = event.instance - 1 - self._base
        if at < 0:
            return None  # already evicted
        if at > len(self._states):
            # The leader continues from a snapshot of instances that were applied before this trace.
            self._base, at = event.instance - 1, 0
            del self._states[:], self._applied[:]
        if at == len(self._states):
            self._states.append(code)
            self._applied.append(what)
            return next(filter(None, (self._once(entry.node, row) for row in rows)), None)
        if self._applied[at] != what:
            text = (
                f"{entry.node} applied {brief(value)} in #{event.instance}, but another value"
                " was applied there"
            )
            return Violation(SAME_PREFIX, (entry.seq,), text)
        if self._states[at] == code:
            return None
        text = (
            f"{entry.node} has another state after #{event.instance} than the leader that applied"
            " it first"
        )
        return Violation(SAME_PREFIX, (entry.seq,), text)

    def _snapshot(self, entry: Entry, applied: int, state: str) -> Violation | None:
        at = applied - 1 - self._base
        if not 0 <= at < len(self._states) or self._states[at] == hash(state):
            return None
        text = (
            f"the snapshot of {entry.node} has another state after #{applied} than the leader that"
            " applied it first"
        )
        return Violation(SAME_PREFIX, (entry.seq,), text)

    def _once(self, node: str, row: Row) -> Violation | None:
        seq, event = row
        command = event.command
        if command is None or event.duplicate_of is not None or event.expired:
            return None
        if command.opens_session:
            return None  # a retry opens a second session, which stays unused
        known = self._commands.setdefault((command.client, command.session), IntSet())
        if known.add(command.sequence):
            return None
        text = f"{node} applied {brief(command)} again, in #{event.instance}"
        return Violation(APPLIED_ONCE, (seq,), text)


class AnsweredOnce(Check):
    """Checks that a command gets one reply, which names the instance that chose it.

    Memory: the pending commands, and an `IntSet` of answered sequence numbers per client.

    Args:
        agreement: the source of chosen values; must observe each entry before this check.
    """

    watches: ClassVar[Watched] = (Submitted, Answered)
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
        self._answered: dict[str, IntSet] = {}
        self._waiting: dict[tuple[str, int], tuple[Command, ...]] = {}

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        match entry.event:
            case Submitted(client=client, sequence=sequence, command=command):
                asked = self._waiting.get((client, sequence), ())  # the client restarted
                self._waiting[client, sequence] = (*asked, command)
            case Answered() as event:
                return self._answer(entry, event)
        return None

    def _answer(self, entry: Entry, event: Answered) -> Violation | None:
        who = f"{event.client}#{event.sequence}"
        if not self._answered.setdefault(event.client, IntSet()).add(event.sequence):
            return Violation(ONE_ANSWER, (entry.seq,), f"{who} was answered a second time")
        asked = self._waiting.pop((event.client, event.sequence), ())
        if not asked:
            return Violation(ANSWER_IS_TRUE, (entry.seq,), f"{who} was answered, but not asked")
        if event.outcome != "chosen" or any(self._is_chosen(event.instance, c) for c in asked):
            return None
        text = f"{who} was answered, but it is not chosen in #{event.instance}"
        return Violation(ANSWER_IS_TRUE, (entry.seq,), text)

    def _is_chosen(self, instance: int, command: Command) -> bool:
        found = self._agreement.chosen(instance)
        if found is None:
            return self._agreement.holds(instance, command) is not None
        # Its session may have been opened only after it was submitted.
        asked = (command.client, command.sequence, command.value)
        return asked in ((c.client, c.sequence, c.value) for c in commands_of(found))
