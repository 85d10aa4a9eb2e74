"""Pre-vote: before claiming the primacy, a leader asks the acceptors if the primary is alive.

A leader that misses heartbeats cannot distinguish a failed primary from a cut link; the acceptors
can. It makes no claim if any acceptor still receives heartbeats, or if less than a quorum replies:
its higher number would only disrupt a leader that does reach a quorum. (Raft does likewise: Ongaro,
"Consensus: Bridging Theory and Practice", 2014, section 9.6.)
"""

from __future__ import annotations

import math
import random
from typing import Final

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.leading.election import Election
from paxos_engine.roles.messages import PreVote, PreVoteReply
from paxos_engine.roles.quorum import Quorums

LEAD_FRACTION: Final = 0.4
"""How long before the election timer expires the pre-vote starts, as a fraction of the timeout.

Replies then arrive in time, even if one is lost, and do not delay a takeover.
"""


class PreVotePoll:
    """Sends one leader's pre-votes and counts the replies.

    Args:
        election: the leader's election state.
        quorums: the acceptors and the quorum sizes.
        rng: the source of jitter.
        final_veto: see `Parameters`.
    """

    def __init__(
        self, election: Election, quorums: Quorums, rng: random.Random, final_veto: bool = True
    ) -> None:
        self._final_veto = final_veto
        self._election = election
        self._quorums = quorums
        self._rng = rng
        self._polled_deadline = -1.0  # the `suspect_at` for which the last pre-vote was sent
        self._attempts = 0
        self._answered: set[str] = set()

    @property
    def ask_at(self) -> float:
        """When the next pre-vote starts: once per election timeout, except in a new cluster."""
        election = self._election
        is_new_cluster = election.rounds.highest == 0
        has_asked = self._polled_deadline == election.suspect_at
        if is_new_cluster or has_asked or election.primary == election.name:
            return math.inf
        return election.suspect_at - LEAD_FRACTION * election.timing.election_timeout

    def start(self, effects: Effects) -> None:
        """Start a new pre-vote with all acceptors."""
        self._answered.clear()
        self._attempts = 0
        self._send(effects)

    def _send(self, effects: Effects) -> None:
        self._polled_deadline = self._election.suspect_at
        effects.send_all(self._quorums.acceptors, PreVote(self._election.primary_number))

    def defers_claim(self, now: float, effects: Effects) -> bool:
        """Return whether a claim must wait for a quorum of replies, and if so retransmit.

        A claim without a pre-vote, such as one that the user forces, does not wait.
        """
        election = self._election
        if self._polled_deadline != election.suspect_at or self._reaches_quorum:
            return False
        election.suspect_at = now + election.timing.retransmit_timeout(self._attempts, self._rng)
        self._attempts += 1
        self._send(effects)
        return True

    @property
    def _reaches_quorum(self) -> bool:
        return len(self._answered) >= self._quorums.phase1

    def on_reply(self, acceptor: str, reply: PreVoteReply, now: float) -> bool:
        """Count a pre-vote reply; return whether it shows that a primary is alive.

        One such reply is enough, because a primary announces itself only while a quorum responds.
        """
        election = self._election
        if election.on_indirect_heartbeat(reply.number, now - reply.ago / 1000):
            if self._final_veto:
                self._attempts = 0  # or the other replies, with the same news, would make a quorum
            return True
        self._answered.add(acceptor)
        if self._attempts and self._reaches_quorum:
            # The claim has been waiting for this quorum, so it is due now.
            election.suspect_at = min(now, election.suspect_at)
            self._polled_deadline = election.suspect_at
        return False
