"""`paxos-tui restart`: restarts nodes of a running cluster, one at a time."""

import shlex
import sys
import time
from pathlib import Path

import click

from paxos_tui.commands.shared.cluster_dir import (
    directory_argument,
    one_line_errors,
    timeout_option,
)
from paxos_tui.commands.shared.options import node_names
from paxos_tui.commands.shared.steps import steps_text
lazy from paxos_engine.distributed.keys import load_key
lazy from paxos_engine.distributed.log_format import printable
lazy from paxos_engine.distributed.spec import load_spec
lazy from paxos_engine.distributed.supervisor.restart import (
    NotBack,
    Restarter,
    RestartRefused,
    ResultsDiffer,
)


@click.command()
@directory_argument
@click.argument("names", nargs=-1, required=True)
@click.option("--force", is_flag=True, help="Restart a node even if the cluster needs it.")
@timeout_option(60.0, "How long each node may take to count again.")
def restart(directory: Path, names: tuple[str, ...], force: bool, timeout: float) -> None:
    """Restart nodes one at a time, while commands go on.

    Run it on any machine with the cluster's two files. Each of NAMES, such as A1 L1, or all,
    must count again before the next one stops. Nodes that are down go first, and the primary last.
    A second restart waits until this one has ended.

    It also starts a broken node, once you have mended the cause. To load a new version of
    paxos-tui or an edited cluster.toml, restart up instead.

    A leader loads your state machine again. If it then gets other results for the old commands, or
    seems to have lost its state, no further node is restarted.

    The exit code is 0 if all are back, 1 if one is not or differs, and 2 if a step was refused.
    """
    if not (nodes := node_names(names)):
        raise click.UsageError("name the nodes to restart, such as A1 L1, or all")
    with one_line_errors(RestartRefused):
        spec = load_spec(directory)
        nodes = tuple(spec.nodes) if nodes == ("ALL",) else nodes
        key = load_key(spec.directory)
        with Restarter(spec, key, timeout, force=force, notify=_warn) as restarter:
            try:
                _restart_each(restarter, restarter.plan(nodes), directory)
            except NotBack as error:
                _warn(str(error))
                if isinstance(error, ResultsDiffer):
                    click.echo(steps_text("To go back:", error.steps), err=True)
                sys.exit(1)


def _restart_each(restarter: Restarter, names: list[str], directory: Path) -> None:
    """Restart `names`. If that ends early, print the command that does the rest."""
    left = list(names)
    problem = ""
    try:
        for name in names:
            began = time.monotonic()
            before = restarter.begin(name)
            left.remove(name)
            click.echo(f"{name} is restarting.")
            problem = restarter.wait(before)
            click.echo(f"{name} is back after {time.monotonic() - began:.1f} s.")
    except ResultsDiffer:
        left.clear()  # the rest must keep running
        raise
    finally:
        if left and left != names:
            command = shlex.join(["paxos-tui", "restart", str(directory), *left])
            click.echo(f"For the remaining nodes, run: {printable(command)}")
    if problem:
        _warn(f"the cluster cannot choose: {problem}")


def _warn(text: str) -> None:
    click.echo(f"paxos-tui: {printable(text)}", err=True)
