"""`paxos-tui backup`: writes the history of a running cluster of processes to a file."""

from __future__ import annotations

import contextlib
import json
import os
import signal
import sys
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

import click

from paxos_tui.commands.shared.cluster_dir import (
    directory_argument,
    json_option,
    one_line_errors,
    timeout_option,
)

if TYPE_CHECKING:
    from paxos_engine.distributed.backup.download import OnProgress
    from paxos_engine.distributed.client.remote_subscription import FetchProgress


@click.command()
@directory_argument
@click.argument("file", type=click.Path(allow_dash=True, readable=False))
@click.option("--force", is_flag=True, help="Replace FILE if it exists, once the new one is whole.")
@timeout_option(30.0, "Give up when there is no progress for this long.")
@json_option
def backup(directory: Path, file: str, force: bool, timeout: float, as_json: bool) -> None:
    """Save the history of a running cluster to a file.

    FILE holds every command that was answered before the start, and no key. With - it goes to
    standard output, and the report to standard error. To restore it: paxos-tui init NEW --from FILE

    The exit code is 0 if the backup is whole, 1 if the cluster did not deliver it, and 2 if it
    cannot be written.
    """
    from paxos_engine.distributed.backup.download import download
    from paxos_engine.distributed.backup.output_file import output_file
    from paxos_engine.distributed.backup.read_index import Unavailable
    from paxos_engine.distributed.keys import load_key
    from paxos_engine.distributed.log_format import printable
    from paxos_engine.distributed.spec import CLUSTER_FILE, load_spec

    to_stdout = file == "-"
    if to_stdout and sys.stdout.isatty():
        raise click.UsageError("a backup is binary data: give a file name, or redirect the output")
    try:
        with one_line_errors(), _unwinding_on_signals(), contextlib.ExitStack() as stack:
            if (Path(file) / CLUSTER_FILE).exists() and not (directory / CLUSTER_FILE).exists():
                raise click.UsageError("the cluster comes first: paxos-tui backup DIR FILE")
            spec = load_spec(directory)
            key = load_key(spec.directory)
            if not to_stdout:
                _refuse_cluster_file(Path(file), spec.directory)
            output = output_file(Path(file), overwrite=force)
            stream = sys.stdout.buffer if to_stdout else stack.enter_context(output)
            show = stack.enter_context(_progress_bar())
            instance, size = download(spec, key, stream, timeout, show, may_rewind=not to_stdout)
    except Unavailable as error:
        click.echo(f"paxos-tui: the backup failed: {printable(str(error))}", err=True)
        sys.exit(1)
    where = "standard output" if to_stdout else printable(file)
    report = f"Wrote the history up to instance {instance} to {where} ({size:,} bytes)."
    if as_json:
        report = json.dumps({"instance": instance, "bytes": size})
    click.echo(report, err=to_stdout)


def _refuse_cluster_file(file: Path, directory: Path) -> None:
    """Keep a backup from replacing, or lying among, the files that the cluster needs."""
    from paxos_engine.distributed.ownership import CLUSTER_PARTS

    target = Path(os.path.realpath(file))
    if any(target.is_relative_to(os.path.realpath(directory / part)) for part in CLUSTER_PARTS):
        raise click.UsageError(f"{str(file)!r} belongs to the cluster: choose another file")


@contextlib.contextmanager
def _unwinding_on_signals() -> Iterator[None]:
    """Let SIGTERM and SIGHUP remove the unfinished file, as Ctrl-C does."""
    with contextlib.ExitStack() as handlers:
        is_main = threading.current_thread() is threading.main_thread()
        for number in (signal.SIGTERM, signal.SIGHUP):
            if is_main and signal.getsignal(number) == signal.SIG_DFL:
                signal.signal(number, lambda number, frame: sys.exit(128 + number))
                handlers.callback(signal.signal, number, signal.SIG_DFL)
        yield


@contextlib.contextmanager
def _progress_bar() -> Iterator[OnProgress]:
    """Show the progress on standard error, if that is a terminal."""
    if not sys.stderr.isatty():
        yield lambda progress, target: None
        return
    from rich.console import Console
    from rich.progress import BarColumn, Progress, TextColumn, TimeElapsedColumn

    columns = (BarColumn(30), TimeElapsedColumn(), TextColumn("{task.description}"))
    console = Console(stderr=True)
    with Progress(*columns, console=console, transient=True, redirect_stdout=False) as bar:
        task = bar.add_task("waiting for a quorum", total=None)

        def show(progress: FetchProgress, target: int) -> None:
            done, total = min(progress.instance, target), target
            text = f"instance {done:,} of {total:,}"
            if progress.size:
                done, total = progress.received, progress.size
                text = f"state: {done / 1e6:,.1f} of {total / 1e6:,.1f} MB"
            # A task that reaches its total stops its clock, and commands follow the state.
            bar.update(task, description=text, completed=done, total=total + 1)

        yield show
