"""`paxos-tui attach`: opens the console on a cluster of processes."""

import contextlib
import shlex
import sys
from pathlib import Path
from typing import Any

import click

from paxos_tui.commands.shared.cluster import command_line
from paxos_tui.commands.shared.cluster_dir import (
    directory_argument,
    one_line_errors,
    refuse_cluster_file,
)
from paxos_tui.commands.shared.console import (
    open_console,
    prepare_console,
    refuse_recording_to_screen,
    require_terminal,
)
from paxos_tui.commands.shared.files import record_option
from paxos_tui.commands.shared.options import console_options
lazy from paxos_engine.distributed.attach.attached import AttachedCluster
lazy from paxos_engine.distributed.spec import load_spec
lazy from paxos_tui.console.handlers.processes import left_down_text
lazy from paxos_tui.timeline.attached import AttachedTimeline


@click.command()
@directory_argument
@click.option("--readonly", is_flag=True, help="Turn off every key that changes the cluster.")
@record_option("Record the events of all nodes to this file.")
@console_options
def attach(directory: Path, readonly: bool, record: Path | None, **console: Any) -> None:
    """Open the console on a cluster that "paxos-tui up" runs.

    DIR holds cluster.toml and cluster.key. The keys act on the real nodes: C kills a process with
    SIGKILL, and what you submit stays in the history. Quitting leaves the cluster running.

    The exit code is 1 if the recording failed, and 2 if no node answers.
    """
    require_terminal(f"paxos-tui status {shlex.quote(str(directory))}")
    refuse_recording_to_screen(record)
    setup = prepare_console(**console, record=record)
    with one_line_errors():
        if record is not None:
            refuse_cluster_file(record, load_spec(directory).directory)
        cluster = AttachedCluster(
            directory, record=record, readonly=readonly, command=command_line()
        )
    code = open_console(setup, cluster, timeline=AttachedTimeline(cluster))
    if reminder := left_down_text(cluster):
        with contextlib.suppress(OSError):  # the terminal may be gone
            click.echo(f"paxos-tui: {reminder}", err=True)
    sys.exit(code)
