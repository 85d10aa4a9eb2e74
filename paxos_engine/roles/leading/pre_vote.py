"""Pre-vote: before claiming the primacy, a leader asks the acceptors if the primary is alive.

A leader that misses heartbeats cannot distinguish a failed primary from a cut link; the acceptors
can. It makes no claim if any acceptor still receives heartbeats, or if less than a quorum replies:
its higher number would only disrupt a leader that does reach a quorum. (Raft does likewise: Ongaro,
"Consensus: Bridging Theory and Practice", 2014, section 9.6.)

Old news is no evidence. A reply counts only if it reports a silence, only for the poll that is
open, and only for a while. The result of a poll lapses too, if the prepares cannot leave in time.

A stall that has held up a poll may have held up the primary, or a rival's promises, too. So a poll
that begins late still lasts its usual time, and a candidate listens briefly after a repeated one.
"""

import math
import random
from enum import Enum
from typing import Final, NamedTuple

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.leading.election import GRACE, Election
from paxos_engine.roles.messages import PreVote, PreVoteReply
from paxos_engine.roles.quorum import Quorums

LEAD_FRACTION: Final = 0.4
"""How long before the election timer expires the pre-vote starts, as a fraction of the timeout.

Replies then arrive in time, even if one is lost, and do not delay a takeover.
"""

STALLED_ATTEMPTS: Final = 2
"""After so many repeats of a poll, its replies are taken to have waited for a stall."""

LISTEN_FRACTION: Final = 0.25
"""How long a candidate listens for a rival after a repeated poll, in heartbeat intervals."""


class Recheck(Enum):
    """The state of the poll that a candidate repeats, because the first has lapsed."""

    UNDECIDED = "undecided"
    CONFIRMED = "confirmed"
    VETOED = "vetoed"


class ElectionTimer(NamedTuple):
    """What a follower does next unless it hears a primary, and when; see the event `TimerSet`."""

    action: str
    acts_at: float
    expires_at: float


class PreVotePoll:
    """Sends one leader's pre-votes and counts the replies.

    Args:
        election: the leader's election state.
        quorums: the acceptors and the quorum sizes.
        rng: the source of jitter.
    """

    def __init__(self, election: Election, quorums: Quorums, rng: random.Random) -> None:
        self._election = election
        self._quorums = quorums
        self._rng = rng
        self._polled_deadline = -1.0  # the `suspect_at` for which the last pre-vote was sent
        self._attempts = 0
        self._silences: dict[str, float] = {}  # acceptor -> when its report of a silence came
        self._has_history = False
        self.lapses_at = math.inf  # from then on, a claim needs another poll for its prepares
        self._listens_until = -math.inf
        self._vetoed_at = -math.inf  # the next poll could not have begun before then

    @property
    def ask_at(self) -> float:
        """When the next pre-vote starts: once per election timeout, except in a new cluster."""
        election = self._election
        if self._is_new_cluster or self._is_open or election.primary == election.name:
            return math.inf
        return election.suspect_at - LEAD_FRACTION * election.timing.election_timeout

    @property
    def _is_new_cluster(self) -> bool:
        return self._election.rounds.highest == 0 and not self._has_history

    @property
    def _is_open(self) -> bool:
        """Whether a poll runs. Any sign of a primary moves the election timer, and so ends it."""
        return self._polled_deadline == self._election.suspect_at

    def describe_timer(self) -> ElectionTimer:
        """Return the election timer, as it stands with the replies so far."""
        election = self._election
        expires_at = election.suspect_at
        if (ask_at := self.ask_at) < math.inf:
            action = "new try" if election.has_lost_claim() else "pre-vote"
            return ElectionTimer(action, ask_at, expires_at)
        lacks_replies = self._is_open and not self._has_quorum(expires_at)
        return ElectionTimer("asks again" if lacks_replies else "claim", expires_at, expires_at)

    def on_history_restored(self) -> None:
        """Record that the cluster is not new, although this leader has never used a round."""
        self._has_history = True

    # --- before a claim ------------------------------------------------------------------

    def start_if_late(self, now: float, effects: Effects) -> None:
        """Start an overdue pre-vote, and move the election timer by the time that it has lost."""
        election = self._election
        if now > self.ask_at and not election.is_forced:
            lost = max(0.0, now - max(self.ask_at, self._vetoed_at))
            election.set_timer(election.suspect_at + lost)
            self.start(effects)

    def start(self, effects: Effects) -> None:
        """Start a new pre-vote with all acceptors."""
        self._forget_replies()
        self._polled_deadline = self._election.suspect_at
        self.ask(effects)

    def _forget_replies(self) -> None:
        self._silences.clear()
        self._attempts = 0

    def ask(self, effects: Effects) -> None:
        """Ask all acceptors which primary they hear."""
        effects.send_all(self._quorums.acceptors, PreVote(self._election.primary_number))

    def defers_claim(self, now: float, effects: Effects) -> bool:
        """Return whether a claim must wait for a quorum of replies, and if so ask again.

        A claim that the user forces has no poll to wait for, nor has the first in a new cluster.
        """
        election = self._election
        if not self._is_open or self._has_quorum(now):
            return False
        self._defer_to(now + election.timing.retransmit_timeout(self._attempts, self._rng))
        self._attempts += 1
        self.ask(effects)
        return True

    def _defer_to(self, deadline: float) -> None:
        """Move the election timer, and keep the poll open."""
        self._election.set_timer(deadline)
        self._polled_deadline = deadline

    def on_reply(self, acceptor: str, reply: PreVoteReply, now: float) -> bool:
        """Count a pre-vote reply; return whether it shows that a primary is alive.

        One such reply is enough, because a primary announces itself only while a quorum responds.
        """
        election = self._election
        old_deadline = election.suspect_at
        if election.on_indirect_heartbeat(reply.number, now - reply.ago / 1000):
            self._end_by_veto(old_deadline, now)
            return True
        if self._is_open and self._reports_silence(reply):
            self._silences[acceptor] = now
            if self._attempts and self._has_quorum(now):
                self._defer_to(min(now, election.suspect_at))  # the claim has waited for this
        return False

    def _end_by_veto(self, old_deadline: float, now: float) -> None:
        """End the poll. If the reported heartbeat is old, the next one begins at once."""
        election = self._election
        after_whole_poll = now + LEAD_FRACTION * election.timing.election_timeout
        if self._attempts >= STALLED_ATTEMPTS:
            earliest_claim = after_whole_poll  # the primary gets its answers only now, too
        elif self._attempts:
            earliest_claim = now
        else:
            earliest_claim = min(old_deadline, after_whole_poll)  # a late poll keeps its time
        election.set_timer(max(now, election.suspect_at, earliest_claim))
        self._polled_deadline = -math.inf
        self._vetoed_at = now

    def _reports_silence(self, reply: PreVoteReply) -> bool:
        """Return whether the acceptor had missed a heartbeat of every rival when it replied."""
        election = self._election
        is_overdue = reply.ago / 1000 > GRACE * election.timing.heartbeat_every
        return is_overdue or not election.is_rival(reply.number)

    def _has_quorum(self, now: float) -> bool:
        """Return whether enough acceptors for both phases have lately reported a silence.

        With fewer, the leader could win phase 1 and then choose nothing. An acceptor that answers
        every request always counts, even at the longest backoff.
        """
        timing = self._election.timing
        oldest = now - timing.retransmit_at_most - timing.election_timeout
        recent = sum(at >= oldest for at in self._silences.values())
        return recent >= self._quorums.both_phases

    # --- during a claim that no acceptor has promised yet ---------------------------------

    def on_claim(self, now: float) -> None:
        """Let a claim's prepares leave for one heartbeat interval, or for ever if it is forced."""
        self._forget_replies()
        self.lapses_at = math.inf
        if not self._election.is_forced:
            self.lapses_at = now + self._election.timing.heartbeat_every

    def recheck(self, acceptor: str, reply: PreVoteReply, now: float) -> Recheck:
        """Count a reply to a candidate, whose prepares wait if its first poll has lapsed."""
        if now < self.lapses_at:
            return Recheck.UNDECIDED
        if not self._reports_silence(reply):
            return Recheck.VETOED
        self._silences[acceptor] = now
        if not self._has_quorum(now):
            return Recheck.UNDECIDED
        self.on_claim(now)
        return Recheck.CONFIRMED

    def listen(self, now: float) -> float:
        """Begin the pause between a confirmed poll and the prepares; return when it ends."""
        self._listens_until = now + LISTEN_FRACTION * self._election.timing.heartbeat_every
        return self._listens_until

    def is_listening(self, now: float) -> bool:
        """Return whether the claim pauses, so that any primary's heartbeat calls it off."""
        return now < self._listens_until
