"""`paxos-tui backup`: writes the history of a running cluster of processes to a file."""

import contextlib
import json
import os
import signal
import sys
import threading
from collections.abc import Iterator
from pathlib import Path

import click
lazy from rich.console import Console
lazy from rich.progress import BarColumn, Progress, TextColumn, TimeElapsedColumn

from paxos_tui.commands.shared.backup_file import NO_QUORUM_NOTE, load_backup, print_origin
from paxos_tui.commands.shared.cluster_dir import (
    json_option,
    one_line_errors,
    refuse_cluster_file,
    timeout_option,
)
from paxos_tui.commands.shared.files import UserPath
lazy from paxos_engine.distributed.backup.download import Downloaded, OnProgress, download
lazy from paxos_engine.distributed.backup.output_file import output_file
lazy from paxos_engine.distributed.backup.output_stream import OutputStream
lazy from paxos_engine.distributed.backup.target_instance import NoQuorum, Unavailable
lazy from paxos_engine.distributed.client.remote_subscription import FetchProgress
lazy from paxos_engine.distributed.keys import load_key
lazy from paxos_engine.distributed.log_format import printable
lazy from paxos_engine.distributed.spec import CLUSTER_FILE, load_spec


@click.command()
@click.argument("directory", metavar="DIR", required=False, type=UserPath(path_type=Path))
@click.argument(
    "file", metavar="FILE", required=False, type=UserPath(allow_dash=True, readable=False)
)
@click.option("--force", is_flag=True, help="Replace an earlier backup, once the new one is whole.")
@click.option(
    "--without-quorum",
    is_flag=True,
    help="In an emergency: save what the most advanced leader that answers has, even if its disk"
    " is gone. Later answers may be missing.",
)
@click.option(
    "--check",
    metavar="FILE",
    type=UserPath(allow_dash=True, path_type=Path),
    help="Take no backup, but read this one whole, and print its time, last instance and size.",
)
@timeout_option(30.0, "Give up when there is no progress for this long.")
@json_option
def backup(
    directory: Path | None,
    file: str | None,
    force: bool,
    without_quorum: bool,
    check: Path | None,
    timeout: float,
    as_json: bool,
) -> None:
    """Save the history of a running cluster to a file.

    FILE holds every command that was answered before the start, and no key. With - it goes to
    standard output, and the report to standard error. To restore it: paxos-tui init NEW --from FILE

    The exit code is 0 if the backup is whole, 1 if the cluster did not deliver it, and 2 if it
    cannot be written or fails --check.
    """
    if check is not None:
        if directory is not None or force or without_quorum:
            raise click.UsageError("--check only reads a file: paxos-tui backup --check FILE")
        _check(check, as_json=as_json)
    elif directory is None or file is None:
        raise click.UsageError("name the cluster and the file: paxos-tui backup DIR FILE")
    else:
        _take(directory, file, timeout, force=force, without_quorum=without_quorum, as_json=as_json)


def _check(file: Path, *, as_json: bool) -> None:
    with one_line_errors():
        found = load_backup(file, "--check")
    if as_json:
        fields = {
            "instance": found.instance,
            "bytes": found.size,
            "taken_at": found.taken_at.isoformat(),
            "cluster": found.spec.id,
            "without_quorum": found.without_quorum,
        }
        click.echo(json.dumps(fields))
        return
    click.echo(f"The backup is whole, up to instance {found.instance} ({found.size:,} bytes).")
    print_origin(found)


def _take(
    directory: Path, file: str, timeout: float, *, force: bool, without_quorum: bool, as_json: bool
) -> None:
    to_stdout = file == "-"
    if to_stdout and sys.stdout.isatty():
        raise click.UsageError("a backup is binary data: give a file name, or redirect the output")
    try:
        with one_line_errors(), _unwinding_on_signals(), contextlib.ExitStack() as stack:
            if (Path(file) / CLUSTER_FILE).exists() and not (directory / CLUSTER_FILE).exists():
                raise click.UsageError("the cluster comes first: paxos-tui backup DIR FILE")
            spec = load_spec(directory)
            key = load_key(spec.directory)
            if to_stdout:
                stdout = OutputStream(sys.stdout, sys.stderr)
                stream = sys.stdout.buffer
            else:
                _refuse_directory(file)
                refuse_cluster_file(Path(file), spec.directory)
                stdout = None
                stream = stack.enter_context(output_file(Path(file), overwrite=force))
            show = stack.enter_context(_progress_bar("a leader" if without_quorum else "a quorum"))
            saved = download(
                spec,
                key,
                stream,
                timeout,
                show,
                may_rewind=not to_stdout,
                without_quorum=without_quorum,
            )
            if stdout is not None:
                stdout.finish(saved.size)
    except Unavailable as error:
        is_emergency = isinstance(error, NoQuorum)
        hint = "; --without-quorum saves what a running leader has" if is_emergency else ""
        click.echo(f"paxos-tui: the backup failed: {printable(str(error))}{hint}", err=True)
        sys.exit(1)
    if stdout is None or not stdout.is_shared:
        where = "standard output" if to_stdout else printable(file)
        report = _report(saved, where, without_quorum=without_quorum, as_json=as_json)
        click.echo(report, err=to_stdout)


def _report(saved: Downloaded, where: str, *, without_quorum: bool, as_json: bool) -> str:
    if as_json:
        doubts = {"without_quorum": True, "silent": saved.silent} if without_quorum else {}
        source = {"state_of": saved.state_of} if saved.state_of else {}
        return json.dumps({"instance": saved.instance, "bytes": saved.size, **doubts, **source})
    lines = [
        f"Wrote the history up to instance {saved.instance} to {where} ({saved.size:,} bytes)."
    ]
    if without_quorum:
        lines.append(NO_QUORUM_NOTE)
    if saved.silent:
        lines.append(f"{' and '.join(saved.silent)} did not answer, and may have more.")
    if saved.state_of:
        lines.append(f"The leaders differ, and any state in it is that of {saved.state_of}.")
        lines.append("If another leader gave the answers, follow status, and back up again.")
    return "\n".join(lines)


def _refuse_directory(file: str) -> None:
    """Refuse a name such as `backups/`, which `Path` would turn into that of a file."""
    if os.path.basename(file) in ("", ".", ".."):
        raise click.UsageError(f"{file!r} names a directory: add a file name")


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
def _progress_bar(awaited: str) -> Iterator[OnProgress]:
    """Show the progress on standard error, if that is a terminal."""
    if not sys.stderr.isatty():
        yield lambda progress, target: None
        return
    columns = (BarColumn(30), TimeElapsedColumn(), TextColumn("{task.description}"))
    console = Console(stderr=True)
    with Progress(*columns, console=console, transient=True, redirect_stdout=False) as bar:
        task = bar.add_task(f"waiting for {awaited}", total=None)

        def show(progress: FetchProgress, target: int) -> None:
            done = min(progress.instance, target)
            total = target
            text = f"instance {done:,} of {total:,}"
            if progress.size:
                done = progress.received
                total = progress.size
                text = f"state: {done / 1e6:,.1f} of {total / 1e6:,.1f} MB"
            # A task that reaches its total stops its clock, and commands follow the state.
            bar.update(task, description=text, completed=done, total=total + 1)

        yield show
