"""Leader election: failure detection, election timeouts and backoff.

Election affects liveness only, never safety. Two leaders that both act as primary slow each other
down, but the acceptors still choose one value ("Paxos Made Simple", 2.4). So any conclusion drawn
here may be wrong at any time. A *claim* is a leader's attempt to become primary.
"""

import random
from dataclasses import dataclass
from enum import Enum
from typing import Final

from paxos_engine.roles.network.rtt import jittered
from paxos_engine.roles.network.transfer_time import INITIAL_RATE
from paxos_engine.roles.network.watermark import MAX_ROUND_JUMP, BoundedWatermark
from paxos_engine.roles.values import ZERO, ProposalNumber

FIRST_CLAIM: Final = 0.45
"""The fraction of the election timeout before the first claim in a new cluster.

It is long enough for a leader that joins a running cluster to receive a heartbeat first.
"""

RANK_STEP: Final = 0.35
"""Extra wait per lower rank, as a fraction of the timeout, so that the highest claims first."""

RETRY_AFTER: Final = 1.5
"""A client's initial retry timeout, in heartbeat intervals.

The retry reaches another leader before that leader has missed two heartbeats, so it already holds
the command if it takes over.
"""


@dataclass(frozen=True, slots=True)
class Timing:
    """A leader's intervals and timeouts, in seconds.

    Args:
        heartbeat_every: the heartbeat interval.
        election_timeout: the minimum silence before the primary is suspected (`FailureDetector`),
            and before a primary without a quorum stops announcing itself. Long enough that two
            heartbeats in a row must be lost, and short enough that the next primary answers a
            command within three intervals.
        gap_fill_after: the age at which a gap in the log is filled.
        retransmit_after: the initial retransmission timeout.
        retransmit_at_most: the cap on the retransmission backoff.
        catch_up_after: how long a lagging leader may stall before it asks its peers.
    """

    heartbeat_every: float = 0.2
    election_timeout: float = 0.5
    gap_fill_after: float = 2.0
    retransmit_after: float = 0.15
    retransmit_at_most: float = 0.8
    catch_up_after: float = 0.3

    @property
    def retry_after(self) -> float:
        """A client's initial retry timeout, in seconds."""
        return RETRY_AFTER * self.heartbeat_every

    def retransmit_timeout(self, attempts: int, rng: random.Random) -> float:
        """Return the retransmission timeout in seconds: exponential backoff with jitter.

        Args:
            attempts: the number of retransmissions so far.
            rng: the source of jitter.
        """
        wait = min(self.retransmit_after * 2.0 ** min(attempts, 16), self.retransmit_at_most)
        return jittered(wait, rng)


LONGEST_SILENCE: Final = 4.0
"""The cap on the failure detector's timeout, in election timeouts."""

GRACE: Final = 1.25
"""The margin added to the longest recent gap between heartbeats, in heartbeat intervals."""

GAP_DECAY: Final = 0.98
"""The decay factor of the longest gap, per heartbeat: a half-life of 35 heartbeats."""


class FailureDetector:
    """Adapts the timeout for suspecting the primary to the gaps between its heartbeats.

    A fixed timeout works while heartbeats arrive steadily. Under packet loss or CPU overload it
    suspects a live primary, and more often the worse conditions are. So the timeout stays above the
    longest recent gap (an adaptive detector, after Chen, Toueg and Aguilera, "On the Quality of
    Service of Failure Detectors", 2002).
    """

    __slots__ = ("_grace_used", "_last_heartbeat_at", "_longest_gap", "_timing", "_transfer")

    def __init__(self, timing: Timing) -> None:
        self._timing = timing
        self._last_heartbeat_at: float | None = None
        self._longest_gap = 0.0
        self._transfer = 0.0  # the seconds for which values may have held up the next heartbeat
        self._grace_used = False

    @property
    def timeout(self) -> float:
        """How many seconds of silence are tolerated."""
        base = self._timing.election_timeout
        adaptive = self._longest_gap + GRACE * self._timing.heartbeat_every
        return min(max(adaptive, base), LONGEST_SILENCE * base)

    def on_heartbeat(self, now: float) -> None:
        """Record a heartbeat and update the longest recent gap."""
        if self._last_heartbeat_at is not None:
            gap = now - self._last_heartbeat_at
            self._add_gap(0.0 if self._is_outage(gap) else gap)
        self._last_heartbeat_at = now
        self._transfer = 0.0
        self._grace_used = False

    def is_overdue(self, now: float) -> bool:
        """Return whether the next heartbeat should have come by now."""
        last = self._last_heartbeat_at
        return last is not None and now - last > GRACE * self._timing.heartbeat_every

    def on_large_values(self, size: int) -> None:
        """Record that the primary sent `size` bytes, behind which an overdue heartbeat may wait."""
        self._transfer += size / INITIAL_RATE

    def on_report(self, at: float) -> None:
        """Record that an acceptor had a heartbeat: the gap was ours, and not the primary's."""
        self._add_gap(0.0)
        if not self._transfer:  # else our copy is on its way, and will show the gap
            self._last_heartbeat_at = at
        self._grace_used = False

    def on_own_heartbeat(self) -> None:
        """Let old gaps fade while this leader is the primary, as they would if it followed."""
        self._add_gap(0.0)

    def _add_gap(self, gap: float) -> None:
        self._longest_gap = max(gap, GAP_DECAY * self._longest_gap)

    def _is_outage(self, gap: float) -> bool:
        """Return whether a gap says nothing of the next: this leader, or the primary, was away."""
        return gap > self.timeout + self._transfer

    def on_false_suspicion(self) -> None:
        """Tolerate twice the silence, until steady heartbeats shorten the timeout again."""
        self._longest_gap = 2 * self.timeout

    def reset(self) -> None:
        """Forget the time of the last heartbeat, but keep the longest gap."""
        self._last_heartbeat_at = None
        self._transfer = 0.0
        self._grace_used = False

    def use_grace(self) -> bool:
        """Use up the one extension that each silence gets; return whether it was still unused."""
        used = self._grace_used
        self._grace_used = True
        return not used


NEWER_HEARTBEAT_MARGIN: Final = 0.5
"""How much newer than ours, in intervals, a heartbeat reported by an acceptor must be.

A heartbeat that this leader also received is no evidence that the primary is still alive.
"""

LONGEST_BACK_OFF: Final = 32.0
"""The cap on the mean backoff after failed claims, in election timeouts."""


class LeaderState(Enum):
    """A leader's election state, like follower, candidate and leader in Raft."""

    FOLLOWING = "following"
    PREPARING = "preparing"
    PRIMARY = "primary"


class Election:
    """One leader's view of who is primary, and its election timer.

    Args:
        name: the leader's id.
        rank: its position in the configuration, from 1; the highest rank claims first.
        leaders: the number of leaders.
        timing: the intervals and timeouts.
        rng: the source of jitter, injected so that runs are reproducible.
    """

    def __init__(
        self, name: str, rank: int, leaders: int, timing: Timing, rng: random.Random
    ) -> None:
        self.name = name
        self.rank = rank
        self.timing = timing
        self.rounds = BoundedWatermark(MAX_ROUND_JUMP)
        self.primary: str | None = None
        self.primary_number = ZERO
        self.suspect_at = 0.0
        self.failure_detector = FailureDetector(timing)
        self._scheduled_at = 0.0  # `suspect_at`, unless that was set from outside
        self._leaders = leaders
        self._heard_at = float("-inf")
        self._failed_claims = 0  # since a primary was last known
        self._rng = rng

    @property
    def is_forced(self) -> bool:
        """Whether `suspect_at` was set from outside, as the user does to force a claim."""
        return self.suspect_at != self._scheduled_at

    def has_lost_claim(self) -> bool:
        """Return whether this leader has given way, and has heard no primary since."""
        return self._failed_claims > 0

    def set_timer(self, deadline: float) -> None:
        """Suspect the primary at `deadline`."""
        self.suspect_at = deadline
        self._scheduled_at = deadline

    def start(self, now: float) -> None:
        """Start the election timer, with a shorter timeout in a new cluster."""
        wait = FIRST_CLAIM if self.rounds.highest == 0 else 1.0
        self.failure_detector.reset()
        self.set_timer(now + self._randomized_timeout() * wait)

    def observe_number(self, number: ProposalNumber) -> bool:
        """Record a number that our next number must exceed; return False if it is implausible."""
        return self.rounds.admit(number.round)

    def next_number(self) -> ProposalNumber:
        """Return a number above every one seen, never to be returned again."""
        self.rounds.raise_to(self.rounds.highest + 1)
        number = ProposalNumber(self.rounds.highest, self.rank)
        assert number > self.primary_number, "a claim must outbid the primary"
        return number

    def yields_to(self, theirs: ProposalNumber, ours: ProposalNumber) -> bool:
        """Return whether a heartbeat under `theirs` ends our primacy or claim under `ours`.

        Numbers order by round, then rank: a claim made later wins.
        """
        return theirs > ours

    def heeds(self, theirs: ProposalNumber) -> bool:
        """Return whether a heartbeat under `theirs` is from the current primary or a newer one."""
        return theirs >= self.primary_number

    def is_rival(self, number: ProposalNumber) -> bool:
        """Return whether `number` is another leader's, whose heartbeats this one heeds."""
        return number != ZERO and number.leader != self.name and self.heeds(number)

    def on_heartbeat(self, sender: str, number: ProposalNumber, now: float) -> None:
        """Record a heartbeat from the primary and reset the election timer."""
        if number != self.primary_number:
            self.failure_detector.reset()
        self.failure_detector.on_heartbeat(now)
        self._follow(sender, number, now)

    def _follow(self, sender: str, number: ProposalNumber, now: float) -> None:
        self.primary = sender
        self.primary_number = number
        self._failed_claims = 0
        self._heard_at = now
        self.set_timer(now + self._randomized_timeout())

    def on_indirect_heartbeat(self, number: ProposalNumber, at: float) -> bool:
        """Count a heartbeat that an acceptor received at `at`; return False if it is stale."""
        is_newer = at > self._heard_at + NEWER_HEARTBEAT_MARGIN * self.timing.heartbeat_every
        if not is_newer or not self.is_rival(number):
            return False
        if number != self.primary_number:
            self.failure_detector.reset()
        self.failure_detector.on_report(at)
        self._follow(number.leader, number, at)
        return True

    def on_progress(self, number: ProposalNumber, now: float) -> None:
        """Extend the election timer if a value was chosen under the primary's `number`.

        Heartbeats may be queued after the primary's other traffic, and a chosen value also shows
        that it is working. An accept alone would not: a primary that receives nothing retransmits
        it for ever (scenario S15).
        """
        if number == self.primary_number and self.primary != self.name:
            self.set_timer(max(self.suspect_at, now + self.failure_detector.timeout))

    def on_false_suspicion(self) -> None:
        """Record that this leader has claimed against a primary that was only busy."""
        self.failure_detector.on_false_suspicion()

    def suspects(self, now: float) -> bool:
        """Return whether the election timer has expired, so that the primary is suspected.

        If this check runs far too late, the local node stalled or its clock jumped, and heartbeats
        may still be queued. The timer is then extended once by one interval (Dadgar, Phillips and
        Currey, "Lifeguard", 2018: local health).
        """
        if now < self.suspect_at:
            return False
        is_late = now > self.suspect_at + self.timing.heartbeat_every
        follows_a_peer = self.primary not in (None, self.name)
        if is_late and follows_a_peer and self.failure_detector.use_grace():
            self.set_timer(now + self.timing.heartbeat_every)
            return False
        return True

    def on_elected(self, number: ProposalNumber) -> None:
        """Record that this leader has become primary under `number`."""
        assert number.rank == self.rank, "a leader leads under its own numbers only"
        self.primary = self.name
        self.primary_number = number
        self._failed_claims = 0

    def back_off(self, now: float) -> None:
        """Delay the next claim by a randomized exponential backoff, to break up duels.

        Two leaders that outbid each other at once can go on for ever (paper 2.4); random waits that
        grow with every claim that failed let one of them finish phase 1, however long it takes.
        """
        if self.primary == self.name:
            self.primary = None
        growth = min(2.0**self._failed_claims, LONGEST_BACK_OFF)
        self._failed_claims += 1
        mean_wait = self._randomized_timeout() * growth
        jitter = 0.5 + self._rng.random()
        self.set_timer(now + mean_wait * jitter)

    def _randomized_timeout(self) -> float:
        """Return the election timeout, which is longer for each candidate of a higher rank."""
        candidates_above = self._leaders - self.rank
        if self.primary_number.rank > self.rank:
            candidates_above -= 1  # the suspected primary is not a candidate
        rank_factor = 1.0 + RANK_STEP * candidates_above
        jitter = 1.0 + 0.1 * self._rng.random()
        return self.failure_detector.timeout * rank_factor * jitter


class PortElection(Election):
    """The election rule of Robinson's toy Paxos, for teaching: the higher port (here: rank) wins.

    A leader of high rank that sends but cannot receive then blocks the others for ever (scenario
    S15).
    """

    def yields_to(self, theirs: ProposalNumber, ours: ProposalNumber) -> bool:
        """Return whether the sender's rank is higher, regardless of the round."""
        return theirs.rank > ours.rank

    def heeds(self, theirs: ProposalNumber) -> bool:
        """Return whether the heartbeat comes from a higher rank than ours."""
        return theirs.rank > self.rank
