"""Shrinks a run with a liveness failure to fewer nodes, faults and commands.

An unanswered command has no violating step, and depends on timing and randomness. So the plan is
shrunk instead of the schedule, and each candidate is run in full (Zeller and Hildebrandt, 2002).
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Any, Final, NamedTuple

from paxos_engine.faults.profiles import PERFECT
from paxos_engine.roles.assembly.variant import is_too_small
from paxos_engine.simulation.plan import SimulationPlan
from paxos_engine.simulation.trial import run_plan

MAX_RUNS: Final = 100
"""Maximum number of candidate plans to run; a stuck one takes up to a second."""


class Stuck(NamedTuple):
    """A shrunk plan whose run is safe but does not complete.

    Args:
        plan: the plan.
        stuck: a one-line description of the unfinished work.
        broke: whether an exception in a role ended the run early.
    """

    plan: SimulationPlan
    stuck: str
    broke: bool = False

    @property
    def size(self) -> str:
        """A short description of the plan's size."""
        return self.plan.size


def shrink_stuck(plan: SimulationPlan, max_runs: int = MAX_RUNS) -> Stuck | None:
    """Return the smallest plan found that also gets stuck, or None if `plan` does not.

    Args:
        plan: a plan whose run is safe, but does not complete after healing.
        max_runs: the maximum number of plans to run.
    """
    shrinker = _PlanShrinker(plan, max_runs)
    if not shrinker.try_plan(plan):
        return None
    before: SimulationPlan | None = None
    while before != shrinker.best.plan:
        before = shrinker.best.plan
        shrinker.fewer_nodes()
        shrinker.try_plan(replace(shrinker.best.plan, faults=PERFECT))
        shrinker.try_plan(
            replace(shrinker.best.plan, shape=replace(shrinker.best.plan.shape, batch=1))
        )
        shrinker.remove_chunks("asks")
        shrinker.remove_chunks("acts")
    return shrinker.best


class _PlanShrinker:
    def __init__(self, plan: SimulationPlan, max_runs: int) -> None:
        self.best = Stuck(plan, "")
        self._runs_left = max_runs
        self._tried: set[int] = set()

    def try_plan(self, plan: SimulationPlan) -> bool:
        """Run `plan` and adopt it if it gets stuck; return whether it was adopted."""
        if self._runs_left <= 0 or hash(plan) in self._tried or is_too_small(plan.shape):
            return False
        self._runs_left -= 1
        self._tried.add(hash(plan))
        outcome = run_plan(plan)
        if outcome.violation is not None or not outcome.stuck:
            return False
        if outcome.broke != self.best.broke and self.best.stuck:
            return False  # a different kind of failure
        self.best = Stuck(plan, outcome.stuck, outcome.broke)
        return True

    def fewer_nodes(self) -> None:
        """Minimise the number of leaders, then of acceptors, then of clients."""
        for kind in ("leaders", "acceptors", "clients"):
            current = getattr(self.best.plan.shape, kind)
            for count in range(1, current):
                if self.try_plan(_with_nodes(self.best.plan, {kind: count})):
                    break

    def remove_chunks(self, field: str) -> None:
        """Remove ever smaller chunks from the plan's `field`: "acts" or "asks"."""
        length = len(getattr(self.best.plan, field))
        while length:
            position = 0
            while position < len(items := getattr(self.best.plan, field)):
                rest = (*items[:position], *items[position + length :])
                if not self._try(field, rest):
                    position += length
            length //= 2

    def _try(self, field: str, rest: Sequence[Any]) -> bool:
        changes: dict[str, Any] = {field: rest}
        return self.try_plan(replace(self.best.plan, **changes))


def _with_nodes(plan: SimulationPlan, counts: dict[str, int]) -> SimulationPlan:
    """Resize the cluster; drop faults of removed nodes, and move their commands to C1."""
    changes: dict[str, Any] = dict(counts)
    acceptors = changes.pop("acceptors", plan.shape.acceptors)
    config = replace(plan.shape.with_acceptors(acceptors), **changes)
    names = {*config.leader_names, *config.acceptor_names, *config.client_names}
    acts = []
    for fault in plan.acts:
        nodes = tuple(name for name in fault.nodes if name in names)
        applies = len(nodes) == len(fault.nodes) or (fault.kind == "partition" and nodes)
        if applies:
            acts.append(fault._replace(nodes=nodes))
    first = config.client_names[0]
    asks = [ask if ask.client in names else ask._replace(client=first) for ask in plan.asks]
    return replace(plan, shape=config, acts=tuple(acts), asks=tuple(asks))
