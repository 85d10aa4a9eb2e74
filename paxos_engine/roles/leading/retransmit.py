"""The primary's retransmission timer for each acceptor, with RTT samples taken from votes."""

import random
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from paxos_engine.roles.leading.election import Timing
from paxos_engine.roles.network.resend import EAGER_BYTES, LossDetector
from paxos_engine.roles.network.rtt import NEARLY_DUE_FRACTION, RttEstimator, jittered

type Intervals = Sequence[tuple[int, int]]

MIN_TIMEOUT_FRACTION: Final = 1 / 3
"""The minimum timeout, as a fraction of the initial one; it allows for thread scheduling."""


class _Probe(NamedTuple):
    """A retransmitted instance whose votes are timed, and when it was first sent."""

    instance: int
    first_sent: float


class _TimedVote(NamedTuple):
    """The message id of a vote, and the seconds since its accept was first sent."""

    message: str
    rtt: float


class RetransmitTimer:
    """The retransmission timer for one acceptor, since each has its own link and disk.

    The RTT of a retransmitted accept is ambiguous (Karn's rule). But if the acceptor votes twice,
    it received both copies and was merely slow, so its first vote is a valid sample for the first
    transmission. Otherwise one message was lost, and no sample is taken.

    Args:
        timing: supplies the initial timeout and the cap on the backoff.
        rng: the source of jitter.
        eager_bytes: see `Parameters`.
    """

    def __init__(self, timing: Timing, rng: random.Random, eager_bytes: int = EAGER_BYTES) -> None:
        initial = timing.retransmit_after
        max_backoff = timing.retransmit_at_most
        self._rtt = RttEstimator(initial, MIN_TIMEOUT_FRACTION * initial, max_backoff)
        self._rng = rng
        self.losses = LossDetector(eager_bytes)
        self._retransmitted_at = float("-inf")
        self._retransmitted_up_to = float("-inf")  # proposals first sent by then were resent
        self._probe: _Probe | None = None
        self._first_vote: _TimedVote | None = None  # for the probe
        self.timeout = jittered(self._rtt.timeout, rng)

    @property
    def base_timeout(self) -> float:
        """The timeout without backoff and jitter, which is longer than a round trip."""
        return self._rtt.base_timeout

    def due(self, sent: float) -> float:
        """Return when to retransmit an unanswered proposal that was first sent at `sent`."""
        return self._last_sent(sent) + self.timeout

    def nearly_due(self, sent: float, now: float) -> bool:
        """Return whether a proposal first sent at `sent` should join a retransmission now."""
        return now >= self._last_sent(sent) + NEARLY_DUE_FRACTION * self.timeout

    def _last_sent(self, sent: float) -> float:
        return self._retransmitted_at if sent <= self._retransmitted_up_to else sent

    def on_retransmit(self, instance: int, sent: float, now: float) -> None:
        """Record a retransmission of the unanswered proposals, and back off.

        Args:
            instance: the newest retransmitted instance.
            sent: the time at which that instance was first sent.
            now: the current time, in seconds.
        """
        self._rtt.back_off()
        if sent > self._retransmitted_up_to:
            self._probe = _Probe(instance, sent)
            self._first_vote = None
            self._retransmitted_up_to = sent
        self._retransmitted_at = now
        self.timeout = jittered(self._rtt.timeout, self._rng)

    def expire(self) -> None:
        """Make the proposals that have timed out before due at once."""
        self._retransmitted_at = float("-inf")

    def on_vote(self, message: str, intervals: Intervals, sent: float | None, now: float) -> None:
        """Take an RTT sample from a vote, if it is unambiguous.

        Args:
            message: the vote's message id, to detect network duplicates.
            intervals: the instances voted for.
            sent: when the last of them was first sent; None if it is already chosen.
            now: the current time, in seconds.
        """
        probe = self._probe
        if probe is not None and _contains(intervals, probe.instance):
            if self._first_vote is None:
                self._first_vote = _TimedVote(message, now - probe.first_sent)
            elif self._first_vote.message != message:  # a second vote: both copies arrived
                self._rtt.add_sample(self._first_vote.rtt)
                self._probe = None
        elif sent is not None and sent > self._retransmitted_up_to:
            self._rtt.add_sample(now - sent)

    def reset_backoff(self) -> bool:
        """Reset the backoff: the acceptor is alive, so its missing responses were lost.

        Return whether a backoff was in effect, in which case a retransmission may now be due
        sooner.
        """
        was_backing_off = self._rtt.reset_backoff()
        self.timeout = jittered(self._rtt.timeout, self._rng)
        return was_backing_off


def _contains(intervals: Intervals, instance: int) -> bool:
    return any(low <= instance <= high for low, high in intervals)


def retransmit_timers(
    acceptors: Iterable[str], timing: Timing, rng: random.Random, eager_bytes: int
) -> dict[str, RetransmitTimer]:
    """Return a timer for each acceptor."""
    return {acceptor: RetransmitTimer(timing, rng, eager_bytes) for acceptor in acceptors}
