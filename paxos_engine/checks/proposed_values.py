"""What is sent and voted for under a number is what its leader has proposed, once.

("Paxos Made Simple", 2.2, phase 2 (a).) The rules about promises are checked on the `proposed`
event, so they prove nothing unless the messages and the votes carry that same value.

Memory: an `IntSet` of instances per proposal number, and the proposals whose value is not chosen.
"""

from collections import defaultdict
from typing import Final

from msgspec import Struct

from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.checks.base import (
    MAX_INTERVAL_LENGTH,
    IntSet,
    Invariant,
    InvariantCheck,
    violated,
)
from paxos_engine.checks.history import LEARNED_IS_CHOSEN
from paxos_engine.roles.events import AcceptedValue, Entry, Proposed, Sent, Violation
from paxos_engine.roles.messages import Accept, Accepts, Decision
from paxos_engine.roles.values import ProposalNumber, Value

ONE_PROPOSAL: Final = "one proposal per number and instance"
PROPOSED_FIRST: Final = "only what was proposed is accepted"

SWEEP_EVERY: Final = 512
"""How many proposals are added, at least, before those with a chosen value are dropped."""


class _Proposal(Struct, frozen=True, gc=False):
    """A proposed value, and the `seq` of its entry. The value is None if there were several."""

    value: Value | None
    seq: int


class UniqueProposalCheck(InvariantCheck):
    """Checks for one proposal per number and instance, and that accepts and votes repeat it.

    Args:
        agreement: knows the chosen values, so that their proposals need not be kept.
    """

    watches = (Proposed, AcceptedValue, Accept, Accepts, Decision)
    rules = (
        Invariant(
            ONE_PROPOSAL,
            '"Paxos Made Simple", 2.2',
            "A leader makes one proposal under a number in an instance. Afterwards it may only"
            " send that proposal again.",
        ),
        Invariant(
            PROPOSED_FIRST,
            '"Paxos Made Simple", 2.1',
            "An acceptor is sent and accepts only the value that a leader has proposed under that"
            " number.",
        ),
    )

    def __init__(self, agreement: AgreementChecker) -> None:
        self._agreement = agreement
        self._proposed: dict[ProposalNumber, IntSet] = defaultdict(IntSet)
        self._proposals: dict[tuple[ProposalNumber, int], _Proposal] = {}
        self._sweep_at = SWEEP_EVERY
        self._last_accepts: Accepts | None = None

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if type(event) is AcceptedValue:
            return self._check_value(entry, event.number, event.instance, event.value)
        if type(event) is Proposed:
            return self._add(entry, event)
        if type(event) is not Sent:
            return None
        body = event.body
        if type(body) is Accept:
            return self._check_value(entry, body.number, body.instance, body.value)
        if type(body) is Accepts:
            return self._check_accepts(entry, body)
        return self._check_decision(entry, body) if type(body) is Decision else None

    def has_proposal(self, number: ProposalNumber, instance: int) -> bool:
        """Return whether anything was proposed for `instance` under `number`."""
        return instance in self._proposed.get(number, ())

    def repeats(self, event: Proposed) -> bool:
        """Return whether the same value was already proposed under this number and instance."""
        if proposal := self._proposals.get((event.number, event.instance)):
            return proposal.value == event.value
        was_dropped = self.has_proposal(event.number, event.instance)
        return was_dropped and bool(self._agreement.is_chosen(event.instance, event.value))

    def check_chosen(self, entry: Entry, number: ProposalNumber, instance: int) -> Violation | None:
        """Check the claim of `entry` that the proposal under `number` is chosen."""
        if self._is_chosen(number, instance):
            return None
        fields = {"number": number, "instance": instance}
        evidence = self._agreement.evidence(instance)
        return violated(entry, LEARNED_IS_CHOSEN, "decision unchosen", *evidence, **fields)

    def _add(self, entry: Entry, event: Proposed) -> Violation | None:
        key = (event.number, event.instance)
        if not self._proposed[event.number].add(event.instance):
            self._proposals[key] = _Proposal(None, entry.seq)
            return violated(entry, ONE_PROPOSAL, "proposed twice")
        self._proposals[key] = _Proposal(event.value, entry.seq)
        if len(self._proposals) >= self._sweep_at:
            self._drop_chosen()
        return None

    def _drop_chosen(self) -> None:
        self._proposals = {
            (number, instance): proposal
            for (number, instance), proposal in self._proposals.items()
            if proposal.value is None or not self._agreement.is_chosen(instance, proposal.value)
        }
        self._sweep_at = 2 * len(self._proposals) + SWEEP_EVERY

    def _check_accepts(self, entry: Entry, accepts: Accepts) -> Violation | None:
        if accepts == self._last_accepts:  # fast path: every acceptor gets the same message
            return None
        for instance, value in enumerate(accepts.values, accepts.first):
            if violation := self._check_value(entry, accepts.number, instance, value):
                return violation
        self._last_accepts = accepts
        return None

    def _check_value(
        self, entry: Entry, number: ProposalNumber, instance: int, value: Value
    ) -> Violation | None:
        """Compare the value of a vote or of an accept with the proposal."""
        proposal = self._proposals.get((number, instance))
        if proposal is not None and (proposal.value == value or proposal.value is None):
            return None
        is_vote = type(entry.event) is AcceptedValue
        fields = {"number": number, "instance": instance, "value": value}
        if instance not in self._proposed.get(number, ()):
            kind = "not proposed" if is_vote else "sent unproposed"
            return violated(entry, PROPOSED_FIRST, kind, **fields)
        kind = "accepted another" if is_vote else "sent another"
        if proposal is not None:
            fields["other"] = proposal.value
            return violated(entry, PROPOSED_FIRST, kind, proposal.seq, **fields)
        if self._agreement.is_chosen(instance, value):  # as the dropped proposal's value was
            return None
        evidence = self._agreement.evidence(instance)
        return violated(entry, PROPOSED_FIRST, f"{kind}, one old", *evidence, **fields)

    def _check_decision(self, entry: Entry, decision: Decision) -> Violation | None:
        for low, high in decision.intervals:
            for instance in range(low, min(high, low + MAX_INTERVAL_LENGTH) + 1):
                if not self._is_chosen(decision.number, instance):
                    return self.check_chosen(entry, decision.number, instance)
        return None

    def _is_chosen(self, number: ProposalNumber, instance: int) -> bool:
        """Return whether the value that was proposed under `number` is chosen."""
        proposal = self._proposals.get((number, instance))
        if proposal is None or proposal.value is None:
            return instance in self._proposed.get(number, ())
        return bool(self._agreement.is_chosen(instance, proposal.value))
