"""Client flow control: a congestion window, an adaptive retry timeout and a byte limit.

Too short a timeout sends everything twice, too large a window only lengthens queues, and both get
worse as the cluster slows down. So both adapt to the replies, as in TCP (Jacobson, "Congestion
Avoidance and Control", 1988).

Replies give no early warning of socket buffer overflow, which drops many datagrams at once and
makes every sender retransmit. So the bytes in flight have a fixed limit that fits the buffers.
"""

import math
from typing import Final

from paxos_engine.roles.network.rtt import MIN_JITTER_FACTOR, RttEstimator

MIN_WINDOW: Final = 256
"""The minimum window, in commands.

Replies come in order, so a lost message delays all later commands and looks like congestion. A
smaller window would leave a lossy network idle.
"""

INITIAL_WINDOW: Final = 256

MAX_WINDOW: Final = 1024
"""The maximum window, in commands; a larger one only lengthens the queue."""

MAX_IN_FLIGHT_BYTES: Final = 2 * 1024 * 1024
"""The default limit on bytes in flight."""

DATAGRAM_OVERHEAD: Final = 512
"""Socket buffer bytes that a datagram uses beyond its payload; dominant for short ones."""

REPLY_SIZE_DECAY: Final = 0.99
"""The decay factor of the reply size estimate, per reply."""

MIN_RTT_SAMPLES: Final = 8
"""RTT samples needed before the estimate is used.

The first replies wait for an election. A timeout based on them would slow down failover.
"""


MIN_TIMEOUT_FRACTION: Final = 0.5
"""The minimum timeout, as a fraction of the initial timeout."""


class OutageFilter:
    """Keeps the waits of an outage out of the RTT, or they would delay the next failover.

    A second long silence without a timely reply in between is no outage: the cluster is slow.

    Args:
        max_backoff: the cap on the retry backoff. A silence is long if even that has run out.
    """

    def __init__(self, max_backoff: float) -> None:
        self._long_silence = max_backoff / MIN_JITTER_FACTOR
        self._replied_at = -math.inf
        self._ended_at = -math.inf  # of the last outage
        self._is_suspect = False  # whether no command has been timely since

    def on_reply(self, oldest_sent_at: float, is_timely: bool, now: float) -> None:
        """Record a reply.

        Args:
            oldest_sent_at: when the oldest unanswered command was first sent.
            is_timely: whether the answered command never timed out.
            now: the current time, in seconds.
        """
        silence = now - max(self._replied_at, oldest_sent_at)
        self._replied_at = now
        if silence <= self._long_silence:
            self._is_suspect = self._is_suspect and not is_timely
        elif not self._is_suspect:
            self._is_suspect = True
            self._ended_at = now

    def has_delayed(self, sent_at: float) -> bool:
        """Return whether a command that was first sent at `sent_at` has waited for an outage."""
        return sent_at < self._ended_at


class FlowControl:
    """The congestion window and retry timeout of one client.

    Args:
        initial_timeout: the timeout in seconds until there are enough RTT samples.
        max_backoff: the cap on the exponential backoff, in seconds.
        max_window: the maximum number of commands in flight.
        max_bytes: the maximum total `cost` in flight; one command is always allowed.
    """

    def __init__(
        self,
        initial_timeout: float,
        max_backoff: float,
        max_window: int = MAX_WINDOW,
        max_bytes: int = MAX_IN_FLIGHT_BYTES,
    ) -> None:
        self._min_window = min(MIN_WINDOW, max_window)
        self._max_window = max_window
        self._window = float(min(INITIAL_WINDOW, max_window))
        self._slow_start_threshold = float(max_window)  # below it, each reply adds 1 to the window
        self._rtt = RttEstimator(
            initial_timeout, MIN_TIMEOUT_FRACTION * initial_timeout, max_backoff, MIN_RTT_SAMPLES
        )
        self._halved_at = 0  # the highest sequence number sent before the last halving
        self.max_bytes: Final = max_bytes
        self._reply_size = 0.0  # a decaying maximum, in bytes

    @property
    def window(self) -> int:
        """The number of commands that may be in flight."""
        return int(self._window)

    @property
    def timeout(self) -> float:
        """The current retry timeout, in seconds."""
        return self._rtt.timeout

    @property
    def knows_rtt(self) -> bool:
        """Whether the timeout is measured. The initial one may be shorter than a round trip."""
        return self._rtt.is_measured

    def back_off(self) -> None:
        """Double the timeout after a retransmission."""
        self._rtt.back_off()

    def reset_backoff(self) -> None:
        """Reset the backoff, because a leader has responded."""
        self._rtt.reset_backoff()

    def payload(self, size: int) -> int:
        """Return `size`, or the expected bytes of the command's reply if that is larger."""
        return max(size, int(self._reply_size))

    def cost(self, size: int) -> int:
        """Estimate the buffer bytes for a command of `size` bytes, or its reply if larger."""
        return self.payload(size) + DATAGRAM_OVERHEAD

    def on_reply(self, rtt: float | None, size: int = 0) -> None:
        """Grow the window: by one per reply in slow start, then by one per full window.

        Args:
            rtt: the round-trip time in seconds; None if it is ambiguous (Karn's rule).
            size: the reply's size in bytes, used to predict the size of later replies.
        """
        self._reply_size = max(float(size), self._reply_size * REPLY_SIZE_DECAY)
        step = 1.0 if self._window < self._slow_start_threshold else 1.0 / self._window
        self._window = min(self._window + step, float(self._max_window))
        self.reset_backoff()
        if rtt is not None:
            self._rtt.add_sample(rtt)

    def add_rtt_sample(self, rtt: float) -> None:
        """Count a round-trip time, in seconds, that was still ambiguous at its reply."""
        self._rtt.add_sample(rtt)

    def on_congestion(self, sequence: int, newest: int) -> None:
        """Halve the window, unless the command was sent before the last halving.

        Args:
            sequence: the sequence number of a command that timed out while pending at the primary.
            newest: the highest sequence number sent.
        """
        if sequence > self._halved_at:
            self._slow_start_threshold = max(self._window / 2.0, float(self._min_window))
            self._window = self._slow_start_threshold
            self._halved_at = newest
