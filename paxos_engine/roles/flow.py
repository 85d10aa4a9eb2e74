"""Client flow control: a congestion window, an adaptive retry timeout and a byte limit.

Too short a timeout sends everything twice, too large a window only lengthens queues, and both get
worse as the cluster slows down. So both adapt to the replies, as in TCP (Jacobson, "Congestion
Avoidance and Control", 1988).

Replies give no early warning of socket buffer overflow, which drops many datagrams at once and
makes every sender retransmit. So the bytes in flight have a fixed limit that fits the buffers.
"""

from __future__ import annotations

from typing import Final

from paxos_engine.roles.patience import Patience

LEAST_WINDOW: Final = 256
"""The minimum window, in commands.

Replies come in order, so a lost message delays all later commands and looks like congestion. A
smaller window would leave a lossy network idle.
"""

FIRST_WINDOW: Final = 256

MOST_WINDOW: Final = 1024
"""The maximum window, in commands; a larger one only lengthens the queue."""

ROOM: Final = 2 * 1024 * 1024
"""The default limit on bytes in flight."""

OVERHEAD: Final = 512
"""Socket buffer bytes that a datagram uses beyond its payload; dominant for short ones."""

FORGET: Final = 0.99
"""The decay factor of the reply size estimate, per reply."""

ENOUGH: Final = 8
"""RTT samples needed before the estimate is used.

The first replies wait for an election. A timeout based on them would slow down failover.
"""


QUICKEST: Final = 0.5
"""The minimum timeout, as a fraction of the initial timeout."""


class Flow:
    """The congestion window and retry timeout of one client.

    Args:
        initial_timeout: the timeout in seconds until there are enough RTT samples.
        max_backoff: the cap on the exponential backoff, in seconds.
        max_window: the maximum number of commands in flight.
        max_bytes: the maximum total `cost` in flight; one command is always allowed.
    """

    def __init__(
        self,
        first_wait: float,
        longest_wait: float,
        most_window: int = MOST_WINDOW,
        room: int = ROOM,
    ) -> None:
        self._least_window = min(LEAST_WINDOW, most_window)
        self._most_window = most_window
        self._window = float(min(FIRST_WINDOW, most_window))
        self._threshold = float(most_window)  # below it, each reply adds 1 to the window
        self._patience = Patience(first_wait, QUICKEST * first_wait, longest_wait, ENOUGH)
        self._narrowed_at = 0  # the highest sequence number sent before the last halving
        self.room: Final = room
        self._long_answer = 0.0  # a decaying maximum, in bytes

    @property
    def window(self) -> int:
        """The number of commands that may be in flight."""
        return int(self._window)

    @property
    def wait(self) -> float:
        """The current retry timeout, in seconds."""
        return self._patience.wait

    def ask_again(self) -> None:
        """Double the timeout after a retransmission."""
        self._patience.ask_again()

    def hear(self) -> None:
        """Reset the backoff, because a leader has responded."""
        self._patience.hear()

    def cost(self, size: int) -> int:
        """Estimate the buffer bytes for a command of `size` bytes, or its reply if larger."""
        return max(size, int(self._long_answer)) + OVERHEAD

    def answered(self, seconds: float | None, size: int = 0) -> None:
        """Grow the window: by one per reply in slow start, then by one per full window.

        Args:
            rtt: the round-trip time in seconds; None if it is ambiguous (Karn's rule).
            size: the reply's size in bytes, used to predict the size of later replies.
        """
        self._long_answer = max(float(size), self._long_answer * FORGET)
        step = 1.0 if self._window < self._threshold else 1.0 / self._window
        self._window = min(self._window + step, float(self._most_window))
        self.hear()
        if seconds is not None:
            self._patience.took(seconds)

    def narrow(self, sequence: int, newest: int) -> None:
        """Halve the window, unless the command was sent before the last halving.

        Args:
            sequence: the sequence number of a command that timed out while pending at the primary.
            newest: the highest sequence number sent.
        """
        if sequence > self._narrowed_at:
            self._threshold = max(self._window / 2.0, float(self._least_window))
            self._window = self._threshold
            self._narrowed_at = newest
