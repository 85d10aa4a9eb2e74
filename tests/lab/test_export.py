"""A branch exported for another machine plays there, and names no path."""

import pytest

from paxos_engine.lab import Lab
from paxos_engine.lessons.catalog import read_course
from paxos_engine.scenarios import perform
from paxos_engine.scenarios.parser import parse_scenario, read_scenario

WAITING = """
id = "own"
title = "A start with a trigger"
question = "Is X chosen?"
answer = "Yes."

[start]
primary = "L1"

[[step]]
do = "submit X at L1"

[[step]]
when = "L1 proposed"

[expect]
"""


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("lesson", read_course().lessons, ids=lambda lesson: lesson.scenario.id)
def test_the_solution_of_a_lesson_plays_without_the_lessons_file(lesson):
    lab = lesson.lab()
    for _, move in lesson.puzzle.solution:
        lab.do(move)
    text, needed = lab.export("mine.toml")
    played = perform(parse_scenario(text, "mine.toml"))
    assert (needed, played.good) == ("", True)
    assert ".toml" not in text
    events = [entry.event for entry in lab.entries]
    assert [entry.event for entry in played.entries[-len(events) :]] == events


def test_a_start_that_is_more_than_moves_is_named_without_its_folder(tmp_path):
    (tmp_path / "own.toml").write_text(WAITING)
    lab = Lab.from_scenario(tmp_path / "own.toml", after=2)
    lab.do("run-on")
    text, needed = lab.export("mine.toml")
    assert needed == "own.toml"
    assert 'from = "own.toml"' in text
    (tmp_path / "mine.toml").write_text(text)
    assert perform(read_scenario(tmp_path / "mine.toml")).good
