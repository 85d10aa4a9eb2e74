"""Looking back across a new disk: the replay, the view and the lab."""

from pathlib import Path

import pytest

from paxos_engine import Entry, read_past
from paxos_engine.journal.past import Past
from paxos_engine.journal.replay import JournalReplay
from paxos_engine.lab import Lab
from paxos_engine.roles.events import (
    Admitted,
    Answered,
    Crashed,
    NewDisk,
    Restarted,
    Synced,
    TurnsTaken,
)
from tests.journal.journaled_runs import JOURNAL_BYTES, first_difference, starts
from tests.runtime.driving import WAIT_TIMEOUT, until
from tests.runtime.replacing import assert_sound, incr, replace, small
from tests.storage.devices import FullDevice


def seq_of(entries: list[Entry], node: str, kind: type, after: int = 0) -> int:
    return next(e.seq for e in entries if (e.node, type(e.event)) == (node, kind) and e.seq > after)


def assert_replays(entries: list[Entry], past: Past) -> None:
    """Compare the replay from each checkpoint with `entries`; it leaves the inputs empty."""
    empty = TurnsTaken(b"", None)
    entries = [
        Entry(e.seq, e.t, e.node, empty) if type(e.event) is TurnsTaken else e for e in entries
    ]
    for start in starts(past):
        assert not first_difference(entries, past, start)


def assert_lab_continues(past: Past, seq: int, node: str, disk: int, is_joining: bool) -> None:
    """Cut the power at `seq`, let the node join, and replace its disk once more."""
    lab = Lab.from_past(past, seq)
    if lab.needs_disk(node):
        lab.do(f"new-disk {node}")
    else:
        lab.do(f"power-cut {node}", f"restart {node}")
    assert lab.role(node).is_joining == is_joining
    lab.do("heal", "run-on 2")
    assert not lab.role(node).is_joining
    entries = lab.do(f"wipe {node}", f"new-disk {node}", "submit incr n at L1", "run-on 2")
    assert [e.event.disk for e in entries if type(e.event) is NewDisk] == [disk + 1]
    assert (lab.role(node).is_joining, lab.unanswered, lab.violations) == (False, 0, [])


@pytest.mark.slow
@pytest.mark.parametrize(
    "checkpoints", ["many_checkpoints", pytest.param("", marks=pytest.mark.soak)]
)
@pytest.mark.parametrize("node", ["A1", pytest.param("L2", marks=pytest.mark.soak)])
def test_a_run_and_its_recording_continue_from_every_stage(
    request, tmp_path: Path, node: str, checkpoints: str
) -> None:
    if checkpoints:
        request.getfixturevalue(checkpoints)
    cluster = small(past_bytes=JOURNAL_BYTES, record=tmp_path / "run.jsonl")
    reader = cluster.trace.reader()
    with cluster:
        incr(cluster)
        cluster.faults.set_disk_delay(0.02, [node])
        replace(cluster, node)
        incr(cluster)
    entries = reader.drain()
    assert_replays(entries, cluster.past)
    wiped, joining, admitted = (seq_of(entries, node, k) for k in (Crashed, Restarted, Admitted))
    kinds = [type(e.event) for e in entries if e.seq >= starts(cluster.past)[0][0]]
    synced = seq_of(entries, node, Synced, admitted)
    for past in (cluster.past, read_past(tmp_path / "run.jsonl")):
        assert [type(e.event) for e in JournalReplay(past, starts(past)[0][1])] == kinds
        stages = (wiped - 1, joining, admitted - 1, synced)
        assert [past.view(seq).nodes[node].is_joining for seq in stages] == [0, 1, 1, 0]
        assert [past.roles(seq)[node].is_joining for seq in (joining, synced)] == [True, False]
        assert_lab_continues(past, wiped // 2, node, 1, is_joining=False)
        for seq in (wiped, joining, admitted):
            assert_lab_continues(past, seq, node, 2, is_joining=True)
        assert_lab_continues(past, synced, node, 2, is_joining=False)


@pytest.mark.slow
@pytest.mark.parametrize("node", ["A1", "L2"])
def test_a_node_that_broke_on_its_log_gets_a_new_disk_in_the_lab(tmp_path: Path, node: str) -> None:
    with small(data_dir=tmp_path) as cluster:
        incr(cluster)
    next(tmp_path.glob(f"{node}/log-*")).write_bytes(b"damaged")
    cluster = small(data_dir=tmp_path, past_bytes=JOURNAL_BYTES)
    reader = cluster.trace.reader()
    with cluster:
        incr(cluster)
    seq = seq_of(reader.drain(), "C1", Answered)
    assert cluster.past.view(seq).nodes[node].status == "broken"
    assert_lab_continues(cluster.past, seq, node, 2, is_joining=True)


@pytest.mark.slow
@pytest.mark.parametrize("node", [pytest.param("A1", marks=pytest.mark.soak), "L2"])
def test_runs_on_a_data_directory_with_a_replaced_disk_can_be_continued(
    tmp_path: Path, node: str
) -> None:
    options = {"data_dir": tmp_path / "data", "record": tmp_path / "run.jsonl"}
    for stage in ("failed", "damaged", "joining", "admitted"):
        if stage == "damaged":
            next(options["data_dir"].glob(f"{node}/log-*")).write_bytes(b"damaged")
        cluster = small(past_bytes=JOURNAL_BYTES, **options)
        reader = cluster.trace.reader()
        with cluster:
            if stage == "failed":
                incr(cluster)
                cluster._parts.running[node].disk._device = FullDevice(0)
                incr(cluster)
                until(lambda cluster=cluster: cluster.status(node) == "broken")
                cluster.new_disk(node).result(WAIT_TIMEOUT)
            elif stage == "damaged":
                incr(cluster)
                cluster.faults.partition([{node}])
                cluster.new_disk(node)
                until(lambda cluster=cluster: cluster._parts.running[node].node.is_joining)
            else:
                until(lambda cluster=cluster: cluster.status(node) == "up")
                incr(cluster)
        entries = reader.drain()
        assert_sound(cluster)
        assert_replays(entries, cluster.past)
        seq = max(e.seq for e in entries if type(e.event) is Restarted)
        for past in (cluster.past, read_past(options["record"])):
            is_joining = stage != "admitted"
            assert past.view(seq).nodes[node].is_joining == is_joining
            assert_lab_continues(past, seq, node, 2 if stage == "failed" else 3, is_joining)
