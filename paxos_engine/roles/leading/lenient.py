"""The elections of scenarios and older recordings, which run without `strict_elections`.

Their saved steps depend on every message, so they still take old news for evidence.
"""

from __future__ import annotations

import random

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.leading.election import Election, FailureDetector
from paxos_engine.roles.leading.heartbeat import HeartbeatTracker
from paxos_engine.roles.leading.pre_vote import PreVotePoll
from paxos_engine.roles.messages import PreVoteReply
from paxos_engine.roles.quorum import Quorums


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


class LenientPoll(PreVotePoll):
    """Counts every reply for ever, up to a quorum of phase 1, and its result never lapses.

    Args:
        election: the leader's election state.
        quorums: the acceptors and the quorum sizes.
        rng: the source of jitter.
        final_veto: see `Parameters`.
    """

    def __init__(
        self, election: Election, quorums: Quorums, rng: random.Random, final_veto: bool
    ) -> None:
        super().__init__(election, quorums, rng)
        self._final_veto = final_veto

    def on_history_restored(self) -> None:
        """Judge by the rounds alone whether the cluster is new."""

    def defers_claim(self, now: float, effects: Effects) -> bool:
        """Defer a claim only if its poll has begun."""
        return self._is_open and super().defers_claim(now, effects)

    def on_reply(self, acceptor: str, reply: PreVoteReply, now: float) -> bool:
        """Count any reply without a newer heartbeat, even if its poll is over."""
        election = self._election
        if election.on_indirect_heartbeat(reply.number, now - reply.ago / 1000):
            if self._final_veto:
                self._attempts = 0
            return True
        self._silences[acceptor] = now
        if self._attempts and self._has_quorum(now):
            self._defer_to(min(now, election.suspect_at))
        return False

    def _has_quorum(self, now: float) -> bool:
        return len(self._silences) >= self._quorums.phase1

    def on_claim(self, now: float) -> None:
        """Let the prepares leave however late."""
