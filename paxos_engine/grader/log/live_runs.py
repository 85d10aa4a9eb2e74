"""Both ends of a live run: the child makes it, and the parent replays it if it looks wrong."""

from dataclasses import astuple
from typing import TYPE_CHECKING, Any, NamedTuple

from paxos_engine.grader.budget import CALL_COST, LIVE_CALL_COST, Budget
from paxos_engine.grader.counterexample import Counterexample, FaultModel, Move, confirm
from paxos_engine.grader.log.runs import LogBounds, LogSearch
from paxos_engine.grader.messages import PlainMessage, from_plain, to_plain
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.steps import RANKS

if TYPE_CHECKING:
    from paxos_engine.grader.program import Program
    from paxos_engine.grader.runner import Runner


class _Answer(NamedTuple):
    """What the child says of a run. It has `moves` or `alone` only if it needs a replay."""

    calls: int = 0
    has_fault: bool = False
    acceptors: int = 0
    moves: tuple[tuple[str, str, PlainMessage], ...] = ()
    alone: tuple[str, ...] = ()


class LiveRuns:
    """The child's end. The seeds of a search count from 0, and searches may take turns."""

    def __init__(self, runner: Runner) -> None:
        self._runner = runner
        self._searches: dict[tuple[int, int, bool], LogSearch] = {}  # by bounds

    def answer(
        self, bounds: tuple[int, int, bool], model: tuple[bool, bool], progress: bool, seed: int
    ) -> tuple[Any, ...]:
        """Make a run, and return its `_Answer` as built-in tuples."""
        if seed == 0:
            self._searches[bounds] = LogSearch(LogBounds(*bounds), FaultModel(*model))
        nodes = self._runner.live_nodes()
        run, counterexample = self._searches[bounds].run(nodes, seed, progress=progress)
        has_changed_shared_state = self._runner.undo_shared_changes()
        has_fault = counterexample is not None or has_changed_shared_state
        # Only a replay can show that a line reads a clock, or that it leaves a generator in self.
        has_new_lines = self._runner.note_lines(nodes.lines)
        if not has_fault and not has_new_lines:
            return tuple(_Answer(nodes.work))
        moves = counterexample.moves if counterexample else run.moves
        plain = tuple((node, sender, to_plain(message)) for node, sender, message in moves)
        alone = counterexample.alone if counterexample else ()
        return tuple(_Answer(nodes.work, has_fault, len(run.acceptors), plain, alone))


def live_run(
    program: Program,
    bounds: LogBounds,
    model: FaultModel,
    seed: int,
    budget: Budget,
    *,
    progress: bool,
) -> Counterexample | None:
    """Have the child make a run, and return its fault if a replay shows one too."""
    answer = _Answer(*program.live_run(astuple(bounds), tuple(model), progress, seed))
    if answer.moves or answer.alone:
        moves = [Move(node, sender, from_plain(message)) for node, sender, message in answer.moves]
        suspect = Counterexample(
            Fault.STUCK, answer.acceptors, len(RANKS), moves, answer.alone, model
        )
        spent = budget.spent
        if counterexample := confirm(program, suspect):
            return counterexample
        # The lines that ran may differ between versions of Python, so their replay is free.
        budget.charge(spent - budget.spent)
    budget.charge(answer.calls * (CALL_COST if answer.has_fault else LIVE_CALL_COST))
    return None
