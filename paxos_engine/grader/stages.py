"""`grade`: runs the stages of the search in order, up to the first fault."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Final, Literal, NamedTuple, TypeAlias

from paxos_engine.grader.exhaustive import Bounds, ExhaustiveSearch, Found, LimitReached
from paxos_engine.grader.program import Program
from paxos_engine.grader.random_runs import random_run
from paxos_engine.grader.steps import ACCEPTOR, CRASH, VALUES, Step, acceptor_names
from paxos_engine.grader.story import Fault, Story, confirm, shorten
from paxos_engine.trace.wording import counted

Verdict: TypeAlias = Literal["passed", "unsafe", "stuck", "broken", "incomplete"]

STALE_ANSWERS: Final = {
    "old promise": "promises for an earlier number",
    "late promise": "promises that come after the accept",
    "old nack": "nacks for an earlier number",
}
"""The kinds of answer that a search may drop, with their names in the report."""


class Stage(NamedTuple):
    """One search: of every state within `bounds`, or else of `runs` random runs."""

    number: int
    bounds: Bounds | None = None
    runs: int = 0

    @property
    def title(self) -> str:
        """What it searches, in a few words."""
        if self.bounds is None:
            return "safety: 3 to 5 acceptors, 2 or 3 proposers"
        bounds = self.bounds
        goal = "progress" if bounds.progress else "safety"
        goal = "safety and progress" if bounds.progress and bounds.numbers == 1 else goal
        title = f"{goal}: {bounds.acceptors} acceptors, {counted(bounds.numbers, 'number')}"
        return title + " after a lost attempt" * bounds.lost_attempt


STAGES: Final = (
    Stage(1, Bounds(3, 1, progress=True)),
    Stage(2, Bounds(3, 2)),
    Stage(2, Bounds(2, 2)),
    Stage(2, Bounds(3, 2, progress=True)),
    Stage(3, runs=1_000),
    Stage(4, Bounds(3, 3, drops_stale=True)),
    Stage(4, Bounds(3, 3, drops_stale=True, lost_attempt=True)),
)

Report: TypeAlias = Callable[[Stage, int, int], None]
"""Called with the stage, the states or runs that are done, and those that are known."""


class Searched(NamedTuple):
    """A stage that ran, with its number of states or runs."""

    stage: Stage
    size: int
    is_complete: bool


@dataclass(slots=True)
class Grade:
    """The result of grading a file.

    Args:
        searched: the stages that ran.
        story: the shortened story of the fault, if there is one.
        error: a failure of the code without a story, such as one in the first `__init__`.
        limit: why the search is incomplete, or empty.
        dropped: the kinds of answer that the last stage left out.
    """

    searched: list[Searched] = field(default_factory=list)
    story: Story | None = None
    error: Step | None = None
    limit: str = ""
    dropped: list[str] = field(default_factory=list)

    @property
    def verdict(self) -> Verdict:
        """The result in one word."""
        if self.error or (self.story and self.story.fault is Fault.ERROR):
            return "broken"
        if self.story:
            return "stuck" if self.story.fault is Fault.STUCK else "unsafe"
        return "incomplete" if self.limit else "passed"


def grade(
    program: Program, report: Report = lambda *_: None, stages: Sequence[Stage] = STAGES
) -> Grade:
    """Search the user's code for a fault. The same file always gets the same result."""
    result = Grade(error=first_error(program))
    heeded: set[str] = set()
    for stage in stages:
        if result.error or result.story:
            break
        if stage.bounds is None:
            result.story = _run_randomly(program, stage, report, result)
        elif not result.limit:
            result.story = _search(program, stage, heeded, report, result)
        result.error = None if result.story else program.fatal
    if result.story:
        result.story = shorten(program, result.story)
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


def _search(
    program: Program, stage: Stage, heeded: set[str], report: Report, result: Grade
) -> Story | None:
    assert stage.bounds is not None
    if stage.bounds.drops_stale and not result.dropped:
        kinds = [k for k in STALE_ANSWERS if program.has_on_nack or "nack" not in k]
        ignored = [STALE_ANSWERS[kind] for kind in kinds if kind not in heeded]
        result.dropped = [f"{name}, which your code ignored with 2 numbers" for name in ignored]
        result.dropped += ["nacks that an acceptor would no longer send"] * program.has_on_nack
    search, story = ExhaustiveSearch(program, stage.bounds, heeded), None
    try:
        search.run(lambda done, known: report(stage, done, known))
    except Found as found:
        story = found.story
    except LimitReached as limit:
        result.limit = str(limit)
    result.searched.append(Searched(stage, search.states, not (story or result.limit)))
    return story


def _run_randomly(program: Program, stage: Stage, report: Report, result: Grade) -> Story | None:
    story, runs = _stuck_in_larger_cluster(program), 0
    while story is None and runs < stage.runs and not program.fatal:
        if runs % 20 == 0:
            report(stage, runs, stage.runs)
        story, runs = random_run(program, runs), runs + 1
    result.searched.append(Searched(stage, runs, story is None and runs == stage.runs))
    return story


def _stuck_in_larger_cluster(program: Program) -> Story | None:
    """Test the first attempt, since a quorum can be right for 3 acceptors and too large for 5."""
    for acceptors in (4, 5):
        alone = ("L1", *acceptor_names(acceptors // 2 + 1))
        if story := confirm(program, Story(Fault.STUCK, acceptors, 2, (), alone)):
            return story
    return None
