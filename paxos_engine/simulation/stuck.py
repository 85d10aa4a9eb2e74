"""Shrinks a run with a liveness failure to fewer nodes, faults and commands.

An unanswered command has no violating step, and depends on timing and randomness. So the plan is
shrunk instead of the schedule, and each candidate is run in full (Zeller and Hildebrandt, 2002).
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any, Final, NamedTuple

from paxos_engine.faults.profiles import PERFECT
from paxos_engine.simulation.plan import Plan
from paxos_engine.simulation.trial import play

PLAYS_AT_MOST: Final = 100
"""Maximum number of candidate plans to run; a stuck one takes up to a second."""


class Stuck(NamedTuple):
    """A shrunk plan whose run is safe but does not complete.

    Args:
        plan: the plan.
        stuck: a one-line description of the unfinished work.
        broke: whether an exception in a role ended the run early.
    """

    plan: Plan
    stuck: str
    broke: bool = False

    @property
    def size(self) -> str:
        """A short description of the plan's size."""
        return self.plan.size


def shrink_stuck(plan: Plan, plays: int = PLAYS_AT_MOST) -> Stuck | None:
    """Return the smallest plan found that also gets stuck, or None if `plan` does not.

    Args:
        plan: a plan whose run is safe, but does not complete after healing.
        max_runs: the maximum number of plans to run.
    """
    search = _Search(plan, plays)
    if not search.try_plan(plan):
        return None
    before: Plan | None = None
    while before != search.best.plan:
        before = search.best.plan
        search.fewer_nodes()
        search.try_plan(replace(search.best.plan, faults=PERFECT))
        search.try_plan(replace(search.best.plan, shape=replace(search.best.plan.shape, batch=1)))
        search.fewer("asks")
        search.fewer("acts")
    return search.best


class _Search:
    def __init__(self, plan: Plan, plays: int) -> None:
        self.best = Stuck(plan, "")
        self._left = plays
        self._tried: set[int] = set()

    def try_plan(self, plan: Plan) -> bool:
        """Run `plan` and adopt it if it gets stuck; return whether it was adopted."""
        if self._left <= 0 or hash(plan) in self._tried:
            return False
        self._left -= 1
        self._tried.add(hash(plan))
        outcome = play(plan)
        if outcome.violation is not None or not outcome.stuck:
            return False
        if outcome.broke != self.best.broke and self.best.stuck:
            return False  # a different kind of failure
        self.best = Stuck(plan, outcome.stuck, outcome.broke)
        return True

    def fewer_nodes(self) -> None:
        """Minimise the number of leaders, then of acceptors, then of clients."""
        for kind in ("leaders", "acceptors", "clients"):
            most = getattr(self.best.plan.shape, kind)
            for count in range(1, most):
                if self.try_plan(_with_nodes(self.best.plan, {kind: count})):
                    break

    def fewer(self, what: str) -> None:
        """Remove ever smaller chunks from the plan's `field`: "acts" or "asks"."""
        length = len(getattr(self.best.plan, what))
        while length:
            position = 0
            while position < len(items := getattr(self.best.plan, what)):
                rest = (*items[:position], *items[position + length :])
                if not self._try(what, rest):
                    position += length
            length //= 2

    def _try(self, what: str, rest: Sequence[Any]) -> bool:
        changes: dict[str, Any] = {what: rest}
        return self.try_plan(replace(self.best.plan, **changes))


def _with_nodes(plan: Plan, counts: dict[str, int]) -> Plan:
    """Resize the cluster; drop faults of removed nodes, and move their commands to C1."""
    changes: dict[str, Any] = dict(counts)
    shape = replace(plan.shape, **changes)
    names = {*shape.leader_names, *shape.acceptor_names, *shape.client_names}
    acts = []
    for act in plan.acts:
        nodes = tuple(name for name in act.nodes if name in names)
        whole = len(nodes) == len(act.nodes) or (act.kind == "partition" and nodes)
        if whole:
            acts.append(act._replace(nodes=nodes))
    first = shape.client_names[0]
    asks = [ask if ask.client in names else ask._replace(client=first) for ask in plan.asks]
    return replace(plan, shape=shape, acts=tuple(acts), asks=tuple(asks))
