"""Validity: every chosen value was submitted by a client, or is the no-op.

("Paxos Made Simple", 2.1: only a value that has been proposed may be chosen; 3: a gap is filled
with a no-op that leaves the state unchanged.)

Memory: an `IntSet` of sequence numbers per client, and the digests of up to `MAX_PENDING_DIGESTS`
unanswered commands.
"""

from __future__ import annotations

from collections import OrderedDict
from typing import ClassVar, Final

from paxos_engine.checks.agreement import AgreementChecker, Decided
from paxos_engine.checks.base import Check, IntSet, Invariant, Watched
from paxos_engine.checks.holdings import Holdings, content
from paxos_engine.roles.events import Answered, Entry, Submitted, Violation
from paxos_engine.roles.values import Command, commands_of
from paxos_engine.trace.words import brief

SUBMITTED_FIRST: Final = "what is chosen was submitted"

UNANSWERED: Final = 100_000
"""Maximum digests of unanswered commands; older ones are checked by sequence number only."""


class ChosenWasSubmitted(Check):
    """Checks that every chosen command was submitted.

    Args:
        agreement: calls `check_decision` for each chosen value, and reports its violations.
        acceptors: the acceptors' state, which must observe each entry before `agreement`.
            Commands accepted before the trace began count as submitted.
    """

    watches: ClassVar[Watched] = (Submitted, Answered)
    rules: ClassVar[tuple[Invariant, ...]] = (
        Invariant(
            SUBMITTED_FIRST,
            '"Paxos Made Simple", 2.1',
            "A value that is chosen was submitted by its client, with that sequence and content,"
            " or is the no-op.",
        ),
    )

    def __init__(self, agreement: AgreementChecker, holdings: Holdings) -> None:
        agreement.when_decided = self.judge
        self._holdings = holdings
        self._used: dict[str, IntSet] = {}
        self._contents: OrderedDict[tuple[str, int], int] = OrderedDict()

    def observe(self, entry: Entry) -> None:
        """Track submitted and answered commands."""
        event = entry.event
        if isinstance(event, Submitted):
            self._submit(event)
        elif isinstance(event, Answered) and event.outcome == "chosen":
            self._contents.pop((event.client, event.sequence), None)

    def judge(self, decided: Decided) -> Violation | None:
        """Return a violation if a newly chosen value has a command that was not submitted."""
        for command in commands_of(decided.value):
            if not self._is_known(command):
                text = (
                    f"{brief(command)} is chosen for instance {decided.instance}, and no client has"
                    " submitted it"
                )
                return Violation(SUBMITTED_FIRST, decided.evidence, text)
        return None

    def _submit(self, event: Submitted) -> None:
        key = (event.client, event.sequence)
        if not self._used.setdefault(event.client, IntSet()).add(event.sequence):
            self._contents.pop(key, None)  # reused after a restart: either may be chosen
            return
        self._contents[key] = content(event.command)
        if len(self._contents) > UNANSWERED:
            self._contents.popitem(last=False)

    def _is_known(self, command: Command) -> bool:
        if command.sequence in self._used.get(command.client, ()):
            known = self._contents.get((command.client, command.sequence))
            if known is None or known == content(command):
                return True
        return self._holdings.is_inherited(command)
