"""The recording of a real cluster that always has messages in flight."""

import tempfile
from functools import cache
from pathlib import Path

from paxos_engine import ClusterConfig
from tests.runtime.driving import new_cluster


@cache
def busy_recording() -> bytes:
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "run.jsonl")
        with new_cluster(
            ClusterConfig(acceptors=3, profile="hostile", record=path, seed=1)
        ) as cluster:
            for number in range(8):
                cluster.submit(f"set k {number}").result(60)
        return path.read_bytes()
