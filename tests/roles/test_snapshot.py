"""Snapshots keep their stored format without being copied, and have a size limit."""

import base64
import hashlib
import json
import random
import tracemalloc
from pathlib import Path

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.roles.clients.sessions import Sessions
from paxos_engine.roles.effects import RoundRecord, SnapshotRecord
from paxos_engine.roles.history.machine import KeyValueStore
from paxos_engine.roles.history.snapshot import PIECE_BYTES, Snapshot, SnapshotBody
from paxos_engine.storage.record_codec import pack, pack_lazily
from paxos_engine.storage.wal import DurableDisk
from paxos_engine.storage.wal_format import pack_batch, stream_batch
from tests.distributed.harness import TIMEOUT
from tests.runtime.driving import new_cluster, until


def snapshot_of(machine: bytes) -> Snapshot:
    return Snapshot(7, "0" * 16, SnapshotBody.of(machine, Sessions()))


def test_any_slice_of_a_snapshot_body_matches_the_stored_json() -> None:
    rng = random.Random(1)
    for size in range(12):
        machine = rng.randbytes(size)
        text = json.dumps({"machine": base64.b64encode(machine).decode(), "sessions": []}).encode()
        snapshot = snapshot_of(machine)
        assert snapshot == Snapshot(7, "0" * 16, text)
        assert len(snapshot.body) == len(text)
        assert snapshot.digest == hashlib.blake2b(text, digest_size=16).digest()
        for offset in range(len(text) + 2):
            for length in range(len(text) + 2):
                assert snapshot.body.read(offset, length) == text[offset : offset + length]


def test_parsing_keeps_the_bytes_of_any_body() -> None:
    rng = random.Random(2)
    for _ in range(3000):
        data = bytearray(b"".join(snapshot_of(rng.randbytes(rng.randrange(6))).body))
        at = rng.randrange(len(data))
        data[at : at + rng.randrange(3)] = rng.choices(b'AB="\\\n', k=rng.randrange(3))
        assert b"".join(SnapshotBody.parse(bytes(data))) == data


def test_json_of_another_layout_is_still_read() -> None:
    snapshot = Snapshot(7, "0" * 16, b'{"sessions":[],"machine":"YWJj"}')
    assert (snapshot.machine, len(snapshot.sessions)) == (b"abc", 0)


@pytest.mark.parametrize("keys", [0, 1, 32, 33, 100])
def test_the_store_writes_sorted_json(keys: int) -> None:
    store = KeyValueStore()
    store.items = {f"k\u00e9{n}": f'"{n}\ud800' for n in range(keys)}
    assert store.snapshot() == json.dumps(store.items, sort_keys=True).encode()


def test_a_streamed_snapshot_has_the_bytes_of_a_packed_one() -> None:
    large = SnapshotRecord(snapshot_of(random.Random(3).randbytes(2 * PIECE_BYTES)))
    records = [RoundRecord(1), large, RoundRecord(2)]
    streamed = stream_batch([*map(pack_lazily, records)], 4, 2)
    assert b"".join(streamed) == pack_batch([*map(pack, records)], 4, 2)


@pytest.mark.slow
def test_disk_writes_a_snapshot_without_copying_and_reads_it_with_one_copy(tmp_path: Path) -> None:
    size = 16 * PIECE_BYTES
    record = SnapshotRecord(snapshot_of(bytes(size)))
    disk = DurableDisk(tmp_path, "cluster", "L1", create=True)
    tracemalloc.start()
    try:
        disk.append([record])
        disk.replace([record])
        assert tracemalloc.get_traced_memory()[1] < size / 2
        assert disk.records() == [record]
        assert tracemalloc.get_traced_memory()[1] < 2.5 * size  # the file, and the state
    finally:
        tracemalloc.stop()
        disk.close()


def test_state_too_large_to_snapshot_is_reported_and_catch_up_uses_the_log(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("paxos_engine.roles.history.log.MAX_SNAPSHOT_BYTES", 4000)
    monkeypatch.setattr("paxos_engine.roles.network.validation.MAX_SNAPSHOT_BYTES", 4000)
    with new_cluster(ClusterConfig(leaders=3, acceptors=3, snapshot_every=5)) as cluster:
        cluster.fail("L1")
        for command in ["set big " + "x" * 5000, *["incr n"] * 12]:
            last = cluster.submit(command).result(TIMEOUT).instance
        until(lambda: cluster.failures)
        assert "cannot take a snapshot: the state has 5,0" in cluster.failures[0]
        cluster.recover("L1")
        until(lambda: cluster.applied("L1")[0] >= last)
        assert cluster.kept("L1") >= last
        for command in ["del big", *["incr n"] * 6]:
            cluster.submit(command).result(TIMEOUT)
        until(lambda: cluster.kept("L1") < last)
