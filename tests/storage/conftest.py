"""Shared fixtures for the storage tests."""

from pathlib import Path

import pytest

from paxos_engine.roles.effects import RoundRecord
from paxos_engine.storage import wal
from tests.storage.data_dirs import open_dir


@pytest.fixture(autouse=True)
def _short_logs(monkeypatch: pytest.MonkeyPatch) -> None:
    """Preallocate little, because logs are copied, damaged and reread thousands of times."""
    monkeypatch.setattr(wal, "PREALLOCATE_BYTES", 1 << 12)


@pytest.fixture
def path(tmp_path: Path) -> Path:
    """Return a data directory in which every node has written one record."""
    data = open_dir(tmp_path / "data")
    for disk in data.disks.values():
        disk.append([RoundRecord(5)])
        disk.sync()
    data.close()
    return tmp_path / "data"
