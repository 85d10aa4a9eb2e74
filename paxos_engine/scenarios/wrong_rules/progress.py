"""Wrong rules that break liveness: they are safe, but commands may wait for ever.

Each is a small subclass that overrides one rule, and is listed in `WRONG_RULES`.
"""

from paxos_engine.roles.acceptor_protocol import PaxosAcceptorProtocol
from paxos_engine.roles.effects import (
    Effects,
)
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import Election
from paxos_engine.roles.messages import (
    Accept,
    HeartbeatReply,
    Nack,
)
from paxos_engine.roles.values import ProposalNumber


class BeatsWithoutAQuorum(PaxosLeader):
    """A primary keeps sending heartbeats although no quorum answers it (S15)."""

    def may_say_that_it_leads(self, now: float) -> bool:
        """Require only that phase 1 is complete."""
        return self._phase_one is None


class NeverSendsAgain(PaxosLeader):
    """A leader never retransmits an accept (S23, and Robinson's toy Paxos)."""

    def tick(self, now: float) -> Effects:
        """Run the timers but drop their accepts, which are all retransmissions."""
        effects = super().tick(now)
        effects.messages = [o for o in effects.messages if not isinstance(o.message, Accept)]
        return effects


class WaitsForAQuorumOfNacks(PaxosLeader):
    """One nack is not enough: a leader goes on until a majority has refused it (S22)."""

    _refused: frozenset[tuple[str, ProposalNumber]] = frozenset()

    def _outbid(
        self, acceptor: str, answer: Nack | HeartbeatReply, now: float, effects: Effects
    ) -> None:
        if answer.promised > answer.number == self.number:
            self._refused |= {(acceptor, answer.number)}
        if sum(refused == self.number for _, refused in self._refused) >= self.quorums.phase2:
            super()._outbid(acceptor, answer, now, effects)


class DiesOfADuplicate(PaxosAcceptorProtocol):
    """An acceptor crashes on a duplicate accept, assuming that it is impossible (S19)."""

    def may_accept(self, number: ProposalNumber) -> bool:
        """Assert that the accept is not a duplicate."""
        assert number != self.accepted_number, f"{number} was accepted in {self.instance} already"
        return super().may_accept(number)


class ClaimsAtOnce(Election):
    """A preempted leader retries without backoff, so two leaders duel for ever (S03)."""

    def back_off(self, now: float) -> None:
        """Retry immediately."""
        self.primary = None
        self.suspect_at = now
