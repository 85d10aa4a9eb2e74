"""A simulated cluster that begins at a cut and holds each message until a move decides its fate.

Between two moves, every message in flight is held and the event queue is empty. So a copy of the
world behaves exactly like the original.
"""

import shlex
from collections import deque
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from typing import Final

from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.faults.plan import FaultPlan
from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.roles.assembly.clone import CopyRefused
from paxos_engine.roles.assembly.config import RIGHT, Rules
from paxos_engine.roles.assembly.rule_set import SOME_WRONG_RULE, RuleSet, is_variant_name
from paxos_engine.roles.clients.client import PaxosClient
from paxos_engine.roles.effects import RoleFailure
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.roles.messages import Envelope
from paxos_engine.scenarios.actions import (
    Action,
    MessageAction,
    NetworkProfile,
    NodeAction,
    PassTime,
    Submit,
    SwitchRules,
    nodes_in,
)
from paxos_engine.scenarios.patterns import NODE
from paxos_engine.scenarios.scripted_world import NEVER, ScriptedWorld
from paxos_engine.scenarios.single import (
    INSTANCE,
    SingleInstanceLeader,
    single_instance_rules,
    wanted_value,
)
from paxos_engine.scenarios.wrong_rules import rule_sets
from paxos_engine.simulation.cut import RunCut, VariantRaised
from paxos_engine.simulation.nodes import NodeState, describe_defect
from paxos_engine.simulation.plan import SimulationPlan
from paxos_engine.simulation.variant_errors import VariantError
from paxos_engine.simulation.variant_quorums import quorum_sizes
from paxos_engine.simulation.world import Sink
from paxos_engine.trace.wording import in_terminal

HOUSEKEEPING: Final = frozenset({
    msg.Heartbeat, msg.HeartbeatReply, msg.PreVote, msg.PreVoteReply,
    msg.CatchUpRequest, msg.CatchUpReply, msg.SnapshotRequest, msg.SnapshotChunk,
})  # fmt: skip
"""The messages that are delivered automatically, unless a `hold` names them."""

LATENCY: Final = 0.001
"""Seconds that a message takes during `run-on`."""

MAX_RUN_ON: Final = 10.0
MAX_WAIT: Final = 2.5
"""Virtual seconds after which `run-on` and `wait` give up. A gap is filled after two."""

MAX_INSTANT_DELIVERIES: Final = 10_000
"""Ends an exchange of released messages that would go on for ever while no time passes."""

MAX_USER_PROPOSERS: Final = 3

NEEDS_CODE: Final = "these moves need your own Paxos" + in_terminal(": play them with --code FILE")

_NEWS: Final = frozenset({ev.Prepared, ev.Yielded, ev.FellSilent, ev.Learned, ev.ValueChosen})
"""The events that end a `wait`, besides a message that is not housekeeping."""


def missing_rules(name: str) -> str:
    """Say how to supply the user's code or variant, which a move can only name."""
    if is_variant_name(name):
        advice = in_terminal(f": play them with --rule {shlex.quote(name)}")
        return f"these moves need the variant {name}{advice}"
    return NEEDS_CODE


class LabWorld(ScriptedWorld):
    """The cluster and network of the lab.

    Args:
        cut: the state to begin with. It is copied, unless it is disposable.
        sinks: callbacks for each new trace entry.
        code: the user's own Paxos or variant, if moves may switch to it.
        checked: whether to check safety. A short look ahead saves the copy of the checker.
    """

    author = ev.BY_USER

    def __init__(
        self, cut: RunCut, sinks: Iterable[Sink], code: RuleSet | None, *, checked: bool = True
    ) -> None:
        self._cut = cut
        self._code = code
        self._checked = checked
        self.checker = cut.checker.copy() if checked else SafetyChecker(cut.config.quorums)
        self.news: ev.Entry | None = None  # the event that ended the last `wait`
        self.interrupt: Callable[[], bool] = lambda: False  # ends any run when it returns True
        self._decisions = self.checker.agreement.report_decisions()
        self._automatic: deque[Envelope] = deque()
        self._network: FaultPlan | None = None  # decides fates during `run-on`
        # `_begin` replaces these nodes. A variant's might take the place of others in a global.
        stand_ins = replace(cut.config, rules=RIGHT)
        super().__init__(SimulationPlan(0, stand_ins, latency=(LATENCY, LATENCY)), sinks)

    def _begin(self, command: str, **header: bool) -> None:
        cut = self._cut
        self.plan = replace(self.plan, shape=cut.config)
        self.cluster.shape = cut.config
        self.now = cut.now
        self.count = cut.seq
        self._held = list(cut.in_flight)
        self._sent = list(cut.sent)
        self.faults = FaultPlan.from_dict(cut.faults)
        self.faults.on_change = self._faults_changed
        self._follow_bandwidth()
        self.cluster.written_off = cut.written_off
        self.cluster.disk_delay = self.faults.disk_delay
        self.cluster.slow_disks = {name: self.faults.disk_delay_of(name) for name in cut.nodes}
        self._resume(cut.nodes, cut.config.rules, copies=not cut.is_disposable)

    def _resume(self, states: Mapping[str, NodeState], rules: Rules, *, copies: bool) -> None:
        try:
            self.cluster.resume(states, rules, copies=copies)
        except CopyRefused as error:
            raise VariantRaised(str(error)) from error

    def copy(self, sinks: Iterable[Sink] = (), *, checked: bool = True) -> LabWorld:
        """Return an independent copy that reports to other sinks."""
        other = LabWorld(self.cut(self.checker), sinks, self._code, checked=checked)
        other._cut = self._cut  # or each copy would keep all its ancestors alive
        other._message_rules = self._message_rules.copy()
        return other

    # --- state ---------------------------------------------------------------------------

    @property
    def is_single(self) -> bool:
        """Whether this is the textbook case with one instance."""
        return issubclass(self.cluster.shape.rules.leader, SingleInstanceLeader)

    @property
    def rules(self) -> RuleSet:
        """The rules in force."""
        known = rule_sets(self._code).values()
        classes = self.cluster.shape.rules
        found = (rule_set for rule_set in known if self.classes_of(rule_set) == classes)
        return next(found, SOME_WRONG_RULE._replace(classes=classes))

    @property
    def leaders(self) -> list[PaxosLeader]:
        """The leaders that are up."""
        roles = (node.role for node in self.cluster.nodes.values() if node.status == "up")
        return [role for role in roles if isinstance(role, PaxosLeader)]

    @property
    def unanswered(self) -> int:
        """How many commands of running clients have no answer."""
        roles = (node.role for node in self.cluster.nodes.values() if node.status == "up")
        return sum(role.unanswered_commands for role in roles if isinstance(role, PaxosClient))

    @property
    def has_timers(self) -> bool:
        """Whether the nodes send heartbeats and repeat messages by themselves."""
        return self.cluster.shape.timing.heartbeat_every < NEVER

    def pending(self) -> list[Envelope]:
        """Return the held messages that wait for a move, without those to nodes that are down."""
        return [e for e in self._held if self.node(e.to).status == "up" and self._is_held(e)]

    def held_matching(self, action: MessageAction) -> list[Envelope]:
        """Return the held messages that a move names; only running nodes get deliveries."""
        matching = super().held_matching(action)
        if action.verb == "deliver":
            return [e for e in matching if self.node(e.to).status == "up"]
        return matching

    # --- moves ---------------------------------------------------------------------------

    def execute(self, action: Action) -> str:
        """Execute a move; return an error message, or "" on success."""
        for name in sorted(nodes_in(action)):
            if NODE.fullmatch(name) and name not in self.cluster.nodes:
                return f"there is no node {name!r}"
        if not isinstance(action, MessageAction | SwitchRules):
            self._release_automatic()
        error = self._execute(action)
        if not error and not isinstance(action, SwitchRules):
            self._release_automatic()
        self._clear_queue()
        return error

    def _execute(self, action: Action) -> str:
        match action:
            case PassTime(delivers=True):
                self._run_on(action.seconds)
            case PassTime():
                self._wait(action.seconds)
            case SwitchRules(name):
                return self._switch_rules(name)
            case NetworkProfile(name):
                self.faults.set_profile(name)
            case MessageAction(verb="delay"):
                return "a message waits until it is delivered, so it needs no delay"
            case _:
                return super().execute(action)
        return ""

    def _switch_rules(self, name: str) -> str:
        if (rules := rule_sets(self._code).get(name)) is None:
            return missing_rules(name)
        if self.rules.is_user_code or (rules.is_user_code and self._sent):
            return "your code and the built-in rules cannot take over from each other"
        if rules.is_user_code:
            if not self.is_single or len(self.cluster.shape.leader_names) > MAX_USER_PROPOSERS:
                return f"your code needs the textbook case, with 1 to {MAX_USER_PROPOSERS} leaders"
            shape = self.cluster.shape
            wanted = {name: wanted_value(rank) for rank, name in enumerate(shape.leader_names, 1)}
            self.checker.check_outcomes_only(shape.quorums.phase2, wanted)
        if rules.is_variant:
            try:
                _, votes_needed = quorum_sizes(replace(self.cluster.shape, rules=rules.classes))
            except VariantError as error:
                return str(error)
            self.checker.judge_variant(votes_needed)
        copies = rules.is_variant and not self._cut.is_disposable
        self._resume(self.cluster.states(), self.classes_of(rules), copies=copies)
        return ""

    def classes_of(self, rules: RuleSet) -> Rules:
        """Return the classes that play `rules` in this cluster."""
        return single_instance_rules(rules.classes) if self.is_single else rules.classes

    def _submit(self, action: Submit) -> str:
        if self.is_single:
            return "there is only one instance, and each leader already has its value"
        before = len(self._held)
        error = super()._submit(action)
        requests = self._held[before:]
        self._held = self._held[:before]
        for request in requests:
            (self._held if self._rule_for(request) else self._automatic).append(request)
        return error

    def _run_node_action(self, action: NodeAction, name: str) -> str:
        node = self.node(name)
        leader = node.role
        is_claim = action.kind == "suspect" and node.status == "up"
        if is_claim and isinstance(leader, SingleInstanceLeader) and not leader.is_joining:
            if leader.log.knows(INSTANCE):
                return f"{name} already knows which value is chosen"
            self.cluster.turn(name, [], [leader.claim], self.cluster.clocks[name].local(self.now))
            return ""
        if action.kind != "recover":
            return super()._run_node_action(action, name)
        if node.disk.refusal:
            return f"{name} cannot come back: {node.disk.refusal}"
        try:
            return super()._run_node_action(action, name)
        except Exception as error:
            is_known = isinstance(error, AssertionError | RoleFailure)  # a wrong rule's records
            if not (is_known or self.rules.is_variant):
                raise
            defect = describe_defect(error, self.cluster.shape.rules)
            node.break_down(defect)
            if self.rules.is_variant:
                self.cluster.defects[name] = defect
        return ""

    # --- time ----------------------------------------------------------------------------

    def run(self, until: float, stop: Callable[[], bool] = lambda: False) -> bool:
        """Fire timers up to the time `until`; return whether `stop` returned True."""

        def after_event() -> bool:
            self._deliver_automatic()
            return stop() or self.interrupt()

        for name in self.cluster.nodes:
            self._schedule_wakeup(name)
        stopped = stop() or super().run(until, after_event)
        self._clear_queue()
        return stopped

    def _clear_queue(self) -> None:
        self._held += self._arriving()
        self._events.clear()
        for uplink in self.uplinks.values():
            uplink.clear()
        self._wakes.clear()
        self.steps.clear()

    def _wait(self, seconds: float | None) -> None:
        end = self.now + MAX_WAIT
        self.news = None
        if seconds is None:
            self.run(end, lambda: self.news is not None or self._is_idle_until(end))
        else:
            self.run(self.now + seconds)

    def _run_on(self, seconds: float | None) -> None:
        self._network = FaultPlan.from_dict({**self.faults.to_dict(), "seed": self.count})
        held = self._held
        self._held = []
        for envelope in held:
            if self._is_held(envelope):
                self._held.append(envelope)
            else:
                self._dispatch(envelope.sender, envelope.to, [envelope])
        was_safe = not self.checker.violations
        end = self.now + MAX_RUN_ON

        def is_over() -> bool:
            broke = was_safe and bool(self.checker.violations)
            return broke or self._is_idle_until(end) or self._is_settled()

        if seconds is None:
            self.run(end, is_over)
        else:
            self.run(self.now + seconds)
        self._network = None

    def _is_idle_until(self, end: float) -> bool:
        return all(t > end for t, _ in self._wakes.values()) and self.is_quiet

    def _is_settled(self) -> bool:
        """Return whether every command is answered, no new disk waits, and a primary is idle."""
        if self.unanswered or not self.is_quiet:
            return False
        active = [leader for leader in self.leaders if leader.state is not LeaderState.FOLLOWING]
        if not self.has_timers:
            return True
        if any(node.status == "up" and node.is_joining for node in self.cluster.nodes.values()):
            return False
        work = ("retransmission", "promises", "gap")
        newest = max(active, key=lambda leader: leader.number, default=None)
        return newest is not None and all(newest.timers[name] is None for name in work)

    # --- the network ---------------------------------------------------------------------

    def _is_held(self, envelope: Envelope) -> bool:
        rule = self._rule_for(envelope) if self._message_rules else None
        if rule is not None and rule.verb in ("hold", "release"):
            return rule.verb == "hold"
        return self._network is None and type(envelope.message) not in HOUSEKEEPING

    def _send(self, sender: str, to: str, envelopes: list[Envelope]) -> None:
        blocked = self.faults.blocked(sender, to)
        passing: list[Envelope] = []
        for envelope in envelopes:
            (self._held if self._is_held(envelope) and not blocked else passing).append(envelope)
        if passing:
            self._dispatch(sender, to, passing)

    def _dispatch(
        self, sender: str, to: str, envelopes: list[Envelope], delay: float = 0.0
    ) -> None:
        if self._network is None:
            self._automatic.extend(envelopes)
        else:
            super()._dispatch(sender, to, envelopes)

    def _cross(self, sender: str, to: str, envelopes: list[Envelope], delay: float) -> None:
        assert self._network is not None, "messages travel only during `run-on`"
        self._carry(self._network.fate(sender, to), sender, to, envelopes)

    def _arrive(self, to: str, envelopes: list[Envelope]) -> None:
        if self.node(to).status == "paused":
            self._held += envelopes
        else:
            super()._arrive(to, envelopes)

    def _release_automatic(self) -> None:
        """Deliver held `HOUSEKEEPING` messages: from before the lab, or to a resumed node."""
        held = self._held
        self._held = []
        for envelope in held:
            (self._held if self._is_held(envelope) else self._automatic).append(envelope)
        self._deliver_automatic()
        self._clear_queue()

    def _deliver_automatic(self) -> None:
        for _ in range(len(self._automatic) + MAX_INSTANT_DELIVERIES):
            if not self._automatic or self.interrupt():
                break
            envelope = self._automatic.popleft()
            if reason := self.faults.blocked(envelope.sender, envelope.to):
                self._publish(envelope.to, ev.Lost(envelope.id, envelope.sender, reason))
            else:
                self._arrive(envelope.to, [envelope])
        self._held += self._automatic
        self._automatic.clear()

    # --- the trace -----------------------------------------------------------------------

    def _publish(self, node: str, *events: ev.Event) -> None:
        for event in events:
            self.count += 1
            entry = ev.Entry(self.count, self.now, node, self._with_reason(node, event))
            if self._checked:
                self.checker.observe(entry)
            if self.news is None and _is_news(event):
                self.news = entry
            self._emit(entry)
        # The checker has counted the votes from before the cut, so it tells what is chosen.
        if self._decisions:
            decisions = self._decisions.copy()
            self._decisions.clear()
            self._publish(node, *decisions)


def _is_news(event: ev.Event) -> bool:
    if isinstance(event, ev.Sent):
        return type(event.body) not in HOUSEKEEPING
    return type(event) in _NEWS
