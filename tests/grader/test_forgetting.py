"""A node that forgets in a crash: the report says only what the counterexample shows."""

import pytest

from paxos_engine.grader.narration import narrate
from paxos_engine.grader.stages import Grade
from paxos_tui.grade_report.as_text import report_lines
from paxos_tui.grade_report.report import GradeReport
from tests.grader.files import line_with, loaded
from tests.grader.scripts import L1_ASKS, L1_WINS, L2_ASKS, L2_WINS, play

pytestmark = pytest.mark.usefixtures("forked_children")

STATE = "(self.promised, self.voted, self.vote)"
EMPTY = "(NOTHING, NOTHING, None)"
RESTORE = f"saved or {EMPTY}"

VOTE = f"{L1_ASKS}, {L1_WINS}, crash A2, {L2_ASKS}, {L2_WINS}"
VOTE_THEN_PROMISE = f"{L1_ASKS}, {L1_WINS}, L1, prepare L1 A2, crash A2, L2, {L2_ASKS}, {L2_WINS}"
PROMISE = f"{L1_ASKS}, {L2_ASKS}, crash A2, {L1_WINS}, {L2_WINS}"

WRONG_RESTARTS = {
    "the disk is encoded": ({STATE: f"repr({STATE}).encode().hex()", RESTORE: EMPTY}, VOTE),
    "it saves ahead of the change": (
        {
            "self.promised = number\n        self.persist()": (
                "self.node.save((number, self.voted, self.vote))  # last\n"
                "        self.promised = number"
            ),
            RESTORE: EMPTY,
        },
        PROMISE,
    ),
    "a vote below the promise is dropped": (
        {RESTORE: f"saved if saved and saved[0] == saved[1] else {EMPTY}"},
        VOTE_THEN_PROMISE,
    ),
    "it saves once more after the send": (
        {
            "accepted(number)": f"accepted(number); self.node.save([*{STATE}])  # last",
            RESTORE: EMPTY,
        },
        VOTE,
    ),
    "the first restart clears the disk": (
        {RESTORE: f"{RESTORE}\n        node.save(None)"},
        VOTE.replace("crash A2", "crash A2, crash A2"),
    ),
}

WRONG_SAVES = {
    "the disk lacks the promise": ({STATE: "(NOTHING, self.voted, self.vote)"}, PROMISE),
    "the disk lacks the value": ({STATE: "(self.promised, self.voted, None)"}, VOTE),
    "a promise wipes the disk": (
        {
            "number\n        self.persist()": (
                "number\n        self.node.save((number, NOTHING, None))  # last"
            )
        },
        VOTE_THEN_PROMISE,
    ),
}

CASES = WRONG_RESTARTS | WRONG_SAVES


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(("edits", "script"), CASES.values(), ids=CASES)
def test_both_the_restart_and_the_save_are_named(tmp_path, edits, script):
    with loaded(tmp_path, edits) as program:
        narration = narrate(program, play(program, script))
    focus = narration.focus
    crashes = [step.step for step in narration.steps if step.event.startswith("crashes")]
    assert (focus.kind, focus.step) == ("forgotten", crashes[-1]), focus.detail
    assert focus.line == line_with(program.path, "self.voted, self.vote = ")
    save = "# last" if "# last" in program.path.read_text() else "node.save("
    assert line_with(program.path, save) in focus.related


@pytest.mark.slow
def test_the_report_shows_the_disk_and_the_node_after_the_restart(tmp_path):
    with loaded(tmp_path, {RESTORE: EMPTY}) as program:
        counterexample = play(program, VOTE)
        lines = list(
            report_lines(
                GradeReport(
                    program, Grade(counterexample=counterexample), narrate(program, counterexample)
                )
            )
        )
    assert "Step 8 shows the cause: compare what is saved with what is restored." in lines
    assert "A2 forgets its vote under (1, 1) in its crash in step 8" in "".join(lines)
    assert "  saved       ((1, 1), (1, 1), 'X')" in lines
    assert "  A2 after    promised=(0, 0), voted=(0, 0), vote=None" in lines
