"""Restores the process settings that benchmarks change."""

import gc
from collections.abc import Iterator

import pytest

from benchmarks.protocol import recovery
from benchmarks.traces import replay


@pytest.fixture(autouse=True, scope="module")
def _collector_as_before() -> Iterator[None]:
    before = gc.get_threshold()
    yield
    gc.set_threshold(*before)


@pytest.fixture
def _in_this_process(monkeypatch: pytest.MonkeyPatch) -> None:
    """Take samples in this process, because spawning costs more than a small sample."""
    for module in (recovery, replay):
        monkeypatch.setattr(module, "run_isolated", lambda task, *args, **how: task(*args, **how))
