"""An instance that the view has evicted is shown and explained like a new one, in slices."""

import re

import pytest

from paxos_engine import (
    CellState,
    ClusterConfig,
    ClusterView,
    Entry,
    Evidence,
    explain_instance,
    instance_of,
)
from paxos_engine.roles.events import Proposed
from paxos_engine.trace.store.quota import Quota
from paxos_tui.console.handlers import seek
from paxos_tui.console.widgets.instance_text import facts_of
from paxos_tui.timeline import cursor, rereading
from paxos_tui.timeline.live import LiveTimeline
from tests.runtime.driving import new_cluster, submit_all
from tests.tui.driving import open_run, timeline_of
from tests.tui.long_runs import INSTANCES_KEPT, finished, run_with_faults, shrink_caches


@pytest.fixture(autouse=True)
def _small_caches(monkeypatch) -> None:
    shrink_caches(monkeypatch)
    monkeypatch.setattr(rereading, "EVIDENCE_ENTRIES", 300)
    monkeypatch.setattr(rereading, "LEAD_IN_ENTRIES", 100)


def whole_view(entries) -> ClusterView:
    view = ClusterView()
    view.apply_all(entries)
    return view


def sentences(evidence, instance: int) -> list[str]:
    return [line.text for line in explain_instance(evidence, instance).lines]


@pytest.mark.slow
@pytest.mark.parametrize("is_recorded", [False, pytest.param(True, marks=pytest.mark.slow)])
def test_every_old_instance_is_explained_as_if_none_had_been_evicted(is_recorded) -> None:
    timeline, entries = run_with_faults(3)
    if is_recorded:
        timeline = timeline_of(entries)
        timeline.go_to_now()
        timeline.finish_seek()
    whole = Evidence(whole_view(entries), entries)
    assert timeline.view.matrix.oldest > 3 * INSTANCES_KEPT
    for instance in range(1, timeline.view.matrix.oldest):
        evidence, _ = finished(timeline.evidence(instance))
        assert sentences(evidence, instance) == sentences(whole, instance)
        assert facts_of(timeline.view, instance) == facts_of(whole.view, instance)


def test_an_old_instance_shows_what_nodes_have_gained_or_lost_since(virtual_time) -> None:
    cluster = new_cluster(ClusterConfig(leaders=3))
    timeline = LiveTimeline(cluster)
    reader = cluster.trace.reader()
    with cluster:
        cluster.fail("L1")
        for number in range(3 * INSTANCES_KEPT):
            submit_all(cluster, [f"set a {number}"])
        cluster.recover("L1")
        cluster.crash("L2", "wipe")
        cluster.crash("A1", "wipe")
        virtual_time.sleep(2)
    timeline.index_until(bool)
    whole = whole_view(reader.drain())
    assert not timeline.view.is_kept(5)
    finished(rereading.read_instance(timeline.cursor, 5))
    assert timeline.view.known_by(5) == whole.known_by(5) == 2
    for node in cluster.nodes:
        assert timeline.view.cell(node, 5).state == whole.cell(node, 5).state


@pytest.mark.slow
def test_votes_that_came_after_the_eviction_are_unseen_and_not_absent() -> None:
    _, entries = run_with_faults(2)
    late = [it for it in entries if instance_of(it) == 3 and not isinstance(it.event, Proposed)]
    reordered = [*(it for it in entries if it not in late), *late]
    timeline = timeline_of([Entry(at, it.t, it.node, it.event) for at, it in enumerate(reordered)])
    timeline.go_to_now()
    timeline.finish_seek()
    view = timeline.view
    finished(rereading.read_instance(timeline.cursor, 3))
    assert view.is_incomplete(3)
    assert {view.cell(node.name, 3).state for node in view.acceptors} == {CellState.UNSEEN}
    finished(rereading.read_instance(timeline.cursor, 4))
    assert view.is_kept(4)
    assert not view.is_incomplete(4)


@pytest.mark.slow
def test_an_instance_beyond_the_limit_is_called_unavailable_and_tried_once(monkeypatch) -> None:
    monkeypatch.setattr(Quota, "archive_bytes", 10_000)
    timeline, _ = run_with_faults(2)
    assert rereading.needs_reading(timeline.cursor, 3)
    evidence, _ = finished(timeline.evidence(3))
    assert explain_instance(evidence, 3).title.kind == "too old"
    assert not rereading.needs_reading(timeline.cursor, 3)


def test_an_answer_that_names_no_instance_is_not_about_instance_0(virtual_time) -> None:
    cluster = new_cluster(ClusterConfig())
    timeline = LiveTimeline(cluster)
    reader = cluster.trace.reader()
    with cluster:
        submit_all(cluster, ["x"])
        for name in ("A1", "A2", "A3"):
            cluster.fail(name)
        cluster.submit("y")
        virtual_time.sleep(0.5)
        cluster.give_up()
        virtual_time.sleep(0.1)
    timeline.index_until(bool)
    entries = reader.drain()
    [given_up] = [it for it in entries if getattr(it.event, "outcome", "") == "unknown"]
    assert instance_of(given_up) is None
    assert timeline.read_evicted(0) is None  # which an empty table asks for


@pytest.mark.slow
def test_an_instance_that_no_checkpoint_has_is_called_unavailable() -> None:
    timeline, _ = run_with_faults(2)
    checkpoints = timeline.index.checkpoints
    checkpoints.drop_before(checkpoints.last)
    evidence, _ = finished(timeline.evidence(3))
    assert explain_instance(evidence, 3).title.kind == "too old"


@pytest.fixture
def entries(virtual_time):
    return run_with_faults(2)[1]


@pytest.mark.slow
async def test_selecting_an_old_instance_shows_its_value(entries) -> None:
    async with open_run(entries, (100, 30)) as console:
        await console.press("end", "tab")
        assert not console.view.is_kept(6)
        console.app.main.table().select(6)
        value = whole_view(entries).chosen_value(6).value
        await console.until(lambda: re.search(f"#6 .*{value}", console.screen()))
        assert value in await console.why("enter")


@pytest.mark.parametrize("next_key", [pytest.param("", marks=pytest.mark.slow), "n"])
async def test_a_slow_explanation_says_so_and_gives_way_to_the_next_key(next_key, monkeypatch):
    async with open_run("fresh", (80, 24)) as console:
        await console.press("end")
        monkeypatch.setattr(rereading, "STEP_ENTRIES", 1)
        monkeypatch.setattr(seek, "MAX_WAIT_SECONDS", 0.0)
        monkeypatch.setattr(seek, "SLICE_SECONDS", 0.0)
        await console.tap("enter")
        assert "reading old events" in console.status()
        await console.until(lambda: re.search(r"old events \([1-9]\d? %\)", console.status()))
        if next_key:
            await console.tap(next_key)
        await console.until(lambda: "reading" not in console.status())
        assert console.app.main.is_explaining == (not next_key)


def test_a_step_back_that_is_far_from_a_checkpoint_goes_on_as_a_seek(monkeypatch) -> None:
    timeline, _ = run_with_faults(1)
    timeline.go_to_event(340)
    timeline.finish_seek()
    monkeypatch.setattr(cursor, "MAX_STEP_ENTRIES", 1)
    assert timeline.log.step(-1)
    assert timeline.is_seeking
    assert timeline.log.seq == 339
    timeline.finish_seek()
    assert timeline.seq == 339
