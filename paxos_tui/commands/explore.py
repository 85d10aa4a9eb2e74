"""`paxos-tui explore`: searches for bugs in simulated runs, or in every state."""

from __future__ import annotations

import sys
from typing import Any

import click

from paxos_tui.commands.shared.cluster import command_line, make_config
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.options import (
    EXHAUSTIVE_OPTIONS,
    SHARED_OPTIONS,
    campaign_options,
    exhaustive_options,
)


@click.command()
@campaign_options
@exhaustive_options
def explore(
    exhaustive: bool, acceptors: int | None, phase1: int, phase2: int, **options: Any
) -> None:
    """Search for bugs in simulated runs with random faults.

    Every invariant is checked, and the same seed always gives the same run. Failing runs are shrunk
    and saved as recordings, with the command that repeats them.

    With --exhaustive, visit every state of a small cluster instead, and print a shortest path to a
    violation. --leaders, --rounds, --mode, --crashes and --max-states apply only to this search.

    The exit code is 0 if every run was safe and completed, 1 if one failed, 2 if the runs could
    not be played, and 130 after Ctrl-C. It is 3 if an exhaustive search is incomplete, also after
    Ctrl-C.
    """
    search_options = {name: options.pop(name) for name in EXHAUSTIVE_OPTIONS}
    _refuse_inapplicable(exhaustive)
    if (phase1 or phase2) and not (acceptors or exhaustive):
        fail(f"{'--phase1' if phase1 else '--phase2'} needs --acceptors, which otherwise varies")
    quorums = make_config(acceptors=acceptors or 3, phase1=phase1, phase2=phase2).shape.quorums
    if exhaustive:
        from paxos_tui.commands.reports.exhaustive import exhaustive_command

        both = {name: options[name] for name in SHARED_OPTIONS}
        sys.exit(
            exhaustive_command(**search_options, **both, quorums=quorums, command=command_line())
        )
    from paxos_tui.commands.reports.explore import explore_command

    sys.exit(explore_command(**options, quorums=quorums if acceptors else None))


def _refuse_inapplicable(exhaustive: bool) -> None:
    """Exit with an error if an option does not apply to the selected kind of search."""
    context = click.get_current_context()
    for parameter in context.command.params:
        name = parameter.name or ""
        given = context.get_parameter_source(name) is click.core.ParameterSource.COMMANDLINE
        if (
            given
            and name not in (*SHARED_OPTIONS, "exhaustive", "acceptors", "phase1", "phase2")
            and (name in EXHAUSTIVE_OPTIONS) != exhaustive
        ):
            wrong = "cannot be used with" if exhaustive else "needs"
            fail(f"{parameter.opts[0]} {wrong} --exhaustive")
