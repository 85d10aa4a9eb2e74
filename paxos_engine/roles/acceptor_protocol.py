"""The acceptor's state machine for a single instance, with the promise and accept rules.

        prepare n, n >= promised            accept n, n >= promised
    FREE ----------------------> PROMISED ------------------------> ACCEPTED
      '---------------- accept n, n >= promised -----------------------^

This module implements two rules ("Paxos Made Simple", 2.2): P1a, an acceptor accepts a proposal
numbered n if and only if it has promised nothing higher than n; and a promise reports the
highest-numbered proposal *accepted*, never the highest promised. A refused message changes nothing.
"""

from enum import Enum

from paxos_engine.roles.messages import Accept, AcceptedReport, Prepare
from paxos_engine.roles.values import ZERO, ProposalNumber, Value


class AcceptorState(Enum):
    """The state of one instance on one acceptor."""

    FREE = "free"
    PROMISED = "promised"
    ACCEPTED = "accepted"


class PaxosAcceptorProtocol:
    """The state machine of one instance on one acceptor.

    Args:
        instance: the slot of the history that it is about.
        promised: the highest number promised so far for this instance, by whatever range.
        accepted: the highest-numbered proposal accepted so far, if any.
    """

    __slots__ = ("accepted_number", "accepted_value", "instance", "promised")

    def __init__(
        self,
        instance: int,
        promised: ProposalNumber = ZERO,
        accepted: tuple[ProposalNumber, Value] | None = None,
    ) -> None:
        self.instance = instance
        self.promised = promised
        self.accepted_number: ProposalNumber | None = None
        self.accepted_value: Value | None = None
        if accepted is not None:
            self.accepted_number, self.accepted_value = accepted

    @property
    def state(self) -> AcceptorState:
        """The state of this instance, derived from its promise and vote."""
        if self.accepted_number is not None:
            return AcceptorState.ACCEPTED
        return AcceptorState.FREE if self.promised == ZERO else AcceptorState.PROMISED

    def may_promise(self, number: ProposalNumber) -> bool:
        """Return whether `number` may be promised: no earlier promise is higher (paper 2.2).

        An equal number is promised again in the same way, since the first answer may be lost.
        """
        return number >= self.promised

    def may_accept(self, number: ProposalNumber) -> bool:
        """Return whether a proposal may be accepted: no higher number is promised (P1a, paper 2.2).

        It need not have promised `number` itself: the leader has a quorum of promises, and this
        acceptor may be outside of it.
        """
        return number >= self.promised

    def report(self) -> AcceptedReport | None:
        """Return the highest-numbered accepted proposal, which a promise reports (P2c, paper 2.2).

        Reporting the highest *promised* number instead would hide a chosen value from the leader.
        """
        if self.accepted_number is None:
            return None
        assert self.accepted_value is not None, "a vote has a value"
        return AcceptedReport(self.instance, self.accepted_number, self.accepted_value)

    def transition(self, message: Prepare | Accept) -> bool:
        """Apply a prepare or accept; return False, with no state change, if it is rejected."""
        number = message.number
        if isinstance(message, Accept):
            if not self.may_accept(number):
                return False
            # An accept is also a promise. The prepare for `number` may never have reached us, and a
            # late accept with a lower number could then overwrite a chosen value (scenario S13).
            self.promised = number
            self.accepted_number = number
            self.accepted_value = message.value
        else:
            if not self.may_promise(number):
                return False
            self.promised = number
        return True
