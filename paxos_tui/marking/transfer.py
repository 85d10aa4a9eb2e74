"""Works out the marks to enter in a gradebook, and whom the teacher should look at."""

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from paxos_engine.grader.levels import Level
from paxos_engine.trace.wording import counted
from paxos_tui.marking.candidates import Candidates
from paxos_tui.marking.gradebook import Gradebook
from paxos_tui.marking.matching import match_students
from paxos_tui.marking.result import Result
from paxos_tui.marking.rosters import Enrolled, parse_number
from paxos_tui.marking.student import Student

_EXEMPT: Final = frozenset({"ex", "n/a"})
"""How Canvas says that a student is excused, or does not have this assignment."""

_EMPTY: Final = frozenset({"", "-"})


class Notice(NamedTuple):
    """A student who needs a look, with the reason and the rows that may be theirs."""

    student: Student | Enrolled
    reason: str = ""
    candidates: Sequence[Enrolled] = ()


class Difference(NamedTuple):
    """A student whose cell has another mark than the grader's."""

    student: Enrolled
    old: str
    new: str


@dataclass(slots=True)
class Transfer:
    """The marks for a gradebook, and everybody who needs a look.

    Args:
        scores: the new cells, by the index of their row.
        by_name: those whose row was found by their name, and not by an id.
        replaced: those who had another mark before.
        kept: those who have another mark, and keep it.
        to_check: those whose mark is entered, but may be too low.
        rule_breakers: those whose mark is entered, but may be too high: the file breaks a rule.
        skeletons: those whose mark is entered for an untouched skeleton.
        left_out: those who seem to be on both sides, but get no mark.
    """

    gradebook: Gradebook
    scores: dict[int, str] = field(default_factory=dict)
    by_name: list[Student] = field(default_factory=list)
    replaced: list[Difference] = field(default_factory=list)
    kept: list[Difference] = field(default_factory=list)
    to_check: list[Notice] = field(default_factory=list)
    rule_breakers: list[Notice] = field(default_factory=list)
    skeletons: list[Notice] = field(default_factory=list)
    left_out: list[Notice] = field(default_factory=list)
    only_in_download: list[Notice] = field(default_factory=list)
    only_in_gradebook: list[Enrolled] = field(default_factory=list)

    @property
    def unmatched(self) -> list[Student]:
        """The students of the download for whom no row is certain."""
        notices = self.only_in_download + self.left_out
        return [notice.student for notice in notices if isinstance(notice.student, Student)]


def transfer_marks(
    results: Sequence[Result], gradebook: Gradebook, *, replace_marks: bool = False
) -> Transfer:
    """Return the marks to enter. A mark that is in doubt, or whose owner is, stays out.

    Without `replace_marks`, only empty cells are filled.
    """
    students = [result.submission.student for result in results]
    matches = match_students(students, gradebook)
    roster = gradebook.students
    transfer = Transfer(gradebook)
    candidates = Candidates(roster)
    matched_rows: set[int] = set()
    for result, student, match in zip(results, students, matches, strict=True):
        matched_rows.update(match.certain_rows)
        if not match.rows:
            notice = Notice(student, candidates=candidates.for_student(student))
            transfer.only_in_download.append(notice)
        elif match.doubt:
            similar = list(dict.fromkeys([*match.rows, *candidates.for_student(student)]))
            transfer.left_out.append(Notice(student, match.doubt, similar))
        else:
            if match.is_by_name:
                transfer.by_name.append(student)
            for enrolled in match.rows:
                _enter(transfer, result, enrolled, replace_marks=replace_marks)
    for notice in transfer.left_out:
        matched_rows.update(candidate.row for candidate in notice.candidates)
    transfer.only_in_gradebook = [student for student in roster if student.row not in matched_rows]
    return transfer


def _enter(transfer: Transfer, result: Result, student: Enrolled, *, replace_marks: bool) -> None:
    old = transfer.gradebook.cell(student)
    has_mark = old not in _EMPTY
    if old.casefold() in _EXEMPT:
        transfer.left_out.append(Notice(student, f"the gradebook says {old}"))
        return
    reason = "the grade is locked in Moodle" if student.is_locked else _reason_to_withhold(result)
    if reason:
        transfer.left_out.append(
            Notice(student, f"{reason}, so {old} stays" if has_mark else reason)
        )
        return
    new = transfer.gradebook.score(result.mark.level)
    if has_mark and parse_number(old) != parse_number(new):
        differences = transfer.replaced if replace_marks else transfer.kept
        differences.append(Difference(student, old, new))
    if has_mark and not replace_marks:
        return
    transfer.scores[student.row] = new
    if result.mark.skeleton_of:
        transfer.skeletons.append(Notice(student))
    if reason := _reason_to_check(result):
        transfer.to_check.append(Notice(student, reason))
    if result.mark.doubts:
        first, *others = result.mark.doubts
        more = f" It also breaks {counted(len(others), 'other rule')}." if others else ""
        transfer.rule_breakers.append(Notice(student, first + more))


def _reason_to_withhold(result: Result) -> str:
    """Return why a result is no mark yet, or nothing."""
    unreadable = [bool(solution.problem) for solution in result.submission.solutions]
    exercise = result.exercise
    if all(unreadable):
        return "nothing could be graded"
    if exercise.is_tied:
        return "as many handed in one exercise as the other, and --exercise is missing"
    if exercise.excludes(result.mark) and not exercise.is_requested:
        return "only the other exercise was handed in"
    if any(unreadable) and result.mark.level < Level.PROGRESS:
        return "a file that could not be read may be better"
    if not result.mark.is_final:
        return "grading did not finish"
    return ""


def _reason_to_check(result: Result) -> str:
    """Return why a mark may be too low, or nothing.

    A file may fail to load only here: it was renamed, it was not joined with its other half, or it
    imports a package that the student has installed. A file whose safety did not count may be a
    safe Paxos with one bug of progress, which no search tells from a shortcut.
    """
    if result.mark.level < Level.LOADS:
        return result.mark.cause
    if result.mark.level == Level.PROGRESS:
        return ""
    reasons = [result.mark.level_cause] if result.mark.is_vacuous else []
    for solution, mark in result.others:
        name = solution.main.name.name
        if result.exercise.excludes(mark):
            continue
        if mark.level < Level.LOADS:
            reasons.append(f"{name} may be better, but does not load. {mark.cause}")
        elif mark.is_vacuous:
            reasons.append(f"{name} may be better. {mark.level_cause}")
    return " ".join([*reasons, *result.skipped_notes()])
