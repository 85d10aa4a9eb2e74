"""Decides when a client node that was told to stop may exit without leaving a program in doubt.

An answer for each command is not enough. More commands may be on their way, and ZeroMQ discards
the replies that a program has not read when its connection closes. So each program confirms that
it has left.
"""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import Final

from msgspec import Struct

DRAIN_SECONDS: Final = 5.0
"""How long a stopping client node waits for the answers to its commands."""

FAREWELL_SECONDS: Final = 0.5
"""How long programs then get to read the last outcomes. Those of version 0.3.0 always get this
long after their last command, because they confirm nothing."""

FORGET_SECONDS: Final = 60.0
"""A program that has been silent for this long is gone. Idle ones ping four times a second."""


class _Program(Struct, gc=False):
    can_confirm: bool
    heard_at: float
    active_at: float = -math.inf  # its last outcome


class Drain:
    """The programs that a client node has to see off, by connection."""

    def __init__(self) -> None:
        self.began_at: float | None = None
        self._programs: dict[bytes, _Program] = {}

    def begin(self, now: float) -> None:
        """Start the drain, unless it has begun."""
        if self.began_at is None:
            self.began_at = now
            for program in self._programs.values():
                program.active_at = now

    def on_request(self, connection: bytes, now: float, *, can_confirm: bool) -> None:
        """Note a program's request. One that is new to a stopping node will send no commands."""
        if program := self._programs.get(connection):
            program.heard_at = now
        elif self.began_at is None:
            self._programs[connection] = _Program(can_confirm, now)

    def on_outcomes(self, connection: bytes, now: float) -> None:
        """Note that a program has been sent outcomes."""
        if program := self._programs.get(connection):
            program.active_at = now

    def on_left(self, connection: bytes) -> None:
        """Note that a program expects nothing more from this node."""
        self._programs.pop(connection, None)

    def tick(self, now: float, notify: Callable[[bytes], bool]) -> None:
        """Forget programs that are gone. During the drain, `notify` the others.

        `notify` returns whether the program is still connected.
        """
        self._programs = {
            connection: program
            for connection, program in self._programs.items()
            if now - program.heard_at < FORGET_SECONDS
            and (self.began_at is None or notify(connection))
        }

    def is_overdue(self, now: float) -> bool:
        """Return whether the time for answers is over."""
        return self.began_at is not None and now - self.began_at >= DRAIN_SECONDS

    def is_done(self, now: float) -> bool:
        """Return whether a node without unanswered commands may exit."""
        if self.began_at is None:
            return False
        return self.is_overdue(now - FAREWELL_SECONDS) or not any(
            program.can_confirm or now - program.active_at < FAREWELL_SECONDS
            for program in self._programs.values()
        )
