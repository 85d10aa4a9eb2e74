"""`paxos-tui up`: runs this machine's nodes in the foreground."""

import logging
import signal
from pathlib import Path

import click

from paxos_tui.commands.shared.cluster_dir import directory_argument, listen_option, one_line_errors
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.options import node_names
from paxos_tui.signals import handle_signals
lazy from paxos_engine.distributed.keys import load_key
lazy from paxos_engine.distributed.log_format import log_to_stderr, printable
lazy from paxos_engine.distributed.spec import load_spec
lazy from paxos_engine.distributed.supervisor.supervisor import NodeFailure, Supervisor
lazy from paxos_engine.runtime.config import ConfigError
lazy from paxos_tui.log_relay import relayed_log


@click.command()
@directory_argument
@click.argument("names", nargs=-1)
@click.option("--new", is_flag=True, help="Create the disks. Only for the very first start.")
@listen_option("Listen on this IP address instead of the one in cluster.toml, as behind NAT.")
@click.option(
    "--accept-damaged-tail",
    is_flag=True,
    help="Unsafe: drop a last batch that does not match its checksums, and continue.",
)
@click.option(
    "--accept-new-results",
    is_flag=True,
    help="Once: go on although your state machine gives old commands other results."
    " If other ups run leaders, follow the steps in the refusal.",
)
def up(directory: Path, names: tuple[str, ...], listen: str, **options: bool) -> None:
    """Run this machine's nodes, each as a process with its own disk.

    NAMES, such as L1 A1, selects nodes; by default all run whose address belongs to this machine.
    A line that starts with "ready:" is printed once they listen. The log goes to standard error.

    A process that dies is restarted. Ctrl-C or SIGTERM stops them all, with exit code 0. Client
    nodes first get 5 seconds to answer the commands that they have; a second signal skips that.
    The exit code is 2 if a node cannot start, if all are broken, or if --new is stopped while it
    tries your state machine, and so makes no disks. A disk that hangs or gives I/O errors stops
    only its own node.
    """
    with one_line_errors(NodeFailure), relayed_log() as output:
        log_to_stderr(logging.INFO)
        spec = load_spec(directory)
        supervisor = Supervisor(spec, load_key(spec.directory), node_names(names), listen, output)
        signals = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
        with handle_signals(lambda number: supervisor.stop(), *signals):
            try:
                supervisor.run(
                    lambda: click.echo(f"ready: {' '.join(supervisor.started_names)}"),
                    **options,
                )
            except ConfigError as error:
                if not supervisor.stop_request.is_set:
                    raise
                # Outside the relay, a stalled reader would block this line, or a signal lose it.
                fail(printable(str(error)))
