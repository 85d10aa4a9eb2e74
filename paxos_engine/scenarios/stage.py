"""A simulated cluster in which a script can hold, drop, duplicate and redeliver messages."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Final

from paxos_engine.inputs import GIVE_UP, OPEN_SESSION, Call, Input
from paxos_engine.roles.assembly import Rules, Shape
from paxos_engine.roles.election import Standing, Timing
from paxos_engine.roles.events import Delayed, Duplicated, Lost
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.messages import Envelope
from paxos_engine.scenarios.form import Start
from paxos_engine.scenarios.verbs import (
    Action,
    Befall,
    Cut,
    GiveUp,
    Heal,
    Partition,
    SlowDisks,
    Submit,
    Treat,
)
from paxos_engine.simulation.plan import Act, Plan
from paxos_engine.simulation.world import Sink, World

NEVER: Final = 1e9
"""A timeout, in seconds, that is long enough to disable a timer."""

NO_TIMERS: Final = Timing(NEVER, NEVER, NEVER, NEVER, NEVER, NEVER)


class Stage(World):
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
        start: Start,
        rules: Rules,
        sinks: Iterable[Sink],
        command: str = "",
        write: Callable[[str, Input], None] | None = None,
    ) -> None:
        self._latency = start.latency
        self._treatments: list[Treat] = []  # the newest first
        self._held: list[Envelope] = []
        self._carried: list[Envelope] = []
        super().__init__(Plan(start.seed, _shape(start, rules)), sinks, command, write=write)

    def begin(self, start: Start) -> str:
        """Elect the primary and open all client sessions; return an error message, or ""."""
        if start.primary:
            self.do(Befall("suspect", (start.primary,)))
            self.settle()
            for name in self.plan.shape.client_names:
                self._ask_first(name, start.primary)
                self.cast.call(name, OPEN_SESSION, self.now)
                self._look_ahead(name)
            self.settle()
            leader = self.node(start.primary).role
            if not isinstance(leader, PaxosLeader) or leader.standing is not Standing.PRIMARY:
                return f"{start.primary} never came to lead"
        for pattern in start.hold:
            self._treatments.insert(0, Treat("hold", pattern))
        return ""

    @property
    def is_quiet(self) -> bool:
        """Whether no message is in flight or waiting for an fsync."""
        if any(kind == "arrive" for _, _, kind, _ in self._events):
            return False
        return not any(self.node(name).holds_back for name in self.cast.servers)

    def settle(self) -> None:
        """Run until no message is in flight, for at most ten virtual seconds."""
        if not self.is_quiet:
            self.run(self.now + 10.0, lambda: self.is_quiet)

    # --- actions -------------------------------------------------------------------------

    def do(self, action: Action) -> str:
        """Execute an action; return an error message, or "" on success."""
        match action:
            case Submit():
                return self._submit(action)
            case Befall():
                return next(filter(None, (self._let(action, name) for name in action.nodes)), "")
            case Partition(groups=groups):
                self.faults.partition(groups)
            case Heal():
                self.faults.heal()
            case Cut(sender=sender, to=to):
                self.faults.cut(sender, to)
            case SlowDisks(seconds=seconds, nodes=nodes):
                if nodes:
                    self.cast.slow_disks |= dict.fromkeys(nodes, seconds)
                    self.faults.set_disk_delay(seconds, nodes)
                else:
                    self.cast.slow_disks.clear()
                    self._slow_disks(seconds)
            case GiveUp(client=client):
                self.cast.call(client, GIVE_UP, self.now)
            case Treat():
                return self._treat(action)
        return ""

    def _submit(self, action: Submit) -> str:
        standing = self.node(action.client).standing
        if standing != "up":
            return f"{action.client} is {standing}"
        self._ask_first(action.client, action.leader)
        self.ask(action.client, action.value)
        return ""

    def _let(self, action: Befall, name: str) -> str:
        node = self.node(name)
        if action.kind in ("suspect", "fill gaps") and node.standing == "up":
            if not isinstance(node.role, PaxosLeader):
                return f"{name} is not a leader"
            if action.kind == "suspect" and node.role.standing is not Standing.FOLLOWING:
                return f"{name} is already primary, or in phase 1"
        taken, was = len(self.steps), node.standing
        self._befall(Act(self.now, action.kind, (name,), action.amount))
        if len(self.steps) > taken:
            return ""
        if action.kind == "wipe" and was != "crashed":
            return f"without the disk of {name} no quorum, or no leader, would be left"
        return f"{name} is {was}"

    def _treat(self, action: Treat) -> str:
        which = action.which
        if action.how == "redeliver":
            again = next((e for e in reversed(self._carried) if which.matches(e)), None)
            if again is None:
                return "no such message was ever sent"
            self._publish(again.to, Duplicated(again.id, again.sender, "redeliver"))
            self._dispatch(again.sender, again.to, [again])
            return ""
        if action.how != "deliver":
            self._treatments.insert(0, action)
        if action.how in ("release", "deliver", "drop"):
            concerned = [e for e in self._held if which.matches(e)]
            self._held = [e for e in self._held if not which.matches(e)]
            if action.how == "deliver" and not concerned:
                return "no such message is held"
            for envelope in concerned:
                if action.how == "drop":
                    self._publish(envelope.to, Lost(envelope.id, envelope.sender, "drop"))
                else:
                    self._dispatch(envelope.sender, envelope.to, [envelope])
        return ""

    def _ask_first(self, client: str, leader: str) -> None:
        self.node(client).call(Call("ask first", (leader,)), self.now)

    # --- the network ---------------------------------------------------------------------

    def _carry(self, sender: str, to: str, envelopes: list[Envelope]) -> None:
        passing, doubled = [], []
        for envelope in envelopes:
            self._carried.append(envelope)
            treatment = self._treatment(envelope)
            match treatment.how if treatment else "release":
                case "hold":
                    self._publish(to, Delayed(envelope.id, sender, "hold", 0.0))
                    self._held.append(envelope)
                case "drop":
                    self._publish(to, Lost(envelope.id, sender, "drop"))
                case "delay":
                    seconds = treatment.seconds if treatment else 0.0
                    self._publish(to, Delayed(envelope.id, sender, "delay", seconds))
                    self._dispatch(sender, to, [envelope], seconds)
                case "duplicate":
                    self._publish(to, Duplicated(envelope.id, sender, "duplicate"))
                    passing.append(envelope)
                    doubled.append(envelope)
                case _:
                    passing.append(envelope)
        for together in (passing, doubled):
            if together:
                self._dispatch(sender, to, together)

    def _treatment(self, envelope: Envelope) -> Treat | None:
        """Return the most recent message rule that matches `envelope`, if any."""
        return next((t for t in self._treatments if t.which.matches(envelope)), None)

    def _dispatch(
        self, sender: str, to: str, envelopes: list[Envelope], delay: float = 0.0
    ) -> None:
        blocked = self.faults.fate(sender, to).lost
        if blocked:
            for envelope in envelopes:
                self._publish(to, Lost(envelope.id, sender, blocked))
        else:
            self._at(self.now + self._latency + delay, "arrive", (to, envelopes))


def _shape(start: Start, rules: Rules) -> Shape:
    return Shape(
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
