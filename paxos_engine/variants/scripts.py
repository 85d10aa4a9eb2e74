"""Replays the built-in scenarios and lessons under a variant.

Each script stages a situation in which one rule of Paxos matters, often with a timing that random
runs hardly ever hit. A variant may send other messages than a script waits for. The script then
ends early, which says nothing against the variant: only the outcome so far is judged.
"""

import traceback
from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from paxos_engine.lab.moves import actions_of, parse_line
from paxos_engine.lessons.catalog import read_course
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.roles.assembly.config import RIGHT, Rules
from paxos_engine.roles.assembly.rule_set import RuleSet
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.roles.quorum import Quorums
from paxos_engine.scenarios.model import SINGLE_START, Scenario, ScenarioStep
from paxos_engine.scenarios.parser import ScenarioError
from paxos_engine.scenarios.runner import VariantRun, perform_variant
from paxos_engine.scenarios.scripted_world import plan_of
from paxos_engine.scenarios.shipped import shipped_scenarios
from paxos_engine.scenarios.single import SingleInstanceLeader
from paxos_engine.scenarios.variant_file import overridden, source_files
from paxos_engine.simulation.variant_errors import describe_error
from paxos_engine.simulation.variant_quorums import quorum_sizes


class Script(NamedTuple):
    """The steps of a scenario or lesson, with a name such as "scenario S11" or "lesson 7b"."""

    name: str
    scenario: Scenario

    @property
    def is_single(self) -> bool:
        """Whether it plays the textbook case, whose leaders lack timers and peers."""
        return self.scenario.start.source == SINGLE_START


class ScriptResult(NamedTuple):
    """The outcome of one script under a variant.

    Args:
        script: what was played.
        run: the trace and its harm; None if the variant failed before there was an outcome.
        error: the first exception of the variant, with its place; or "".
        stuck: why no further value can ever be chosen; or "".
    """

    script: Script
    run: VariantRun | None
    error: str = ""
    stuck: str = ""


def built_in_scripts(rules: Rules, quorums: Quorums | None = None) -> list[Script]:
    """Return the scripts that can judge `rules`; with `quorums`, only those for that cluster."""
    scripts = list(_all_scripts())
    if quorums is not None:
        scripts = [script for script in scripts if _quorums_of(script) == quorums]
    # The textbook leader would hide these methods, and half of a safe change may be unsafe.
    hidden_methods = vars(SingleInstanceLeader).keys() - {"__init__"}
    if hidden_methods.intersection(overridden(rules.leader, RIGHT.leader)):
        scripts = [script for script in scripts if not script.is_single]
    return scripts


def play_script(script: Script, variant: Variant, command: str = "") -> ScriptResult:
    """Play a script under a variant; `command` goes into the header of the trace."""
    try:
        run = perform_variant(script.scenario, RuleSet(variant.name, classes=variant), command)
    except ScenarioError:
        return ScriptResult(script, None)
    except Exception as error:  # `start` and `restore` run outside of a node's turn
        return ScriptResult(
            script, None, "" if script.is_single else describe_error(variant, error)
        )
    if run.harm or script.is_single:
        return ScriptResult(
            script, run
        )  # an exception may come from the harm, or the lack of peers
    first_error = next(iter(run.cluster.defects.values()), "")
    return ScriptResult(script, run, first_error, _describe_lost_quorum(run, variant))


def _describe_lost_quorum(run: VariantRun, variant: Variant) -> str:
    """Return a sentence if the variant's own assertions have left no quorum of acceptors.

    Such an assertion is a rule by which a node stops for good. Any other exception is a bug.
    """
    config = run.cluster.shape
    stopped = [
        name
        for name, error in run.cluster.errors.items()
        if name in config.acceptor_names and _is_own_assertion(error, variant)
    ]
    _, votes_needed = quorum_sizes(config)
    if config.acceptors - len(stopped) >= votes_needed:
        return ""
    return f"its assertions stop {len(stopped)} of {config.acceptors} acceptors, leaving no quorum"


def _is_own_assertion(error: Exception, variant: Variant) -> bool:
    raised_in = traceback.extract_tb(error.__traceback__)[-1].filename
    return isinstance(error, AssertionError) and raised_in in source_files(variant)


def _quorums_of(script: Script) -> Quorums:
    return plan_of(script.scenario.start, RIGHT).shape.quorums


def _all_scripts() -> Iterator[Script]:
    for scenario in shipped_scenarios():
        yield Script(f"scenario {scenario.id}", scenario)
    for lesson in read_course().lessons:
        yield Script(f"lesson {lesson.label}", _solved(lesson))


def _solved(lesson: Lesson) -> Scenario:
    """Return a scenario that plays a lesson up to its task, and then the task's solution."""
    introduction = lesson.scenario.steps[: lesson.puzzle.after]
    solution = [
        ScenarioStep(line, when=None, say="", do=tuple(map(parse_line, actions_of(move))))
        for line, move in lesson.puzzle.solution
    ]
    return replace(lesson.scenario, steps=(*introduction, *solution), wrong_rule="")
