"""Acceptor processes do not rewrite their backlog at each snapshot of a returning leader."""

import time

import pytest

from paxos_engine import connect
from paxos_engine.distributed.spec import Options
from paxos_engine.storage.wal import log_files
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for

pytestmark = [pytest.mark.real_time, pytest.mark.slow]

EVERY = 10
BACKLOG = 600


class Slow:
    """A state machine that a leader needs many heartbeats to bring up to date."""

    def apply(self, value):
        time.sleep(0.005)
        return "ok"

    def snapshot(self):
        return b"-"

    def restore(self, snapshot):
        pass


def test_a_catch_up_takes_few_rewrites_and_ends_with_a_short_log(tmp_path):
    options = Options(snapshot_every=EVERY, heartbeat_every=0.05, election_timeout=5.0)
    machine = f"{__name__}:Slow"
    with LocalCluster(tmp_path / "c", machine=machine, options=options) as cluster:
        (absent,) = set(cluster.spec.leaders) - {cluster.wait_until_ready()}
        cluster.control(absent, "kill")
        with connect(cluster.directory, TIMEOUT) as connection:
            for future in [connection.submit("x" * 8000) for _ in range(BACKLOG)]:
                future.result(TIMEOUT)
        cluster.control(absent, "recover")
        wait_for(lambda: (cluster.status(absent).applied or 0) >= BACKLOG)
        wait_for(lambda: cluster.status("A1").disk_bytes < 2 << 20)
    (log,) = log_files(cluster.spec.data_dir("A1"))
    # Each rewrite takes the next number, and frees a third of the log unless that is short.
    assert int(log.name.removeprefix("log-")) <= 15
