"""Builds a cluster in this process from the options of the console or of `run`."""

import contextlib
import signal
import sys
import warnings
from collections.abc import Iterator
from typing import Any, NamedTuple

import click

from paxos_engine import ClusterConfig, ConfigError, RecorderError, StorageError
from paxos_engine.runner import THREADS, Runner
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.files import refuse_overwriting
from paxos_tui.signals import handle_signals
lazy from paxos_engine import Cluster, PortInUse
lazy from paxos_engine.storage.datadir import data_files
lazy from paxos_tui.live_cluster import stop_at_once


class Invocation(NamedTuple):
    """The object of the click context: what was typed, and what runs the cluster."""

    command_line: str = ""
    runner: Runner = THREADS


def _invocation() -> Invocation:
    return click.get_current_context().find_object(Invocation) or Invocation()


def command_line() -> str:
    """Return the full command line, for the header of a trace."""
    return _invocation().command_line


def make_config(**options: Any) -> ClusterConfig:
    """Build a `ClusterConfig` from the options, or exit with a one-line error."""
    try:
        with warnings.catch_warnings(record=True, action="always") as mistakes:
            config = ClusterConfig(command=command_line(), in_order=False, **options)
    except ConfigError as error:
        flags = {param.name: param.opts[0] for param in click.get_current_context().command.params}
        fail(f"{flags[error.field]} {error.problem}" if error.field in flags else str(error))
    for mistake in mistakes:
        click.echo(f"paxos-tui: warning: {mistake.message}", err=True)
    return config


def make_cluster(config: ClusterConfig) -> Cluster:
    """Create the cluster, or exit with a one-line error."""
    try:
        if config.record and config.data_dir:
            nodes = [*config.shape.leader_names, *config.shape.acceptor_names]
            refuse_overwriting(config.record, data_files(config.data_dir, nodes))
        return Cluster(config, runner=_invocation().runner)
    except (PortInUse, RecorderError, StorageError) as error:
        fail(str(error))
    except OSError as error:
        fail(f"the cluster cannot start: {error.strerror or error}")


def quorum_notice(config: ClusterConfig) -> str:
    """Return how many acceptors may fail, unless it is the usual minority of an odd number."""
    return config.explain() if config.acceptors % 2 == 0 or config.phase1 or config.phase2 else ""


@contextlib.contextmanager
def stopping(cluster: Cluster) -> Iterator[None]:
    """Stop the cluster when the context exits, also on Ctrl-C, SIGTERM or SIGHUP."""
    with handle_signals(lambda number: sys.exit(128 + number), signal.SIGTERM, signal.SIGHUP):
        try:
            yield
        finally:
            stop_at_once(cluster)
