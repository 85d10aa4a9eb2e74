"""`paxos-tui scenarios` and `paxos-tui play --headless`: list and run scenarios as text."""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import click

from paxos_engine import Header
from paxos_engine.progress import Progress, reporting, stages
from paxos_engine.scenarios import (
    WRONG_RULES,
    Performance,
    Scenario,
    ScenarioError,
    perform,
    read_scenario,
    shipped_scenario,
    shipped_scenarios,
)
from paxos_engine.scenarios.runner import scenario_files
from paxos_engine.scenarios.shipped import scenarios_by_topic
from paxos_engine.trace.recording.recorder import write_entries
from paxos_engine.trace.value_text import with_session_names
from paxos_tui.commands.shared.files import expand_tilde, refuse_overwriting, source
from paxos_tui.commands.shared.progress import progress_bar
from paxos_tui.commands.shared.user_code import code_files
from paxos_tui.prose import readable
from paxos_tui.text import counted
from paxos_tui.wrapping import fit, wrap
lazy from paxos_engine.simulation.exhaustive.counterexample import check_entries
lazy from paxos_engine.variants.effect import effect_in_performance

PIPED_WIDTH: Final = 100
LABEL_WIDTH: Final = 12
"""Width of the label column on the left."""

ID_WIDTH: Final = 6


def find_scenario(name: str) -> Scenario:
    """Load a built-in scenario by id, or a scenario file by path.

    Args:
        name: S04, or the path of a file: whatever ends in .toml or has a slash, and `-`, which is
            standard input.

    Raises:
        ScenarioError: there is none, or the file is no scenario.
    """
    if name.endswith(".toml") or "/" in name or name == "-":
        return read_scenario(source(expand_tilde(name)))
    found = shipped_scenario(name)
    if found is None and Path(name).is_file():
        raise ScenarioError(f"{name} is not a scenario: the name of a scenario file ends in .toml")
    if found is None:
        ids = ", ".join(scenario.id for scenario in shipped_scenarios())
        raise ScenarioError(
            f"there is no scenario {name!r}: choose from {ids}, or give a file of your own"
        )
    return found


def list_scenarios(*, as_json: bool) -> None:
    """Print the id, title, question and wrong rule of every built-in scenario."""
    if as_json:
        keys = ("id", "title", "question", "answer", "wrong_rule")
        rows = [{key: getattr(scenario, key) for key in keys} for scenario in shipped_scenarios()]
        click.echo(json.dumps(rows))
        return
    for position, (topic, group) in enumerate(scenarios_by_topic().items()):
        click.echo(("\n" if position else "") + topic.upper())
        for line in _scenario_lines(group):
            click.echo(line)


def _scenario_lines(scenarios: list[Scenario]) -> Iterator[str]:
    for scenario in scenarios:
        yield from wrap(f"{scenario.id:{ID_WIDTH}}{scenario.title}", ID_WIDTH)
        yield from _labelled("", scenario.question, ID_WIDTH)
        if scenario.wrong_rule:
            rule = WRONG_RULES[scenario.wrong_rule]
            yield from _labelled("", f"wrong rule {rule.name}: {rule.wrong}", ID_WIDTH)


def play_one(scenario: Scenario, wrong: bool, record: Path | None) -> bool:
    """Run a scenario and print its report; return whether all expectations were met.

    Raises:
        RecorderError: the trace cannot be written.
    """
    with progress_bar("replaying") as bar:
        playing, comparing = stages(bar, 2, 1 if scenario.plays_variant else 0)
        performance = run_and_record(scenario, wrong, record, playing)
        lines = list(report_lines(performance, comparing))
    for line in fit(map(readable, lines)):
        click.echo(line)
    return performance.good


def run_and_record(
    scenario: Scenario, wrong: bool, record: Path | None, progress: Progress | None = None
) -> Performance:
    """Run a scenario, and write its trace to `record` if given.

    Raises:
        RecorderError: the trace cannot be written.
    """
    playing, writing = stages(progress, 3, 1 if record else 0)
    performance = perform(scenario, wrong, progress=playing)
    header = performance.entries[0].event
    assert isinstance(header, Header), "a trace begins with its header"
    if scenario.code and scenario.code.is_variant and not header.variant_file:
        raise ScenarioError(f"{scenario.file} chooses other rules in a step: leave out --rule")
    if record is not None:
        # Only now, because the user's code may import more files as it plays.
        refuse_overwriting(record, [*scenario_files(scenario), *code_files(scenario.code)])
        recording = performance.recording
        write_entries(record, reporting(recording, len(recording), writing))
    return performance


def play_all() -> bool:
    """Run all built-in scenarios under right and wrong rules; return whether all passed."""
    good = 0
    performances = [
        perform(scenario, wrong)
        for scenario in shipped_scenarios()
        for wrong in ((False, True) if scenario.wrong_rule else (False,))
    ]
    for performance in performances:
        scenario = performance.scenario
        rules = scenario.wrong_rule if performance.wrong else "right rules"
        mark = "ok  " if performance.good else "FAIL"
        for line in _labelled(f"{mark} {scenario.id}", f"{rules}: {performance.verdict}"):
            click.echo(line)
        good += performance.good
    click.echo(f"{good} of {len(performances)} went as expected")
    return good == len(performances)


def report_lines(performance: Performance, progress: Progress | None = None) -> Iterator[str]:
    """Yield the text report of a scenario run: question, narration, checks and verdict."""
    scenario = performance.scenario
    yield from _labelled(scenario.id, scenario.title)
    yield from _labelled("question", scenario.question)
    header = performance.entries[0].event
    assert isinstance(header, Header), "a trace begins with its header"
    nodes = (
        f"{counted(len(header.acceptors), 'acceptor')}, {counted(len(header.leaders), 'leader')}"
    )
    yield from _labelled("cluster", f"{nodes}, {header.mode} mode")
    yield from _labelled("rules", _rules(performance))
    yield ""
    times = {entry.seq: entry.t for entry in performance.entries}
    for line in performance.narration:
        yield from _labelled(f"{times[line.seq]:.3f} s", line.text)
    yield ""
    for check in performance.checks:
        yield from _labelled("expected" if check.met else "UNMET", str(check))
    if scenario.plays_variant:
        yield from _variant_lines(performance, progress)
    yield from _labelled("verdict", performance.verdict)
    if performance.explanation:
        yield ""
        yield from performance.explanation
        yield ""
    if performance.good:
        scope = performance.answer_scope.capitalize()
        yield from _labelled("answer", f"{scope}: {scenario.answer}" if scope else scenario.answer)


def _variant_lines(performance: Performance, progress: Progress | None) -> Iterator[str]:
    """Say where the variant has acted unlike the built-in rules, and which of them it breaks."""
    effect = effect_in_performance(performance, progress)
    no_effect = "none: the variant acts like the built-in rules in this run"
    yield from _labelled("effect", with_session_names(str(effect or no_effect)))
    for warning in check_entries(performance.entries).leads:
        text = with_session_names(warning.text)
        yield from _labelled("warning", f'it departs from "{warning.rule}": {text}')


def _rules(performance: Performance) -> str:
    if (rules := performance.rules).is_variant:
        return f"the {rules.label}: {rules.description}"
    if not rules.is_wrong:
        return rules.description if rules.is_user_code else "the right ones"
    rule = WRONG_RULES[rules.name]
    return f"WRONG, {rule.name}: {rule.wrong}. Right: {rule.right}"


def _labelled(label: str, text: str, indent: int = LABEL_WIDTH) -> list[str]:
    paragraph = re.sub("[\t-\r]", " ", text.strip())  # a file's text may span lines
    return wrap(label.ljust(indent) + paragraph, indent, piped_width=PIPED_WIDTH)
