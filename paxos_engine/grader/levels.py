"""Partial credit: how far a file gets, on six levels of which each includes those below it.

The first fault that `grade` finds shows one level that a file misses, and nothing about the levels
below. So those are searched again, with only the faults that they allow.
"""

from collections.abc import Sequence
from dataclasses import replace
from enum import IntEnum
from typing import Final

from paxos_engine.grader.counterexample import ALL_FAULTS, FaultModel, replay
from paxos_engine.grader.exhaustive import Bounds
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.program import Program
from paxos_engine.grader.progress import perfect_network_fault
from paxos_engine.grader.shrinking import shorten
from paxos_engine.grader.stages import STAGES, Grade, Stage, first_error, grade, stages_of


class Level(IntEnum):
    """What a file can do, from the least to the most."""

    LOADS = 1
    DECIDES = 2
    LOSS = 3
    DUPLICATES = 4
    CRASHES = 5
    PROGRESS = 6


LEVELS: Final = {
    Level.LOADS: "loads",
    Level.DECIDES: "decides on a perfect network",
    Level.LOSS: "is safe with loss and competing proposers",
    Level.DUPLICATES: "is also safe with duplicates",
    Level.CRASHES: "is also safe with crashes",
    Level.PROGRESS: "makes progress",
}
"""What a file on each level does."""

FAULT_MODELS: Final = {
    Level.LOSS: FaultModel(duplicates=False, crashes=False),
    Level.DUPLICATES: FaultModel(crashes=False),
    Level.CRASHES: ALL_FAULTS,
}
"""The levels of safety, with the faults that each allows."""


def grade_level(
    program: Program, level: Level, stages: Sequence[Stage] | None = None, effort: int = 1
) -> Grade:
    """Search for a fault that keeps a file from `DECIDES`, or from a level of safety."""
    if level is Level.DECIDES:
        result = Grade(error=first_error(program))
        if result.error is None and (counterexample := perfect_network_fault(program)):
            result.counterexample = shorten(program, counterexample)
        return result
    model = FAULT_MODELS[level]
    stages = stages_of(program, effort) if stages is None else stages
    if program.is_log:
        return grade(
            program, stages=[stage._replace(progress=False) for stage in stages], model=model
        )
    return grade(program, stages=_safety_stages(stages, model), model=model)


def missed_level(program: Program, result: Grade) -> Level:
    """Return the lowest level above `DECIDES` that the fault in `result` is known to break."""
    if (
        counterexample := result.counterexample
    ) is not None and counterexample.fault is not Fault.STUCK:
        for level, model in FAULT_MODELS.items():
            if replay(program, replace(counterexample, model=model)).fault:
                return level
    return Level.PROGRESS


def _safety_stages(stages: Sequence[Stage], model: FaultModel) -> list[Stage]:
    """Return the stages of safety, and the first search of a cluster without its progress."""
    first = Stage(1, Bounds(3, 1), budget=STAGES[0].budget)
    kept = [first, *(stage for stage in stages if stage.number in (2, 4))]
    # A search of a cluster cannot do without duplicates.
    return [stage for stage in kept if model.duplicates or not isinstance(stage.bounds, Bounds)]
