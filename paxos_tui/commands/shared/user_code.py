"""Loads the user's own Paxos or variant for a command."""

import contextlib
import inspect
import json
import os
import shlex
import sys
from collections.abc import Iterator
from pathlib import Path

import click

from paxos_engine.roles.assembly.rule_set import RuleSet, is_variant_name
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.files import UserPath
from paxos_tui.exit_codes import EXIT_INTERNAL_ERROR
lazy from paxos_engine import RecorderError
lazy from paxos_engine.grader.lab import program_of, rules_of
lazy from paxos_engine.grader.program import Program
lazy from paxos_engine.grader.stages import first_error
lazy from paxos_engine.grader.steps import CodeError, GraderError
lazy from paxos_engine.roles.assembly.variant import Variant
lazy from paxos_engine.scenarios import ScenarioError
lazy from paxos_engine.scenarios.variant_file import load_variant, source_files
lazy from paxos_engine.scenarios.wrong_rules import rule_sets
lazy from paxos_engine.simulation.variant_errors import VariantError, describe_error
lazy from paxos_engine.variants.loop_guard import EndlessLoop, stopping_loops
lazy from paxos_tui.text import visible

code_option = click.option(
    "--code",
    type=UserPath(path_type=Path, readable=False),
    metavar="FILE",
    help="Run your own Paxos: see paxos-tui help grade.",
)


@contextlib.contextmanager
def grader_failures(path: Path, *, as_json: bool = False) -> Iterator[None]:
    """End the command with one line, and without a verdict on the code, if the grader fails."""
    try:
        yield
    except GraderError as error:
        summary = f"the grader has failed, which says nothing about the code: {error}"
        if as_json:
            click.echo(json.dumps({"file": str(path), "verdict": "error", "summary": summary}))
        click.echo(visible(f"paxos-tui: {path}: {summary}", full=True), err=True)
        sys.exit(EXIT_INTERNAL_ERROR)


def refuse_log(program: Program, option: str) -> None:
    """Exit if a program is a log, which the lab cannot play."""
    if program.is_log:
        name = visible(shlex.quote(str(program.path)), full=True)
        fail(
            f"{option} is for the first exercise only, and {name} is a log."
            f" For a counterexample as text: paxos-tui grade {name}"
        )


def load_rule(name: str) -> RuleSet:
    """Return the rules that `--rule` names, running a variant's file; exit if that fails."""
    if not is_variant_name(name):
        return rule_sets()[name]
    try:
        with stopping_loops([str(Path(name).expanduser().absolute())]):
            return load_variant(name)
    except (VariantError, EndlessLoop) as error:
        fail(visible(str(error), full=True))


@contextlib.contextmanager
def variant_failures(rules: RuleSet | None) -> Iterator[None]:
    """End the command with one line if `rules` are a variant that loops or raises an exception."""
    if rules is None or not isinstance(variant := rules.classes, Variant):
        yield
        return
    try:
        with stopping_loops(source_files(variant)):
            yield
    except ScenarioError, RecorderError, OSError:
        raise
    except (VariantError, EndlessLoop) as error:
        fail(visible(str(error), full=True))
    except Exception as error:  # `start` and `restore` run outside of a node's turn
        fail(visible(describe_error(variant, error), full=True))


def load_code(path: Path) -> RuleSet:
    """Return the file as rules, which work until the command ends; exit if it cannot start."""
    context = click.get_current_context()
    with grader_failures(path):
        try:
            program = context.with_resource(Program(path))
        except CodeError as error:
            fail(visible(f"{path}: {error}", full=True))
        refuse_log(program, "--code")
        if step := first_error(program):
            fail(visible(f"{path}: {step.error_text}", full=True))
    return rules_of(program)


def code_files(rules: RuleSet | None) -> list[Path]:
    """Return the file of the user's Paxos or variant, and all that it may have imported so far."""
    if rules is None:
        return []
    if rules.is_user_code:
        return [path for path, _ in program_of(rules).sources.files]
    # A variant runs in this process. `getattr` would make lazy modules load.
    modules = sys.modules.copy().values()
    files = [inspect.getattr_static(module, "__file__", None) for module in modules]
    return [Path(file) for file in files if isinstance(file, str) and os.path.isfile(file)]
