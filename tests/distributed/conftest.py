"""Fixtures for the tests of clusters of processes."""

import pytest

from paxos_engine.storage import wal
from paxos_engine.storage.device import SystemDevice


@pytest.fixture
def no_syncs(monkeypatch: pytest.MonkeyPatch) -> None:
    """Save the time of fsync in tests that write many disks."""
    for name in ("sync", "sync_directory"):
        monkeypatch.setattr(SystemDevice, name, lambda device, target: None)


@pytest.fixture
def short_logs(monkeypatch: pytest.MonkeyPatch) -> None:
    """Preallocate little in tests that copy and read many logs."""
    monkeypatch.setattr(wal, "PREALLOCATE_BYTES", 1 << 12)
