"""`paxos-tui init`: writes the files of a cluster whose nodes are processes."""

import os
import shlex
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import click

from paxos_engine.trace.wording import counted
from paxos_tui.commands.shared.backup_file import load_backup, print_origin
from paxos_tui.commands.shared.cluster_dir import directory_argument, one_line_errors
from paxos_tui.commands.shared.files import UserPath
from paxos_tui.commands.shared.options import quorum_options
from paxos_tui.commands.shared.repeats import merge_lists
lazy from paxos_engine.distributed.init.create import (
    LOOPBACK,
    host_tolerance,
    plan_cluster,
    write_cluster,
)
lazy from paxos_engine.distributed.init.restore import restore_cluster
lazy from paxos_engine.distributed.init.salvage import Loss
lazy from paxos_engine.distributed.init.successor import create_successor
lazy from paxos_engine.distributed.spec import CLUSTER_FILE, ClusterSpec

_QUORUM_OPTIONS: list[Callable[[Any], Any]] = quorum_options()
_phase1_option, _phase2_option = _QUORUM_OPTIONS


@click.command()
@directory_argument
@click.option(
    "--hosts",
    multiple=True,
    metavar="HOSTS",
    help="The machines, as names or IPv4 or IPv6 addresses: a,b,c. By default, 127.0.0.1.",
)
@click.option("--leaders", type=int, help="By default one per host, and at least 2.")
@click.option("--acceptors", type=int, help="By default one per host, and at least 3.")
@click.option(
    "--clients",
    type=int,
    help="Nodes that take commands from programs. By default one per host, and at least 2.",
)
@click.option(
    "--base-port",
    type=int,
    metavar="PORT",
    help="The first TCP port; each node takes three. By default 7400 with --hosts, else free ones.",
)
@click.option(
    "--machine",
    default="",
    metavar="MODULE:CLASS",
    help="Your own state machine, installed or in DIR. By default, the key-value store.",
)
@_phase1_option
@_phase2_option
@click.option(
    "--from",
    "source",
    type=UserPath(exists=True, allow_dash=True, path_type=Path),
    metavar="OLD",
    help="Restore this backup file; - is standard input. Or take over the history and settings of"
    " this stopped cluster or --data-dir, and retire it.",
)
@click.option(
    "--accept-loss",
    is_flag=True,
    help="With --from: go on from too few disks, although answered commands may be missing.",
)
@click.option(
    "--accept-other-machine",
    is_flag=True,
    help="With --from: let --machine continue the history of another class, as after a rename.",
)
@click.option(
    "--accept-new-results",
    is_flag=True,
    help="With --from: go on although --machine gives old commands other results.",
)
def init(directory: Path, hosts: tuple[str, ...], source: Path | None, **options: Any) -> None:
    """Create a cluster whose nodes run as processes.

    This writes cluster.toml and the secret cluster.key into DIR. Copy both to every machine that
    runs nodes or uses the cluster. "paxos-tui help cluster" explains the rest.
    """
    if hosts and not merge_lists(hosts):
        raise click.UsageError("--hosts is empty: name the machines, or leave it out")
    if source is not None and _is_backup(source):
        if options.pop("accept_loss"):
            raise click.UsageError("--accept-loss is for a directory: a backup must be whole")
        _restore(directory, source, hosts=merge_lists(hosts), **options)
        return
    if source is not None:
        _init_successor(directory, source, hosts=merge_lists(hosts), **options)
        return
    for name in ("accept_loss", "accept_other_machine", "accept_new_results"):
        if options.pop(name):
            raise click.UsageError(f"--{name.replace('_', '-')} needs --from OLD")
    with one_line_errors():
        spec = plan_cluster(directory, hosts=merge_lists(hosts), **options)
        write_cluster(spec)
    _print_summary(spec)
    start = "Copy both files to each host, and run there" if hosts else "Start it with"
    click.echo(f"{start}: paxos-tui up {shlex.quote(str(directory))} --new")


def _is_backup(source: Path) -> bool:
    return not os.path.isdir(source) and source.name != CLUSTER_FILE


def _restore(directory: Path, source: Path, **options: Any) -> None:
    with one_line_errors():
        backup = load_backup(source, "--from")
        restored = restore_cluster(directory, backup, **options)
    for warning in restored.warnings:
        click.echo(f"paxos-tui: {warning}", err=True)
    _print_summary(restored.spec)
    click.echo(f"The new disks hold the history up to instance {restored.instances}.")
    print_origin(backup)
    click.echo("Unless this is a drill, keep the original cluster stopped.")
    _print_next_steps(restored.spec)


def _init_successor(directory: Path, source: Path, **options: Any) -> None:
    with one_line_errors():
        successor = create_successor(directory, source, **options)
    for warning in successor.warnings:
        click.echo(f"paxos-tui: {warning}", err=True)
    if successor.instances is None:
        click.echo(f"{directory} is the successor of {source} already. Nothing was changed.")
    else:
        _print_summary(successor.spec)
        click.echo(f"The new disks hold the history up to instance {successor.instances}.")
        if successor.loss is not None:
            click.echo("\n".join(_loss_lines(successor.loss, successor.instances)))
        elif options["accept_loss"]:
            click.echo("Enough disks were left: no answered command is missing.")
        click.echo(f"{source} is retired. Never start a copy of it, on any machine.")
    _print_next_steps(successor.spec)


def _print_next_steps(spec: ClusterSpec) -> None:
    start = "Start it with"
    if len({address.host for address in spec.nodes.values()}) > 1:
        click.echo("Move data/NAME and state/NAME of each node to its host.")
        start = "Copy cluster.toml and cluster.key to each host, and run there"
    click.echo(f"{start}: paxos-tui up {shlex.quote(str(spec.directory))}")


def _loss_lines(loss: Loss, last: int) -> Iterator[str]:
    yield f"The history is certain up to instance {loss.certain}."
    if last > loss.certain:
        yield "The rest is taken from votes, which may not have been chosen."
    if loss.stranded:
        yield (
            f"Nothing is known of instance {last + 1}, so {counted(loss.stranded, 'instance')}"
            " after it had to be left out."
        )
    if loss.reached > last:
        yield f"The old cluster had chosen instance {loss.reached}: all after {last} is lost."
    yield "Commands that were answered later may be missing."


def _print_summary(spec: ClusterSpec) -> None:
    click.echo(f"Wrote cluster.toml and cluster.key in {spec.directory}.")
    for name, address in spec.nodes.items():
        click.echo(f"  {name:4}{address}")
    hosts = {address.host for address in spec.nodes.values()}
    if hosts == {LOOPBACK}:
        click.echo(f"{spec.config.explain()}.")
        return
    quorums = spec.protocol.quorums
    acceptors = counted(len(spec.acceptors), "acceptor")
    click.echo(f"{acceptors}: {quorums.phase1} must promise, {quorums.phase2} must accept.")
    spare, cost = host_tolerance(spec)
    click.echo(f"{counted(spare, 'machine')} of {len(hosts)} may fail: {cost}.")
