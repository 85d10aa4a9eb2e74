"""Finds where a variant takes effect, by playing its runs again under the built-in rules.

The simulator is deterministic, so the two traces are equal until the variant acts differently. If
they never differ, the searches have only tested the built-in rules.
"""

from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import Future
from dataclasses import replace
from itertools import chain, islice, zip_longest
from typing import Final, NamedTuple

from msgspec import Struct, structs

from paxos_engine.progress import Progress
from paxos_engine.roles import events as ev
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.scenarios.parser import ScenarioError
from paxos_engine.scenarios.performance import Performance
from paxos_engine.scenarios.runner import perform
from paxos_engine.simulation.executors import Players
from paxos_engine.trace.event_text import BodyLookup, tell
from paxos_engine.trace.view.shown_results import with_shown_results
from paxos_engine.variants.runs import Run

RUNS_PER_TASK: Final = 4

_ABOUT_THE_RUN: Final = (ev.Header, ev.TurnsTaken)
"""These name the rules, so they always differ."""


class Effect(NamedTuple):
    """The first thing that a variant does differently in a run.

    Args:
        where: the run, such as "scenario S11".
        variant: what happens under the variant, as a clause.
        built_in: what happens in its place under the built-in rules.
    """

    where: str
    variant: str
    built_in: str

    def __str__(self) -> str:
        difference = f"{self.variant}. At that point under the built-in rules, {self.built_in}"
        return f"in {self.where}, {difference}"


def twin_of(variant: Variant) -> Variant:
    """Return the built-in rules under the name of `variant`, so that they are checked alike."""
    return Variant(name=variant.name, path=variant.path)


def effect_in(run: Run, variant: Variant) -> Effect | None:
    """Play `run` under the variant and the built-in rules, and return their first difference."""
    for ours, built_in in zip_longest(
        run.traces(variant), run.traces(twin_of(variant)), fillvalue=()
    ):
        if effect := first_difference(run.name, ours, built_in):
            return effect
    return None


def effect_in_performance(
    performance: Performance, progress: Progress | None = None
) -> Effect | None:
    """Like `effect_in`, for a scenario that a variant has played."""
    scenario = performance.scenario
    assert scenario.code is not None
    assert isinstance(scenario.code.classes, Variant)
    twin = scenario.code._replace(classes=twin_of(scenario.code.classes))
    try:
        built_in = perform(
            replace(scenario, code=twin), performance.wrong, progress=progress
        ).entries
    except ScenarioError:
        return Effect("the run that it continues", "the variant gets this far", "it does not")
    return first_difference("this run", performance.entries, built_in)


def compare_runs(
    stages: Iterable[Iterable[Run]], variant: Variant, workers: Players
) -> Iterator[Effect | None]:
    """Yield `effect_in` for the runs of all stages, up to the first effect.

    The stages take turns, because a change that one never reaches is often common in another. The
    order does not depend on the number of workers.
    """
    runs = filter(None, chain.from_iterable(zip_longest(*stages)))
    in_flight: deque[Future[list[Effect | None]]] = deque()
    try:
        while True:
            while len(in_flight) < workers.workers and (task := list(islice(runs, RUNS_PER_TASK))):
                in_flight.append(workers.executor.submit(_compare_task, task, variant))
            if not in_flight:
                return
            effects = in_flight.popleft().result()
            yield from effects
            if effects[-1] is not None:
                return
    finally:
        for future in in_flight:
            future.cancel()


def _compare_task(runs: Sequence[Run], variant: Variant) -> list[Effect | None]:
    effects = []
    for run in runs:
        effects.append(effect_in(run, variant))
        if effects[-1] is not None:
            break
    return effects


def first_difference(
    where: str, ours: Sequence[ev.Entry], built_in: Sequence[ev.Entry]
) -> Effect | None:
    """Compare the trace of a variant with that of the built-in rules, in the run `where`."""
    for one, other in zip_longest(_happenings(ours), _happenings(built_in)):
        if one != other:
            earlier = (entry.event for entry in ours)
            bodies = {event.message: event.body for event in earlier if isinstance(event, ev.Sent)}
            return Effect(
                where, _describe(one, other, bodies.get), _describe(other, one, bodies.get)
            )
    return None


def _happenings(entries: Iterable[ev.Entry]) -> Iterator[ev.Entry]:
    for entry in with_shown_results(entries):
        if isinstance(entry.event, ev.Sent):
            # `after` is only a label: a node holds back all its messages until the sync.
            yield structs.replace(entry, event=structs.replace(entry.event, after=0))
        elif not isinstance(entry.event, _ABOUT_THE_RUN):
            yield entry


def _describe(entry: ev.Entry | None, other: ev.Entry | None, body_of: BodyLookup) -> str:
    """Describe `entry` with enough detail to tell it from `other`."""
    if entry is None:
        return "nothing more happens"
    text = f"{entry.node} {tell(entry.event, body_of=body_of)}"
    if other is None or text != f"{other.node} {tell(other.event, body_of=body_of)}":
        return text
    if entry.event == other.event:
        return f"{text} at {entry.t:.6f} s"
    return f"{text} ({', '.join(_own_fields(entry.event, other.event))})"


def _own_fields(one: Struct, other: Struct) -> Iterator[str]:
    """Yield the fields of an event, or of its message, that `other` has not."""
    for name in one.__struct_fields__:
        value = getattr(one, name)
        other_value = getattr(other, name, None)
        if isinstance(value, Struct) and isinstance(other_value, Struct):
            yield from _own_fields(value, other_value)
        elif value != other_value:
            yield f"{name} = {value!s:.200}"
