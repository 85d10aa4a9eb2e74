"""Pulls every node's events from its supervisor, and feeds them to the causal merge.

The nodes never wait for a collector. One that falls behind skips to the present on all nodes at
once, so that their streams resume at the same time.
"""

import math
import time
from collections import deque
from dataclasses import dataclass, field
from typing import Any, Final

import zmq

from paxos_engine.distributed.address import silence_hint
from paxos_engine.distributed.control import (
    Control,
    EventsReply,
    NodeStatus,
    ReadEvents,
    SetFaults,
)
from paxos_engine.distributed.events.eventlog import EventChunk, EventParser
from paxos_engine.distributed.events.merge import CausalMerge
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.rpc import RpcClient, RpcError
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.distributed.transport import READABLE
from paxos_engine.distributed.unreachable_nodes import control_ports_text
from paxos_engine.faults.rules import FaultRules
from paxos_engine.roles.events import FaultsChanged, Skipped, WrittenOff
from paxos_engine.runtime.config import ConfigError
from paxos_engine.storage.machine_record import KEY_VALUE_STORE
from paxos_engine.trace.wording import listed

READ_SECONDS: Final = 0.08
"""The time between two reads of a node that has no backlog."""

UNREACHABLE_SECONDS: Final = 2.0

MAX_QUEUED: Final = 2_000
"""A node is not read while so many of its events wait for the merge."""


@dataclass(slots=True)
class NodeLink:
    """The connection to one node's control port, and the node's last reported state."""

    rpc: RpcClient
    parser: EventParser
    status: NodeStatus | None = None
    plan: dict[str, Any] | None = None  # None without faults
    is_lost: bool = False
    is_positioned: bool = False  # whether it has answered since the start or the last skip
    wants_newest: bool = False
    has_more: bool = False
    request: int | None = None  # the read in flight
    sent_at: float = -math.inf
    waiting_since: float | None = None
    clock_offset: float = field(default_factory=lambda: time.time() - time.monotonic())
    orders: deque[int] = field(default_factory=lambda: deque(maxlen=64))  # unconfirmed requests


class Collector:
    """Talks to the control ports of all nodes, from one thread at a time.

    Times are converted to this machine's monotonic clock. `last_error` is the time and text of the
    last order that failed.
    """

    def __init__(self, spec: ClusterSpec, key: ClusterKey, merge: CausalMerge) -> None:
        self.links = {n: NodeLink(RpcClient(spec, key, n), EventParser(n)) for n in spec.nodes}
        self.last_error = (-math.inf, "")
        self._spec = spec
        self._merge = merge
        self._poller = zmq.Poller()
        for link in self.links.values():
            self._poller.register(link.rpc.socket, READABLE)

    @property
    def is_positioned(self) -> bool:
        """Whether every reachable node has answered a read since the start or the last skip."""
        return all(link.is_positioned or link.is_lost for link in self.links.values())

    @property
    def has_orders(self) -> bool:
        """Whether a reachable node has not acknowledged a control request yet."""
        return any(link.orders for link in self.links.values())

    @property
    def machine(self) -> str:
        """The name of the state machine; empty if only a leader could tell, and none has."""
        if not self._spec.machine:
            return KEY_VALUE_STORE
        names = (link.status.machine for link in self.links.values() if link.status)
        return next(filter(None, names), "")

    def wait_for_contact(self) -> None:
        """Wait until every node has answered or counts as unreachable.

        Raises:
            ConfigError: the nodes that answer have a different cluster file.
            ConnectionError: no node answers.
        """
        while not self.is_positioned:
            self.exchange(0.02)
        if all(link.is_lost for link in self.links.values()):
            for link in self.links.values():
                if link.status is not None and link.status.status == "refused":
                    raise ConfigError(link.status.reason)
            hosts = dict.fromkeys(node.host for node in self._spec.nodes.values())
            ports = control_ports_text(self._spec, self._spec.nodes)
            raise ConnectionError(f"no node answers at {ports}: {silence_hint(hosts)}")

    def exchange(self, timeout: float) -> None:
        """Send the reads that are due, and handle the replies that come in `timeout` seconds."""
        now = time.monotonic()  # read first, so that our own work does not time nodes out
        for link in self.links.values():
            self._read_if_due(link, now)
        ready = dict(self._poller.poll(int(timeout * 1000)))
        for link in self.links.values():
            if link.rpc.socket in ready:
                self._receive(link)
        self._drop_silent(now)

    def order(self, node: str, request: Control | SetFaults) -> None:
        """Send a control request without retries: a late one would surprise the user."""
        link = self.links[node]
        if not link.is_lost and (number := link.rpc.send(request)):
            link.orders.append(number)
        elif isinstance(request, Control):
            self.last_error = (time.monotonic(), f"{node} is unreachable")

    def skip_to_present(self) -> None:
        """Drop the backlog of all nodes."""
        for name, link in self.links.items():
            if not link.is_lost:
                self._merge.discard(name)
                link.wants_newest = True
                link.is_positioned = False
                link.request = None
                link.waiting_since = None

    def close(self) -> None:
        """Close all connections."""
        for link in self.links.values():
            link.rpc.close()

    def _read_if_due(self, link: NodeLink, now: float) -> None:
        if link.request is not None and link.rpc.is_connected():
            return
        is_full = self._merge.queued(link.rpc.node) >= MAX_QUEUED
        if (link.has_more and not is_full) or now >= link.sent_at + READ_SECONDS:
            read = ReadEvents(link.parser.position, link.wants_newest, status_only=is_full)
            link.request = link.rpc.send(read)
            link.sent_at = now
            link.waiting_since = link.waiting_since or now

    def _receive(self, link: NodeLink) -> None:
        try:
            while (response := link.rpc.receive()) is not None:
                if response.id == link.request:
                    link.request = None
                    link.waiting_since = None
                    self._on_reply(link, response.result(EventsReply))
                elif response.id in link.orders:
                    link.orders.remove(response.id)
                    if response.error:
                        self.last_error = (time.monotonic(), response.error)
        except RpcError as error:
            self._lose([link])
            link.status = NodeStatus(link.rpc.node, "refused", str(error))

    def _on_reply(self, link: NodeLink, reply: EventsReply) -> None:
        link.status = reply.status
        link.plan = reply.plan
        # The node's clock was read between our request and now. Clamp the offset to that range.
        lowest = reply.now - time.monotonic()
        highest = reply.now - link.sent_at
        link.clock_offset = min(max(link.clock_offset, lowest), highest)
        if (chunk := reply.chunk) is None:
            return
        if chunk.expired and chunk.start is not None and not link.wants_newest:
            self.skip_to_present()
        else:
            self._feed(link, chunk)

    def _feed(self, link: NodeLink, chunk: EventChunk) -> None:
        now = time.monotonic()
        offset = link.clock_offset
        events = [(min(t - offset, now), node, e) for t, node, e in link.parser.parse(chunk)]
        if link.wants_newest:  # these are reported only once, so they may be in the hole
            plan = link.plan or self._merge.header.faults
            summary = FaultRules.from_trace(plan).summary()
            events.append((link.sent_at, "network", FaultsChanged(plan, summary)))
            if leaders := self._spec.options.written_off:
                events.append((link.sent_at, "cluster", WrittenOff(leaders, "cluster.toml")))
        self._merge.feed(link.rpc.node, events, -math.inf if chunk.more else link.sent_at)
        link.has_more = chunk.more
        link.is_positioned = True
        link.wants_newest = False
        link.is_lost = False

    def _drop_silent(self, now: float) -> None:
        waits = [(now - (link.waiting_since or now), link) for link in self.links.values()]
        overdue = [link for seconds, link in waits if seconds >= UNREACHABLE_SECONDS]
        if not all(link.is_lost for link in overdue):
            # The nodes of a machine fall silent within one round of reads: report them together.
            overdue = [link for seconds, link in waits if seconds >= UNREACHABLE_SECONDS * 0.75]
        self._lose(overdue)

    def _lose(self, links: list[NodeLink]) -> None:
        names = [link.rpc.node for link in links if not link.is_lost]
        some = () if len(names) == len(self.links) else tuple(names)
        hole = Skipped(1, f"contact with {listed(some or ['the cluster'])} was lost", some)
        for name in names:
            self._merge.feed(name, [(time.monotonic(), "trace", hole)], math.inf)
        for link in links:
            link.status = NodeStatus(link.rpc.node, "unreachable")
            link.plan = None
            link.is_lost = True
            link.wants_newest = True
            link.request = None
            link.waiting_since = None
            link.has_more = False
            link.orders.clear()
