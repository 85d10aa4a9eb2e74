"""Agreement: at most one value is ever chosen for an instance.

The check counts `accepted` events by distinct acceptor and proposal number. It does not rely on the
leaders, because a faulty leader would confirm its own mistake. ("Paxos Made Simple", 2.1: only a
single value is chosen.)
"""

from collections import OrderedDict
from collections.abc import Callable
from typing import Final

from msgspec import Struct

from paxos_engine.checks.acceptor_state import WIPE
from paxos_engine.checks.base import (
    DURABILITY_EVENTS,
    DurabilityTracker,
    Invariant,
    InvariantCheck,
    digest,
    new_violation,
)
from paxos_engine.roles.events import (
    AcceptedValue,
    Crashed,
    Dropped,
    Entry,
    Skipped,
    ValueChosen,
    Violation,
)
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import ProposalNumber, Value

ONE_VALUE: Final = "at most one value is chosen"
ONE_PER_NUMBER: Final = "one value per number and instance"

MAX_RECENT_DECISIONS: Final = 10_000
"""Number of recent decisions whose value and votes are kept for reports.

Older ones keep only a digest, the number and the deciding vote: enough to detect a violation.
"""


type _Vote = tuple[AcceptedValue, int]
"""A vote, and the `seq` of its entry."""


class Decided(Struct, frozen=True, gc=False):
    """An instance, the value just chosen for it, and the votes that chose it."""

    instance: int
    value: Value
    evidence: tuple[int, ...]


type _Decision = tuple[int, int, int, int]
"""A compact decision: value digest, round, rank, and the `seq` of the deciding vote.

It holds only integers, so the garbage collector need not track a million of them.
"""


class _Ballot(Struct, gc=False):
    """The votes for one number in one instance."""

    digest: int
    value: Value
    first_seq: int
    voters: dict[str, int]


class AgreementChecker(InvariantCheck):
    """Checks that no two values are chosen for one instance.

    A vote counts once a `synced` event of its node covers it; a crash discards unsynced votes.
    `on_decided` is called for each newly chosen value, so that other checks can validate it.

    Memory: one `_Decision` per instance that some quorum of acceptors has not compacted, the votes
    of undecided instances, and `MAX_RECENT_DECISIONS` values.

    Args:
        quorums: the acceptors and the phase 2 quorum size.
    """

    watches = (AcceptedValue, Dropped, Skipped, *DURABILITY_EVENTS)
    rules = (
        Invariant(
            ONE_VALUE,
            '"Paxos Made Simple", 2.1',
            "In each instance, quorums of acceptors accept at most one value, whatever the"
            " proposal numbers.",
        ),
        Invariant(
            ONE_PER_NUMBER,
            '"Paxos Made Simple", 2.2',
            "Under one proposal number, acceptors accept at most one value in an instance, because"
            " different proposals have different numbers.",
        ),
    )

    def __init__(self, quorums: Quorums) -> None:
        self.violation: Violation | None = None
        self.unchecked = ""
        self._skipped = 0  # the entries that `unchecked` counts
        self.on_decided: Callable[[Decided], Violation | None] = lambda decided: None
        self._quorums = quorums
        self._acceptors = frozenset(quorums.acceptors)
        self._votes: DurabilityTracker[_Vote] = DurabilityTracker()
        self._open: dict[int, dict[ProposalNumber, _Ballot]] = {}
        self._decided: dict[int, _Decision] = {}
        self.disputed: dict[int, Value] = {}  # instance -> the second value chosen
        self._reported: list[ValueChosen] | None = None
        self._dropped: dict[str, int] = {}  # acceptor -> last compacted instance
        self._settled_up_to = 0
        self._settled = 0
        self._recent: OrderedDict[int, tuple[Value, tuple[int, ...]]] = OrderedDict()

    @property
    def checked(self) -> bool:
        """Whether every entry was checked; if not, `unchecked` gives the reason."""
        return not self.unchecked

    @property
    def agreed(self) -> int:
        """How many instances have been seen chosen, each with one value."""
        return self._settled + len(self._decided) - len(self.disputed)

    @property
    def settled_up_to(self) -> int:
        """The last instance that so many acceptors have compacted that it cannot change."""
        return self._settled_up_to

    def report_decisions(self) -> list[ValueChosen]:
        """Return a list to which each later decision is appended."""
        self._reported = []
        return self._reported

    def is_decided(self, instance: int) -> bool:
        """Return whether any value is chosen for `instance`."""
        return 0 < instance <= self._settled_up_to or instance in self._decided

    def decided_up_to(self, known: int) -> int:
        """Return the instance before the first undecided one; all up to `known` are decided."""
        last = max(known, self._settled_up_to)
        while last + 1 in self._decided:
            last += 1
        return last

    def is_chosen(self, instance: int, value: Value) -> bool | None:
        """Return whether `value` is chosen for `instance`; None if nothing is chosen yet."""
        recent = self._recent.get(instance)
        if recent is not None:
            return recent[0] == value
        if 0 < instance <= self._settled_up_to:
            return True  # compacted, and its value is evicted: assume that it matches
        decision = self._decided.get(instance)
        return None if decision is None else decision[0] == digest(value)

    def chosen(self, instance: int) -> Value | None:
        """Return the value chosen for `instance`; None if undecided or evicted."""
        found = self._recent.get(instance)
        return found[0] if found else None

    def chosen_number(self, instance: int) -> ProposalNumber | None:
        """Return the number under which `instance` was decided."""
        decision = self._decided.get(instance)
        return _number(decision) if decision else None

    def voters(self, instance: int, number: ProposalNumber) -> set[str]:
        """Return the acceptors with a durable vote under a number that has not decided."""
        ballot = self._open.get(instance, {}).get(number)
        return set(ballot.voters) if ballot else set()

    def evidence(self, instance: int) -> tuple[int, ...]:
        """Return the `seq` of each deciding vote; for an old decision, only the last."""
        recent = self._recent.get(instance)
        if recent is not None:
            return recent[1]
        decision = self._decided.get(instance)
        return (decision[3],) if decision else ()

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if type(event) is AcceptedValue:
            vote = (event, entry.seq)
            durable = self._votes.add(entry.node, event.mark, vote)
            return self._count(entry.node, vote) if durable else None
        if type(event) is Dropped and entry.node in self._acceptors:
            self._dropped[entry.node] = event.up_to
            self._settle()
        elif type(event) is Crashed and event.kind == WIPE:
            # With an empty disk, the acceptor can vote in compacted instances again.
            self._dropped.pop(entry.node, None)
        elif type(event) is Skipped:
            self._skip(event)
        found = None
        for vote in self._votes.observe(entry):
            found = self._count(entry.node, vote) or found
        return found

    def _skip(self, event: Skipped) -> None:
        if not event.reason and (self._skipped or not self.unchecked):
            self._skipped += event.count
            self.unchecked = Skipped(self._skipped).summary
        self.miss(event.summary)

    def miss(self, reason: str) -> None:
        """Note that entries are missing here, and why."""
        self.unchecked = self.unchecked or reason
        # A missed power cut may have taken back the unsynced votes, and their marks are used again.
        self._votes = DurabilityTracker()

    def _count(self, node: str, vote: _Vote) -> Violation | None:
        if node not in self._acceptors:
            return None
        event, seq = vote
        is_dropped = event.instance <= self._dropped.get(node, 0)
        if is_dropped and self.is_chosen(event.instance, event.value) is not False:
            return None  # decided long ago: only votes for another value matter
        value_digest = digest(event.value)
        decision = self._decided.get(event.instance)
        if decision is not None and (decision[1], decision[2]) == event.number:
            # A late vote under the deciding number matters only if its value differs.
            if decision[0] == value_digest:
                return None
            return self._conflict(event, (decision[3], seq), self.chosen(event.instance))
        ballots = self._open.setdefault(event.instance, {})
        ballot = ballots.get(event.number)
        if ballot is None:
            ballot = _Ballot(value_digest, event.value, seq, {})
            ballots[event.number] = ballot
        if ballot.digest != value_digest:
            return self._conflict(event, (ballot.first_seq, seq), ballot.value)
        ballot.voters[node] = seq
        if len(ballot.voters) < self._quorums.phase2:
            return None
        return self._choose(event, ballot, seq)

    def _choose(self, event: AcceptedValue, ballot: _Ballot, seq: int) -> Violation | None:
        instance = event.instance
        evidence = tuple(sorted(ballot.voters.values()))
        decision = self._decided.get(instance)
        if instance <= self._settled_up_to:
            self._open.pop(instance, None)
            return self._choose_again(event, "chosen again", evidence)
        if decision is None:
            self._decided[instance] = (ballot.digest, *event.number, seq)
            self._remember(instance, event.value, evidence)
            if self._reported is not None:
                voters = tuple(sorted(ballot.voters))
                self._reported.append(ValueChosen(instance, event.number, voters))
            # Votes under other numbers may still grow into a second quorum, and stay.
            del self._open[instance][event.number]
            if not self._open[instance]:
                del self._open[instance]
            return self.on_decided(Decided(instance, event.value, evidence))
        return self._choose_again(event, "two values", evidence, other_number=_number(decision))

    def _choose_again(
        self, event: AcceptedValue, kind: str, votes: tuple[int, ...], **fields: object
    ) -> Violation | None:
        """Check a new quorum in an instance that was already decided."""
        if self.is_chosen(event.instance, event.value):
            return None
        self.disputed[event.instance] = event.value
        evidence = (*self.evidence(event.instance), *votes)
        return self._conflict(event, evidence, self.chosen(event.instance), kind, **fields)

    def _settle(self) -> None:
        """Discard the state of instances that can never be decided again.

        An acceptor does not vote in an instance that it has compacted. Once the other acceptors are
        too few for a quorum, no second value can be chosen.
        """
        count = len(self._acceptors)
        needed = self._quorums.phase2
        dropped = sorted(self._dropped.get(name, 0) for name in self._acceptors)
        settled_up_to = dropped[needed - 1] if needed <= count else 0
        if settled_up_to <= self._settled_up_to:
            return
        for instance in [i for i in self._open if i <= settled_up_to]:
            del self._open[instance]
        for instance in [i for i in self._decided if i <= settled_up_to]:
            del self._decided[instance]
            self._settled += 1
        self._settled_up_to = settled_up_to

    def _remember(self, instance: int, value: Value, evidence: tuple[int, ...]) -> None:
        self._recent[instance] = (value, evidence)
        if len(self._recent) > MAX_RECENT_DECISIONS:
            self._recent.popitem(last=False)

    def _conflict(
        self,
        event: AcceptedValue,
        evidence: tuple[int, ...],
        other: Value | None,
        kind: str = "number shared",
        **fields: object,
    ) -> Violation:
        """Report a vote that contradicts the value `other`, which is None if it was evicted."""
        rule = ONE_PER_NUMBER if kind == "number shared" else ONE_VALUE
        fields |= {"instance": event.instance, "number": event.number, "value": event.value}
        if other is None:
            kind += ", one old"
        else:
            fields["other"] = other
        violation = new_violation(rule, kind, sorted(evidence), **fields)
        self.violation = self.violation or violation
        return violation


def _number(decision: _Decision) -> ProposalNumber:
    return ProposalNumber(decision[1], decision[2])
