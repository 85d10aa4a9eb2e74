"""A simulated cluster in which a script can hold, drop, duplicate and redeliver messages."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Final

from paxos_engine.inputs import GIVE_UP, OPEN_SESSION, Call, Input
from paxos_engine.roles.config import ProtocolConfig, Rules
from paxos_engine.roles.election import LeaderState, Timing
from paxos_engine.roles.events import Delayed, Duplicated, Lost
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.messages import Envelope
from paxos_engine.scenarios.actions import (
    Action,
    Cut,
    GiveUp,
    Heal,
    MessageAction,
    NodeAction,
    Partition,
    SlowDisks,
    Submit,
)
from paxos_engine.scenarios.model import Setup
from paxos_engine.simulation.plan import PlannedFault, SimulationPlan
from paxos_engine.simulation.world import Sink, World

NEVER: Final = 1e9
"""A timeout, in seconds, that is long enough to disable a timer."""

NO_TIMERS: Final = Timing(NEVER, NEVER, NEVER, NEVER, NEVER, NEVER)


class ScriptedWorld(World):
    """The simulated cluster and network of one scenario.

    Args:
        start: the cluster's configuration.
        rules: the classes that implement the roles.
        sinks: callbacks for each trace entry, in order.
        command: the command line that reproduces the run, for the header.
        write: a callback for each input to a node.
    """

    def __init__(
        self,
        start: Setup,
        rules: Rules,
        sinks: Iterable[Sink],
        command: str = "",
        write: Callable[[str, Input], None] | None = None,
    ) -> None:
        self._latency = start.latency
        self._message_rules: list[MessageAction] = []  # the newest first
        self._held: list[Envelope] = []
        self._sent: list[Envelope] = []
        super().__init__(
            SimulationPlan(start.seed, _protocol_config(start, rules)), sinks, command, write=write
        )

    def set_up(self, start: Setup) -> str:
        """Elect the primary and open all client sessions; return an error message, or ""."""
        if start.primary:
            self.execute(NodeAction("suspect", (start.primary,)))
            self.settle()
            for name in self.plan.shape.client_names:
                self._prefer_leader(name, start.primary)
                self.cluster.call(name, OPEN_SESSION, self.now)
                self._schedule_wakeup(name)
            self.settle()
            leader = self.node(start.primary).role
            if not isinstance(leader, PaxosLeader) or leader.state is not LeaderState.PRIMARY:
                return f"{start.primary} never came to lead"
        for pattern in start.hold:
            self._message_rules.insert(0, MessageAction("hold", pattern))
        return ""

    @property
    def is_quiet(self) -> bool:
        """Whether no message is in flight or waiting for an fsync."""
        if any(kind == "arrive" for _, _, kind, _ in self._events):
            return False
        return not any(self.node(name).awaits_sync for name in self.cluster.servers)

    def settle(self) -> None:
        """Run until no message is in flight, for at most ten virtual seconds."""
        if not self.is_quiet:
            self.run(self.now + 10.0, lambda: self.is_quiet)

    # --- actions -------------------------------------------------------------------------

    def execute(self, action: Action) -> str:
        """Execute an action; return an error message, or "" on success."""
        match action:
            case Submit():
                return self._submit(action)
            case NodeAction():
                return next(
                    filter(None, (self._run_node_action(action, name) for name in action.nodes)), ""
                )
            case Partition(groups=groups):
                self.faults.partition(groups)
            case Heal():
                self.faults.heal()
            case Cut(sender=sender, to=to):
                self.faults.cut(sender, to)
            case SlowDisks(seconds=seconds, nodes=nodes):
                if nodes:
                    self.cluster.slow_disks |= dict.fromkeys(nodes, seconds)
                    self.faults.set_disk_delay(seconds, nodes)
                else:
                    self.cluster.slow_disks.clear()
                    self._slow_disks(seconds)
            case GiveUp(client=client):
                self.cluster.call(client, GIVE_UP, self.now)
            case MessageAction():
                return self._run_message_action(action)
        return ""

    def _submit(self, action: Submit) -> str:
        status = self.node(action.client).status
        if status != "up":
            return f"{action.client} is {status}"
        self._prefer_leader(action.client, action.leader)
        self.submit(action.client, action.value)
        return ""

    def _run_node_action(self, action: NodeAction, name: str) -> str:
        node = self.node(name)
        if action.kind in ("suspect", "fill gaps") and node.status == "up":
            if not isinstance(node.role, PaxosLeader):
                return f"{name} is not a leader"
            if action.kind == "suspect" and node.role.state is not LeaderState.FOLLOWING:
                return f"{name} is already primary, or in phase 1"
        step_count, old_status = len(self.steps), node.status
        self._inject_on_node(PlannedFault(self.now, action.kind, (name,), action.amount))
        if len(self.steps) > step_count:
            return ""
        if action.kind == "wipe" and old_status != "crashed":
            return f"without the disk of {name} no quorum, or no leader, would be left"
        return f"{name} is {old_status}"

    def _run_message_action(self, action: MessageAction) -> str:
        pattern = action.pattern
        if action.verb == "redeliver":
            latest = next((e for e in reversed(self._sent) if pattern.matches(e)), None)
            if latest is None:
                return "no such message was ever sent"
            self._publish(latest.to, Duplicated(latest.id, latest.sender, "redeliver"))
            self._dispatch(latest.sender, latest.to, [latest])
            return ""
        if action.verb != "deliver":
            self._message_rules.insert(0, action)
        if action.verb in ("release", "deliver", "drop"):
            matching = [e for e in self._held if pattern.matches(e)]
            self._held = [e for e in self._held if not pattern.matches(e)]
            if action.verb == "deliver" and not matching:
                return "no such message is held"
            for envelope in matching:
                if action.verb == "drop":
                    self._publish(envelope.to, Lost(envelope.id, envelope.sender, "drop"))
                else:
                    self._dispatch(envelope.sender, envelope.to, [envelope])
        return ""

    def _prefer_leader(self, client: str, leader: str) -> None:
        self.node(client).call(Call("ask first", (leader,)), self.now)

    # --- the network ---------------------------------------------------------------------

    def _transmit(self, sender: str, to: str, envelopes: list[Envelope]) -> None:
        passing, duplicated = [], []
        for envelope in envelopes:
            self._sent.append(envelope)
            rule = self._rule_for(envelope)
            match rule.verb if rule else "release":
                case "hold":
                    self._publish(to, Delayed(envelope.id, sender, "hold", 0.0))
                    self._held.append(envelope)
                case "drop":
                    self._publish(to, Lost(envelope.id, sender, "drop"))
                case "delay":
                    seconds = rule.seconds if rule else 0.0
                    self._publish(to, Delayed(envelope.id, sender, "delay", seconds))
                    self._dispatch(sender, to, [envelope], seconds)
                case "duplicate":
                    self._publish(to, Duplicated(envelope.id, sender, "duplicate"))
                    passing.append(envelope)
                    duplicated.append(envelope)
                case _:
                    passing.append(envelope)
        for batch in (passing, duplicated):
            if batch:
                self._dispatch(sender, to, batch)

    def _rule_for(self, envelope: Envelope) -> MessageAction | None:
        """Return the most recent message rule that matches `envelope`, if any."""
        return next((t for t in self._message_rules if t.pattern.matches(envelope)), None)

    def _dispatch(
        self, sender: str, to: str, envelopes: list[Envelope], delay: float = 0.0
    ) -> None:
        blocked = self.faults.fate(sender, to).lost
        if blocked:
            for envelope in envelopes:
                self._publish(to, Lost(envelope.id, sender, blocked))
        else:
            self._schedule(self.now + self._latency + delay, "arrive", (to, envelopes))


def _protocol_config(start: Setup, rules: Rules) -> ProtocolConfig:
    return ProtocolConfig(
        leaders=start.leaders,
        acceptors=start.acceptors,
        clients=start.clients,
        mode=start.mode,
        election=start.election,
        seed=start.seed,
        timing=Timing() if start.timers else NO_TIMERS,
        pipeline=start.pipeline,
        batch=start.batch,
        thrifty=start.thrifty,
        distinguished=start.distinguished,
        snapshot_every=start.snapshot_every,
        phase1=start.phase1,
        phase2=start.phase2,
        rules=rules,
    )
