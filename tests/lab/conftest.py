"""Runs of real clusters for the lab's tests."""

import pytest


@pytest.fixture
def many_checkpoints(monkeypatch):
    """Make a short live run take as many checkpoints as a long one."""
    for name in ("CHECKPOINT_TIME_RATIO", "STATE_TIME_RATIO"):
        monkeypatch.setattr(f"paxos_engine.runtime.journal_writer.{name}", 0)
    monkeypatch.setattr("paxos_engine.runtime.journal_writer.CHECKPOINT_SPACING", 100)
    monkeypatch.setattr("paxos_engine.runtime.journal_writer.POLL_SECONDS", 0.01)
    monkeypatch.setattr("paxos_engine.journal.past.CHECKPOINT_SPACING", 100)
    monkeypatch.setattr("paxos_engine.journal.past.PACKING_TIME_RATIO", 0)
    monkeypatch.setattr("paxos_engine.journal.checkpoints.PACKED_SPACING_RATIO", 2)
    monkeypatch.setattr("paxos_engine.checks.watch.POLL_SECONDS", 0.01)
