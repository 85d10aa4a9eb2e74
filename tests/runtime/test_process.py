"""Optional garbage collector tuning for processes that run a cluster."""

from __future__ import annotations

import gc
from collections.abc import Iterator

import pytest

from paxos_engine import Cluster, ClusterConfig, relax_collector
from paxos_engine.runtime.process import COLLECT_AFTER
from paxos_engine.simulation import local_players

USUAL = (700, 10, 10)


@pytest.fixture(autouse=True)
def _as_python_begins() -> Iterator[None]:
    """Undo what `tests/conftest.py` sets."""
    before = gc.get_threshold()
    gc.set_threshold(*USUAL)
    yield
    gc.set_threshold(*before)


def test_the_collector_runs_rarely_once_that_is_asked_for_and_a_cluster_alone_changes_nothing() -> (
    None
):
    Cluster(ClusterConfig(leaders=1, acceptors=1)).start().stop()
    assert gc.get_threshold() == USUAL
    relax_collector()
    assert gc.isenabled()
    assert gc.get_threshold()[0] > USUAL[0]


def test_processes_that_play_are_set_before_they_play_and_by_themselves_change_nothing() -> None:
    with local_players(1, relax_collector) as players:
        assert players.executor.submit(gc.get_threshold).result() == COLLECT_AFTER
    with local_players(1, None) as players:
        assert players.executor.submit(gc.get_threshold).result()[0] < COLLECT_AFTER[0]
