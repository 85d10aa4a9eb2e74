"""Where a subscription to a `Cluster` begins, and when it is released."""

import weakref
from pathlib import Path

import pytest

from paxos_engine import ChosenCommand, ClusterConfig, StateReached
from tests.runtime.driving import WAIT_TIMEOUT, new_cluster, until


def test_subscribing_from_now_skips_history_even_while_every_leader_is_down() -> None:
    with new_cluster(ClusterConfig(leaders=1, acceptors=1)) as cluster:
        cluster.submit("before").result(WAIT_TIMEOUT)
        running = cluster.subscribe(from_instance="now")
        cluster.crash("L1")
        until(lambda: cluster.applied("L1")[0] == 0)
        crashed = cluster.subscribe(from_instance="now")
        cluster.recover("L1")
        reply = cluster.submit("after").result(WAIT_TIMEOUT)
        assert running.get(WAIT_TIMEOUT) == crashed.get(WAIT_TIMEOUT) == (reply.instance, "after")


def test_subscribing_from_now_before_start_skips_the_stored_history(tmp_path: Path) -> None:
    config = ClusterConfig(leaders=1, acceptors=1, data_dir=tmp_path / "data")
    with new_cluster(config) as cluster:
        cluster.submit("stored").result(WAIT_TIMEOUT)
    cluster = new_cluster(config)
    subscription = cluster.subscribe(from_instance="now")
    future = cluster.submit("new")
    with cluster:
        reply = future.result(WAIT_TIMEOUT)
        assert subscription.get(0) == (reply.instance, "new")


def test_a_dropped_subscription_is_released_unless_it_has_a_callback() -> None:
    with new_cluster(ClusterConfig(leaders=1, acceptors=1)) as cluster:
        seen: list[object] = []
        cluster.subscribe(seen.append)
        dropped = weakref.ref(cluster.subscribe())
        until(lambda: dropped() is None)
        reply = cluster.submit("x").result(WAIT_TIMEOUT)
    assert seen == [(reply.instance, "x")]


def test_from_instance_refuses_any_string_but_now() -> None:
    with (
        new_cluster(ClusterConfig()) as cluster,
        pytest.raises(ValueError, match='number or "now"'),
    ):
        cluster.subscribe(from_instance="later")


def resume(cluster, handled):
    """Return what follows the items `handled`, by the recipe under `Cluster.subscribe`."""
    last = handled[-1]
    start = last.instance + 1 if isinstance(last, StateReached) else last.instance
    to_skip = sum(item.instance == start for item in handled)
    rest = []
    with cluster.subscribe(from_instance=start) as subscription:
        while item := subscription.get(0):
            if to_skip and isinstance(item, ChosenCommand) and item.instance == start:
                to_skip -= 1
            else:
                rest.append(item)
    return rest


def submit_in_batches(cluster):
    for future in [cluster.submit("incr n") for _ in range(30)]:
        future.result(WAIT_TIMEOUT)


def unread(subscription):
    return list(iter(lambda: subscription.get(0), None))


def test_a_subscriber_resumes_anywhere_in_a_batch_without_loss_or_repetition() -> None:
    with new_cluster(ClusterConfig(leaders=1, acceptors=1, batch=8)) as cluster:
        submit_in_batches(cluster)
        history = unread(cluster.subscribe())
        assert len({command.instance for command in history}) < len(history) == 30
        for count in range(1, 31):
            assert resume(cluster, history[:count]) == history[count:]


def test_a_subscriber_resumes_before_and_after_a_snapshot() -> None:
    config = ClusterConfig(leaders=1, acceptors=1, batch=8, snapshot_every=10)
    with new_cluster(config) as cluster:
        submit_in_batches(cluster)
        handled = unread(cluster.subscribe())[:3]
        while not isinstance(cluster.subscribe().get(0), StateReached):
            submit_in_batches(cluster)
        cluster.submit("last").result(WAIT_TIMEOUT)
        state, *commands = unread(cluster.subscribe())
        assert commands
        assert resume(cluster, handled) == [state, *commands]
        assert resume(cluster, [state]) == commands
