"""Runs one plan and checks safety and liveness.

Faults are injected during the first period (`storm`), then healed. In the second period (`calm`),
every command must be answered. Safety is checked throughout.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from functools import partial
from typing import Final

from paxos_engine.checks.linearizability import ClientHistory
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.node.inputs import Input
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.roles.clients.client import PaxosClient
from paxos_engine.roles.events import (
    Answered,
    Applied,
    Crashed,
    Entry,
    Header,
    Restarted,
    Submitted,
    Violation,
)
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.simulation.core import Core
from paxos_engine.simulation.coverage import Coverage, CoverageCollector
from paxos_engine.simulation.plan import SimulationPlan
from paxos_engine.simulation.schedule import ScheduleStep
from paxos_engine.simulation.takeovers import Failover, PrimaryWatch
from paxos_engine.simulation.world import Sink, World
from paxos_engine.trace.wording import counted

CLIENT_HISTORY_EVENTS: Final = frozenset({Submitted, Answered, Applied, Crashed, Restarted})
"""All that `ClientHistory` needs of a complete trace whose nodes begin with empty disks.

`Crashed` tells it that the restart which follows brings no state from before the trace.
"""


@dataclass(slots=True)
class RunResult:
    """The result of one simulated run.

    `stuck` describes the work left unfinished at the end, and is empty if the run completed.
    `broke` means that an exception in a role was the cause. `leads` are a variant's departures.
    """

    seed: int
    entries: int
    seconds: float
    violation: Violation | None
    stuck: str
    coverage: Coverage
    steps: list[ScheduleStep] = field(default_factory=list)
    broke: bool = False
    leads: list[Violation] = field(default_factory=list)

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


def run_plan(
    plan: SimulationPlan,
    sinks: Iterable[Sink] = (),
    command: str = "",
    write: Callable[[str, Input], None] | None = None,
) -> RunResult:
    """Simulate a plan to its end, and check safety and liveness.

    Args:
        plan: the plan.
        sinks: callbacks for each trace entry.
        command: the command line for the header.
        write: a callback for each input to a node.
    """
    checker = RunChecker()
    collector = CoverageCollector()
    watch = PrimaryWatch()
    all_sinks = [checker.observe, collector.observe, *sinks]
    if plan.judges_takeovers:
        all_sinks.append(watch.observe)
    world = World(plan, all_sinks, command, collector.before_fault, write)
    if plan.judges_takeovers:
        watch.attach(world)
    unsafe = world.run(plan.storm, lambda: checker.violation is not None)
    stuck = describe_defects(world)
    if plan.judges_takeovers and not (unsafe or stuck):
        verdict = Failover(world, watch, partial(describe_unfinished, world)).judge()
        stuck = describe_defects(world) or verdict
    elif not (unsafe or stuck):
        unfinished = _heal(world)
        end = plan.storm + plan.calm + backward_jump_seconds(plan)

        def over() -> bool:
            return checker.violation is not None or not unfinished()

        world.run(end, over)
        if checker.violation is None:
            stuck = describe_defects(world) or unfinished()
    checker.finish()
    return RunResult(
        plan.seed,
        world.count,
        world.now,
        checker.violation,
        stuck,
        collector.coverage,
        world.steps,
        broke=bool(describe_defects(world)),
        leads=checker.leads,
    )


def _heal(world: World) -> Callable[[], str]:
    """Heal what the plan says; return a function that describes the unfinished work."""
    if world.plan.heals_only_core:
        core = Core(world)
        core.heal()
        return core.describe_unfinished
    world.heal()
    return partial(describe_unfinished, world)


class RunChecker:
    """Checks all safety invariants during a run, and linearizability at its end."""

    def __init__(self) -> None:
        self._checker: SafetyChecker | None = None
        self._clients = ClientHistory()
        self.violation: Violation | None = None

    @property
    def leads(self) -> list[Violation]:
        """A variant's departures from the built-in rules."""
        return self._checker.leads if self._checker else []

    def observe(self, entry: Entry) -> None:
        """Check one trace entry, unless a violation was already found."""
        if self._checker is None:
            assert isinstance(entry.event, Header), "a trace begins with its header"
            self._checker = SafetyChecker.of(entry.event)
            self._clients.has_own_machine = entry.event.has_own_machine
        if self.violation is None:
            if type(entry.event) in CLIENT_HISTORY_EVENTS:
                self._clients.observe(entry)
            self.violation = self._checker.observe(entry)

    def finish(self) -> None:
        """Check the client history for linearizability, at the end of the run."""
        if self.violation is None:
            self.violation = self._clients.check()


def backward_jump_seconds(plan: SimulationPlan) -> float:
    """Return the sum of all backward clock jumps, by which timers may fire late."""
    jumps = [fault.amount for fault in plan.acts if fault.kind == "clock jump"]
    return -sum(amount for amount in jumps if amount < 0)


def describe_defects(world: World) -> str:
    """Describe the nodes whose roles raised an exception; return "" if there are none."""
    if isinstance(world.plan.shape.rules, Variant):  # the place in its file matters, not the node
        return next(iter(world.cluster.defects.values()), "")
    return "; ".join(f"{name} broke: {why}" for name, why in world.cluster.defects.items())


def describe_unfinished(world: World) -> str:
    """Describe why the run is not complete yet; return "" if it is."""
    for name in world.plan.shape.client_names:
        client = world.node(name).role
        assert isinstance(client, PaxosClient)
        if count := client.unanswered_commands:
            verb = "has" if count == 1 else "have"
            return f"{counted(count, 'command')} of {name} {verb} no answer"
    submitted = sum(ask.t <= world.now for ask in world.plan.asks)
    if submitted < len(world.plan.asks):
        return "not everything has been asked yet"
    if joining := world.cluster.overdue_admissions():
        return f"the new disk of {joining[0]} has not been admitted"
    reached = {
        node.role.log.applied_up_to
        for node in (world.node(name) for name in world.plan.shape.leader_names)
        if node.status == "up"
        and isinstance(node.role, PaxosLeader)
        and node.name not in world.cluster.deaf  # it cannot learn; the others must answer
    }
    return "" if len(reached) == 1 else f"the leaders have applied up to {sorted(reached)}"
