"""The nodes of a simulated cluster, and fault injection; the caller decides the timing."""

import contextlib
import itertools
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, fields, replace
from functools import partial
from typing import Any, Final, NamedTuple

from paxos_engine.journal.codec import encode_payloads
from paxos_engine.node.cycle import Publish
from paxos_engine.node.inputs import FILL_GAPS, SUSPECT, Call, Input
from paxos_engine.node.node import Action, Node
from paxos_engine.roles.assembly.clone import clone, clone_replacing
from paxos_engine.roles.assembly.config import ProtocolConfig, Rules
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.roles.clients.client import check_value
from paxos_engine.roles.effects import DisksRecord, Role, RoleFailure, SnapshotRecord
from paxos_engine.roles.events import Entry, Header, WrittenOff
from paxos_engine.roles.history.machine import KeyValueStore
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.messages import Envelope
from paxos_engine.roles.new_disks.disks import FIRST_DISK
from paxos_engine.roles.quorum import covered_by_majority
from paxos_engine.roles.values import ZERO
from paxos_engine.simulation.disk import SimulatedDisk
from paxos_engine.simulation.plan import PlannedFault
from paxos_engine.simulation.variant_errors import describe_error
from paxos_engine.simulation.variant_quorums import quorum_sizes
from paxos_engine.trace.decisions import DecisionDetector
from paxos_engine.trace.version import TRACE_VERSION
from paxos_engine.wire.sim_transport import DeliverDatagram, SimTransport

PERMANENT_FAULTS: Final = ("wipe", "bit flip", "old copy", "disk failure", "deafen")
"""The fault kinds from which a node may never recover."""


@dataclass(slots=True)
class SkewedClock:
    """A node's own clock: it may run fast or slow, and jump."""

    rate: float = 1.0
    offset: float = 0.0

    def local(self, t: float) -> float:
        """Convert the true time `t` to this clock's time."""
        return self.offset + self.rate * t

    def true_time(self, local: float) -> float:
        """Convert this clock's time `local` to true time."""
        return (local - self.offset) / self.rate

    def set_rate(self, rate: float, t: float) -> None:
        """Change the rate at the true time `t`, without a jump."""
        self.offset = self.local(t) - rate * t
        self.rate = rate

    def jump(self, seconds: float) -> None:
        """Step the clock by `seconds`, which may be negative."""
        self.offset += seconds


class NodeState(NamedTuple):
    """A node between two turns, with its disk, the number of its next message, and its clock."""

    node: Node
    disk: SimulatedDisk
    next_id: int
    clock: SkewedClock


class SimulatedNodes:
    """All nodes of a simulated cluster, with their disks and clocks.

    Args:
        config: the protocol configuration.
        publish: the trace's publish function.
        carry: passes outgoing messages to the network.
        write: an optional callback for each input to a node.
    """

    def __init__(
        self,
        config: ProtocolConfig,
        publish: Publish,
        carry: DeliverDatagram,
        write: Callable[[str, Input], None] | None = None,
    ) -> None:
        self.shape = config
        self.wipes_crashed_nodes = False  # not in random runs, whose seeds must keep their course
        self.disk_delay = 0.0
        self.slow_disks: dict[str, float] = {}  # per-node overrides of `disk_delay`
        self._publish = publish
        self._write = write
        self.written_off: tuple[str, ...] = ()
        self.servers = [*config.leader_names, *config.acceptor_names]
        self.disks = {
            name: SimulatedDisk(name, config.rules.recall())
            for name in (*self.servers, *config.client_names)
        }
        self.clocks = {name: SkewedClock() for name in self.disks}
        self._snapshots: dict[str, int] = {}  # leader -> highest instance ever in its snapshot
        self._dropped = 0  # the highest instance that acceptors may have compacted
        self.deaf: list[str] = []  # leaders whose inbound links are cut permanently
        self.defects: dict[str, str] = {}  # node -> the exception that stopped its role
        self.errors: dict[str, Exception] = {}  # the same as objects, if raised in a turn
        self.nodes: dict[str, Node] = {}
        self._transports = {name: SimTransport(name, publish, carry) for name in self.disks}
        self._remembered: dict[str, tuple[int, Role]] = {}  # see `remembered_role`
        _, votes_needed = quorum_sizes(config)
        votes = DecisionDetector(votes_needed, publish)
        for name in self.disks:
            publisher = votes.publish if name in config.acceptor_names else publish
            self.nodes[name] = self._new_node(name, self._factory(name), publisher)
            if write is not None:
                self.nodes[name].on_input = partial(write, name)

    def states(self) -> dict[str, NodeState]:
        """Return the state of each node, without copying it."""
        return {
            name: NodeState(
                node, self.disks[name], self._transports[name].next_id, self.clocks[name]
            )
            for name, node in self.nodes.items()
        }

    def resume(self, states: Mapping[str, NodeState], rules: Rules, *, copies: bool) -> None:
        """Replace the nodes with `states`, under `rules`. Only with `copies` do these stay usable.

        Earlier votes are unknown here, so from now on the caller has to publish `ValueChosen`.
        """
        old = self.shape
        self.shape = replace(self.shape, rules=rules)
        swaps = _replacements(old, self.shape) if rules != old.rules else None
        self._remembered.clear()
        for name, (node, disk, next_id, clock) in states.items():
            role = node.role
            if swaps:
                role = clone_replacing(role, swaps, _makers(self.shape, name))
            if copies:  # even a new role, or it would change a global that holds its state too
                role = clone(role)
            roles = itertools.chain([role], iter(self._factory(name, node.incarnation + 1), None))
            self.disks[name] = disk.copy(rules.recall())
            self.clocks[name] = replace(clock)
            self._transports[name].next_id = next_id
            self.nodes[name] = self._new_node(name, roles.__next__, self._publish)
            self.nodes[name].resume(node)

    def remembered_role(self, name: str) -> Role:
        """Return a node's role, or for a crashed node the role that its disk would restore."""
        node = self.nodes[name]
        disk = self.disks[name]
        if node.status != "crashed":
            return node.role
        if self._remembered.get(name, (0,))[0] != node.incarnation:
            role = self.shape.make(name, node.incarnation)
            with contextlib.suppress(AssertionError, RoleFailure):  # from a wrong rule's records
                role.restore([*disk.durable, *disk.pending], disk.mark)
            self._remembered[name] = (node.incarnation, role)
        return self._remembered[name][1]

    def header(self, seed: int, faults: dict[str, Any], command: str, **fields: Any) -> Entry:
        """Return the first entry of a trace, with any further `fields` of `Header`."""
        config = self.shape
        header = Header(
            acceptors=config.acceptor_names,
            leaders=config.leader_names,
            quorum=quorum_sizes(config),
            mode=config.mode,
            seed=seed,
            faults=faults,
            command=command,
            ports=dict.fromkeys(self.nodes, 0),
            retain=config.retain,
            version=TRACE_VERSION,
            variant_file=config.rules.name if isinstance(config.rules, Variant) else "",
            has_own_machine=_is_own_machine(config.rules.machine),
            **fields,
        )
        return Entry(0, 0.0, "cluster", header)

    def submit(self, client: str, value: str, local: float) -> None:
        """Submit `value` through `client`, at the client's time `local`."""
        check_value(value)
        self.call(client, Call("submit", (value,)), local)

    def call(self, name: str, call: Call, local: float) -> None:
        """Run `call` on the role of node `name`, in a turn of its own."""
        self.turn(name, [], [partial(self.nodes[name].call, call)], local)

    def turn(
        self, name: str, envelopes: list[Envelope], actions: Sequence[Action], local: float
    ) -> float | None:
        """Run one turn of a node, at the time `local` on its own clock; return its deadline.

        As in the runtime, an exception stops only the node. It is recorded in `defects`.
        """
        if self._write is not None:
            self.nodes[name].payloads += encode_payloads(envelopes)
        try:
            return self.nodes[name].turn(envelopes, actions, local)
        except Exception as error:
            self.errors[name] = error
            self.defects[name] = describe_defect(error, self.shape.rules)
            self.nodes[name].break_down(self.defects[name])
            return None

    def permanently_lost(self) -> list[str]:
        """Return the leaders and acceptors that cannot recover, or wait to be admitted."""
        return [name for name in self.servers if self._is_lost(name)]

    def inject(self, fault: PlannedFault, t: float) -> bool:
        """Inject `fault` into its first node; return False if impossible or not allowed.

        A permanent fault must leave a quorum of acceptors, and one leader that can receive messages
        and serve the complete log, including compacted instances. Otherwise liveness could not be
        required of the run.
        """
        name = fault.nodes[0]
        node = self.nodes[name]
        disk = self.disks[name]
        if node.status == "broken" and fault.kind != "new disk":
            return False
        if fault.kind in PERMANENT_FAULTS and not self._may_lose(name):
            return False
        up = node.status == "up"
        down = node.status in ("failed", "paused", "crashed")
        may_wipe = fault.kind == "wipe" and self.wipes_crashed_nodes and not disk.wiped
        match fault.kind:
            case "fail" if up:
                node.fail()
            case "pause" if up:
                node.pause()
            case "crash" | "power cut" | "wipe" as kind if node.status != "crashed" or may_wipe:
                self._crash(node, kind)
            case "torn write" if node.status != "crashed":
                disk.tear(fault.amount)
                node.crash("power cut")
            case "bit flip" if node.status != "crashed":
                disk.flip_bit(fault.amount, int(fault.amount * 1e6) % 8)
                node.crash("power cut")
            case "old copy" if node.status != "crashed":
                disk.roll_back(fault.amount)
                node.crash("power cut")
            case "new disk" if node.needs_disk:
                self._give_new_disk(node)
            case "disk failure" if up:
                disk.fail()
            case "recover" if down and not disk.refusal:
                node.recover()
            case _:
                return self._inject_on_clock(fault, t) or self._inject_on_leader(fault, t)
        return True

    def _inject_on_clock(self, fault: PlannedFault, t: float) -> bool:
        """Inject a fault of a node's clock; return whether it is one."""
        match fault.kind:
            case "clock":
                self.clocks[fault.nodes[0]].set_rate(fault.amount, t)
            case "clock jump":
                self.clocks[fault.nodes[0]].jump(fault.amount)
            case _:
                return False
        return True

    def _inject_on_leader(self, fault: PlannedFault, t: float) -> bool:
        """Inject a fault that applies only to leaders; return whether it applied."""
        name = fault.nodes[0]
        role = self.nodes[name].role
        up = self.nodes[name].status == "up"
        if not isinstance(role, PaxosLeader):
            return False
        match fault.kind:
            case "suspect" if up:
                self.nodes[name].call(SUSPECT, self.clocks[name].local(t))
            case "fill gaps" if up:
                self.call(name, FILL_GAPS, self.clocks[name].local(t))
            case "snapshot" if up:
                self.call(name, Call("snapshot"), self.clocks[name].local(t))
            case "deafen" if name not in self.deaf:
                self.deaf.append(name)
            case "slow disk":
                self.slow_disks[name] = fault.amount
            case _:
                return False
        return True

    def _new_node(self, name: str, make_role: Callable[[], Role], publish: Publish) -> Node:
        sync_after = partial(self._disk_delay_of, name)
        return Node(make_role, self.disks[name], self._transports[name], publish, sync_after)

    def _disk_delay_of(self, name: str) -> float:
        return self.slow_disks.get(name, self.disk_delay)

    def _factory(self, name: str, first: int = 1) -> Callable[[], Role]:
        incarnations = itertools.count(first)
        return lambda: self.shape.make(name, next(incarnations), self.written_off)

    def _crash(self, node: Node, kind: str) -> None:
        """Crash a node; if it is a leader and its disk is wiped, also write it off."""
        node.crash(kind)
        if kind == "wipe" and node.name in self.shape.leader_names:
            leaders = (*self.written_off, node.name)
            self.set_written_off(leaders, f"{node.name} was wiped", by_wipe=True)

    def _give_new_disk(self, node: Node) -> None:
        """Restart a node with a new disk; a leader's snapshots then count again."""
        if node.status == "broken":
            node.crash("wipe", even_if_broken=True)
        node.new_disk(node.disk_number + 1)
        node.recover()
        if node.name in self.written_off:
            others = (name for name in self.written_off if name != node.name)
            self.set_written_off(others, f"{node.name} has a new disk")

    def set_written_off(self, leaders: Iterable[str], reason: str, by_wipe: bool = False) -> None:
        """Publish the set of written-off leaders, and pass it to every leader."""
        self.written_off = tuple(dict.fromkeys(leaders))
        self._publish("cluster", WrittenOff(self.written_off, reason, by_wipe))
        for name in self.shape.leader_names:
            self.nodes[name].call(Call("write off", self.written_off), 0.0)

    def _is_lost(self, name: str) -> bool:
        node = self.nodes[name]
        disk = self.disks[name]
        is_unusable = node.status == "broken" or bool(disk.refusal) or disk.is_damaged
        return is_unusable or self._is_joining(name)

    def _is_joining(self, name: str) -> bool:
        """Return whether the node would wait to be admitted after a power cut."""
        if self.nodes[name].disk_number == FIRST_DISK:
            return False
        tables = [record for record in self.disks[name].durable if type(record) is DisksRecord]
        return bool(tables) and tables[-1].is_joining

    def overdue_admissions(self) -> list[str]:
        """Return the running nodes whose new disks wait, although nothing is in their way.

        An acceptor needs the snapshots of a majority of the leaders that are not written off.
        """
        able = [n for n in self.servers if self.nodes[n].status == "up" and n not in self.deaf]
        joining = [name for name in able if self._is_joining(name)]
        if not joining:
            return []
        counted = set(self.shape.leader_names) - set(self.written_off)
        has_snapshots = len(counted.intersection(able)) > len(counted) // 2
        return [name for name in joining if has_snapshots or name in self.shape.leader_names]

    def _may_lose(self, name: str) -> bool:
        lost = {*self.permanently_lost(), *self.deaf, *self.written_off, name}
        survivors = [a for a in self.shape.acceptor_names if a not in lost]
        leaders = [leader for leader in self.shape.leader_names if leader not in lost]
        quorums = self.shape.quorums
        if len(survivors) < max(quorums.phase1, quorums.phase2) or not leaders:
            return False
        dropped = self._dropped_without(name)
        return any(self.snapshot_of(leader) >= dropped for leader in leaders)

    def _dropped_without(self, lost: str) -> int:
        """Return the highest instance that acceptors may compact, now or after losing `lost`.

        Acceptors compact the instances in the snapshots of a majority of leaders, and that
        notification may still be in flight. Written-off leaders do not count, so a loss can turn
        the remaining leaders into a majority.
        """
        for name in self.shape.leader_names:
            held = self.snapshot_of(name)
            self._snapshots[name] = max(held, self._snapshots.get(name, 0))
        counted = set(self.shape.leader_names) - set(self.written_off)
        self._dropped = max(self._dropped, self._covered_by(counted))
        return max(self._dropped, self._covered_by(counted - {lost}))

    def _covered_by(self, leaders: Iterable[str]) -> int:
        return covered_by_majority(self._snapshots[name] for name in leaders)

    def snapshot_of(self, leader: str) -> int:
        """Return the last instance in a leader's durable snapshot, or 0."""
        records = self.disks[leader].durable
        held = (r.snapshot.applied for r in records if isinstance(r, SnapshotRecord))
        return max(held, default=0)


def describe_defect(error: Exception, rules: Rules) -> str:
    """Describe the exception of a role; under a variant, with its place."""
    if isinstance(rules, Variant):
        return describe_error(rules, error)
    return str(error) if isinstance(error, RoleFailure) else f"{type(error).__name__}: {error}"


def _makers(config: ProtocolConfig, name: str) -> dict[type, Callable[[], object]]:
    """Return how to make a node's role and its later parts, to which a variant may add state."""
    if not isinstance(config.rules, Variant):
        return {}
    rules = config.classes
    role = config.make(name, 1)
    quorums = role.quorums if isinstance(role, PaxosLeader) else config.quorums
    return {
        type(role): lambda: role,
        rules.leader_protocol: partial(rules.leader_protocol, 1, ZERO, quorums),
        rules.phase_one: partial(rules.phase_one, ZERO, 1, quorums, ""),
    }


def _replacements(old: ProtocolConfig, new: ProtocolConfig) -> dict[Any, Any]:
    """Map the classes and the leaders' quorums of one configuration to those of another."""
    before = old.make("L1", 1)
    after = new.make("L1", 1)
    assert isinstance(before, PaxosLeader)
    assert isinstance(after, PaxosLeader)
    classes = {getattr(old.classes, f.name): getattr(new.classes, f.name) for f in fields(Rules)}
    return {**classes, before.quorums: after.quorums}


def _is_own_machine(factory: object) -> bool | None:
    """Return whether `factory` is another class than the store; None for a function."""
    return factory is not KeyValueStore if isinstance(factory, type) else None
