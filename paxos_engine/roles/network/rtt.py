"""Round-trip time (RTT) estimation and retransmission timeouts, with backoff and jitter.

Too short a timeout sends everything twice, until retransmissions take all of a slow cluster's time.
Too long a timeout leaves a lossy network idle. So clients and primaries follow TCP's rules (RFC
6298; Karn and Partridge, "Improving Round-Trip Time Estimates in Reliable Transport Protocols",
1987).
"""

import random
from typing import Final

MIN_JITTER_FACTOR: Final = 0.75
"""The lower bound of the jitter factor, which is symmetric around 1."""

MAX_BASE_TIMEOUT: Final = 2.0
"""The cap on the RTT-based timeout, in seconds."""

NEARLY_DUE_FRACTION: Final = 0.5
"""The fraction of its timeout after which a message joins another's retransmission.

Messages that shared a datagram were lost together, and the new datagram has spare capacity.
"""


RTT_MARGIN: Final = 1.125
"""The safety factor on the mean RTT, which matters when the deviation is near zero."""


def jittered(timeout: float, rng: random.Random) -> float:
    """Return `timeout` with random jitter, so that nodes do not retry in lockstep."""
    return timeout * (MIN_JITTER_FACTOR + 2.0 * (1.0 - MIN_JITTER_FACTOR) * rng.random())


class RttEstimator:
    """Estimates the retransmission timeout from RTTs, with exponential backoff (RFC 6298).

    An unresponsive peer is a reason to wait longer; a lost message is not. So the timeout doubles
    with each retransmission, and any response resets it.

    Args:
        initial_timeout: the timeout in seconds until there are enough samples.
        min_timeout: the lower bound on the timeout, in seconds.
        max_backoff: the cap on the doubling, in seconds.
        min_samples: the number of samples needed before the estimate is used.
    """

    def __init__(
        self, initial_timeout: float, min_timeout: float, max_backoff: float, min_samples: int = 1
    ) -> None:
        self._min_timeout = min_timeout
        self._max_backoff = max_backoff
        self._samples_needed = min_samples
        self._smoothed_rtt = 0.0
        self._deviation = 0.0
        self._backoffs = 0
        self.base_timeout = initial_timeout  # before backoff: the smoothed RTT plus a margin

    @property
    def timeout(self) -> float:
        """The timeout in seconds, with backoff but without jitter."""
        base = self.base_timeout
        if not self._backoffs:
            return base
        doubled = base * 2.0 ** min(self._backoffs, 16)
        cap = max(base, self._max_backoff)  # a backoff never shortens the timeout
        return min(doubled, cap)

    @property
    def is_measured(self) -> bool:
        """Whether the timeout comes from samples, and is no longer the initial guess."""
        return self._samples_needed <= 0

    def add_sample(self, rtt: float) -> None:
        """Update the smoothed RTT and its deviation with a sample, in seconds."""
        if self._smoothed_rtt == 0.0:
            self._smoothed_rtt = rtt
            self._deviation = rtt / 2.0
        else:
            self._deviation += (abs(rtt - self._smoothed_rtt) - self._deviation) / 4.0
            self._smoothed_rtt += (rtt - self._smoothed_rtt) / 8.0
        self._samples_needed -= 1
        if self._samples_needed <= 0:
            # The division keeps the timeout above the RTT even with the lowest jitter.
            base = (RTT_MARGIN * self._smoothed_rtt + self._deviation) / MIN_JITTER_FACTOR
            self.base_timeout = max(min(base, MAX_BASE_TIMEOUT), self._min_timeout)

    def back_off(self) -> None:
        """Double the timeout after a retransmission."""
        self._backoffs += 1

    def reset_backoff(self) -> bool:
        """Reset the backoff after any response; return whether a backoff was in effect."""
        was_backing_off = self._backoffs > 0
        self._backoffs = 0
        return was_backing_off
