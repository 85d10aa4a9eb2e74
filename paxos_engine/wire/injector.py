"""Applies a fault plan to the datagrams of one node, for the pumps of threads and processes."""

import math
from collections.abc import Callable
from typing import TYPE_CHECKING

from paxos_engine.roles.events import QUEUE_FULL, QUEUED
from paxos_engine.wire.delay_queue import DelayQueue
from paxos_engine.wire.sender import Sender
from paxos_engine.wire.uplink import MIN_REPORTED_WAIT, Uplink

if TYPE_CHECKING:
    from paxos_engine.faults.plan import FaultPlan

type Transmit = Callable[[str, bytes, range], None]
"""Really sends a datagram: its receiver, its bytes, and the numbers of its messages."""


class FaultInjector:
    """Holds datagrams back or loses them: first on the node's uplink, then by their fate.

    Args:
        sender: counts and traces what happens to them.
        transmit: sends those that get through.
    """

    def __init__(self, sender: Sender, transmit: Transmit) -> None:
        self._sender = sender
        self._transmit = transmit
        self._uplink = Uplink[tuple[str, bytes, range]]()
        self._delayed = DelayQueue()

    @property
    def deadline(self) -> float | None:
        """When `release` has to be called next; None if nothing is held back."""
        departure = self._uplink.next_departure
        due = self._delayed.deadline
        if departure is None or due is None:
            return due if departure is None else departure
        return min(departure, due)

    @property
    def holds_any(self) -> bool:
        """Whether a datagram is held back. Unlike `deadline`, any thread may read this."""
        return self._uplink.is_busy or self._delayed.deadline is not None

    def take_all(self) -> list[tuple[str, range]]:
        """Remove all that is held back; return each datagram's receiver and message numbers."""
        taken = [(it.to, it.ids) for it in self._delayed.pop_due(math.inf)]
        taken += [(to, ids) for to, _, ids in self._uplink.queued]
        self._uplink.clear()
        return taken

    def send(self, plan: FaultPlan, to: str, data: bytes, ids: range, now: float) -> None:
        """Send a datagram now, later or never."""
        rules = plan.rules
        if rules.bandwidth or self._uplink.bandwidth:
            self._drain_uplink(plan, now)
            if rules.is_limited(self._sender.name, to):
                if not self._uplink.enqueue(to, (to, data, ids), len(data), now):
                    self._sender.lose(to, ids, QUEUE_FULL)
                return
        self._meet_fate(plan, to, data, ids, now)

    def release(self, plan: FaultPlan, now: float, *, obeys_barriers: bool = False) -> None:
        """Send the datagrams whose time has come; with `obeys_barriers`, not across a new split."""
        if self._uplink.bandwidth:
            self._drain_uplink(plan, now)
        if self._delayed.deadline is not None:
            for datagram in self._delayed.pop_due(now):
                if obeys_barriers and (reason := plan.blocked(self._sender.name, datagram.to)):
                    self._sender.lose(datagram.to, datagram.ids, reason)
                else:
                    self._transmit(datagram.to, datagram.data, datagram.ids)

    def _drain_uplink(self, plan: FaultPlan, now: float) -> None:
        """Pass on what has left the uplink by `now`, and follow a change of the bandwidth."""
        self._pass_on_departed(plan, now)
        bandwidth = plan.rules.bandwidth
        if bandwidth != self._uplink.bandwidth:
            self._uplink.set_bandwidth(bandwidth, now)
            self._pass_on_departed(plan, now)

    def _pass_on_departed(self, plan: FaultPlan, now: float) -> None:
        while (departure := self._uplink.next_departure) is not None and departure <= now:
            (to, data, ids), waited = self._uplink.depart()
            if waited >= MIN_REPORTED_WAIT:
                self._sender.note_delay(to, ids, QUEUED, waited)
            self._meet_fate(plan, to, data, ids, now)

    def _meet_fate(self, plan: FaultPlan, to: str, data: bytes, ids: range, now: float) -> None:
        fate = plan.fate(self._sender.name, to)
        if fate.untouched:
            self._transmit(to, data, ids)
        elif fate.lost:
            self._sender.lose(to, ids, fate.lost)
        else:
            for position, copy in enumerate(fate.copies):
                self._sender.note_copy(to, ids, copy, is_duplicate=position > 0)
                if copy.delay > 0:
                    self._delayed.add(now + copy.delay, to, data, ids)
                else:
                    self._transmit(to, data, ids)
