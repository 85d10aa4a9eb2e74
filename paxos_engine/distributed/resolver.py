"""Resolves host names in the background, so that a slow name server blocks no loop.

The dialers of a process share one lookup for each name.
"""

from __future__ import annotations

import contextlib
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


class _Answer(NamedTuple):
    ip: str
    received_at: float


class _HostResolver:
    """The lookups of one name. All connections of a process share them, and one runs at a time."""

    def __init__(self, host: str) -> None:
        self.answer: _Answer | None = None
        self._host = host
        self._finished_at = -math.inf
        self._running = threading.Lock()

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
            with contextlib.suppress(OSError):  # the caller reports the host as unreachable
                ip = Address(self._host, 0).resolve().host
                self.answer = _Answer(ip, time.monotonic())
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
    resolver.refresh(LONG_WAIT_INTERVAL if is_long_wait else RESOLVE_INTERVAL)
    answer = resolver.answer
    if answer is None or answer.received_at < waiting_since - RESOLVE_INTERVAL:
        return None
    return Address(answer.ip, address.port)


@functools.cache
def _host_resolver(pid: int, host: str) -> _HostResolver:
    """Return the resolver of the process `pid`. A fork would inherit a lookup that never ends."""
    return _HostResolver(host)
