"""A lesson: its labs, its goal, and the check that it can be solved."""

from dataclasses import dataclass

from paxos_engine.lab import Lab, LabError
from paxos_engine.lessons.dead_ends import messages_sent
from paxos_engine.scenarios.expectations import Check
from paxos_engine.scenarios.model import Aside, Puzzle, Scenario, ScenarioStep
from paxos_engine.scenarios.parser import ScenarioError
from paxos_engine.scenarios.patterns import EventPattern
from paxos_engine.scenarios.shipped import shipped_scenario


@dataclass(frozen=True, slots=True)
class Lesson:
    """A scenario with a puzzle, and its number in the course, from 1.

    `chapter` is the title of its optional chapter, or "" if the lesson is required.
    An inserted lesson has the number of the one before it, and a `letter` from "b".
    """

    number: int
    scenario: Scenario
    puzzle: Puzzle
    chapter: str = ""
    letter: str = ""

    @property
    def label(self) -> str:
        """The number as users see it, such as "7" or "7b"."""
        return f"{self.number}{self.letter}"

    @property
    def json_label(self) -> int | str:
        """The label for scripts: an integer, unless it has a letter."""
        return self.label if self.letter else self.number

    @property
    def position(self) -> tuple[int, str]:
        """The sort key for the order of the course."""
        return self.number, self.letter

    @property
    def is_optional(self) -> bool:
        """Whether the course can be finished without this lesson."""
        return bool(self.chapter)

    @property
    def wrong_rule(self) -> str:
        """The wrong rule under which the task runs, or ""."""
        return self.scenario.wrong_rule if self.puzzle.wrong else ""

    def introduction(self) -> list[tuple[int, ScenarioStep]]:
        """Return the steps before the task, with their numbers. No question is left out."""
        numbered = enumerate(self.scenario.steps, 1)
        steps = [(n, step) for n, step in numbered if step.under != "wrong"]
        last = max([self.puzzle.after, *(n for n, step in steps if step.prediction)])
        return [(n, step) for n, step in steps if n <= last]

    def lab_after(self, steps: int) -> Lab:
        """Return a lab after some steps of the introduction, which follows the right rules."""
        return Lab.from_scenario(self.scenario, after=steps)

    def lab(self) -> Lab:
        """Return a lab at the start of the task, where a wrong rule takes effect."""
        return Lab.from_scenario(self.scenario, after=self.puzzle.after, wrong_rule=self.wrong_rule)

    def unmet(self, lab: Lab) -> list[Check]:
        """Return the parts of the goal that the events in `lab` do not meet."""
        safety, *checks = lab.check(self.puzzle.goal)
        # Under a wrong rule, a goal that names no invariant does not demand safety.
        if self.puzzle.goal.violates or not self.puzzle.wrong:
            checks.append(safety)
        return [check for check in checks if not check.met]

    def latest_aside_with_move(self, lab: Lab) -> tuple[Aside | None, int]:
        """Return the aside that was triggered last and the number of that move, or None and 0."""
        messages = messages_sent(lab)

        def first_seq(pattern: EventPattern) -> int:
            return next((e.seq for e in lab.entries if pattern.matches(e, messages)), 0)

        latest = 0
        found = None
        for aside in self.scenario.asides:
            applies = aside.under in ("both", "wrong" if self.puzzle.wrong else "right")
            seq = first_seq(aside.when) if applies else 0
            if seq > latest and not any(map(first_seq, aside.unless)):
                latest = seq
                found = aside
        return found, lab.moves_before(latest)

    def verify(self) -> None:
        """Check that the solution meets the goal, and that doing nothing does not.

        Raises:
            ScenarioError: names the file and the line of the mistake.
        """
        goal_line = self.puzzle.goal.line
        for number, step in self.introduction():
            self._check_steps(number, step.line)
        self._check_steps(self.puzzle.after, goal_line)
        lab = self.lab()
        config = lab.config
        if self.puzzle.select not in ("", *config.leader_names, *config.acceptor_names):
            raise self._error(goal_line, f"select: {self.puzzle.select} is no leader or acceptor")
        for name in self.puzzle.scenarios:
            if shipped_scenario(name) is None:
                problem = f"there is no built-in scenario {name!r:.80}"
                raise self._error(goal_line, f"scenarios: {problem}")
        if not self.unmet(lab):
            raise self._error(goal_line, "goal: it is met before the first move")
        for line, move in self.puzzle.solution:
            try:
                lab.do(move)
            except LabError as error:
                raise self._error(line, f"solution: {move!r} is impossible: {error}") from error
        if unmet := self.unmet(lab):
            raise self._error(goal_line, f"goal: the solution does not meet it: {unmet[0]}")

    def _check_steps(self, count: int, line: int) -> None:
        try:
            self.lab_after(count)
        except LabError as error:
            problem = error.__cause__.problem if isinstance(error.__cause__, ScenarioError) else ""
            raise self._error(line, problem or str(error)) from error

    def _error(self, line: int, text: str) -> ScenarioError:
        return ScenarioError(f"{self.scenario.file}:{line}: {text}")
