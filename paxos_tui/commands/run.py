"""`paxos-tui run`: submits commands to a new cluster, without a console."""

import sys
from typing import Any

import click

from paxos_tui.commands.shared.cluster import make_cluster, make_config, quorum_notice, stopping
from paxos_tui.commands.shared.cluster_dir import finite_seconds
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.help_layout import GroupedOptionsCommand
from paxos_tui.commands.shared.options import cluster_options, node_names, option_with_default
from paxos_tui.commands.shared.workloads import WORKLOADS
lazy from paxos_tui.commands.reports.run import run_demo


@click.command(cls=GroupedOptionsCommand)
@cluster_options
@option_with_default(
    "--commands",
    default=1000,
    type=click.IntRange(1, 10_000_000),
    help="How many commands to submit.",
)
@option_with_default(
    "--workload",
    type=click.Choice(list(WORKLOADS)),
    default="opaque",
    help="Values without effect, or commands on a thousand keys (set, incr, cas, del, get).",
)
@click.option(
    "--fail", "failing", multiple=True, metavar="NODES", help="Nodes to fail, such as A1,A2."
)
@option_with_default(
    "--timeout",
    default=60.0,
    metavar="SECONDS",
    type=click.FloatRange(0.1),
    callback=finite_seconds,
    help="Give up when nothing is answered for this long.",
)
@click.option("--json", "as_json", is_flag=True, help="Print one JSON object.")
@click.option("--full", is_flag=True, help="Print whole histories instead of their ends.")
def run(
    commands: int,
    workload: str,
    failing: tuple[str, ...],
    timeout: float,
    as_json: bool,
    full: bool,
    **options: Any,
) -> None:
    """Submit commands to a new cluster, without a console.

    It prints the leaders' histories, throughput and latency. The exit code is 0 only if every
    command is chosen, all histories agree, and neither the cluster nor its recording had an error.
    """
    config = make_config(**options)
    known = [*config.shape.leader_names, *config.shape.acceptor_names]
    nodes = list(node_names(failing))
    unknown = [name for name in nodes if name not in known]
    if unknown:
        fail(f"--fail: there is no node {unknown[0]}: choose from {', '.join(known)}")
    cluster = make_cluster(config)
    if quorum_notice(cluster.config):
        click.echo(quorum_notice(cluster.config), err=True)
    with stopping(cluster):
        report = run_demo(cluster, commands, nodes, timeout, WORKLOADS[workload])
        report.print(as_json=as_json, full=full)
    sys.exit(0 if report.good else 1)
