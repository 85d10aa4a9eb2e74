"""`paxos-tui play`: plays a scenario in the console, or prints it."""

import shlex
import sys
from dataclasses import replace
from pathlib import Path
from typing import Any

import click

from paxos_engine import RecorderError
from paxos_engine.progress import stages
from paxos_engine.roles.assembly.rule_set import RuleSet, is_variant_name
from paxos_tui.commands.shared.console import open_console, prepare_console, require_terminal
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.files import record_option
from paxos_tui.commands.shared.options import console_options, rule_option
from paxos_tui.commands.shared.progress import progress_bar
from paxos_tui.commands.shared.user_code import code_option, load_code, load_rule, variant_failures
lazy from paxos_engine.scenarios import Scenario, ScenarioError, shipped_scenario
lazy from paxos_engine.scenarios.runner import pin_source
lazy from paxos_tui.commands.reports.ladder import show_scenario
lazy from paxos_tui.commands.reports.scenarios import (
    find_scenario,
    play_all,
    play_one,
    run_and_record,
)
lazy from paxos_tui.timeline.narrated_scenario import NarratedScenario
lazy from paxos_tui.timeline.scenario import ScenarioTimeline


@click.command()
@click.argument("name", metavar="ID|FILE", default="")
@click.option("--headless", is_flag=True, help="Print it as text, without a console.")
@click.option("--wrong", is_flag=True, help="Play it under its wrong rule.")
@click.option("--all", "every", is_flag=True, help="With --headless: play every scenario.")
@click.option("--ladder", is_flag=True, help="Print its messages and narration as text.")
@click.option("--mermaid", is_flag=True, help="Print them as a Mermaid sequence diagram.")
@record_option("Record it to this file.")
@code_option
@rule_option("Play it under your variant in this Python file.")
@console_options
def play(
    name: str,
    headless: bool,
    wrong: bool,
    every: bool,
    ladder: bool,
    mermaid: bool,
    record: Path | None,
    code: Path | None,
    rule: str,
    **console: Any,
) -> None:
    """Play a built-in scenario, such as S04, or your own file.

    It opens in the console: > goes to the next line of the story, space plays, R switches to the
    wrong rule, i describes the scenario. "paxos-tui help scenarios" defines the format of a file.

    With --rule FILE.py, your variant plays it in place of the right rules, or with --wrong in place
    of the wrong rule.

    With --headless, --ladder or --mermaid, the exit code is 0 if everything went as expected, and 1
    if not. It is 2 if there is no such scenario or its file has a mistake.
    """
    if headless + ladder + mermaid > 1:
        fail("choose one of --headless, --ladder and --mermaid")
    if every and not headless:
        fail("--all plays without a console: add --headless")
    if every and (name or wrong or record):
        fail("--all plays every scenario under both rules: leave out ID, --wrong and --record")
    if every and (code or rule):
        fail(f"--all plays the built-in scenarios: leave out {'--code' if code else '--rule'}")
    if not (every or name):
        fail("which scenario? give an id, a file, or --all; paxos-tui scenarios lists them")
    try:
        if every:
            sys.exit(0 if play_all() else 1)
        scenario = _find(name, code, rule)
        if wrong and not scenario.wrong_rule:
            fail(f"{scenario.id} has no wrong rule: leave out --wrong")
        if not (headless or ladder or mermaid):
            require_terminal(f"paxos-tui play {shlex.quote(name)} --headless")
        with variant_failures(scenario.code):
            if headless:
                sys.exit(0 if play_one(scenario, wrong, record) else 1)
            if ladder or mermaid:
                plain = bool(console["plain"])
                sys.exit(show_scenario(scenario, wrong, record, mermaid=mermaid, plain=plain))
        setup = prepare_console(**console, record=record)
        with variant_failures(scenario.code):
            timeline = _timeline(scenario, wrong, record)
    except (ScenarioError, RecorderError) as error:
        fail(str(error))
    sys.exit(open_console(setup, timeline=timeline))


def _timeline(scenario: Scenario, wrong: bool, record: Path | None) -> ScenarioTimeline:
    """Play a scenario, and return it as the console shows it."""
    with progress_bar("replaying") as bar:
        pinning, playing, preloading = stages(bar, 3, 2, 2)
        scenario = pin_source(scenario, pinning)  # the lab and what if play it again
        performance = run_and_record(scenario, wrong, record, playing)
        return ScenarioTimeline(NarratedScenario(performance).preloaded(preloading))


def _find(name: str, code: Path | None, rule: str) -> Scenario:
    """Return the scenario, after loading the user's code if its moves need it."""
    if rule:
        if code:
            fail("choose one of --code and --rule")
        if not is_variant_name(rule):
            fail(
                "--rule takes the file of a variant here. For a scenario's wrong rule, add --wrong"
            )
        return _under_variant(find_scenario(name), load_rule(rule))
    rules = load_code(code) if code else None
    scenario = replace(find_scenario(name), code=rules)
    if code and scenario.code_line is None:
        fail(f"{name} was not saved from a lab with your code: leave out --code")
    return scenario


def _under_variant(scenario: Scenario, variant: RuleSet) -> Scenario:
    """Return a scenario for `--rule`, which does not present our story as the variant's."""
    if shipped_scenario(scenario.file) is not None:
        note = "The story was written for the built-in rules, and may not fit"
        variant = variant._replace(description=f"{variant.description}. {note}")
    return scenario.under_variant(variant)
