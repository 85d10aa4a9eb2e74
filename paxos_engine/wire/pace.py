"""Slow motion: a cluster's clock, which crawls while a message is in flight.

A flight takes a millisecond on this clock, about as long as at full speed. So the nodes, the trace
and every explanation see an ordinary run, and only the viewer sees a slow one.
"""

import threading
from collections import deque
from collections.abc import Callable
from typing import Final

from paxos_engine.roles.effects import Outgoing
from paxos_engine.roles.events import SlowMotion
from paxos_engine.roles.messages import CatchUpReply, Heartbeat, HeartbeatReply

FLIGHT: Final = 0.001
"""The seconds on the cluster's clock for which a datagram is in flight."""

REACTION: Final = 0.1 * FLIGHT
"""The clock crawls on for so long after an arrival, so that all receivers answer together."""

IDLE_RATE: Final = 0.1
"""The speed of a slow clock while only routine messages travel."""

POLL_SECONDS: Final = 0.02
"""The real seconds between two looks of a node's loop at a slow clock."""

MAX_STEP_SECONDS: Final = 0.2
"""Of a longer real time between two readings, as after Ctrl-Z, a slow clock counts only so much."""


def is_routine(outgoing: Outgoing) -> bool:
    """Return whether a message is a heartbeat, a poll, or the answer that there is no news."""
    message = outgoing.message
    if isinstance(message, CatchUpReply):
        return not (message.entries or message.compacted)
    return outgoing.is_poll or isinstance(message, Heartbeat | HeartbeatReply)


class Pace:
    """The seconds since a cluster was made: at full speed, in slow motion or standing still.

    Args:
        real_clock: a monotonic clock in seconds.

    Attributes:
        flight_seconds: the real seconds for which a message is in flight; 0 at full speed.
        is_stopped: whether the clock stands still, which it does only in slow motion.
        has_changed: until this is set, the time is `real_clock() - began`.
        on_switch: gets an event for the trace when slow motion begins or ends.
    """

    def __init__(self, real_clock: Callable[[], float]) -> None:
        self.real_clock = real_clock
        self.began = real_clock()
        self.flight_seconds = 0.0
        self.is_stopped = False
        self.has_changed = False
        self.on_switch: Callable[[SlowMotion], None] = lambda event: None
        self._lock = threading.RLock()
        self._read_at = 0.0  # the real seconds since `began`
        self._now = 0.0
        self._crawls_until = 0.0

    def now(self) -> float:
        """Return the time, which never goes back; safe to call from any thread."""
        real = self.real_clock() - self.began  # before the flag, so that it precedes a change
        if not self.has_changed:
            return real
        with self._lock:
            real = self.real_clock() - self.began
            self._now = self._time_after(real - self._read_at)
            self._read_at = real
            return self._now

    def change(self, flight_seconds: float, *, is_stopped: bool = False) -> None:
        """Go on at another speed. Full speed also ends a stop."""
        if bool(flight_seconds) != bool(self.flight_seconds):
            self.on_switch(SlowMotion(over=not flight_seconds))
        with self._lock:
            self.has_changed = True
            self.now()
            self.flight_seconds = flight_seconds
            self.is_stopped = is_stopped and flight_seconds > 0

    def crawl(self) -> None:
        """Crawl until a message that leaves now has arrived."""
        with self._lock:
            self._crawls_until = self.now() + FLIGHT + REACTION

    def end_crawl(self) -> None:
        """Stop waiting for the messages that have left so far."""
        with self._lock:
            self._crawls_until = self.now()

    def _time_after(self, real_seconds: float) -> float:
        if not self.flight_seconds:
            return self._now + real_seconds
        step = 0.0 if self.is_stopped else min(real_seconds, MAX_STEP_SECONDS)
        if self._now < self._crawls_until:
            return min(self._now + FLIGHT * step / self.flight_seconds, self._crawls_until)
        return self._now + IDLE_RATE * step


class Flights:
    """The datagrams of one node that travel in slow motion, in the order in which they left.

    Args:
        pace: the cluster's clock.
        arrive: gets each datagram at the end of its flight, as `Sender._dispatch` does.

    Attributes:
        deadline: when the next flight ends; None if there is none.
    """

    def __init__(self, pace: Pace, arrive: Callable[[str, bytes, range, float], None]) -> None:
        self.deadline: float | None = None
        self._pace = pace
        self._arrive = arrive
        self._queue: deque[tuple[float, str, bytes, range]] = deque()

    def add(self, to: str, data: bytes, ids: range) -> None:
        """Let a datagram take off. Back at full speed, it only waits for those before it."""
        flight = FLIGHT if self._pace.flight_seconds else 0.0
        self._queue.append((self._pace.now() + flight, to, data, ids))
        self.deadline = self._queue[0][0]

    def land(self, now: float) -> None:
        """Pass on the datagrams whose flight has ended."""
        while self.deadline is not None and self.deadline <= now:
            _, to, data, ids = self._queue.popleft()
            self.deadline = self._queue[0][0] if self._queue else None
            self._arrive(to, data, ids, now)

    def take_all(self) -> list[tuple[str, range]]:
        """End all flights without an arrival; return each one's receiver and message numbers."""
        taken = [(to, ids) for _, to, _, ids in self._queue]
        self._queue.clear()
        self.deadline = None
        return taken
