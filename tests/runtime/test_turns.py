"""Scheduling in a single thread: nodes on a command's critical path run first."""

from __future__ import annotations

from dataclasses import replace

import pytest

from paxos_engine import Cluster, ClusterConfig
from paxos_engine.runtime.turns import PASSED_OVER_AT_MOST, TurnOrder

PATIENCE = 60.0
ROOM = 10**9


class Stopped:
    """The nodes of a cluster that has answered a command and then stopped: nothing changes."""

    def __init__(self, thrifty: bool = False) -> None:
        with Cluster(ClusterConfig(threads="one")) as cluster:
            cluster.submit("a").result(PATIENCE)
        self.nodes = cluster._running
        self.pumps = cluster._pumps
        shape = replace(cluster.config.shape, room=ROOM, thrifty=thrifty)
        self.order = TurnOrder([*self.nodes.values()], shape)

    def waited_for(self) -> set[str]:
        """Return the names of the nodes on a command's critical path."""
        return {node.node.name for node in self.order.waited_for()}


@pytest.fixture
def stopped() -> Stopped:
    """Return nodes that have stopped."""
    return Stopped()


def test_a_command_waits_for_the_client_the_primary_and_a_quorum(stopped: Stopped) -> None:
    assert stopped.waited_for() - {"L1", "L2"} == {"C1", "A1", "A2", "A3"}
    assert len(stopped.waited_for()) == 5


def test_nobody_waits_for_who_has_failed_but_for_the_next_ones(stopped: Stopped) -> None:
    for name in ("A1", "A2"):
        stopped.nodes[name].node.fail()
    assert stopped.waited_for() - {"L1", "L2", "C1"} == {"A3", "A4", "A5"}


def test_where_each_command_asks_another_quorum_every_acceptor_is_waited_for() -> None:
    assert len(Stopped(thrifty=True).waited_for()) == 7


def test_one_too_many_is_passed_over_while_others_are_busy_but_not_for_long(
    stopped: Stopped,
) -> None:
    busy, spare, first_of = stopped.nodes["A1"], stopped.nodes["A5"], stopped.order.first_of
    assert first_of([busy, spare], 1.0) == [busy]
    assert first_of([busy, spare], 1.0 + PASSED_OVER_AT_MOST / 2) == [busy]
    assert first_of([busy, spare], 1.0 + PASSED_OVER_AT_MOST) == [busy, spare]
    assert first_of([busy, spare], 1.1) == [busy]  # it had its turn, and may wait again


def test_where_nobody_else_has_anything_to_do_the_others_follow_one_by_one_after_a_rest(
    stopped: Stopped,
) -> None:
    busy, *spare = (stopped.nodes[name] for name in ("A1", "A4", "A5"))
    for _ in range(2):
        assert stopped.order.first_of([busy, *spare], 1.0) == [busy]
        assert stopped.order.first_of(spare, 1.0) == []
        assert stopped.order.first_of(spare, 1.0) == spare[:1]
        assert stopped.order.first_of(spare[1:], 1.0) == spare[1:]


def test_nobody_is_passed_over_until_what_is_sent_might_overflow_its_socket(
    stopped: Stopped,
) -> None:
    busy, spare, first_of = stopped.nodes["A1"], stopped.nodes["A5"], stopped.order.first_of
    assert [first_of([spare], 1.0), first_of([spare], 1.0)] == [[], [spare]]
    stopped.pumps["L1"].bytes_sent += ROOM // 8
    assert first_of([busy, spare], 1.0) == [busy]
    stopped.pumps["L1"].bytes_sent += 1
    assert first_of([busy, spare], 1.0) == [busy, spare]
