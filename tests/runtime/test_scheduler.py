"""Scheduling in a single thread: nodes on a command's critical path run first."""

from dataclasses import replace

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.runtime.scheduler import MAX_DEFERRAL, TurnScheduler
from tests.runtime.driving import new_cluster

WAIT_TIMEOUT = 60.0
BUFFER_BYTES = 10**9


class StoppedCluster:
    """The nodes of a cluster that has answered a command and then stopped: nothing changes."""

    def __init__(self, thrifty: bool = False) -> None:
        with new_cluster(ClusterConfig(threads="one")) as cluster:
            cluster.submit("a").result(WAIT_TIMEOUT)
        self.nodes = cluster._parts.running
        self.pumps = cluster._parts.pumps
        protocol = replace(cluster.config.shape, room=BUFFER_BYTES, thrifty=thrifty)
        self.order = TurnScheduler([*self.nodes.values()], protocol)

    def critical_path(self) -> set[str]:
        """Return the names of the nodes on a command's critical path."""
        return {node.node.name for node in self.order.critical_nodes()}


@pytest.fixture
def stopped() -> StoppedCluster:
    """Return nodes that have stopped."""
    return StoppedCluster()


def test_critical_path_is_the_client_the_primary_and_a_quorum(stopped: StoppedCluster) -> None:
    assert stopped.critical_path() - {"L1", "L2"} == {"C1", "A1", "A2", "A3"}
    assert len(stopped.critical_path()) == 5


def test_a_failed_node_is_replaced_on_the_critical_path(stopped: StoppedCluster) -> None:
    for name in ("A1", "A2"):
        stopped.nodes[name].node.fail()
    assert stopped.critical_path() - {"L1", "L2", "C1"} == {"A3", "A4", "A5"}


def test_thrifty_mode_puts_every_acceptor_on_the_critical_path() -> None:
    assert len(StoppedCluster(thrifty=True).critical_path()) == 7


def test_a_spare_node_is_deferred_briefly_while_others_are_busy(
    stopped: StoppedCluster,
) -> None:
    busy = stopped.nodes["A1"]
    spare = stopped.nodes["A5"]
    pick = stopped.order.pick
    assert pick([busy, spare], 1.0) == [busy]
    assert pick([busy, spare], 1.0 + MAX_DEFERRAL / 2) == [busy]
    assert pick([busy, spare], 1.0 + MAX_DEFERRAL) == [busy, spare]
    assert pick([busy, spare], 1.1) == [busy]  # it had its turn, and may wait again


def test_deferred_nodes_run_one_by_one_when_the_rest_are_idle(
    stopped: StoppedCluster,
) -> None:
    busy, *spare = (stopped.nodes[name] for name in ("A1", "A4", "A5"))
    for _ in range(2):
        assert stopped.order.pick([busy, *spare], 1.0) == [busy]
        assert stopped.order.pick(spare, 1.0) == []
        assert stopped.order.pick(spare, 1.0) == spare[:1]
        assert stopped.order.pick(spare[1:], 1.0) == spare[1:]


def test_a_deferred_node_runs_before_its_socket_can_overflow(
    stopped: StoppedCluster,
) -> None:
    busy = stopped.nodes["A1"]
    spare = stopped.nodes["A5"]
    pick = stopped.order.pick
    assert [pick([spare], 1.0), pick([spare], 1.0)] == [[], [spare]]
    stopped.pumps["L1"].bytes_sent += BUFFER_BYTES // 8
    assert pick([busy, spare], 1.0) == [busy]
    stopped.pumps["L1"].bytes_sent += 1
    assert pick([busy, spare], 1.0) == [busy, spare]
