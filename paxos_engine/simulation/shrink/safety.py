"""Shrinks a run with a safety violation to fewer nodes, turns and messages.

This is delta debugging (Zeller and Hildebrandt, 2002) on the run's schedule: parts are removed as
long as an invariant is still violated.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from typing import Any, Final, NamedTuple

from msgspec import structs

from paxos_engine.faults.profiles import PERFECT
from paxos_engine.node.inputs import Input
from paxos_engine.roles.acceptor import PAGE_BYTES
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.assembly.variant import is_too_small
from paxos_engine.roles.events import Entry, Violation
from paxos_engine.simulation.plan import SimulationPlan
from paxos_engine.simulation.schedule import ScheduleReplayer, ScheduleStep
from paxos_engine.simulation.shrink.fewer_nodes import fewer_nodes
from paxos_engine.simulation.shrink.rearrange import rearranged
from paxos_engine.simulation.trial import RunChecker
from paxos_engine.trace.wording import counted

MAX_STEPS_FOR_PAIRS: Final = 60
"""Longest schedule for which removing every pair of steps is tried."""


SMALL_ENOUGH: Final = 16
"""Number of deliveries that the user can follow; above it, a second strategy is tried."""


class Shrunk(NamedTuple):
    """A shrunk run that violates an invariant.

    Args:
        steps: the schedule, with the messages actually delivered.
        deliveries: the number of delivered messages.
        violation: the violation.
        plan: holds the configuration, which may have fewer nodes than the original.
        of_clients: the number of deliveries from or to a client.
    """

    steps: list[ScheduleStep]
    deliveries: int
    violation: Violation
    plan: SimulationPlan
    of_clients: int

    @property
    def between_servers(self) -> int:
        """How many of the deliveries are from one leader or acceptor to another."""
        return self.deliveries - self.of_clients

    @property
    def size(self) -> str:
        """A short description of the run's size."""
        deliveries = counted(self.deliveries, "delivery", plural="deliveries")
        return f"{deliveries}, {self.between_servers} of them between servers"


def replay_steps(
    plan: SimulationPlan,
    steps: Sequence[ScheduleStep],
    sinks: Iterable[Callable[[Entry], None]] = (),
    command: str = "",
    write: Callable[[str, Input], None] | None = None,
) -> Shrunk | None:
    """Replay `steps`; return the run up to its first violation, or None if it is safe."""
    checker = RunChecker()
    replayer = ScheduleReplayer(plan, (checker.observe, *sinks), command, write)
    replayer.run(steps, lambda: checker.violation is not None)
    checker.finish()
    if checker.violation is None:
        return None
    return Shrunk(
        replayer.executed, replayer.delivered, checker.violation, plan, replayer.client_deliveries
    )


def shrink(plan: SimulationPlan, steps: Sequence[ScheduleStep], rule: str = "") -> Shrunk | None:
    """Return the smallest failing run found, or None if `steps` do not violate `rule`.

    Args:
        plan: supplies the configuration.
        steps: the schedule of a failing run.
        rule: the invariant that must stay violated; empty for any.
    """
    # The schedule already contains all faults and commands.
    plan = replace(plan, faults=PERFECT, acts=(), asks=())
    found = replay_steps(plan, steps)
    if found is None or rule not in ("", found.violation.rule):
        return None
    best = _smallest(found, rule)
    if best.deliveries > SMALL_ENOUGH and not rule:
        # Shrinking may have drifted to another invariant and a local minimum. Retry with the
        # original invariant.
        best = min(best, _smallest(found, found.violation.rule), key=_size)
    return best


def _smallest(found: Shrunk, rule: str) -> Shrunk:
    shrinker = _Shrinker(found, rule)
    while True:
        size = _size(shrinker.best)
        shrinker.remove_singles()
        while shrinker.try_rearranging():
            pass
        shrinker.remove_pairs()
        if _size(shrinker.best) >= size:
            return shrinker.best


class _Shrinker:
    """Holds the smallest failing run so far, and tries smaller candidates.

    Args:
        best: the initial failing run.
        rule: the invariant that must stay violated; empty for any.
    """

    def __init__(self, best: Shrunk, rule: str) -> None:
        self.best = best
        self._rule = rule
        self._tried: set[int] = set()  # hashes of the candidates already replayed

    def remove_singles(self) -> None:
        """Remove nodes, steps and messages until no single removal preserves the failure."""
        self._fewer_nodes()
        while True:
            size = _size(self.best)
            self._fewer_steps()
            self._fewer_messages()
            self._fewer_nodes()
            self._simpler_config()
            if _size(self.best) >= size:
                return

    def try_rearranging(self) -> bool:
        """Adopt a rearranged run if it shrinks further; return whether one did."""
        before = self.best
        for config, steps in rearranged(before.plan.shape, before.steps):
            found = self._replay(steps, config)
            if found is not None:
                self.best = found
                self.remove_singles()
                if _size(self.best) < _size(before):
                    return True
                self.best = before
        return False

    def remove_pairs(self) -> None:
        """Merge pairs of turns, and remove steps that can only be removed in pairs."""
        self._fewer_turns()
        self._without_pairs()

    def _try_candidate(
        self, steps: Sequence[ScheduleStep], config: ProtocolConfig | None = None
    ) -> bool:
        """Adopt a candidate if it still fails and is an improvement; return whether it was."""
        found = self._replay(steps, config or self.best.plan.shape)
        if found is None:
            return False
        if _size(found) > _size(self.best) or (config is None and _size(found) == _size(self.best)):
            return False
        self.best = found
        return True

    def _replay(self, steps: Sequence[ScheduleStep], config: ProtocolConfig) -> Shrunk | None:
        """Replay a candidate; return None if it passes or was tried before."""
        key = hash((config, tuple(steps)))
        if key in self._tried or is_too_small(config):
            return None
        self._tried.add(key)
        found = replay_steps(replace(self.best.plan, shape=config), steps)
        return found if found and self._rule in ("", found.violation.rule) else None

    def _fewer_nodes(self) -> None:
        """Remove nodes, with all their steps."""
        smaller = True
        while smaller:
            candidates = fewer_nodes(self.best.plan.shape, self.best.steps)
            smaller = any(self._try_candidate(steps, config) for config, steps in candidates)

    def _simpler_config(self) -> None:
        """Try to disable optional features, and to snapshot sooner so fewer steps are needed."""
        self._try_options(batch=1)
        self._try_options(thrifty=False)
        self._try_options(distinguished=False)
        self._try_options(page_bytes=PAGE_BYTES)
        for interval in (1, 2):
            is_sooner = interval < self.best.plan.shape.snapshot_every
            if is_sooner and self._try_options(snapshot_every=interval):
                break
        self._try_options(mode="multi")

    def _try_options(self, **options: Any) -> bool:
        config = replace(self.best.plan.shape, **options)
        return config != self.best.plan.shape and self._try_candidate(self.best.steps, config)

    def _fewer_steps(self) -> None:
        """Remove contiguous chunks of steps, halving the chunk size on each pass."""
        length = max(1, len(self.best.steps) // 2)
        while length:
            position = 0
            while position < len(self.best.steps):
                steps = self.best.steps
                if not self._try_candidate([*steps[:position], *steps[position + length :]]):
                    position += length
            length //= 2

    def _fewer_messages(self) -> None:
        """Remove single messages from the remaining turns."""
        position = 0
        while position < len(self.best.steps):
            step = self.best.steps[position]
            index = len(step.what) - 1 if step.kind == "turn" else -1
            while index >= 0 and position < len(self.best.steps):
                step = self.best.steps[position]
                if index < len(step.what):
                    payload = (*step.what[:index], *step.what[index + 1 :])
                    self._try_candidate(
                        self._with_step(position, structs.replace(step, what=payload))
                    )
                index -= 1
            position += 1

    def _fewer_turns(self) -> None:
        """Merge consecutive turns of a node, so that their outgoing messages can coalesce."""
        first = 0
        while first < len(self.best.steps):
            one = self.best.steps[first]
            later = [i for i, s in enumerate(self.best.steps) if i > first and s.node == one.node]
            if not (later and self._join(first, later[0])):
                first += 1

    def _join(self, first: int, second: int) -> bool:
        one = self.best.steps[first]
        other = self.best.steps[second]
        if one.kind != "turn" or other.kind != "turn":
            return False
        both = structs.replace(other, what=(*one.what, *other.what))
        steps = self._with_step(second, both)
        return self._try_candidate([*steps[:first], *steps[first + 1 :]])

    def _without_pairs(self) -> None:
        """Remove two steps at once, such as a request and its response."""
        first = 0
        while first < len(self.best.steps) <= MAX_STEPS_FOR_PAIRS:
            for second in range(first + 1, len(self.best.steps)):
                steps = self.best.steps
                if self._try_candidate(
                    [*steps[:first], *steps[first + 1 : second], *steps[second + 1 :]]
                ):
                    break
            else:
                first += 1

    def _with_step(self, position: int, step: ScheduleStep) -> list[ScheduleStep]:
        return [*self.best.steps[:position], step, *self.best.steps[position + 1 :]]


def _size(run: Shrunk) -> tuple[int, int]:
    return (run.deliveries, len(run.steps))
