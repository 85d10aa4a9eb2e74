"""`grade`: runs the stages of the search in order, up to the first fault."""

from __future__ import annotations

import contextlib
import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from itertools import product
from typing import Final, Literal, NamedTuple, TypeAlias

from paxos_engine.grader.budget import Budget, BudgetSpent
from paxos_engine.grader.exhaustive import Bounds, EndlessStates, ExhaustiveSearch, Found
from paxos_engine.grader.program import Program
from paxos_engine.grader.random_runs import progress_run, safety_run
from paxos_engine.grader.steps import ACCEPTOR, CRASH, VALUES, Step, acceptor_names
from paxos_engine.grader.story import ALL_FAULTS, Fault, FaultModel, Story, confirm, shorten
from paxos_engine.trace.wording import counted

Verdict: TypeAlias = Literal["passed", "unsafe", "stuck", "broken", "incomplete"]

STALE_ANSWERS: Final = {
    "old promise": "promises for an earlier number",
    "late promise": "promises that come after the accept",
    "old nack": "nacks for an earlier number",
}
"""The kinds of answer that a search may drop, with their names in the report."""

MIN_RUNS: Final = 120
OVERDRAFT: Final = 4
"""A pass needs `MIN_RUNS` in each random stage, which may spend this many budgets to get them."""

LARGE_FIRST_SEARCH: Final = 300_000
"""After so much work for 1 number, the search with 2 would be cut: it takes 8 times as much."""

EXTRA_RUNS: Final = 60
"""The random runs after the first fault, which look for a shorter story."""


class Stage(NamedTuple):
    """One search: of every state within `bounds`, or else of random runs.

    Args:
        number: its number in the manual.
        bounds: the limits of a search of states.
        runs: the most random runs that it makes.
        budget: the work after which it is cut short (see `grader/budget.py`).
        progress: whether the random runs test progress instead of safety.
        is_fallback: whether it runs only if a search of states was not finished.
    """

    number: int
    bounds: Bounds | None = None
    runs: int = 0
    budget: float = math.inf
    progress: bool = False
    is_fallback: bool = False

    @property
    def title(self) -> str:
        """What it searches, in a few words."""
        if self.is_fallback:
            return "safety: in place of unfinished searches"
        if self.bounds is None:
            goal = "progress" if self.progress else "safety"
            return f"{goal}: 3 to 5 acceptors, 2 or 3 proposers"
        bounds = self.bounds
        goal = "progress" if bounds.progress else "safety"
        goal = "safety and progress" if bounds.progress and bounds.numbers == 1 else goal
        title = f"{goal}: {bounds.acceptors} acceptors, {counted(bounds.numbers, 'number')}"
        return title + " after a lost attempt" * bounds.lost_attempt


STAGES: Final = (
    Stage(1, Bounds(3, 1, progress=True), budget=600_000),
    Stage(2, Bounds(3, 2), budget=2_400_000),
    Stage(2, Bounds(2, 2), budget=400_000),
    Stage(2, Bounds(3, 2, progress=True), budget=1_200_000),
    Stage(3, runs=1_000, budget=2_600_000),
    Stage(3, runs=500, budget=1_400_000, progress=True),
    Stage(4, Bounds(3, 3, drops_stale=True), budget=3_400_000),
    Stage(4, Bounds(3, 3, drops_stale=True, lost_attempt=True), budget=3_400_000),
    Stage(5, runs=1_000, budget=4_000_000, is_fallback=True),
)

Report: TypeAlias = Callable[[Stage, int, float], None]
"""Called with the stage, the states or runs that are done, and an estimate of all."""


class Searched(NamedTuple):
    """A stage with its number of states or runs, which is 0 if it was left out."""

    stage: Stage
    size: int
    is_complete: bool


@dataclass(slots=True)
class Grade:
    """The result of grading a file.

    Args:
        searched: the stages up to the first fault.
        story: the shortened story of the fault, if there is one.
        error: a failure of the code without a story, such as one in the first `__init__`.
        limit: why the search is incomplete, or empty.
        dropped: the kinds of answer that the last stage left out.
        growing: the part of a node that makes its states endless, or empty.
        is_large: whether the search with 1 number took more than `LARGE_FIRST_SEARCH`.
    """

    searched: list[Searched] = field(default_factory=list)
    story: Story | None = None
    error: Step | None = None
    limit: str = ""
    dropped: list[str] = field(default_factory=list)
    growing: str = ""
    is_large: bool = False

    @property
    def cut(self) -> list[Stage]:
        """The stages that were cut short or left out, apart from one that has found a fault."""
        searched = self.searched[:-1] if self.story or self.error else self.searched
        return [each.stage for each in searched if not each.is_complete]

    @property
    def verdict(self) -> Verdict:
        """The result in one word."""
        if self.error or (self.story and self.story.fault is Fault.ERROR):
            return "broken"
        if self.story:
            return "stuck" if self.story.fault is Fault.STUCK else "unsafe"
        return "incomplete" if self.limit else "passed"


def grade(
    program: Program,
    report: Report = lambda *_: None,
    stages: Sequence[Stage] = STAGES,
    model: FaultModel = ALL_FAULTS,
) -> Grade:
    """Search the user's code for a fault. The same file always gets the same result."""
    result = Grade(error=first_error(program))
    heeded: set[str] = set()
    for stage in stages:
        if result.error or result.story:
            break
        if stage.bounds is None:
            if result.cut or not stage.is_fallback:
                _run_randomly(program, stage, model, report, result)
        elif _is_hopeless(stage.bounds, result):
            result.searched.append(Searched(stage, 0, False))
        else:
            _search(program, stage, model, heeded, report, result)
        result.error = None if result.story else program.fatal
    return result


def first_error(program: Program) -> Step | None:
    """Start every kind of node, and return the first `__init__` that fails or learns."""
    for acceptors in (3, 2, 4, 5):
        for rank in range(ACCEPTOR, len(VALUES) + 1):
            step = program.step(program.blank(rank, acceptors), CRASH)
            if step.sent:
                error = "the first __init__ calls node.learn, but nothing is chosen yet"
                return step._replace(error=error, error_line=step.sent[0][1])
            if step.error:
                return step
    return None


def _is_hopeless(bounds: Bounds, result: Grade) -> bool:
    """Return whether a smaller search shows that this one would not finish either."""
    if result.growing or (result.is_large and bounds.acceptors > 2):
        return True
    return any(
        cut.bounds is not None
        and (not cut.bounds.progress or cut.bounds.numbers == 1)
        and cut.bounds.acceptors <= bounds.acceptors
        and cut.bounds.numbers <= bounds.numbers
        for cut in result.cut
    )


def _search(
    program: Program,
    stage: Stage,
    model: FaultModel,
    heeded: set[str],
    report: Report,
    result: Grade,
) -> None:
    assert model.duplicates, "a search of states lets every message arrive many times"
    assert stage.bounds is not None
    if stage.bounds.drops_stale and not result.dropped:
        kinds = [k for k in STALE_ANSWERS if program.has_on_nack or "nack" not in k]
        ignored = [STALE_ANSWERS[kind] for kind in kinds if kind not in heeded]
        result.dropped = [f"{name}, which your code ignored with 2 numbers" for name in ignored]
        result.dropped += ["nacks that an acceptor would no longer send"] * program.has_on_nack
    budget, is_complete = Budget(program, stage.budget), False
    search = ExhaustiveSearch(program, stage.bounds, heeded, budget, crashes=model.crashes)
    try:
        with contextlib.suppress(BudgetSpent):
            search.run(lambda done, known: report(stage, done, known))
            is_complete = True
    except Found as found:
        result.story = shorten(program, found.story)
    except EndlessStates as endless:
        result.growing = str(endless)
    result.searched.append(Searched(stage, search.states, is_complete))
    result.is_large |= stage.bounds.numbers == 1 and budget.spent > LARGE_FIRST_SEARCH


def _run_randomly(
    program: Program, stage: Stage, model: FaultModel, report: Report, result: Grade
) -> None:
    budget, runs, end = Budget(program, OVERDRAFT * stage.budget), 0, stage.runs
    first_seed = sum(each.stage.runs for each in result.searched)
    story = _first_attempt_fault(program) if stage.progress else None
    stories = [story] if story else []
    with contextlib.suppress(BudgetSpent):
        while runs < end and not program.fatal:
            used = budget.spent / stage.budget
            if used >= 1 and runs >= MIN_RUNS:
                break
            if runs % 10 == 0:  # mostly the budget ends the stage, and tells how far it has come
                report(stage, runs, min(end, max(MIN_RUNS, runs / used)) if used else end)
            if stage.progress:
                story = progress_run(program, first_seed + runs, budget)
            else:
                story = safety_run(program, first_seed + runs, budget, model)
            runs += 1
            if story:
                stories.append(story)
            if stories:
                end = min(end, runs + EXTRA_RUNS)
    is_complete = not stories and runs >= min(MIN_RUNS, stage.runs)
    result.searched.append(Searched(stage, runs, is_complete))
    if stories:
        shortened = [shorten(program, story) for story in sorted(stories, key=_size)[:8]]
        result.story = min(shortened, key=_size)
    elif not is_complete:
        result.limit = f"the budget lasted for only {counted(runs, 'random run')} of this code"


def _size(story: Story) -> tuple[int, int, int]:
    return len(story.moves), story.acceptors, story.proposers


def perfect_network_fault(program: Program) -> Story | None:
    """Let each proposer run on its own with all of 3, 4 and 5 acceptors."""
    for acceptors, rank in product((3, 4, 5), (1, 2, 3)):
        alone = (f"L{rank}", *acceptor_names(acceptors))
        if story := confirm(program, Story(Fault.STUCK, acceptors, max(2, rank), (), alone)):
            return story
    return None


def _first_attempt_fault(program: Program) -> Story | None:
    """Test the first attempt, since a quorum can be right for 3 acceptors and too large for 5."""
    for acceptors in (4, 5):
        alone = ("L1", *acceptor_names(acceptors // 2 + 1))
        if story := confirm(program, Story(Fault.STUCK, acceptors, 2, (), alone)):
            return story
    return perfect_network_fault(program)
