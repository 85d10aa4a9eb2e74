"""Wrong rules for how an acceptor keeps its promises and reports its votes."""

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.acceptor_protocol import PaxosAcceptorProtocol
from paxos_engine.roles.messages import Accept, AcceptedReport, Prepare
from paxos_engine.roles.values import ProposalNumber


class ReportsPromised(PaxosAcceptorProtocol):
    """An acceptor omits its vote from a promise for a higher number."""

    def report(self) -> AcceptedReport | None:
        """Report no vote once a higher number is promised."""
        if self.accepted_number is not None and self.promised > self.accepted_number:
            return None
        return super().report()


class AcceptsBelowPromise(PaxosAcceptorProtocol):
    """An acceptor accepts proposals numbered below its promise."""

    def may_accept(self, number: ProposalNumber) -> bool:
        """Accept everything."""
        return True


class AcceptKeepsThePromise(PaxosAcceptorProtocol):
    """Accepting a proposal does not raise the promised number (S13)."""

    def transition(self, message: Prepare | Accept) -> bool:
        """Put the old promise back after an accept."""
        before = self.promised
        succeeded = super().transition(message)
        if isinstance(message, Accept):
            self.promised = before
        return succeeded


class ComparesPortWithCount(PaxosAcceptorProtocol):
    """An acceptor compares a rank with a round (in Robinson's toy Paxos, port with count)."""

    def may_accept(self, number: ProposalNumber) -> bool:
        """Compare the proposal's rank with the promised round."""
        return number.rank >= self.promised.round


class SaysNothingAccepted(PaxosAcceptor):
    """An acceptor reports compacted instances as having no votes (S24)."""

    @property
    def dropped_up_to(self) -> int:
        """Always 0, as if nothing had been compacted."""
        return 0
