"""The outcomes by which a user's own Paxos is judged, whatever rules it follows to reach them."""

from __future__ import annotations

from paxos_engine.checks.agreement import ONE_VALUE, AgreementChecker
from paxos_engine.checks.base import (
    DURABILITY_EVENTS,
    DurabilityTracker,
    InvariantCheck,
    new_violation,
    violated,
)
from paxos_engine.checks.history import LEARNED_IS_CHOSEN, LearnerCheck
from paxos_engine.roles.events import AcceptedValue, Entry, Learned, Violation
from paxos_engine.roles.values import ProposalNumber, Value
from paxos_engine.trace.value_text import value_text


class OutcomeCheck(InvariantCheck):
    """Checks that one value is chosen in the textbook case, and that only that one is learned.

    Unlike `AgreementChecker`, it lets proposers share a number, and counts the votes of each value.

    Args:
        agreement: it observes every entry, for those who ask it what is chosen.
        quorum: the votes that choose a value.
    """

    watches = (AcceptedValue, Learned, *DURABILITY_EVENTS)
    rules = tuple(
        rule
        for rule in (*AgreementChecker.rules, *LearnerCheck.rules)
        if rule.name in (ONE_VALUE, LEARNED_IS_CHOSEN)
    )

    def __init__(self, agreement: AgreementChecker, quorum: int) -> None:
        self._agreement = agreement
        self._quorum = quorum
        self._unsynced: DurabilityTracker[tuple[AcceptedValue, int]] = DurabilityTracker()
        self._voters: dict[tuple[ProposalNumber, Value], dict[str, int]] = {}
        self._chosen: dict[Value, tuple[ProposalNumber, tuple[int, ...]]] = {}

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if isinstance(event, Learned):
            if event.value in self._chosen:
                return None
            value = value_text(event.value)
            return violated(entry, LEARNED_IS_CHOSEN, "learned unchosen", value=value)
        self._agreement.observe(entry)
        if isinstance(event, AcceptedValue):
            vote = (event, entry.seq)
            votes = [vote] if self._unsynced.add(entry.node, event.mark, vote) else []
        else:
            votes = self._unsynced.observe(entry)
        found = [self._count(entry.node, *vote) for vote in votes]
        return next(filter(None, found), None)

    def _count(self, node: str, vote: AcceptedValue, seq: int) -> Violation | None:
        voters = self._voters.setdefault((vote.number, vote.value), {})
        voters[node] = seq
        if len(voters) < self._quorum or vote.value in self._chosen:
            return None
        self._chosen[vote.value] = (vote.number, tuple(voters.values()))
        if len(self._chosen) == 1:
            return None
        first, (number, votes) = next(iter(self._chosen.items()))
        fields = {"instance": vote.instance, "number": vote.number, "other_number": number}
        fields |= {"value": value_text(vote.value), "other": value_text(first)}
        return new_violation(ONE_VALUE, "two values", sorted((*votes, *voters.values())), **fields)
