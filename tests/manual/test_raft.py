"""The comparison with Raft names lessons and scenarios that exist, and its commands work."""

import re

from docs.tools.reference import DOCS
from paxos_engine.scenarios.shipped import shipped_scenario
from tests.manual.shell_examples import each_part
from tests.manual.timelines import opens_lesson, opens_timeline
from tests.tui.lessons import COURSE

PAGE = (DOCS / "guide/raft.md").read_text(encoding="utf-8")

SPECIAL = {
    "paxos-tui learn raft": opens_lesson("raft"),
    "paxos-tui play S16c": opens_timeline(lambda timeline: timeline.narrated.scenario.id == "S16c"),
}


@each_part("guide/raft.md", special=SPECIAL)
def test_the_commands(part, tmp_path):
    part.run(tmp_path)


def test_each_difference_names_a_lesson_or_scenario_that_exists():
    differences = [text for text in PAGE.split("\n\n") if text.startswith("**")]
    named = set()
    assert differences
    for text in differences:
        lessons = re.findall(r"`([a-z0-9-]+)`", text)
        scenarios = re.findall(r"\bS\d\d[a-z]?\b", text)
        assert lessons or scenarios, text
        assert all(map(shipped_scenario, scenarios)), text
        named.update(COURSE.find(name).number for name in lessons)
    assert {lesson.number for lesson in COURSE.chapter("If you know Raft")} <= named
