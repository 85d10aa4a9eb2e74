"""The discrete-event simulator: virtual time, a seeded network, and fault injection.

A plan always gives the same trace, byte for byte. Randomness comes from one seeded generator per
concern, and nothing depends on the wall clock, on hashes or on set order.
"""

import heapq
import random
from collections.abc import Callable, Iterable
from typing import Any, Final

from paxos_engine.faults.bandwidth import host_of
from paxos_engine.faults.plan import Fate, FaultPlan
from paxos_engine.faults.profiles import PERFECT, LinkFaults
from paxos_engine.node.inputs import Input
from paxos_engine.node.node import Node
from paxos_engine.roles.events import (
    QUEUE_FULL,
    QUEUED,
    Delayed,
    Duplicated,
    Entry,
    Event,
    FaultsChanged,
    Lost,
)
from paxos_engine.roles.messages import Envelope
from paxos_engine.simulation.nodes import SimulatedNodes
from paxos_engine.simulation.plan import PlannedFault, SimulationPlan
from paxos_engine.simulation.schedule import ScheduleStep
from paxos_engine.simulation.uplinks import Datagram, split_into_datagrams
from paxos_engine.wire.codec import Codec
from paxos_engine.wire.uplink import MIN_REPORTED_WAIT, Uplink

Sink = Callable[[Entry], None]

FaultHook = Callable[[PlannedFault], Callable[[], None]]
"""A hook that is called just before a fault, while the prior state is visible.

It returns a callback that runs only if the fault could be injected.
"""

MAX_WAKEUPS_PER_INSTANT: Final = 10_000
"""Number of wake-ups without time advancing that is treated as a livelock bug."""


class World:
    """The event loop and network of one simulated run.

    Args:
        plan: the plan to run.
        sinks: callbacks for each trace entry, in order.
        command: the command line that reproduces the run, for the header.
        before_fault: a hook that is called before each fault.
        write: a callback for each input to a node.
        header: further fields of the header.
    """

    def __init__(
        self,
        plan: SimulationPlan,
        sinks: Iterable[Sink],
        command: str = "",
        before_fault: FaultHook = lambda act: lambda: None,
        write: Callable[[str, Input], None] | None = None,
        **header: bool,
    ) -> None:
        self.plan = plan
        self._before_fault = before_fault
        self.now = 0.0
        self.count = 0
        self.steps: list[ScheduleStep] = []
        self._sinks = tuple(sinks)
        self._events: list[tuple[float, int, str, Any]] = []
        self._tiebreaker = 0
        self._latency_rng = random.Random(f"{plan.seed}/network")
        self._triggers: list[PlannedFault] = []
        self._due: list[PlannedFault] = []
        self._paused_inboxes: dict[str, list[Envelope]] = {}  # delivered on resume
        self._wakes: dict[str, tuple[float, float]] = {}  # node -> (true time, its own time)
        self._wakeups_at = (0.0, 0)
        self._base_faults = plan.faults  # restored when a slow link ends
        self.faults = FaultPlan(plan.seed)
        self.cluster = SimulatedNodes(plan.shape, self._publish, self._transmit, write)
        self.uplinks = {host_of(name): Uplink[Datagram]() for name in self.cluster.nodes}
        self._codec = Codec("", b"")
        self._begin(command, **header)

    def _begin(self, command: str, **header: bool) -> None:
        """Emit the header, schedule the plan and start the nodes."""
        plan = self.plan
        self._emit(self.cluster.header(plan.seed, self.faults.to_dict(), command, **header))
        self.faults.on_change = self._faults_changed
        if plan.faults != PERFECT:
            self.faults.set_everywhere(plan.faults)
        if plan.bandwidth is not None:
            self.faults.set_bandwidth(plan.bandwidth.bytes_per_second, plan.bandwidth.max_queued)
        for fault in plan.acts:
            self._schedule(fault.t, "act", fault)
        for ask in plan.asks:
            self._schedule(ask.t, "ask", ask)
        for name in self.cluster.nodes:
            self._turn(name, [], 0.0)

    # --- the event loop ------------------------------------------------------------------

    def run(self, until: float, stop: Callable[[], bool] = lambda: False) -> bool:
        """Process events up to the time `until`; return whether `stop` returned True.

        Args:
            until: the true time in seconds.
            stop: evaluated after each event; ends the loop early.
        """
        while self._events and self._events[0][0] <= until:
            t, _, kind, payload = heapq.heappop(self._events)
            self.now = t
            match kind:
                case "wake":
                    self._wake(payload, t)
                case "arrive":
                    self._arrive(*payload)
                case "depart":
                    self._depart(payload)
                case "ask":
                    self.submit(payload.client, payload.value)
                case _:
                    self._inject_or_arm(payload)
            while self._due:
                self.inject(self._due.pop(0))
            if stop():
                return True
        self.now = max(self.now, until)
        return stop()

    def heal(self) -> None:
        """End all faults and recover all nodes that can; deaf leaders stay cut off."""
        self._base_faults = PERFECT  # or a pending link repair would restore the faults
        self.faults.clear_all_but_bandwidth()
        self._cut_deaf_links()
        self.recover(self.cluster.servers)

    def recover(self, servers: Iterable[str]) -> None:
        """Disarm the waiting faults, end the disks' delay, and recover `servers` if they can."""
        self._triggers.clear()
        self._slow_disks(0.0)
        for name in servers:
            self.inject(PlannedFault(self.now, "recover", (name,)))
            self.inject(PlannedFault(self.now, "clock", (name,), 1.0))

    # --- commands, faults and turns ------------------------------------------------------

    def submit(self, client: str, value: str) -> None:
        """Submit `value` through `client` at the current time."""
        local = self.cluster.clocks[client].local(self.now)
        self.steps.append(ScheduleStep("ask", self.now, local, client, (value,)))
        self.cluster.submit(client, value, local)
        self._schedule_wakeup(client)

    def _inject_or_arm(self, fault: PlannedFault) -> None:
        if fault.after:
            self._triggers.append(fault)
        else:
            self.inject(fault)

    def inject(self, fault: PlannedFault) -> None:
        """Inject `fault` now, ignoring its scheduled time."""
        on_injected = self._before_fault(fault)
        if self._apply_fault(fault):
            on_injected()

    def _apply_fault(self, fault: PlannedFault) -> bool:
        match fault.kind:
            case "partition":
                self.faults.partition([fault.nodes])
            case "heal":
                self.faults.heal()
                self._cut_deaf_links()
            case "deafen":
                injected = self._inject_on_node(fault)
                self._cut_deaf_links()
                return injected
            case "cut":
                self.faults.cut(*fault.nodes)
            case "slow link":
                slow = LinkFaults(delay=fault.amount)
                for other in self.cluster.nodes:
                    if other != fault.nodes[0]:
                        self.faults.set_link(fault.nodes[0], other, slow)
            case "links as before":
                self.faults.set_everywhere(self._base_faults)
                self.faults.clear_links()
            case "slow disks":
                self._slow_disks(fault.amount)
            case "slow disk":
                self.faults.set_disk_delay(fault.amount, fault.nodes)
                return self._inject_on_node(fault)
            case _:
                return self._inject_on_node(fault)
        return True

    def _cut_deaf_links(self) -> None:
        for name in self.cluster.deaf:
            for other in self.cluster.nodes:
                if other != name:
                    self.faults.cut(other, name)

    def _slow_disks(self, seconds: float) -> None:
        self.steps.append(ScheduleStep("disks", self.now, 0.0, "", (seconds,)))
        self.cluster.disk_delay = seconds
        self.faults.set_disk_delay(seconds)

    def _inject_on_node(self, fault: PlannedFault) -> bool:
        name = fault.nodes[0]
        before = self.cluster.nodes[name].status
        if not self.cluster.inject(fault, self.now):
            return False
        self.steps.append(ScheduleStep("act", self.now, 0.0, name, (fault.kind, fault.amount)))
        if before == "paused" and fault.kind != "recover":
            self._paused_inboxes.pop(name, None)
        buffered = self._paused_inboxes.pop(name, []) if fault.kind == "recover" else []
        self._turn(name, buffered, self.cluster.clocks[name].local(self.now))
        return True

    def _arrive(self, to: str, envelopes: list[Envelope]) -> None:
        if self.cluster.nodes[to].status == "paused":
            self._paused_inboxes.setdefault(to, []).extend(envelopes)
        else:
            self._turn(to, envelopes, self.cluster.clocks[to].local(self.now))

    def _wake(self, name: str, t: float) -> None:
        planned = self._wakes.get(name)
        if planned is None or planned[0] != t:
            return  # stale: the wake-up was rescheduled
        del self._wakes[name]
        self._wakeups_at = (t, self._wakeups_at[1] + 1 if self._wakeups_at[0] == t else 0)
        assert self._wakeups_at[1] < MAX_WAKEUPS_PER_INSTANT, f"{name} wakes without end at {t}"
        # Rounding between true and local time must not wake the node before its deadline.
        self._turn(name, [], max(planned[1], self.cluster.clocks[name].local(t)))

    def _turn(self, name: str, envelopes: list[Envelope], local: float) -> None:
        self.steps.append(ScheduleStep("turn", self.now, local, name, tuple(envelopes)))
        self._wake_at(name, self.cluster.turn(name, envelopes, (), local))

    def _schedule_wakeup(self, name: str) -> None:
        """Schedule the node's next wake-up, at its timer deadline."""
        self._wake_at(name, self.cluster.nodes[name].deadline)

    def _wake_at(self, name: str, deadline: float | None) -> None:
        if deadline is None:
            self._wakes.pop(name, None)
            return
        t = self.cluster.clocks[name].true_time(deadline)
        if t < self.now:
            t = self.now
        if self._wakes.get(name) != (t, deadline):
            self._wakes[name] = (t, deadline)
            self._schedule(t, "wake", name)

    # --- the network ---------------------------------------------------------------------

    def _transmit(self, sender: str, to: str, envelopes: list[Envelope]) -> None:
        self._dispatch(sender, to, envelopes)

    def _dispatch(
        self, sender: str, to: str, envelopes: list[Envelope], delay: float = 0.0
    ) -> None:
        """Put messages on the network, behind the sender's uplink if the bandwidth is limited."""
        if not self.faults.rules.is_limited(sender, to):
            self._cross(sender, to, envelopes, delay)
            return
        uplink = self.uplinks[host_of(sender)]
        for size, part in split_into_datagrams(self._codec, sender, to, envelopes):
            if not uplink.enqueue((sender, to), Datagram(part, delay), size, self.now):
                self._carry(Fate(QUEUE_FULL, ()), sender, to, part)
        self._schedule_departure(uplink)

    def _schedule_departure(self, uplink: Uplink[Datagram]) -> None:
        if (t := uplink.next_departure) is not None:
            self._schedule(t, "depart", uplink)

    def _depart(self, uplink: Uplink[Datagram]) -> None:
        if uplink.next_departure != self.now:
            return  # stale: another connection has taken a share since
        (envelopes, delay), waited = uplink.depart()
        sender = envelopes[0].sender
        to = envelopes[0].to
        if waited >= MIN_REPORTED_WAIT:
            for envelope in envelopes:
                self._publish(to, Delayed(envelope.id, sender, QUEUED, waited))
        self._cross(sender, to, envelopes, delay)
        self._schedule_departure(uplink)

    def _follow_bandwidth(self) -> None:
        """Give the uplinks the bandwidth of the fault plan."""
        bandwidth = self.faults.rules.bandwidth
        for uplink in self.uplinks.values():
            if uplink.bandwidth != bandwidth:
                uplink.set_bandwidth(bandwidth, self.now)
                self._schedule_departure(uplink)

    def _cross(self, sender: str, to: str, envelopes: list[Envelope], delay: float) -> None:
        """Let messages that have left their host meet their fate. Only scenarios have a `delay`."""
        self._carry(self.faults.fate(sender, to), sender, to, envelopes)

    def _carry(self, fate: Fate, sender: str, to: str, envelopes: list[Envelope]) -> None:
        if fate.lost:
            for envelope in envelopes:
                self._publish(to, Lost(envelope.id, sender, fate.lost))
            return
        shortest, longest = self.plan.latency
        for position, copy in enumerate(fate.copies):
            for envelope in envelopes:
                if position:
                    self._publish(to, Duplicated(envelope.id, sender, "duplicate"))
                if copy.delay:
                    self._publish(to, Delayed(envelope.id, sender, copy.why, copy.delay))
            latency = self._latency_rng.uniform(shortest, longest)
            self._schedule(self.now + copy.delay + latency, "arrive", (to, envelopes))

    # --- the trace -----------------------------------------------------------------------

    def _publish(self, node: str, *events: Event) -> None:
        for event in events:
            self.count += 1
            entry = Entry(self.count, self.now, node, event)
            for sink in self._sinks:
                sink(entry)
            for fault in self._triggers:
                if fault.after == event.name and fault.nodes[0] == node:
                    self._triggers.remove(fault)
                    self._due.append(fault)
                    break

    def _emit(self, entry: Entry) -> None:
        for sink in self._sinks:
            sink(entry)

    def _faults_changed(self, plan: dict[str, Any], reason: str) -> None:
        self._follow_bandwidth()
        self._publish("network", FaultsChanged(plan, reason))

    def _schedule(self, t: float, kind: str, payload: Any) -> None:
        self._tiebreaker += 1
        heapq.heappush(self._events, (t, self._tiebreaker, kind, payload))

    def node(self, name: str) -> Node:
        """Return the node called `name`."""
        return self.cluster.nodes[name]
