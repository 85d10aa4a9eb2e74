"""Instances evicted from the view are read back from the recording."""

import inspect
import runpy
import sys
from pathlib import Path

import pytest

from paxos_engine import Cluster, ClusterConfig, ClusterView, read_trace
from paxos_engine.trace.recording import instance_index
from paxos_engine.trace.view import matrix
from tests.runtime.driving import new_cluster, submit_all, until


@pytest.fixture
def short_memory(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(matrix, "MIN_INSTANCES_KEPT", 40)
    monkeypatch.setattr(instance_index, "INSTANCES_PER_BLOCK", 16)


def played(path: Path, count: int) -> tuple[Cluster, ClusterView]:
    """Run a recorded cluster through `count` commands; return it, stopped, and what a view saw."""
    cluster = new_cluster(ClusterConfig(record=path))
    reader = cluster.trace.reader()
    view = cluster.new_view()
    with cluster:
        submit_all(cluster, [f"v{n}" for n in range(count)])
        until(lambda: len({cluster.applied(leader) for leader in cluster.leaders}) == 1)
    view.apply_all(reader.drain())
    return cluster, view


@pytest.mark.slow
@pytest.mark.usefixtures("short_memory")
def test_rows_that_the_view_let_go_are_found_in_the_recording(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster, view = played(tmp_path / "trace", 300)
    assert view.matrix.oldest > 200
    monkeypatch.setattr(matrix, "MIN_INSTANCES_KEPT", 10_000)
    full_view = ClusterView()
    full_view.apply_all(read_trace(tmp_path / "trace"))
    for instance in range(2, 302):
        assert view.is_kept(instance)
        assert view.chosen_value(instance) == full_view.chosen_value(instance)
        assert view.known_by(instance) == full_view.known_by(instance)
        for node in cluster.nodes:
            assert view.cell(node, instance) == full_view.cell(node, instance), (node, instance)
    assert "read from the recording" in view.scope


@pytest.mark.usefixtures("short_memory")
def test_rows_are_read_from_the_recording_that_was_written_whatever_has_its_name(
    tmp_path: Path,
) -> None:
    _, view = played(tmp_path / "trace", 200)
    before = view.chosen_value(20)
    played(tmp_path / "trace", 3)
    assert view.chosen_value(2) is not None
    assert view.chosen_value(20) == before is not None


@pytest.mark.usefixtures("short_memory")
def test_without_a_recording_the_view_says_that_older_rows_are_gone(tmp_path: Path) -> None:
    _, view = played(tmp_path / "trace", 200)
    bare = ClusterView()
    bare.matrix = view.matrix
    assert bare.is_kept(view.highest_instance)
    assert not bare.is_kept(2)
    assert "an uncompressed --record keeps them" in bare.scope


@pytest.mark.usefixtures("short_memory")
def test_on_the_site_that_note_advises_no_option(tmp_path: Path, monkeypatch) -> None:
    _, view = played(tmp_path / "trace", 200)
    with monkeypatch.context() as patch:
        patch.setattr(sys, "platform", "emscripten")
        on_site = runpy.run_path(inspect.getfile(ClusterView))["ClusterView"]()
    on_site.matrix = view.matrix
    assert on_site.scope.endswith(" are dropped")


def test_a_view_that_holds_everything_says_nothing_of_its_scope() -> None:
    assert ClusterView().scope == ""


@pytest.mark.usefixtures("short_memory")
@pytest.mark.parametrize("loss", ["region too long", "truncated", "overwritten"])
def test_rows_that_cannot_be_read_back_are_not_called_empty(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, loss: str
) -> None:
    path = tmp_path / "trace"
    if loss == "region too long":
        monkeypatch.setattr(instance_index, "MAX_REGION_BYTES", 600)
        monkeypatch.setattr(instance_index, "READ_AHEAD_BYTES", 0)
    _, view = played(path, 100)
    if loss != "region too long":
        path.write_bytes(b"" if loss == "truncated" else bytes(path.stat().st_size))
    assert {view.cell(node, 30).state for node in ("A1", "L1")} == {matrix.CellState.UNSEEN}
