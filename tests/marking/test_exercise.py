"""One run marks one exercise."""

from dataclasses import replace

import pytest

from paxos_engine.grader.source import skeleton, write_skeleton
from paxos_tui.commands.reports.gradebook import GradebookReport
from paxos_tui.marking.gradebook import read_gradebook
from paxos_tui.marking.level_search import marks
from paxos_tui.marking.mark import Mark
from paxos_tui.marking.outline import is_skeleton
from paxos_tui.marking.transfer import transfer_marks
from tests.marking.downloads import report_of
from tests.tui.command import call

VALUE = Mark("passed", level=6, exercise="value")
LOG = Mark("unsafe", level=3, missed=4, exercise="log")
BEGUN_LOG = Mark("stuck", level=1, missed=2, exercise="log")
LOG_SKELETON = Mark("stuck", level=1, missed=2, skeleton_of="log")
UNFINISHED_LOG = Mark("incomplete", level=1, exercise="log")
TYPO = Mark("invalid", "Typo.", missed=1)


@pytest.mark.parametrize(
    ("students", "requested", "levels", "cells"),
    [
        ([[BEGUN_LOG, VALUE], VALUE], "", [6, 6], ["6.00", "6.00"]),
        ([[VALUE, LOG], LOG], "", [3, 3], ["3.00", "3.00"]),
        ([LOG, VALUE, VALUE], "", [0, 6, 6], [None, "6.00", "6.00"]),
        ([LOG_SKELETON, LOG_SKELETON, VALUE], "", [0, 0, 6], [None, None, "6.00"]),
        ([[VALUE, LOG], [VALUE, LOG]], "", [3, 3], [None, None]),
        ([[VALUE, LOG], LOG], "value", [6, 0], ["6.00", "0.00"]),
        ([[VALUE, LOG], VALUE], "log", [3, 0], ["3.00", "0.00"]),
        ([[UNFINISHED_LOG, TYPO]], "value", [0], ["0.00"]),
    ],
)
def test_no_level_stands_in_for_the_other_exercise(tmp_path, students, requested, levels, cells):
    report = replace(report_of(*students), requested_exercise=requested)
    assert [row.mark.level for row in report.rows] == levels
    lines = ["Student,ID,SIS Login ID,Paxos (5)", "Points Possible,,,6"]
    results = []
    for number, row in enumerate(report.rows):
        lines.append(f"Student {number},{number},login{number},")
        student = row.submission.student._replace(name=f"login{number}")
        results.append(row._replace(submission=replace(row.submission, student=student)))
    path = tmp_path / "grades.csv"
    path.write_text("\n".join(lines))
    gradebook = read_gradebook(path)
    scores = transfer_marks(results, gradebook).scores
    assert [scores.get(student.row) for student in gradebook.students] == cells


def test_the_report_says_which_exercise_it_has_chosen():
    report = report_of([BEGUN_LOG, VALUE], VALUE)
    warning = (
        "The class is marked for one value: 2 students handed in that exercise, and 1 the other."
        " To mark the other, add --exercise log."
    )
    assert warning in " ".join(report.lines())
    data = report.as_data()
    assert (data["exercise"], data["warnings"]) == ("value", [warning])
    assert "a.py, which is for a log and does not count" in data["files"][0]["note"]
    assert replace(report, requested_exercise="value").as_data()["warnings"] == []


@pytest.mark.slow
@pytest.mark.real_time
def test_a_skeleton_knows_its_exercise_but_is_not_work_on_it(tmp_path):
    write_skeleton(tmp_path / "log.py", is_log=True)
    *_, mark = marks(tmp_path / "log.py")
    assert (mark.exercise, mark.skeleton_of) == ("", "log")


@pytest.mark.real_time
def test_the_option_chooses_the_skeleton_and_refuses_the_other_exercise(tmp_path):
    path = str(tmp_path / "mine.py")
    assert call("grade", "--new", "--exercise", "log", path).returncode == 0
    assert "this is a log" in call("grade", "--exercise", "value", path).stderr
    assert "choose one" in call("grade", "--exercise", "value", "--log", path).stderr


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("        pass", '        "Your turn."; raise NotImplementedError', True),
        ("        pass", "        self.node.save(1)", False),
        ("class Proposer", "Acceptor.on_accept = vote\nclass Proposer", False),
        ("class Acceptor", "class Acceptor(Base)", False),
        ("class Acceptor", "from other import Acceptor\nclass Unused", False),
    ],
)
def test_a_teachers_skeleton_is_one_too_but_begun_work_is_not(old, new, expected):
    assert is_skeleton(skeleton().replace(old, new)) == expected


def test_an_untouched_skeleton_is_listed_as_such(tmp_path):
    report = report_of(LOG_SKELETON, [LOG_SKELETON, BEGUN_LOG])
    text = " ".join(report.lines())
    assert "2 students: 1 stuck, 1 with an untouched skeleton." in text
    assert "Also handed in: a.py, which is an untouched skeleton." in text
    path = tmp_path / "grades.csv"
    login = report.rows[0].submission.student.name
    path.write_text(f"Student,ID,SIS Login ID,Paxos (5)\nPoints Possible,,,6\nAda,1,{login},")
    filled = GradebookReport(path, transfer_marks(report.rows[:1], read_gradebook(path)), None)
    assert list(filled.lines())[-2:] == ["The mark is for an untouched skeleton:", "    Ada (1)"]
    assert len(filled.as_data()["skeletons"]) == 1
