"""Watches the real `fsync` and `fdatasync`, whose absence only a power cut would show."""

import fcntl
import os
from functools import partial
from pathlib import Path

from tests.storage.powercut import path_of


class SyncWatcher:
    """Remembers what each file and directory held when it was last synced."""

    def __init__(self, monkeypatch):
        self._synced = {}
        monkeypatch.delattr(fcntl, "F_FULLFSYNC", raising=False)  # so macOS makes these calls too
        for name in ("fsync", "fdatasync"):
            if hasattr(os, name):
                monkeypatch.setattr(os, name, partial(self._sync, getattr(os, name)))

    def synced_bytes(self, file):
        """Return the bytes of `file` that would survive a power cut."""
        return self._synced.get(file.stat().st_ino, b"")

    def synced_names(self, directory):
        """Return the names in `directory` that would survive a power cut."""
        return set(self._synced.get(directory.stat().st_ino, ()))

    def is_synced(self, path):
        """Return whether a file or a directory was synced, and has not changed since."""
        return self._synced.get(path.stat().st_ino) == _content(path)

    def _sync(self, system_call, descriptor):
        content = _content(Path(os.fsdecode(path_of(descriptor))))
        system_call(descriptor)
        self._synced[os.fstat(descriptor).st_ino] = content


def _content(path):
    if path.is_dir():
        return {entry.name: entry.lstat().st_ino for entry in path.iterdir()}
    return path.read_bytes()
