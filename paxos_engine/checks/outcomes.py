"""The outcomes by which a user's own Paxos is judged, whatever rules it follows to reach them."""

from collections.abc import Mapping

from paxos_engine.checks.agreement import ONE_VALUE, AgreementChecker
from paxos_engine.checks.base import (
    DURABILITY_EVENTS,
    DurabilityTracker,
    InvariantCheck,
    new_violation,
    violated,
)
from paxos_engine.checks.history import LEARNED_IS_CHOSEN, LearnerCheck
from paxos_engine.checks.validity import SUBMITTED_FIRST, ValidityCheck
from paxos_engine.roles.events import AcceptedValue, Entry, Learned, Prepared, Proposed, Violation
from paxos_engine.roles.values import ProposalNumber, Value
from paxos_engine.trace.value_text import value_text


class OutcomeCheck(InvariantCheck):
    """Checks that one requested value is chosen in the textbook case, and no other is learned.

    Unlike `AgreementChecker`, it lets proposers share a number, and counts the votes of each value.

    Args:
        agreement: it observes every entry, for those who ask it what is chosen.
        quorum: the votes that choose a value.
        wanted: the value that each proposer asks for, from its first message on. Without it,
            any value may be chosen.
    """

    watches = (AcceptedValue, Learned, Prepared, Proposed, *DURABILITY_EVENTS)
    rules = tuple(
        rule
        for rule in (*AgreementChecker.rules, *ValidityCheck.rules, *LearnerCheck.rules)
        if rule.name in (ONE_VALUE, SUBMITTED_FIRST, LEARNED_IS_CHOSEN)
    )

    def __init__(
        self, agreement: AgreementChecker, quorum: int, wanted: Mapping[str, Value] | None = None
    ) -> None:
        self._agreement = agreement
        self._quorum = quorum
        self._wanted = wanted
        self._requested: set[Value] = set()
        self._unsynced: DurabilityTracker[tuple[AcceptedValue, int]] = DurabilityTracker()
        self._voters: dict[tuple[ProposalNumber, Value], dict[str, int]] = {}
        self._chosen: dict[Value, tuple[ProposalNumber, tuple[int, ...]]] = {}

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if isinstance(event, Prepared | Proposed):
            if self._wanted is not None:
                self._requested.add(self._wanted[entry.node])
            return None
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
            if self._wanted is None or vote.value in self._requested:
                return None
            evidence = sorted(voters.values())
            value = value_text(vote.value)
            return new_violation(SUBMITTED_FIRST, "not requested", evidence, value=value)
        first, (number, votes) = next(iter(self._chosen.items()))
        fields = {"instance": vote.instance, "number": vote.number, "other_number": number}
        fields |= {"value": value_text(vote.value), "other": value_text(first)}
        return new_violation(ONE_VALUE, "two values", sorted((*votes, *voters.values())), **fields)
