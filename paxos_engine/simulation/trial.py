"""Runs one plan and checks safety and liveness.

Faults are injected during the first period (`storm`), then healed. In the second period (`calm`),
every command must be answered. Safety is checked throughout.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field

from paxos_engine.checks.linear import ClientHistory
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.inputs import Input
from paxos_engine.roles.client import PaxosClient
from paxos_engine.roles.events import Entry, Header, Violation
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.simulation.coverage import Coverage, Lookout
from paxos_engine.simulation.plan import Plan
from paxos_engine.simulation.schedule import Step
from paxos_engine.simulation.world import Sink, World


@dataclass(slots=True)
class Outcome:
    """The result of one simulated run.

    `stuck` describes the work left unfinished at the end, and is empty if the run completed.
    `broke` means that an exception in a role was the cause.
    """

    seed: int
    entries: int
    seconds: float
    violation: Violation | None
    stuck: str
    coverage: Coverage
    steps: list[Step] = field(default_factory=list)
    broke: bool = False

    @property
    def good(self) -> bool:
        """Whether the run was safe and completed."""
        return self.violation is None and not self.stuck

    @property
    def verdict(self) -> str:
        """A one-line description of the failure, or "good"."""
        if self.violation is not None:
            return f"{self.violation.rule}: {self.violation.text}"
        return self.stuck or "good"


def play(
    plan: Plan,
    sinks: Iterable[Sink] = (),
    command: str = "",
    write: Callable[[str, Input], None] | None = None,
) -> Outcome:
    """Simulate a plan to its end, and check safety and liveness.

    Args:
        plan: the plan.
        sinks: callbacks for each trace entry.
        command: the command line for the header.
        write: a callback for each input to a node.
    """
    referee = Referee()
    lookout = Lookout()
    watching = (referee.observe, lookout.observe, *sinks)
    world = World(plan, watching, command, lookout.meet, write)
    unsafe = world.run(plan.storm, lambda: referee.violation is not None)
    stuck = defect(world)
    if not (unsafe or stuck):
        world.heal()
        end = plan.storm + plan.calm + set_back(plan)

        def over() -> bool:
            return referee.violation is not None or not unfinished(world)

        world.run(end, over)
        if referee.violation is None:
            stuck = defect(world) or unfinished(world)
    referee.conclude()
    return Outcome(
        plan.seed,
        world.count,
        world.now,
        referee.violation,
        stuck,
        lookout.coverage,
        world.steps,
        broke=bool(defect(world)),
    )


class Referee:
    """Checks all safety invariants during a run, and linearizability at its end."""

    def __init__(self) -> None:
        self._checker: SafetyChecker | None = None
        self._clients = ClientHistory()
        self.violation: Violation | None = None

    def observe(self, entry: Entry) -> None:
        """Check one trace entry, unless a violation was already found."""
        if self._checker is None:
            assert isinstance(entry.event, Header), "a trace begins with its header"
            self._checker = SafetyChecker.of(entry.event)
        if self.violation is None:
            self._clients.observe(entry)
            self.violation = self._checker.observe(entry)

    def conclude(self) -> None:
        """Check the client history for linearizability, at the end of the run."""
        if self.violation is None:
            self.violation = self._clients.judge()


def set_back(plan: Plan) -> float:
    """Return the sum of all backward clock jumps, by which timers may fire late."""
    jumps = [act.amount for act in plan.acts if act.kind == "clock jump"]
    return -sum(amount for amount in jumps if amount < 0)


def defect(world: World) -> str:
    """Describe the nodes whose roles raised an exception; return "" if there are none."""
    return "; ".join(f"{name} broke: {why}" for name, why in world.cast.defects.items())


def unfinished(world: World) -> str:
    """Describe why the run is not complete yet; return "" if it is."""
    for name in world.plan.shape.client_names:
        client = world.node(name).role
        assert isinstance(client, PaxosClient)
        if client.unanswered:
            return f"{client.unanswered} commands of {name} have no answer"
    asked = sum(ask.t <= world.now for ask in world.plan.asks)
    if asked < len(world.plan.asks):
        return "not everything has been asked yet"
    reached = {
        node.role.log.applied_up_to
        for node in (world.node(name) for name in world.plan.shape.leader_names)
        if node.standing == "up"
        and isinstance(node.role, PaxosLeader)
        and node.name not in world.cast.deaf  # it cannot learn; the others must answer
    }
    return "" if len(reached) == 1 else f"the leaders have applied up to {sorted(reached)}"
