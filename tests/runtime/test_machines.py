"""Any class with the three methods of the protocol can be the state machine."""

import json
from pathlib import Path

from paxos_engine import ClusterConfig, StateReached
from tests.runtime.driving import WAIT_TIMEOUT, new_cluster, until
from tests.runtime.stack_machine import Stack


def test_custom_state_machine_survives_snapshots_and_a_restart(tmp_path: Path) -> None:
    config = ClusterConfig(
        machine=Stack,
        data_dir=tmp_path / "data",
        snapshot_every=10,
        election_timeout=0.5,
        heartbeat_every=0.05,
    )
    with new_cluster(config) as cluster:
        pushed = [cluster.submit(f"push {n}").result(WAIT_TIMEOUT).result for n in range(25)]
        assert pushed == [str(n) for n in range(1, 26)]
        until(
            lambda: all(cluster._parts.histories.log(name).compacted >= 20 for name in ("L1", "L2"))
        )
        state = cluster.subscribe().get(WAIT_TIMEOUT)
        assert isinstance(state, StateReached)
        assert json.loads(state.state)[:10] == [str(n) for n in range(10)]
    with new_cluster(config) as again:
        popped = [again.submit("pop").result(WAIT_TIMEOUT).result for _ in range(26)]
        assert popped == [*(str(n) for n in reversed(range(25))), "error"]
        until(lambda: again.applied("L1") == again.applied("L2"))
        assert again.violation is None
