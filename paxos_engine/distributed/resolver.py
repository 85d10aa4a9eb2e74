"""Resolves host names in the background, so that a slow name server blocks no loop.

The dialers of a process share one lookup for each name. A failed lookup costs a query for each
search domain and IP version, so a name that does not resolve gets an exponential backoff.
"""

import functools
import math
import os
import threading
import time
from typing import Final, NamedTuple

from paxos_engine.distributed.address import Address, is_ip_address

RESOLVE_INTERVAL: Final = 0.2
"""Seconds between two lookups of a name, so that a host that has moved is found at once."""

LONG_WAIT_SECONDS: Final = 120.0
LONG_WAIT_INTERVAL: Final = 1.0
"""The same after `LONG_WAIT_SECONDS`, because a host may be down for days."""

BACKOFF_SHARE: Final = 0.5
"""After a failed lookup, the next waits for this share of the time since the backoff began."""

MAX_BACKOFF_SECONDS: Final = 5.0


class _Answer(NamedTuple):
    ip: str
    received_at: float


class _HostResolver:
    """The lookups of one name. All connections of a process share them, and one runs at a time."""

    def __init__(self, host: str) -> None:
        self.answer: _Answer | None = None
        self._host = host
        self._failing_since: float | None = None  # None unless the last lookup has failed
        self._finished_at = -math.inf
        self._running = threading.Lock()

    def backoff(self, waiting_since: float) -> float:
        """Return the seconds to leave after a failed lookup. Failures before the wait add none."""
        failing_since = self._failing_since
        if failing_since is None:
            return 0.0
        elapsed = self._finished_at - max(failing_since, waiting_since)
        return min(BACKOFF_SHARE * elapsed, MAX_BACKOFF_SECONDS)

    def refresh(self, interval: float) -> None:
        """Start a lookup, unless one runs or has ended within `interval` seconds."""
        is_due = time.monotonic() - self._finished_at >= interval
        if is_due and self._running.acquire(blocking=False):
            try:
                threading.Thread(target=self._look_up, name="paxos-resolve", daemon=True).start()
            except BaseException:
                self._running.release()
                raise

    def _look_up(self) -> None:
        try:
            ip = Address(self._host, 0).resolve().host
            self.answer = _Answer(ip, time.monotonic())
            self._failing_since = None
        except OSError:  # the caller reports the host as unreachable
            if self._failing_since is None:
                self._failing_since = time.monotonic()
        finally:
            self._finished_at = time.monotonic()
            self._running.release()


def poll_address(address: Address, waiting_since: float) -> Address | None:
    """Return `address` with its latest IP address, or None if there is none yet. It never blocks.

    Call it regularly, which keeps the answer fresh. Answers from before the wait do not count.
    """
    if is_ip_address(address.host):
        return address
    resolver = _host_resolver(os.getpid(), address.host)
    is_long_wait = time.monotonic() - waiting_since > LONG_WAIT_SECONDS
    interval = LONG_WAIT_INTERVAL if is_long_wait else RESOLVE_INTERVAL
    resolver.refresh(max(interval, resolver.backoff(waiting_since)))
    answer = resolver.answer
    if answer is None or answer.received_at < waiting_since - RESOLVE_INTERVAL:
        return None
    return Address(answer.ip, address.port)


@functools.cache
def _host_resolver(pid: int, host: str) -> _HostResolver:
    """Return the resolver of the process `pid`. A fork would inherit a lookup that never ends."""
    return _HostResolver(host)
