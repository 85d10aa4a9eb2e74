"""Produces the explanations of every row, cell and node of lessons and scenarios.

`python -m tests.why.sweep` prints the distinct sentences, for reading.
"""

import contextlib
import random
import re
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from paxos_engine import (
    ClusterView,
    Entry,
    Evidence,
    Explanation,
    Lab,
    Ladder,
    explain_cell,
    explain_event,
    explain_instance,
    explain_node,
    words_in,
)
from paxos_engine.lab import LabError
from paxos_engine.lessons.catalog import read_course
from paxos_engine.lessons.comparison import compare_with_right_rules
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.roles import events as ev
from paxos_engine.scenarios import Scenario, shipped_scenarios
from paxos_engine.scenarios.model import SINGLE_START
from tests.bundled_scenarios import played

DETOUR_MOVES = 12


class Moment(NamedTuple):
    """A run up to some moment, and what the console knows about it."""

    entries: Sequence[Entry]
    wrong_rule: str
    is_single: bool
    violations: Sequence[ev.Violation] = ()


def moment_of(lab: Lab) -> Moment:
    """Return the present of a lab."""
    return Moment([*lab.history(), *lab.entries], lab.wrong_rule, lab.is_single, lab.violations)


def lesson_moments(lesson: Lesson, detours: int) -> Iterator[Moment]:
    """Yield each step of the introduction, the solution, the replay and some random detours."""
    for number, _ in lesson.introduction():
        yield moment_of(lesson.lab_after(number))
    lab = lesson.lab()
    for _, move in lesson.puzzle.solution:
        lab.do(move)
        yield moment_of(lab)
    if lesson.wrong_rule:
        right = lesson.lab_after(lesson.puzzle.after)
        for move in compare_with_right_rules(lesson, lab).moves:
            right.do(move)
            yield moment_of(right)
    for seed in range(detours):
        yield from detour(lesson.lab(), random.Random(seed))


def detour(lab: Lab, rng: random.Random) -> Iterator[Moment]:
    """Make random moves, and yield the moment after every third one."""
    for number in range(1, DETOUR_MOVES + 1):
        held = [message for choice in lab.choices() for message in choice.messages]
        node = rng.choice([*lab.config.acceptor_names, *lab.config.leader_names])
        moves = [f"claim {rng.choice(lab.config.leader_names)}", f"crash {node}\nrestart {node}"]
        if held and rng.random() < 0.85:
            moves = [rng.choice(held).move(rng.choice(("deliver",) * 5 + ("lose", "double")))]
        with contextlib.suppress(LabError):
            lab.do(rng.choice(moves))
        if number % 3 == 0:
            yield moment_of(lab)


def scenario_moments(scenario: Scenario) -> Iterator[Moment]:
    """Yield the middle and the end of a scenario under its wrong rule."""
    performance = played(scenario.id, True)
    entries = performance.entries
    is_single = scenario.start.source == SINGLE_START
    yield Moment(entries[: len(entries) * 3 // 4], scenario.wrong_rule, is_single)
    yield Moment(entries, scenario.wrong_rule, is_single, performance.violations)


def explanations(moment: Moment) -> Iterator[Explanation]:
    """Yield the explanation of each row, violation, instance, node and cell."""
    view = ClusterView()
    ladder = Ladder()
    entries = moment.entries
    for entry in entries:
        view.apply(entry)
        ladder.apply(entry)
    evidence = Evidence(view, entries, has_wrong_rule=bool(moment.wrong_rule))
    rows = {row.sent or row.seq for row in ladder.rows}
    yield from (explain_event(evidence, entry) for entry in entries if entry.seq in rows)
    for violation in moment.violations:
        yield explain_event(evidence, Entry(entries[-1].seq, view.now, "cluster", violation))
    instances = range(1, max(1, view.highest_instance) + 1)
    yield from (explain_instance(evidence, instance) for instance in instances)
    for node in (*view.leaders, *view.acceptors):
        yield explain_node(evidence, node.name)
        yield from (explain_cell(evidence, node.name, instance) for instance in instances)


def texts(explanation: Explanation) -> list[str]:
    """Return the sentences of an explanation, and the definitions below it."""
    said = [reason.text for reason in explanation.lines]
    return [
        *said,
        *filter(None, map(explanation.title.wording.definition, words_in(" ".join(said)))),
    ]


def main() -> None:
    """Print one example of each distinct sentence, by kind of run."""
    moments = [moment for lesson in read_course().lessons for moment in lesson_moments(lesson, 8)]
    moments += [
        moment for s in shipped_scenarios() if s.wrong_rule for moment in scenario_moments(s)
    ]
    found: dict[tuple[bool, bool], dict[str, str]] = {}
    for moment in moments:
        seen = found.setdefault((moment.is_single, bool(moment.wrong_rule)), {})
        for text in (text for explanation in explanations(moment) for text in texts(explanation)):
            shape = re.sub(r"'[^']*'|the session of|a no-op|[ALC]?[\d.]+|\band\b|\W", "", text)
            seen.setdefault(shape, text)
    for (is_single, is_wrong), seen in found.items():
        print(f"\n== textbook case: {is_single}, wrong rule: {is_wrong}")
        print("\n".join(text for _, text in sorted(seen.items())))


if __name__ == "__main__":
    main()
