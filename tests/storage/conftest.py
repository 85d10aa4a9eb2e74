"""Shared fixtures for the storage tests."""

from __future__ import annotations

import pytest

from paxos_engine.storage import wal


@pytest.fixture(autouse=True)
def _short_logs(monkeypatch: pytest.MonkeyPatch) -> None:
    """Preallocate little, because logs are copied, damaged and reread thousands of times."""
    monkeypatch.setattr(wal, "PREALLOCATE_BYTES", 1 << 12)
