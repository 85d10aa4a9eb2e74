"""What the voting rules take in, and what they find."""

from typing import Final, NamedTuple

from msgspec import Struct

from paxos_engine.checks.agreement import ONE_PER_NUMBER, ONE_VALUE, AgreementChecker
from paxos_engine.checks.base import Invariant
from paxos_engine.checks.history import LEARNED_IS_CHOSEN, LearnerCheck
from paxos_engine.checks.promises import NEVER_LESS, NOT_BELOW, PromiseCheck

type Ballot = tuple[int | float | str, ...]
"""A proposal number. If it has several parts, the last is the rank and the others are the round."""

NO_BALLOT: Final[Ballot] = ()
"""Below every ballot."""

NOT_OVERRULED: Final = Invariant(
    "a chosen value is never overruled",
    '"Paxos Made Simple", 2.2, P2a and P2b',
    "If a value is chosen under some number, or may still be chosen under it, every proposal and"
    " vote under a higher number has that value.",
)

VOTING_RULES: Final = (
    *AgreementChecker.rules,
    *(rule for rule in PromiseCheck.rules if rule.name == NOT_BELOW),
    NOT_OVERRULED,
    *(rule for rule in LearnerCheck.rules if rule.name == LEARNED_IS_CHOSEN),
)
"""The invariants that the voting rules check."""

RULE_OF_KIND: Final = {
    "accepted lower": NOT_BELOW,
    "accepted lower rank": NOT_BELOW,
    "accepted below vote": NOT_BELOW,
    "promised lower": NEVER_LESS,
    "number shared": ONE_PER_NUMBER,
    "two values": ONE_VALUE,
    "overrules chosen": NOT_OVERRULED.name,
    "overrules choosable": NOT_OVERRULED.name,
    "learned two": LEARNED_IS_CHOSEN,
    "learned another": LEARNED_IS_CHOSEN,
    "learned early": LEARNED_IS_CHOSEN,
    "learned from mixed votes": LEARNED_IS_CHOSEN,
    "learned unvoted no-op": LEARNED_IS_CHOSEN,
}
"""Each kind of finding, and the name of its invariant."""

DEPARTURE_KINDS: Final = (
    "accepted lower rank",
    "accepted below vote",
    "promised lower",
    "learned from mixed votes",
    "learned unvoted no-op",
)
"""The findings that prove no harm, because some designs do this on purpose."""

ABSENCE_KINDS: Final = (
    "overrules choosable",
    "learned early",
    "learned from mixed votes",
    "learned unvoted no-op",
)
"""The findings that one more promise or vote in the log could refute."""

DISAGREEMENT_KINDS: Final = ("two values", "learned two", "learned another")
"""The findings that stand whatever else the log lacks, and however its ballots are ordered."""

VALUE_KINDS: Final = (
    *DISAGREEMENT_KINDS,
    "number shared",
    "overrules chosen",
    "overrules choosable",
)
"""The findings that rest on two values being different."""

PROMISE_KINDS: Final = ("accepted lower", "accepted lower rank", "promised lower")
"""The findings that a promise for fewer instances could refute."""

QUORUM_KINDS: Final = ("two values", "overrules chosen", "learned another")
"""The violations that a larger quorum could refute."""

_LEADING_KINDS: Final = (
    "two values",
    "accepted lower",
    "number shared",
    "overrules chosen",
    "learned another",
    "learned two",
)
"""The violations of a plain log. Decisions come last, because each may have had a quorum."""


class Record(Struct, frozen=True, array_like=True, gc=False):
    """A promise, proposal, vote or decision.

    Attributes:
        position: where it stands in the log. A node's own records have ascending positions.
        ballot: `NO_BALLOT` for a decision.
        value: a hash of the value; 0 for a promise.
    """

    node: str
    position: int
    ballot: Ballot = NO_BALLOT
    value: int = 0


class Finding(NamedTuple):
    """A broken rule.

    Attributes:
        kind: a key of `RULE_OF_KIND`.
        record: the record that breaks it.
        other: the record that it contradicts, if there is one.
        votes: the positions of the votes that belong to the evidence.
        vote_ballots: their ballots, if `other` does not have them.
    """

    kind: str
    instance: int
    record: Record
    other: Record | None = None
    votes: tuple[int, ...] = ()
    vote_ballots: tuple[Ballot, ...] = ()

    @property
    def rule(self) -> str:
        """The name of the invariant."""
        return RULE_OF_KIND[self.kind]

    @property
    def evidence(self) -> tuple[int, ...]:
        """The positions of all records that show it, in order."""
        other = self.other or self.record
        return tuple(sorted({self.record.position, other.position, *self.votes}))

    @property
    def precedence(self) -> tuple[int, int, Ballot, str]:
        """Sorts the violations of a plain log, whatever the order of lines between its nodes."""
        rank = _LEADING_KINDS.index(self.kind)
        return rank, self.instance, self.record.ballot, self.record.node
