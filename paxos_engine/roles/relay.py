"""Forwarding of requests by a follower, for clients that cannot reach the primary."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.events import Applied
from paxos_engine.roles.service import Service
from paxos_engine.roles.values import Command

ROOM: Final = 4096
"""The limit on remembered redirects, and on forwarded commands; beyond it, clients retry more."""

LASTS: Final = 5.0
"""Seconds for which a cut-off client's commands are forwarded without a redirect first.

After that the client is redirected again, because its link may have healed.
"""


class Relay:
    """Tracks the requests that a follower forwards for clients cut off from the primary.

    A follower first redirects a client. If the client repeats the request although the primary is
    alive, the link between the two must be cut. The follower then forwards the request, and
    replies.
    """

    def __init__(self) -> None:
        self._service = Service()
        self._led_on: dict[tuple[str, int], None] = {}
        self._until: dict[str, float] = {}  # client node -> end of its forwarding period

    def was_led_on(self, node: str, command: Command, now: float) -> bool:
        """Return whether `command` was redirected before; if so, start forwarding for `node`."""
        in_vain = (command.client, command.sequence) in self._led_on
        if in_vain:
            self._until[node] = now + LASTS
        return in_vain

    def helps(self, node: str, command: Command, now: float) -> bool:
        """Return whether to forward `command`, and register it as forwarded or redirected."""
        if not self.was_led_on(node, command, now) and now >= self._until.get(node, 0.0):
            if len(self._led_on) >= ROOM:
                self._led_on.clear()
            self._led_on[command.client, command.sequence] = None
            return False
        if len(self._service) >= ROOM:
            return False
        self._service.take(node, command)
        return True

    def answer(self, rows: Iterable[Applied], effects: Effects) -> None:
        """Reply to the clients whose forwarded commands are among `applied`."""
        self._service.answer(rows, effects)

    def clear(self) -> None:
        """Reset all state, so that clients are first redirected to a new primary."""
        self._service.clear()
        self._led_on.clear()
        self._until.clear()
