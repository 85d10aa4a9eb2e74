"""A twin takes the steps of the search in a world without its simplifications.

In the search, time stands still, messages have no ids, and nodes are copied and normalised. That
suits our roles, but a variant may notice. A twin is never copied or normalised, its clock runs, and
each message has its own id. It only samples times and histories, so it proves nothing by agreeing.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import count
from typing import Any, Final, NamedTuple

from paxos_engine.roles.assembly.attributes import is_user_class
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.roles.effects import Effects
from paxos_engine.simulation.exhaustive.rolestate import promisers
from paxos_engine.simulation.exhaustive.steps import (
    Circumstances,
    LocalEvent,
    Output,
    RoleSteps,
    SearchInput,
    SearchRefused,
    give,
)

FAST_CLOCK: Final = 1e6
SLOW_CLOCK: Final = 1.0
"""Seconds per step. The first ends any lease. A variant's own node class also meets the second."""

REPEATS: Final = 20
"""How often a step that differs is taken again, to see whether it varies."""


class TwinDiffers(SearchRefused):
    """A variant acts differently without the simplifications; the text says why it seems to."""


class _World(NamedTuple):
    """The circumstances of a twin. Where a field is 0 or false, they are those of the search."""

    seconds_per_step: float
    has_ids: bool
    seed: int


class _Twin:
    """A node that lives in `world`, and has got `inputs`."""

    def __init__(self, steps: RoleSteps, world: _World, inputs: Iterable[SearchInput]) -> None:
        self._steps = steps
        self.world = world
        self.inputs: list[SearchInput] = []
        self.role = steps.config.make(steps.name, 1)
        self._disk = tuple(self.role.start(0.0).records)
        for item in inputs:
            self._play(item)

    def take(self, item: SearchInput) -> Output:
        """Take a step, and return what can be seen of it."""
        try:
            effects = self._play(item)
        except Exception as error:  # the variant's code runs
            return Output(error=type(error))
        return self._steps.output_of(effects)

    def _play(self, item: SearchInput) -> Effects:
        self.inputs.append(item)
        serial = len(self.inputs)
        now = serial * self.world.seconds_per_step
        if item is LocalEvent.CRASH:
            self.role = self._steps.restored(self._disk, now)
            return Effects()
        circumstances = Circumstances(now, serial * self.world.has_ids, serial * self.world.seed)
        effects = give(self.role, item, circumstances)
        self._disk += tuple(effects.records)
        return effects


def require_twins_alike(steps: RoleSteps) -> None:
    """Raise `SearchRefused` if a twin acts unlike the search's node in one of its steps so far."""
    if not isinstance(steps.config.rules, Variant):
        return
    node_class: Any = type(steps.role(steps.start))
    for seconds in (FAST_CLOCK, SLOW_CLOCK) if is_user_class(node_class) else (FAST_CLOCK,):
        for state, twin, output in _outputs(steps, seconds):
            expected = steps.outputs[state, twin.inputs[-1]]
            if output == expected and output.error:
                return  # it is the variant's own, and has ended the search
            if output != expected:
                cause = _cause(steps, state, twin, output)
                raise TwinDiffers(
                    f"{steps.name} seems to depend on {cause}."
                    f" Outside the search, it {_difference(output, expected)}"
                )


def _difference(output: Output, expected: Output) -> str:
    if output.error:
        return f"raises {output.error.__name__}"
    if expected.error:
        return f"does not raise {expected.error.__name__}"
    if output._replace(records=expected.records) == expected:
        return "writes something else to its disk"
    return "sends something else"


def _outputs(steps: RoleSteps, seconds: float) -> Iterator[tuple[int, _Twin, Output]]:
    """Yield the state before each step, a twin that has just taken the step, and its output.

    A state stands for many histories, and all would cost many times the search. So a leader gets
    enough of them that each acceptor has promised in one, and has not in another.
    """
    successors: defaultdict[int, dict[SearchInput, int]] = defaultdict(dict)
    for (state, item), output in steps.outputs.items():
        successors[state][item] = state if output.error else steps.step(state, item)[0]
    worlds = (_World(seconds, True, seed) for seed in count(1))
    sampled: dict[int, set[tuple[str, bool]]] = {steps.start: set()}
    todo: list[tuple[int, list[SearchInput]]] = [(steps.start, [])]
    for state, history in todo:
        # What the search's node ignores may add up in a twin, so a single one gets all of that.
        twin = _Twin(steps, next(worlds), history)
        for item, successor in successors[state].items():
            if successor == state:
                yield state, twin, twin.take(item)
        for item, successor in successors[state].items():
            if successor != state:
                twin = _Twin(steps, next(worlds), history)
                yield state, twin, twin.take(item)
                facts = promisers(twin.role)
                if successor not in sampled or not facts <= sampled[successor]:
                    sampled.setdefault(successor, set()).update(facts)
                    todo.append((successor, [*history, item]))


def _cause(steps: RoleSteps, state: int, twin: _Twin, output: Output) -> str:
    """Name what a twin's last `output` seems to depend on, by simplifying one thing at a time."""
    *history, item = twin.inputs
    expected = steps.outputs[state, item]
    world = twin.world
    for _ in range(REPEATS):
        twin_varies = _Twin(steps, world, history).take(item) != output
        if twin_varies or steps.output_again(state, item) != expected:
            return "randomness, or on state outside itself"
    simpler = {
        "randomness": world._replace(seed=0),
        "the ids of messages": world._replace(seed=0, has_ids=False),
        "the time": _World(0.0, has_ids=False, seed=0),
    }
    for cause, world in simpler.items():
        if _Twin(steps, world, history).take(item) == expected:
            return cause
    steps.require_faithful_copies()
    return "a past that the search forgets, such as who has promised"
