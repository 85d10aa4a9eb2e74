"""Reads a backup file for `backup --check` and `init --from`."""

import contextlib
import sys
from pathlib import Path
from typing import Final

import click

lazy from paxos_engine.distributed.backup.file_format import Backup, read_backup
lazy from paxos_engine.distributed.node_store import storage_errors

NO_QUORUM_NOTE: Final = "It was taken without a quorum, so later answers may be missing."


def load_backup(source: Path, option: str) -> Backup:
    """Read the whole backup that was given with `option`; StorageError if it is not one."""
    is_stdin = str(source) == "-"
    if is_stdin and sys.stdin.isatty():
        raise click.UsageError(f"{option} - reads a backup from standard input: redirect it")
    with (
        storage_errors(source),
        contextlib.nullcontext(sys.stdin.buffer) if is_stdin else source.open("rb") as stream,
    ):
        return read_backup(stream, "standard input" if is_stdin else str(source))


def print_origin(backup: Backup) -> None:
    """Say where, when and how a backup was taken."""
    click.echo(f"It is from cluster {backup.spec.id}, at {backup.taken_at:%Y-%m-%d %H:%M:%S} UTC.")
    if backup.without_quorum:
        click.echo(NO_QUORUM_NOTE)
