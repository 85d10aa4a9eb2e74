"""Fake storage devices that fail as real ones do."""

import errno
import os
from pathlib import Path

import pytest

from paxos_engine.storage.device import SystemDevice


class FullDevice(SystemDevice):
    """A device that is full after `room` more bytes."""

    def __init__(self, room: int) -> None:
        self.room = room

    def write(self, descriptor: int, data: bytes, offset: int) -> None:
        """Write as much as fits; raise ENOSPC if any data is left over."""
        super().write(descriptor, data[: self.room], offset)
        if len(data) > self.room:
            raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
        self.room -= len(data)


def imitate_windows_drive(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make fstat fail for a file whose name has changed since `os.open`, as it does in WSL."""
    real_open = os.open
    real_fstat = os.fstat
    opened_as: dict[int, Path] = {}

    def open_file(path: Path, *arguments: int, **options: int) -> int:
        descriptor = real_open(path, *arguments, **options)
        opened_as[descriptor] = Path(path)
        return descriptor

    def fstat(descriptor: int) -> os.stat_result:
        if descriptor in opened_as:
            opened_as[descriptor].stat()
        return real_fstat(descriptor)

    monkeypatch.setattr(os, "open", open_file)
    monkeypatch.setattr(os, "fstat", fstat)
