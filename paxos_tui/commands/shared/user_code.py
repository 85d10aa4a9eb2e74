"""Loads the user's own Paxos for a command."""

from __future__ import annotations

from pathlib import Path

import click

from paxos_engine.roles.rule_set import RuleSet
from paxos_tui.commands.shared.errors import fail

code_option = click.option(
    "--code",
    type=click.Path(path_type=Path, readable=False),
    metavar="FILE",
    help="Run your own Paxos: see paxos-tui help grade.",
)


def load_code(path: Path) -> RuleSet:
    """Return the file as rules, which work until the command ends; exit if it cannot start."""
    from paxos_engine.grader.lab import rules_of
    from paxos_engine.grader.program import Program
    from paxos_engine.grader.stages import first_error
    from paxos_engine.grader.steps import CodeError
    from paxos_tui.text import visible

    context = click.get_current_context()
    try:
        program = context.with_resource(Program(path))
    except CodeError as error:
        fail(visible(f"{path}: {error}", full=True))
    if step := first_error(program):
        fail(visible(f"{path}: {step.error_text}", full=True))
    return rules_of(program)
