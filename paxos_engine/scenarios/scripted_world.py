"""A simulated cluster in which a script can hold, drop, duplicate and redeliver messages."""

from collections import Counter
from collections.abc import Callable, Iterable
from typing import Final

from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.node.inputs import GIVE_UP, OPEN_SESSION, Call, Input
from paxos_engine.roles.assembly.config import ProtocolConfig, Rules
from paxos_engine.roles.events import (
    BY_CLOCK,
    BY_SCRIPT,
    BY_SETUP,
    Delayed,
    Duplicated,
    Event,
    Lost,
    Suspected,
)
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import LeaderState, Timing
from paxos_engine.roles.messages import Envelope
from paxos_engine.roles.revisions.selection import LEGACY_SCENARIO_REVISION
from paxos_engine.scenarios.actions import (
    Action,
    Cut,
    GiveUp,
    Heal,
    LimitBandwidth,
    MessageAction,
    NodeAction,
    Partition,
    SlowDisks,
    Submit,
)
from paxos_engine.scenarios.model import Setup
from paxos_engine.simulation.cut import RunCut
from paxos_engine.simulation.plan import PlannedFault, SimulationPlan
from paxos_engine.simulation.world import Sink, World

NEVER: Final = 1e9
"""A timeout, in seconds, that is long enough to disable a timer."""

MAX_COPIES: Final = 10_000
"""Extra copies of messages that may be held. Each `double` can make twice as many."""

MAX_SETUP_INSTANCES: Final = 100
"""The set-up needs one for each client. A variant that never opens a session goes on for ever."""

NO_TIMERS: Final = Timing(NEVER, NEVER, NEVER, NEVER, NEVER, NEVER)


class ScriptedWorld(World):
    """The simulated cluster and network of one scenario.

    Args:
        plan: the configuration and the latency; see `plan_of`.
        sinks: callbacks for each trace entry, in order.
        command: the command line that reproduces the run, for the header.
        write: a callback for each input to a node.
    """

    author = BY_SCRIPT
    """The reason that the event of an ordered claim gives."""

    def __init__(
        self,
        plan: SimulationPlan,
        sinks: Iterable[Sink],
        command: str = "",
        write: Callable[[str, Input], None] | None = None,
        has_wrong_rule: bool = False,
    ) -> None:
        self._latency = plan.latency[0]
        self._message_rules: list[MessageAction] = []  # the newest first
        self._held: list[Envelope] = []
        self._sent: list[Envelope] = []
        self._orders: dict[str, str] = {}  # the leader that is being told to claim -> the reason
        super().__init__(
            plan, sinks, command, write=write, is_scripted=True, has_wrong_rule=has_wrong_rule
        )
        self.cluster.wipes_crashed_nodes = True

    def set_up(self, start: Setup) -> str:
        """Elect the primary and open all client sessions; return an error message, or ""."""
        self.begin_at_round(start.first_round)
        if start.primary:
            self._inject_action(NodeAction("suspect", (start.primary,)), start.primary, BY_SETUP)
            self.settle()
            for name in self.plan.shape.client_names:
                self._prefer_leader(name, start.primary)
                self.cluster.call(name, OPEN_SESSION, self.now)
                self._schedule_wakeup(name)
            self.settle(unless=lambda: self._is_runaway(start.primary))
            if self._is_runaway(start.primary):
                return f"{start.primary} keeps choosing values before anything is submitted"
            leader = self.node(start.primary).role
            if not isinstance(leader, PaxosLeader) or leader.state is not LeaderState.PRIMARY:
                return f"{start.primary} never came to lead"
        for pattern in start.hold:
            self._message_rules.insert(0, MessageAction("hold", pattern))
        return ""

    def _is_runaway(self, name: str) -> bool:
        leader = self.node(name).role
        return isinstance(leader, PaxosLeader) and leader.log.applied_up_to > MAX_SETUP_INSTANCES

    def begin_at_round(self, first_round: int) -> None:
        """Let every leader skip the rounds before `first_round`."""
        if first_round > 1:
            for name in self.plan.shape.leader_names:
                self.node(name).call(Call("skip rounds", (first_round - 1,)), self.now)

    @property
    def is_quiet(self) -> bool:
        """Whether no message is in flight or waiting for an fsync."""
        if any(kind == "arrive" for _, _, kind, _ in self._events):
            return False
        if any(uplink.next_departure is not None for uplink in self.uplinks.values()):
            return False
        return not any(self.node(name).awaits_sync for name in self.cluster.servers)

    def settle(self, unless: Callable[[], bool] = lambda: False) -> None:
        """Run until no message is in flight or `unless` holds, for at most ten virtual seconds."""
        if not self.is_quiet:
            self.run(self.now + 10.0, lambda: self.is_quiet or unless())

    def cut(self, checker: SafetyChecker) -> RunCut:
        """Return the cluster's state, uncopied: it is valid only until the next step."""
        paused = [envelope for inbox in self._paused_inboxes.values() for envelope in inbox]
        return RunCut(
            self.cluster.shape,
            self.count,
            self.now,
            self.cluster.states(),
            [*self._held, *paused, *self._arriving()],
            self.faults.to_dict(),
            self.cluster.written_off,
            checker,
            self._sent,
        )

    def _arriving(self) -> list[Envelope]:
        arrivals = sorted(event for event in self._events if event[2] == "arrive")
        datagrams = [envelopes for *_, (_, envelopes) in arrivals]
        for uplink in self.uplinks.values():
            datagrams += [datagram.envelopes for datagram in uplink.queued]
        return [envelope for envelopes in datagrams for envelope in envelopes]

    def publish(self, node: str, event: Event) -> None:
        """Add an event to the trace that no role has emitted."""
        self._publish(node, event)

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
            case LimitBandwidth(bytes_per_second, max_queued):
                self.faults.set_bandwidth(bytes_per_second, max_queued)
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
        if action.kind == "write off":
            return self._write_off(name)
        if action.kind == "new disk" and name not in self.cluster.servers:
            return f"{name} is a client, and has no disk"
        if action.kind in ("suspect", "fill gaps", "snapshot") and node.status == "up":
            if not isinstance(node.role, PaxosLeader):
                return f"{name} is not a leader"
            if action.kind == "suspect" and node.role.is_joining:
                return f"{name} cannot claim until its new disk is admitted"
            if action.kind == "suspect" and node.role.state is not LeaderState.FOLLOWING:
                return f"{name} is already primary, or in phase 1"
        step_count = len(self.steps)
        old_status = node.status
        self._inject_action(action, name, self.author)
        if len(self.steps) > step_count:
            if name in self.cluster.written_off and node.status == "up":
                others = (leader for leader in self.cluster.written_off if leader != name)
                self.cluster.set_written_off(others, f"{name} is back")
            return ""
        could_wipe = action.kind == "wipe" and not node.needs_disk
        could_roll_back = action.kind == "old copy" and old_status != "crashed"
        if (could_wipe or could_roll_back) and old_status != "broken":
            return f"without the disk of {name} no quorum, or no leader, would be left"
        if action.kind == "new disk" and old_status != "broken":
            return f"{name} is not wiped, so it needs no new disk"
        return f"{name} is {old_status}"

    def _inject_action(self, action: NodeAction, name: str, author: str) -> None:
        self._orders = {name: author} if action.kind == "suspect" else {}
        self._inject_on_node(PlannedFault(self.now, action.kind, (name,), action.amount))
        self._orders = {}

    def _publish(self, node: str, *events: Event) -> None:
        super()._publish(node, *(self._with_reason(node, event) for event in events))

    def _with_reason(self, node: str, event: Event) -> Event:
        """Name the action behind a claim. The role cannot tell it from a timeout."""
        if type(event) is not Suspected:
            return event
        if node in self._orders:
            return Suspected(event.number, self._orders[node])
        is_by_clock = self._do_clocks_explain_claim(node, event.number.leader)
        return Suspected(event.number, BY_CLOCK) if is_by_clock else event

    def _do_clocks_explain_claim(self, leader: str, primary: str) -> bool:
        """Return whether the primary is in reach, and the clocks make its heartbeats seem late."""
        if primary not in self.cluster.nodes or self.node(primary).status != "up":
            return False
        rates = (1.0, self.cluster.clocks[leader].rate, self.cluster.clocks[primary].rate)
        timing = self.cluster.shape.timing
        is_late = max(rates) / min(rates) > timing.election_timeout / timing.heartbeat_every
        return is_late and not self.faults.is_partitioned

    def _write_off(self, name: str) -> str:
        leaders = self.plan.shape.leader_names
        written_off = self.cluster.written_off
        if name not in leaders:
            return f"{name} is not a leader"
        if name in written_off:
            return f"{name} is already written off"
        if self.node(name).status == "up":
            return f"{name} is up, so it need not be written off"
        if len(written_off) + 1 == len(leaders):
            return f"{name} is the last leader that may have the history"
        self.cluster.set_written_off((*written_off, name), f"{name} was written off")
        return ""

    def held_matching(self, action: MessageAction) -> list[Envelope]:
        """Return the held messages that an action names. Each id stands for one copy, in order."""
        matching = [envelope for envelope in self._held if action.pattern.matches(envelope)]
        if not action.pattern.ids:
            return matching
        copies: dict[str, list[Envelope]] = {}
        for envelope in matching:
            copies.setdefault(envelope.id, []).append(envelope)
        return [
            copies[message_id].pop() for message_id in action.pattern.ids if copies.get(message_id)
        ]

    def _run_message_action(self, action: MessageAction) -> str:
        pattern = action.pattern
        if action.verb == "redeliver":
            latest = next((e for e in reversed(self._sent) if pattern.matches(e)), None)
            if latest is None:
                return "no such message was ever sent"
            self._publish(latest.to, Duplicated(latest.id, latest.sender, "redeliver"))
            self._dispatch(latest.sender, latest.to, [latest])
            return ""
        is_once = action.verb in ("deliver", "lose", "double")
        if not is_once:
            self._message_rules.insert(0, action)
        matching = (
            self.held_matching(action) if is_once or action.verb in ("release", "drop") else []
        )
        if is_once and len(matching) < max(1, len(pattern.ids)):
            return "no such message is held"
        if action.verb == "double":
            return self._double(matching)
        self._unhold(matching)
        for envelope in matching:
            if action.verb in ("drop", "lose"):
                self._publish(envelope.to, Lost(envelope.id, envelope.sender, "drop"))
            else:
                self._dispatch(envelope.sender, envelope.to, [envelope])
        return ""

    def _double(self, envelopes: list[Envelope]) -> str:
        copies = len(self._held) - len({envelope.id for envelope in self._held}) + len(envelopes)
        if copies > MAX_COPIES:
            return f"{copies:,} copies of messages would be held; the limit is {MAX_COPIES:,}"
        extra = Counter(envelope.id for envelope in envelopes)
        self._held = [
            duplicate for held in self._held for duplicate in [held] * (1 + extra.pop(held.id, 0))
        ]
        for envelope in envelopes:
            self._publish(envelope.to, Duplicated(envelope.id, envelope.sender, "duplicate"))
        return ""

    def _unhold(self, envelopes: list[Envelope]) -> None:
        """Remove the first held copy for each of `envelopes`."""
        wanted = Counter(envelope.id for envelope in envelopes)
        held = self._held
        self._held = []
        for envelope in held:
            if wanted[envelope.id]:
                wanted[envelope.id] -= 1
            else:
                self._held.append(envelope)

    def _prefer_leader(self, client: str, leader: str) -> None:
        self.node(client).call(Call("ask first", (leader,)), self.now)

    # --- the network ---------------------------------------------------------------------

    def _transmit(self, sender: str, to: str, envelopes: list[Envelope]) -> None:
        passing = []
        duplicated = []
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
                self._send(sender, to, batch)

    def _send(self, sender: str, to: str, envelopes: list[Envelope]) -> None:
        """Send the new messages that no message rule has held or dropped."""
        self._dispatch(sender, to, envelopes)

    def _rule_for(self, envelope: Envelope) -> MessageAction | None:
        """Return the most recent message rule that matches `envelope`, if any."""
        return next((t for t in self._message_rules if t.pattern.matches(envelope)), None)

    def _cross(self, sender: str, to: str, envelopes: list[Envelope], delay: float) -> None:
        blocked = self.faults.fate(sender, to).lost
        if blocked:
            for envelope in envelopes:
                self._publish(to, Lost(envelope.id, sender, blocked))
        else:
            self._schedule(self.now + self._latency + delay, "arrive", (to, envelopes))


def plan_of(start: Setup, rules: Rules) -> SimulationPlan:
    """Return the plan for the cluster that `start` describes."""
    config = ProtocolConfig(
        revision=start.revision or LEGACY_SCENARIO_REVISION,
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
        in_order=start.in_order,
        snapshot_every=start.snapshot_every,
        page_bytes=start.page_bytes,
        phase1=start.phase1,
        phase2=start.phase2,
        rules=rules,
    )
    return SimulationPlan(start.seed, config, latency=(start.latency, start.latency))
