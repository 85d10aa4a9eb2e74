"""Writes downloads, and reads what was found in them."""

import io
import json
import zipfile
from pathlib import Path, PurePosixPath

from paxos_tui.commands.reports.grade_class import ClassReport
from paxos_tui.marking.mark import Mark
from paxos_tui.marking.solutions import Solution
from paxos_tui.marking.student import Student
from paxos_tui.marking.submissions import Submission, Submissions
from paxos_tui.marking.work import Item, Kind

ACCEPTOR = "class Acceptor: pass\n"
PROPOSER = "class Proposer: pass\n"
BOTH = ACCEPTOR + PROPOSER
JOINS = "from acceptor import Acceptor\nfrom proposer import Proposer\n"


def write(root, files):
    """Write files of text or bytes; None stands for a folder."""
    for name, content in files.items():
        path = root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        if content is None:
            path.mkdir()
        else:
            path.write_bytes(content.encode() if isinstance(content, str) else content)


def zipped(files):
    """Return an archive of files, which are given by name or by `ZipInfo`."""
    with zipfile.ZipFile(data := io.BytesIO(), "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in files.items():
            archive.writestr(f"{name}/" if content is None else name, content or "")
    return data.getvalue()


def zipped_on_windows(files, code_page):
    """Return an archive whose names are in a code page, without saying which."""
    utf8_flag = 1 << 11  # newer Pythons set it before they ask for the name

    class Member(zipfile.ZipInfo):
        def _encodeFilenameFlags(self):  # noqa: N802
            return self.filename.encode(code_page), self.flag_bits & ~utf8_flag

    return zipped({Member(name): content for name, content in files.items()})


def notebook(*cells):
    """Return a notebook with some code cells."""
    code = [{"cell_type": "code", "source": cell.splitlines(keepends=True)} for cell in cells]
    return json.dumps({"cells": code, "nbformat": 4})


def report_of(*students, name="a.py", system=""):
    """Return the report for students who each have a mark, or a list with one per solution."""
    report = ClassReport(Submissions(layouts=[system] if system else []))
    for marks in students:
        solutions = []
        for number, mark in enumerate([marks] if isinstance(marks, Mark) else marks):
            path = f"{number or ''}{name}"
            solutions.append(Solution(Item(Kind.CODE, Path(path), PurePosixPath(path))))
            report.marks[solutions[-1]] = mark
        report.submissions.graded.append(Submission(Student(name, name, system), solutions))
    return report
