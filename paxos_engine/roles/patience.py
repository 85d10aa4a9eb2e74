"""Round-trip time (RTT) estimation and retransmission timeouts, with backoff and jitter.

Too short a timeout sends everything twice, until retransmissions take all of a slow cluster's time.
Too long a timeout leaves a lossy network idle. So clients and primaries follow TCP's rules (RFC
6298; Karn and Partridge, "Improving Round-Trip Time Estimates in Reliable Transport Protocols",
1987).
"""

from __future__ import annotations

import random
from typing import Final

EARLIEST: Final = 0.75
"""The lower bound of the jitter factor, which is symmetric around 1."""

LONGEST_WAIT: Final = 2.0
"""The cap on the RTT-based timeout, in seconds."""

NEARLY: Final = 0.5
"""The fraction of its timeout after which a message joins another's retransmission.

Messages that shared a datagram were lost together, and the new datagram has spare capacity.
"""


MARGIN: Final = 1.125
"""The safety factor on the mean RTT, which matters when the deviation is near zero."""


def jittered(wait: float, rng: random.Random) -> float:
    """Return `timeout` with random jitter, so that nodes do not retry in lockstep."""
    return wait * (EARLIEST + 2.0 * (1.0 - EARLIEST) * rng.random())


class Patience:
    """Estimates the retransmission timeout from RTTs, with exponential backoff (RFC 6298).

    An unresponsive peer is a reason to wait longer; a lost message is not. So the timeout doubles
    with each retransmission, and any response resets it.

    Args:
        initial_timeout: the timeout in seconds until there are enough samples.
        min_timeout: the lower bound on the timeout, in seconds.
        max_backoff: the cap on the doubling, in seconds.
        min_samples: the number of samples needed before the estimate is used.
    """

    def __init__(self, first: float, least: float, most: float, enough: int = 1) -> None:
        self._first, self._least, self._most = first, least, most
        self._lacking = enough
        self._smoothed = 0.0
        self._deviation = 0.0
        self._silences = 0

    @property
    def usual(self) -> float:
        """The timeout in seconds before backoff: the smoothed RTT plus a safety margin."""
        if self._lacking > 0:
            return self._first
        usual = (MARGIN * self._smoothed + self._deviation) / EARLIEST
        return min(max(usual, self._least), max(LONGEST_WAIT, self._least))

    @property
    def wait(self) -> float:
        """The timeout in seconds, with backoff but without jitter."""
        usual = self.usual
        return min(usual * 2.0 ** min(self._silences, 16), max(usual, self._most))

    def took(self, seconds: float) -> None:
        """Update the smoothed RTT and its deviation with a sample, in seconds."""
        if self._smoothed == 0.0:
            self._smoothed, self._deviation = seconds, seconds / 2.0
        else:
            self._deviation += (abs(seconds - self._smoothed) - self._deviation) / 4.0
            self._smoothed += (seconds - self._smoothed) / 8.0
        self._lacking -= 1

    def ask_again(self) -> None:
        """Double the timeout after a retransmission."""
        self._silences += 1

    def hear(self) -> bool:
        """Reset the backoff after any response; return whether a backoff was in effect."""
        was_silent = self._silences > 0
        self._silences = 0
        return was_silent
