"""What this version stores has the marks at which 1.x and 2.x refuse it."""

import json

import pytest

from paxos_engine import ClusterConfig, read_trace
from paxos_engine.simulation import record_run
from paxos_engine.storage.disk import StorageError
from paxos_engine.storage.manifest import read_manifest
from paxos_engine.storage.wal_format import FILE_MAGIC, FileHeader, read_header
from paxos_engine.storage.wal_salvage import salvage_log
from tests.released.stored import each_release_with, extract
from tests.released.write import SHAPE
from tests.runtime.driving import new_cluster


@each_release_with("data.tar.xz")
def test_a_start_marks_every_log_of_an_old_directory(release, tmp_path):
    extract(release / "data.tar.xz", tmp_path)
    directory = tmp_path / "stopped"
    cluster_id = read_manifest(directory).cluster
    with new_cluster(ClusterConfig(**SHAPE, data_dir=directory)):
        pass
    logs = [path.read_bytes() for path in directory.glob("*/log-*")]
    assert len(logs) == sum(SHAPE.values())
    for data in logs:
        assert data.startswith(FILE_MAGIC + b"\x04\x00")
        for earlier in (cluster_id, f"v2:{cluster_id}"):  # what their salvage looks for
            assert json.dumps(earlier).encode() not in data


@each_release_with("data.tar.xz")
def test_an_old_log_with_a_damaged_header_is_still_salvaged(release, tmp_path):
    extract(release / "data.tar.xz", tmp_path)
    cluster_id = read_manifest(tmp_path / "stopped").cluster
    data = next(tmp_path.glob("stopped/A1/log-*")).read_bytes()
    salvaged = salvage_log(b"?" + data[1:], cluster_id)
    assert salvaged.bodies == salvage_log(data, cluster_id).bodies != []


@pytest.mark.parametrize("bit", range(16))
def test_a_flipped_bit_turns_a_log_into_no_other_format(bit):
    header = bytearray(FileHeader("cluster", "A1", 0, 0).pack())
    header[len(FILE_MAGIC) + bit // 8] ^= 1 << bit % 8
    with pytest.raises(StorageError):
        read_header(bytes(header), "log")


def test_recordings_have_a_version_that_2_x_refuses(tmp_path):
    record_run(5, tmp_path / "simulated.jsonl")
    with new_cluster(ClusterConfig(**SHAPE, record=tmp_path / "live.jsonl")):
        pass
    for name in ("simulated.jsonl", "live.jsonl"):
        header, *_ = read_trace(tmp_path / name)
        assert header.event.version == 3
