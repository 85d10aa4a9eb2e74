"""Every rule by which a file can fail is stated in a lesson, and the report names that lesson."""

from pathlib import Path

import pytest

from benchmarks.grading.log_variants import STUCK, UNSAFE, log_variant
from benchmarks.grading.paxos_variants import ACCEPT_CHECK, PREPARE_CHECK, variant
from paxos_engine.grader.alone.rules import Rule
from paxos_engine.grader.cited_rules import CitedRule, CodeRule, LogRule
from paxos_engine.grader.lessons import LESSONS
from paxos_engine.grader.narration import narrate
from paxos_engine.grader.program import Program
from paxos_engine.grader.stages import Grade
from paxos_tui.course.pages import pseudocode
from paxos_tui.grade_report.as_json import report_data
from paxos_tui.grade_report.as_text import report_lines
from paxos_tui.grade_report.progress import grade_with_progress
from paxos_tui.grade_report.report import GradeReport
from tests.grader.files import TRIES_ONCE, loaded
from tests.grader.lazy_files import SHORTCUTS
from tests.grader.scripts import ALONE, L1_ASKS, L1_WINS, L2_ASKS, L2_WINS, asks, play
from tests.tui.lessons import COURSE
from tests.tui.vocabulary import introduction_of

STATEMENTS = {
    Rule.KEEPS_PROMISE: "refuses those numbers from then on",
    Rule.PROMISES_AS_ASKED: "An answer names the number that was asked for",
    Rule.HIDES_NO_VOTE: "reports the acceptor's last vote: its number and its value",
    Rule.TRUE_REPORT: "reports the acceptor's last vote: its number and its value",
    Rule.ONE_VALUE: "proposes only once under it",
    Rule.ALLOWED_VALUE: "takes the value with the highest number",
    Rule.REQUESTED_VALUE: "only a value that somebody has asked for may be chosen",
    Rule.LEARNS_CHOSEN: "learns a value only after a majority has voted for that proposal",
    Rule.OWN_NUMBERS: "no two leaders share a number",
    CodeRule.VOTE_PROMISES: "an acceptor that votes also raises its promise to that number",
    CodeRule.VOTES_AGAIN: "an acceptor may vote again under a higher number",
    CodeRule.REPORTS_HIGHEST: "reports the acceptor's last vote: its number and its value",
    CodeRule.TAKES_HIGHEST: "takes the value with the highest number",
    CodeRule.MAJORITY_PROMISES: "proposes only after a majority has promised its number",
    CodeRule.MAJORITY_VOTES: "learns a value only after a majority has voted for that proposal",
    CodeRule.COUNTS_ONCE: "keeps the set of acceptors that have answered",
    CodeRule.COUNTS_BY_NUMBER: "counts for no other",
    CodeRule.SAVES_PROMISE: "promises go to disk before the answer is sent",
    CodeRule.SAVES_VOTE: "before the answer is sent, just like votes",
    CodeRule.SAVES_NUMBER: "saves its round before it sends prepare",
    CodeRule.SAVES_PROPOSAL: "a number must stand for one value",
    LogRule.ONE_COMMAND: "a number must stand for one value",
    LogRule.ALLOWED_COMMAND: "applies the rule for reports to each instance",
    LogRule.REQUESTED_COMMAND: "only a value that somebody has asked for may be chosen",
    LogRule.APPLIES_CHOSEN: "each instance is a Paxos of its own, whose votes are counted apart",
    LogRule.OWN_NUMBERS: "no two leaders share a number",
    LogRule.FREE_SLOT: "New commands go after all instances that were reported or proposed in",
    LogRule.IN_ORDER: "apply it once all earlier instances are applied",
    LogRule.SKIPS_NO_OPS: "passes over the no-op",
    LogRule.APPLIES_ONCE: "They skip the second copy",
    LogRule.APPLIES_ALL: "applies the chosen commands",
    LogRule.PROPOSES: "propose its command in the next free instance",
    LogRule.FINISHES: "propose the highest-numbered reported value, or else a no-op",
    LogRule.OUTBIDS: "tries again with a higher number",
    LogRule.VOTES: "votes for it, unless it has promised a higher number",
}
"""The words in which its lesson states each rule."""

RULES_OF_PAXOS = [rule for rule in (*Rule, *CodeRule, *LogRule) if rule is not Rule.NO_ERROR]


@pytest.mark.parametrize("rule", RULES_OF_PAXOS, ids=lambda rule: rule.name)
def test_a_rule_is_stated_where_no_student_can_miss_it(rule: CitedRule) -> None:
    (lesson,) = (COURSE.find(cited.id) for cited in LESSONS if rule in cited.rules)
    code = [paragraph.text for paragraph in pseudocode(lesson, "right")]
    assert STATEMENTS[rule] in " ".join([introduction_of(lesson), *code, lesson.scenario.answer])
    assert lesson in COURSE.required
    assert isinstance(rule, LogRule) or lesson.number <= 11, "the guide says that these are enough"


def test_lessons_are_cited_by_their_own_numbers_and_titles() -> None:
    for cited in LESSONS:
        lesson = COURSE.find(cited.id)
        assert (cited.label, cited.title) == (lesson.label, lesson.scenario.title)


OLD_ACCEPT_COMES_LATE = (
    f"{L1_ASKS}, {asks('L2', 'A1', 'A2')}, {L2_WINS}, accept L1 A3,"
    f" {asks('L1', 'A1', 'A3')}, {L1_WINS}"
)
TAKEOVER = f"{L1_ASKS}, {L1_WINS}, {L2_ASKS}, {L2_WINS}"


@pytest.mark.quick_one_in(5)
@pytest.mark.usefixtures("forked_children")
@pytest.mark.parametrize(
    ("edits", "script", "name"),
    [
        ({"self.promised = self.voted =": "self.voted ="}, OLD_ACCEPT_COMES_LATE, "vote-promises"),
        ({"value or self.node.value": "self.node.value"}, TAKEOVER, "adopt"),
        ({" // 2 + 1": ""}, ALONE, "majority"),
        ({"self.node.learn(": "print("}, ALONE, "two-phases"),
        ({"self.node.prepare(": "missing("}, "L1", None),
    ],
    ids=["a rule", "a kind", "a stall", "a missing call", "an error"],
)
def test_the_report_names_the_lesson(tmp_path: Path, edits, script: str, name: str | None) -> None:
    with loaded(tmp_path, edits) as program:
        counterexample = play(program, script)
        report = GradeReport(
            program, Grade(counterexample=counterexample), narrate(program, counterexample)
        )
        assert report_data(report)["story"]["lesson"] == name
        assert (f"paxos-tui learn {name}" in " ".join(report_lines(report))) == bool(name)
        assert ("See lesson" in " ".join(report_lines(report, with_command=False))) == bool(name)


ALL = "== len(self.node.acceptors)"
RESTORE = "self.promised, self.voted, self.vote ="
SWAPPED = {RESTORE: "self.voted, self.promised, self.vote ="}
TESTS_THE_NUMBER = {"_, value =": "voted, value =", "value or": "value if voted > NOTHING else"}

MISTAKES = {
    "waits for all promises": (variant({">= self.majority": ALL}), "majority"),
    "waits for all votes": (variant({"voters) >= self.majority": f"voters) {ALL}"}), "majority"),
    "log: waits for all promises": (log_variant({">= self.majority": ALL}), "majority"),
    "log: waits for all votes": (log_variant({"]) >= self.majority": f"]) {ALL}"}), "majority"),
    "a swapped restore makes it propose None": (variant(SWAPPED | TESTS_THE_NUMBER), "disk"),
    "a swapped restore": (variant(SWAPPED), "disk"),
    "a swapped save raises": (
        variant({"self.voted, self.vote))": "self.vote, self.voted))"}),
        "disk",
    ),
    "learns its own value": (variant({"learn(self.proposal)": "learn(self.node.value)"}), "adopt"),
    "log: a promise is not saved": (log_variant(UNSAFE["a promise is not saved"]), "disk"),
    "log: half is a quorum": (log_variant(UNSAFE["half is a quorum"]), "overlap"),
    "log: no phase 1": (log_variant(UNSAFE["it proposes before it leads"]), "overlap"),
    "log: a vote is no promise": (log_variant(UNSAFE["a vote is no promise"]), "vote-promises"),
    "log: a repeated vote": (log_variant(UNSAFE["a repeated vote counts twice"]), "duplicate"),
    "log: an old vote": (log_variant(UNSAFE["an old vote counts"]), "duplicate"),
}

STOPS_AT_REPORT = {
    "self.proposal = value or": "if value: return\n            self.proposal = value or"
}

STALLS = {
    "votes only once": (variant({ACCEPT_CHECK: f"{ACCEPT_CHECK} or self.vote"}), "replace"),
    "refuses what it has promised": (
        variant({ACCEPT_CHECK: ACCEPT_CHECK.replace("<", "<=")}),
        "two-phases",
    ),
    "never answers an accept": (variant({"self.node.accepted(number)": "pass"}), "two-phases"),
    "never answers a prepare": (variant({"self.node.promise(": "print("}), "two-phases"),
    "tries only once": (variant(TRIES_ONCE), "duel"),
    "never tries": (SHORTCUTS["only L1 works"][0], "two-phases"),
    "promises nothing after a vote": (
        variant({PREPARE_CHECK: f"{PREPARE_CHECK} or self.vote"}),
        "adopt",
    ),
    "never proposes": (variant({"self.node.accept(": "print("}), "two-phases"),
    "gives up at a report": (variant(STOPS_AT_REPORT), "adopt"),
    "log: votes once in a slot": (SHORTCUTS["log: votes once in a slot"][0], "replace"),
    "log: the first command stays": (SHORTCUTS["log: the first command stays"][0], "replace"),
    "log: stops at a no-op": (log_variant(STUCK["a no-op stops it"]), "gap"),
    "log: stops at a repeat": (log_variant(STUCK["it stops at a repeat"]), "retry"),
}


@pytest.mark.slow
@pytest.mark.usefixtures("forked_children")
@pytest.mark.parametrize("name", MISTAKES)
def test_the_lesson_is_about_the_mistake_and_not_its_symptom(tmp_path: Path, name: str) -> None:
    source, lesson = MISTAKES[name]
    assert cited_lesson(tmp_path, source) == lesson


@pytest.mark.slow
@pytest.mark.usefixtures("forked_children")
@pytest.mark.parametrize("name", STALLS)
def test_a_stuck_file_is_sent_to_the_lesson_that_does_what_it_refuses(
    tmp_path: Path, name: str
) -> None:
    source, lesson = STALLS[name]
    assert cited_lesson(tmp_path, source) == lesson


def cited_lesson(folder: Path, source: str) -> str | None:
    (folder / "mine.py").write_text(source)
    with Program(folder / "mine.py") as program:
        return report_data(grade_with_progress(program))["story"]["lesson"]
