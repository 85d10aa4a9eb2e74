"""The elections up to revision 4, in which all roles took old news for evidence."""

from typing import ClassVar

from paxos_engine.roles.assembly.parameters import Parameters
from paxos_engine.roles.clients.client import Outstanding, PaxosClient
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import FailureDetector
from paxos_engine.roles.leading.heartbeat import HeartbeatTracker
from paxos_engine.roles.leading.last_heartbeat import LastHeartbeat
from paxos_engine.roles.leading.pre_vote import PreVotePoll
from paxos_engine.roles.messages import PreVoteReply
from paxos_engine.roles.revisions.revision5 import Revision5Poll


class LenientDetector(FailureDetector):
    """Takes every silence for a gap between heartbeats."""

    __slots__ = ()

    def on_report(self, at: float) -> None:
        """Take an acceptor's report for a heartbeat."""
        self.on_heartbeat(at)

    def on_own_heartbeat(self) -> None:
        """Keep the longest gap."""

    def _is_outage(self, gap: float) -> bool:
        return False


class LenientTracker(HeartbeatTracker):
    """Lets a primary that has regained its quorum say so only at the next interval."""

    def schedule_next(self, now: float, said_that_it_leads: bool) -> None:
        """Schedule the next heartbeat, and no earlier one."""
        super().schedule_next(now, said_that_it_leads=True)


class LenientPoll(Revision5Poll):
    """Counts every reply for ever, up to a quorum of phase 1, and its result never lapses."""

    def on_history_restored(self) -> None:
        """Judge by the rounds alone whether the cluster is new."""

    def defers_claim(self, now: float, effects: Effects) -> bool:
        """Defer a claim only if its poll has begun."""
        return self._is_open and super().defers_claim(now, effects)

    def on_reply(self, acceptor: str, reply: PreVoteReply, now: float) -> bool:
        """Count any reply without a newer heartbeat, even if its poll is over."""
        election = self._election
        if election.on_indirect_heartbeat(reply.number, now - reply.ago / 1000):
            self._on_veto()
            return True
        self._silences[acceptor] = now
        if self._attempts and self._has_quorum(now):
            self._defer_to(min(now, election.suspect_at))
        return False

    def _on_veto(self) -> None:
        """Call off an overdue claim."""
        self._attempts = 0

    def _has_quorum(self, now: float) -> bool:
        return len(self._silences) >= self._quorums.phase1

    def on_claim(self, now: float) -> None:
        """Let the prepares leave however late."""


class LenientLeader(PaxosLeader):
    """Runs for primary with the lenient detector, poll and tracker."""

    _poll_class: ClassVar[type[LenientPoll]] = LenientPoll

    def _make_pre_vote(self) -> PreVotePoll:
        # Set here, because a variant's `__init__` may bypass ours.
        self.election.failure_detector = LenientDetector(self.timing)
        return self._poll_class(self.election, self.quorums, self._rng)

    def _make_heartbeat_tracker(self, config: Parameters) -> HeartbeatTracker:
        return LenientTracker(self.quorums, self.timing)


class LenientClient(PaxosClient):
    """Takes the wait for an outage for a sample of the RTT."""

    def _has_waited_for_outage(self, answered: Outstanding, now: float) -> bool:
        return False


class DatedByArrival(LastHeartbeat):
    """Takes a heartbeat for fresh, however long it has waited in the acceptor's queue."""

    __slots__ = ()

    def on_message(self, now: float) -> None:
        """Notice no stall."""
