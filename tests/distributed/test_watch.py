"""A watch on a connection follows the store through the loss of leaders, and through compaction."""

import random
from pathlib import Path

import pytest

from paxos_engine import connect
from paxos_engine.distributed.spec import Options
from paxos_engine.runtime import watch
from tests.distributed.harness import TIMEOUT, LocalCluster
from tests.runtime.watching import Model

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("batch", "snapshot_every", "max_unread_bytes"),
    [(8, 10_000, 1_000), (1, 7, 1_000), (8, 7, watch.MAX_UNREAD_BYTES)],
)
def test_watches_agree_with_a_dict_under_faults(
    tmp_path: Path, monkeypatch, batch: int, snapshot_every: int, max_unread_bytes: int
) -> None:
    monkeypatch.setattr(watch, "MAX_UNREAD_BYTES", max_unread_bytes)
    rng = random.Random(batch + snapshot_every)
    options = Options(batch=batch, snapshot_every=snapshot_every)
    sizes = {"leaders": 2, "acceptors": 3, "clients": 1}
    with (
        LocalCluster(tmp_path / "c", on_thread=True, options=options, **sizes) as cluster,
        connect(cluster.directory, TIMEOUT) as connection,
    ):
        model = Model(connection, rng)
        for action in ("kill", "pause", "kill"):
            primary = cluster.wait_until_ready()
            model.write(20)
            model.watch()
            model.watch()
            model.write(40)
            cluster.control(primary, action)
            model.write(20)
            model.watch()
            cluster.control(primary, "recover")
        model.check(connection.close, may_merge=snapshot_every == 7)
