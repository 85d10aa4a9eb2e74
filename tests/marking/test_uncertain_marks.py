"""The lecturer hears of every mark that may be wrong, in the CSV file and before an import."""

import csv
import io
import random
import tarfile
from dataclasses import replace

from paxos_tui.commands.reports.grade_class import ClassReport
from paxos_tui.commands.reports.gradebook import GradebookReport
from paxos_tui.marking.gradebook import read_gradebook
from paxos_tui.marking.mark import Mark
from paxos_tui.marking.student import Student
from paxos_tui.marking.submissions import find_submissions
from paxos_tui.marking.transfer import transfer_marks
from tests.marking.downloads import report_of, write

GRADEBOOK = "Student,ID,SIS Login ID,Section,Paxos (55)\nPoints Possible,,,,60\nAda,101,aa1,S,\n"
VACUOUS = "Its safety does not count, since it is a lock."
DOUBT = "It breaks a rule."


def tarred():
    with tarfile.open(fileobj=(data := io.BytesIO()), mode="w:gz") as archive:
        archive.addfile(tarfile.TarInfo("mine.py"))
    return data.getvalue()


def test_work_that_cannot_be_read_has_no_final_level(tmp_path):
    work = {
        "ada/paxos.tar.gz": tarred(),
        "ben/paxos.zip": b"PK\3\4 cut off",
        "cleo/paxos.ipynb": "{",
        "dan/paxos.pdf": "%PDF",
    }
    write(tmp_path, work)
    report = ClassReport(find_submissions([tmp_path]))
    report.grade(jobs=1, time_limit=60)
    rows = csv.DictReader(report.as_csv().decode("utf-8-sig").splitlines())
    assert [(row["level"], row["final"], row["loads"]) for row in rows] == [("0", "no", "")] * 4
    assert "a file could not be read" in " ".join(report.lines())


def test_an_unread_file_keeps_the_level_of_its_neighbour_open():
    report = report_of([Mark("unsafe", level=3, missed=4), Mark("invalid", is_done=True)])
    solutions = report.submissions.graded[0].solutions
    unread = replace(solutions[1], main=replace(solutions[1].main, reason="it is damaged"))
    report.marks[unread] = report.marks[solutions[1]]
    solutions[1] = unread
    (row,) = report.as_data()["files"]
    assert (row["level"], row["final"]) == (3, False)
    assert row["level_cause"] == "A file that could not be read may reach a higher level."


def random_mark(rng):
    level = rng.randint(1, 6)
    mark = Mark("stuck", level=level, missed=level + 1) if level < 6 else Mark("passed", level=6)
    if level == 2 and rng.random() < 0.5:
        return Mark("stuck", level=2, missed=3, level_cause=VACUOUS, is_vacuous=True)
    if level > 2 and rng.random() < 0.5:
        return Mark(mark.verdict, level=level, missed=mark.missed, doubts=(DOUBT,))
    return mark


def test_shortcuts_and_safety_that_did_not_count_are_listed_and_keep_their_marks(tmp_path):
    (path := tmp_path / "grades.csv").write_text(GRADEBOOK)
    gradebook = read_gradebook(path)
    for seed in range(200):
        rng = random.Random(seed)
        marks = [random_mark(rng) for _ in range(rng.randint(1, 3))]
        (row,) = report_of(marks).rows
        row = row._replace(submission=replace(row.submission, student=Student("aa1")))
        transfer = transfer_marks([row], gradebook)
        text = " ".join(" ".join(GradebookReport(path, transfer).lines()).split())
        best = max(marks, key=lambda mark: mark.level)
        assert list(map(float, transfer.scores.values())) == [10 * best.level], seed
        may_be_too_low = best.level < 6 and any(mark.level_cause for mark in marks)
        assert ("may be too low" in text) == (VACUOUS in text) == may_be_too_low, seed
        assert ("may be too high" in text) == (DOUBT in text) == bool(best.doubts), seed
