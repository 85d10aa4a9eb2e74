"""Validity: every chosen value was submitted by a client, or is the no-op.

("Paxos Made Simple", 2.1: only a value that has been proposed may be chosen; 3: a gap is filled
with a no-op that leaves the state unchanged.)

Memory: an `IntSet` of sequence numbers per client, and the digests of up to `MAX_PENDING_DIGESTS`
unanswered commands.
"""

from collections import OrderedDict, defaultdict
from typing import Final

from paxos_engine.checks.acceptor_state import AcceptorTracker, command_digest
from paxos_engine.checks.agreement import AgreementChecker, Decided
from paxos_engine.checks.base import IntSet, Invariant, InvariantCheck, new_violation
from paxos_engine.roles.events import Answered, Entry, Submitted, Violation
from paxos_engine.roles.values import Command, commands_of

SUBMITTED_FIRST: Final = "what is chosen was submitted"

MAX_PENDING_DIGESTS: Final = 100_000
"""Maximum digests of unanswered commands; older ones are checked by sequence number only."""


class ValidityCheck(InvariantCheck):
    """Checks that every chosen command was submitted.

    Args:
        agreement: calls `check_decision` for each chosen value, and reports its violations.
        acceptors: the acceptors' state, which must observe each entry before `agreement`.
            Commands accepted before the trace began count as submitted.
    """

    watches = (Submitted, Answered)
    rules = (
        Invariant(
            SUBMITTED_FIRST,
            '"Paxos Made Simple", 2.1',
            "A value that is chosen was submitted by its client, with that sequence and content,"
            " or is the no-op.",
        ),
    )

    def __init__(self, agreement: AgreementChecker, acceptors: AcceptorTracker) -> None:
        agreement.on_decided = self.check_decision
        self._acceptors = acceptors
        self._sequences: dict[str, IntSet] = defaultdict(IntSet)
        self._digests: OrderedDict[tuple[str, int], int] = OrderedDict()

    def observe(self, entry: Entry) -> None:
        """Track submitted and answered commands."""
        event = entry.event
        if type(event) is Submitted:
            self._submit(event)
        elif type(event) is Answered and event.outcome == "chosen":
            self._digests.pop((event.client, event.sequence), None)

    def check_decision(self, decided: Decided) -> Violation | None:
        """Return a violation if a newly chosen value has a command that was not submitted."""
        for command in commands_of(decided.value):
            if not self._was_submitted(command):
                fields = {"value": command, "instance": decided.instance}
                return new_violation(SUBMITTED_FIRST, "not submitted", decided.evidence, **fields)
        return None

    def _submit(self, event: Submitted) -> None:
        key = (event.client, event.sequence)
        if not self._sequences[event.client].add(event.sequence):
            self._digests.pop(key, None)  # reused after a restart: either may be chosen
            return
        self._digests[key] = command_digest(event.command)
        if len(self._digests) > MAX_PENDING_DIGESTS:
            self._digests.popitem(last=False)

    def _was_submitted(self, command: Command) -> bool:
        if command.sequence in self._sequences.get(command.client, ()):
            known = self._digests.get((command.client, command.sequence))
            if known is None or known == command_digest(command):
                return True
        return self._acceptors.is_inherited(command)
