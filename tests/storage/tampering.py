"""What operators and their tools do to a folder with logs while it is in use."""

import os
import shutil
from collections.abc import Callable
from pathlib import Path

from paxos_engine.storage.wal_format import FRAME_MAGIC


def logs_in(folder: Path) -> list[Path]:
    logs = sorted(folder.rglob("log-????????"))
    assert logs
    return logs


def move_to_another_volume(folder: Path, after_copy: Callable[[], None] = lambda: None) -> None:
    """Do what `mv` does between file systems, and link the folder back."""
    copy = shutil.copytree(folder, folder.with_name(f"{folder.name}-on-another-volume"))
    after_copy()
    shutil.rmtree(folder)
    folder.symlink_to(copy)


def replace_with_copies(folder: Path) -> None:
    for log in logs_in(folder):
        Path(shutil.copy(log, log.with_name("copy"))).replace(log)


def empty(folder: Path) -> None:
    for log in logs_in(folder):
        log.write_bytes(b"")


def truncate(folder: Path) -> None:
    """Cut each log before its last record, where it still looks intact."""
    for log in logs_in(folder):
        os.truncate(log, max(log.read_bytes().rfind(FRAME_MAGIC), 0))


def delete(folder: Path) -> None:
    for log in logs_in(folder):
        log.unlink()


def rename(folder: Path) -> Path:
    return folder.rename(folder.with_name(f"{folder.name}-renamed"))


LOSSES = [move_to_another_volume, replace_with_copies, empty, truncate, delete]
