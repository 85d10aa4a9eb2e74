"""The page is told the line that runs, or that it is unknown, and is not flooded."""

from unittest.mock import Mock

import pytest

from benchmarks.grading.paxos_variants import USUAL_BUGS, variant
from paxos_engine.grader.alone.peers import NodeBounds
from paxos_engine.grader.program import Program
from paxos_engine.grader.stages import Grade, Stage
from paxos_engine.grader.steps import IN_USER_CODE, LINE, CodeError, GraderError
from paxos_tui.site import grading
from paxos_tui.site.grading import REPORTED_CALLS, ReportedStatus


def test_a_line_is_reported_once_in_each_of_its_first_calls():
    sent = []
    status = ReportedStatus(lambda _, line: sent.append(line))

    def call(*lines):
        sent.clear()
        status[IN_USER_CODE] = True
        for line in lines:
            status[LINE] = line
        return sent

    for _ in range(REPORTED_CALLS):
        assert call(3, 4, 3, 4) == [3, 4]
    assert call(3, 4) == [0]
    assert call(3, 4) == []
    assert call(3, 9) == [9]
    assert status[LINE] == 9


@pytest.mark.parametrize(
    ("error", "start", "line"),
    [(CodeError("\x1b", 2), "The code cannot be", 2), (GraderError("x"), "The grader has", None)],
)
def test_a_file_without_a_report_gets_a_sentence(tmp_path, monkeypatch, error, start, line):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(grading, "Program", Mock(side_effect=error))
    sent = {}
    assert grading.grade("", sent.__setitem__) is None
    assert sent["verdict"]["text"].startswith(start)
    assert sent["verdict"]["text"].isprintable()
    assert sent["verdict"].get("line") == line


@pytest.mark.parametrize(("source", "is_told"), [("lazy import json", True), ("lazy = (", False)])
def test_the_page_says_that_its_python_has_no_lazy_imports(tmp_path, monkeypatch, source, is_told):
    monkeypatch.chdir(tmp_path)
    error = CodeError("line 1: SyntaxError: invalid syntax", 1)
    monkeypatch.setattr(grading, "Program", Mock(side_effect=error))
    sent = {}
    grading.grade(source, sent.__setitem__)
    assert sent["verdict"]["text"].endswith("delete the word lazy") == is_told


def test_the_level_rests_on_the_search_that_gave_the_verdict(tmp_path, monkeypatch):
    """A second search finds its steps memoised, so it could end differently."""
    monkeypatch.chdir(tmp_path)
    stages = [Stage(2, NodeBounds("L2", 1, rivals=1))]
    monkeypatch.setattr("paxos_engine.grader.stages.STAGES", stages)
    monkeypatch.setattr("paxos_tui.marking.level_search.grade", lambda *_, **__: Grade())
    grading.FILE.write_text(source := variant(USUAL_BUGS["a repeated promise counts twice"]))
    sent = {}
    with Program(grading.FILE) as program, monkeypatch.context() as patch:
        patch.setattr(program, "close", lambda: None)  # as in the page, which has no child
        patch.setattr(grading, "Program", lambda *_, **__: program)
        grading.grade(source, sent.__setitem__, with_level=True)
    assert "NOT SAFE" in sent["verdict"]["text"]
    level = " ".join(sent["verdict"]["text"].split())
    assert level.startswith("level 3 of 6: ")
    assert "It misses level 4, which needs safety with duplicates. verdict" in level
