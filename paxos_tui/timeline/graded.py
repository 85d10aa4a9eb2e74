"""Opens a counterexample to the user's own Paxos as a lab."""

from typing import Final

from paxos_engine.grader.lab import play_counterexample
from paxos_engine.grader.narration import Narration
from paxos_engine.grader.program import Program
from paxos_tui.timeline.lab import LabTimeline

MAX_MOVES: Final = 300
"""A proposer that is stuck may exchange thousands of messages."""


def counterexample_timeline(program: Program, narration: Narration, summary: str) -> LabTimeline:
    """Return a lab at the step to look at; redo makes the rest."""
    counterexample = narration.counterexample
    focus = narration.focus
    lab = play_counterexample(program, counterexample, narration.moves[:MAX_MOVES])
    moves = lab.moves
    lab.rewind(
        min(len(counterexample.moves) if counterexample.alone else focus.step, len(lab.moves))
    )
    timeline = LabTimeline(lab)
    timeline.given_moves = [moves]
    if focus.step <= len(moves):
        timeline.blamed_lines[moves[: focus.step]] = focus.line
    if counterexample.alone:
        timeline.remark = (
            f"From here, {summary}. In step {focus.step}, {focus.detail}. Z makes the next step."
        )
    elif focus.rule or focus.step < len(counterexample.moves):
        timeline.remark = (
            f"Step {focus.step} of {len(counterexample.moves)} is the cause: {focus.detail}."
            " Z makes the next step, and Backspace goes back."
        )
    else:
        timeline.remark = f"This is step {focus.step}, the last. Backspace goes back."
    return timeline
