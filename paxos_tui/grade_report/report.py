"""What grading has found in one file, for the reports in text and JSON."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from paxos_engine.grader.alone.doubts import Doubt
from paxos_engine.grader.alone.rules import Rule
from paxos_engine.grader.counterexample import MAX_TIMEOUTS, play_alone, replay
from paxos_engine.grader.log.causes import LOG_RULES
from paxos_engine.grader.log.first_slot import FirstSlot
from paxos_engine.grader.narration import Narration, StepText, step_texts
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.program import Program
from paxos_engine.grader.source import Place
from paxos_engine.grader.stages import Grade
from paxos_engine.trace.wording import counted, listed

EXIT_CODES: Final = {"passed": 0, "unsafe": 1, "stuck": 1, "broken": 1, "incomplete": 3}


@dataclass(frozen=True, slots=True)
class GradeReport:
    """The result for one file, with the words of its counterexample if it has one."""

    program: Program
    grade: Grade
    narration: Narration | None
    effort: int = 1

    @property
    def summary(self) -> str:
        """The reason for the verdict, in one line."""
        if self.grade.error:
            return self.grade.error.error_text
        if self.narration is None:
            limit = self.grade.limit
            if limit:
                return f"no fault was found, but {limit}"
            if doubts := self.grade.doubts:
                return f"no fault was found, but the code breaks {counted(len(doubts), 'rule')}"
            return "no fault was found"
        counterexample = self.narration.counterexample
        focus = self.narration.focus
        if counterexample.fault is Fault.ERROR:
            # The line of the cause may be another one, which raises nothing.
            step = replay(self.program, counterexample).played[-1].step
            return (step._replace(error=focus.detail) if focus.kind == "error" else step).error_text
        if counterexample.fault is Fault.STUCK:
            leader = counterexample.alone[0]
            lacks = "learns nothing"
            if self.program.is_log:
                lacks = f"does not apply {replay(self.program, counterexample).waiting(leader)[0]}"
            return (
                f"{leader} {lacks} in {MAX_TIMEOUTS} timeouts,"
                f" alone with {listed(counterexample.alone[1:])} on a perfect network"
            )
        return f"{counterexample.fault}, after {counted(len(counterexample.moves), 'step')}"

    @property
    def place(self) -> Place | None:
        """The line to look at, which may be in a file that the graded one imports."""
        if self.narration is not None:
            return self.program.sources.place(self.narration.focus.line)
        return self.program.sources.place(self.grade.error.error_line if self.grade.error else 0)

    @property
    def doubts(self) -> dict[str, Doubt]:
        """The rules that a node breaks, unless a fault is the better news about them."""
        doubts = {} if self.grade.counterexample or self.grade.error else self.grade.doubts
        return {self._rule_text(rule): doubt for rule, doubt in doubts.items()}

    @property
    def rules_kept(self) -> list[str]:
        """The rules that no node broke, if the file has passed."""
        return [self._rule_text(rule) for rule in self.grade.rules_kept]

    @property
    def left_out(self) -> str:
        """Why searches of a node were left out, or empty."""
        reason = (
            "A search of a node was left out, since it had no proposal number: the code sent no"
            " prepare in its first timeouts. So that node's rules are not listed as kept."
        )
        return reason if self.grade.without_numbers else ""

    @property
    def opens_in_lab(self) -> bool:
        """Whether the lab can show a counterexample. It plays only the first exercise."""
        return self.narration is not None and not self.program.is_log

    def _rule_text(self, rule: Rule) -> str:
        return LOG_RULES[rule] if self.program.is_log else rule

    def steps_of(self, doubt: Doubt) -> list[StepText]:
        """Return the steps of a doubt in words."""
        view = doubt.peers.program
        moves = map(view.log_move, doubt.moves) if isinstance(view, FirstSlot) else doubt.moves
        played = play_alone(self.program, doubt.peers.bounds.acceptors, moves)
        return list(step_texts(self.program, played))

    def doubt_sentences(self) -> Iterator[str]:
        """Yield each doubt with its steps, for a row of a table."""
        for rule, doubt in self.doubts.items():
            steps = (
                listed([f"{step.node} {step.event}", *(text for text, _ in step.sends)])
                for step in self.steps_of(doubt)
            )
            yield f"It breaks the rule that {rule}: {'; '.join(steps)}."
