"""The roles up to revision 5 (version 0.9.0), as far as they differ from the next."""

from paxos_engine.roles.clients.client import Outstanding, PaxosClient
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.last_heartbeat import LastHeartbeat
from paxos_engine.roles.leading.pre_vote import PreVotePoll
from paxos_engine.roles.phase_one import PhaseOne
from paxos_engine.roles.values import ProposalNumber


class Revision5Poll(PreVotePoll):
    """Ends as soon as a quorum has replied, if it began late."""

    def start_if_late(self, now: float, effects: Effects) -> None:
        """Leave the election timer as it is."""

    def defers_claim(self, now: float, effects: Effects) -> bool:
        """Open the poll only now, if the leader has slept through the time for it."""
        if not (self._is_open or self._election.is_forced or self._is_new_cluster):
            self._forget_replies()
            self._polled_deadline = self._election.suspect_at
        return super().defers_claim(now, effects)

    def _end_by_veto(self, old_deadline: float, now: float) -> None:
        self._election.set_timer(max(now, self._election.suspect_at))


class Revision5Leader(PaxosLeader):
    """Gives no rival the time to announce itself, after a late or a repeated poll."""

    def _make_pre_vote(self) -> PreVotePoll:
        return Revision5Poll(self.election, self.quorums, self._rng)

    def _resume_claim(self, phase: PhaseOne, now: float, effects: Effects) -> None:
        self._send_prepares(phase, now, effects)


class Revision5LastHeartbeat(LastHeartbeat):
    """Reports the acceptor's own stall as a silence of the primary."""

    __slots__ = ()

    def on_heartbeat_without_quorum(self, number: ProposalNumber, now: float) -> None:
        """Ignore it."""


class Revision5Client(PaxosClient):
    """Leaves the commands of an outage on their timers."""

    def _review_timers(self, answered: Outstanding, now: float) -> None:
        """Let them run out."""
