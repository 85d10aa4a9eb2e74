"""The commands of a `Cluster` take effect in the order of submission, unless that is turned off."""

import pytest

from paxos_engine import ChosenCommand, ClusterConfig, LinkFaults
from paxos_engine.roles.events import Applied
from tests.runtime.driving import new_cluster, primaries, until

VALUES = [f"set k {n}" for n in range(60)]


def written(history):
    return [value for _, value in history if value in VALUES]


def burst_through_loss_and_a_takeover(**options):
    """Return the order in which `VALUES` took effect."""
    with new_cluster(ClusterConfig(acceptors=3, seed=1, **options)) as cluster:
        cluster.submit("get k").result()
        (primary,) = primaries(cluster)
        (other,) = set(cluster.leaders) - {primary}
        cluster.faults.set_everywhere(LinkFaults(loss=0.2))
        futures = []
        for value in VALUES:
            futures.append(cluster.submit(value))
            cluster.runner.sleep(0.002)
        cluster.crash(primary)
        last = max(future.result().instance for future in futures)
        until(lambda: cluster.applied(other)[0] >= last)
        assert cluster.violation is None
        return written(cluster.history(other))


@pytest.mark.parametrize(
    "options",
    [{}, {"batch": 1}, {"mode": "classic"}, {"thrifty": True, "distinguished": True}],
    ids=str,
)
def test_a_burst_keeps_its_order_through_loss_and_a_takeover(options):
    assert burst_through_loss_and_a_takeover(**options) == VALUES


def test_independent_commands_overtake_each_other():
    order = burst_through_loss_and_a_takeover(in_order=False)
    assert order != VALUES
    assert sorted(order) == sorted(VALUES)


def test_an_early_command_is_in_the_history_and_reaches_subscribers_only_where_it_takes_effect():
    with new_cluster(ClusterConfig(acceptors=3)) as cluster:
        reader = cluster.trace.reader()
        subscription = cluster.subscribe()
        cluster.submit("get k").result()
        (primary,) = primaries(cluster)
        (other,) = set(cluster.leaders) - {primary}
        for acceptor in cluster.acceptors:
            cluster.faults.cut(primary, acceptor)
        first = cluster.submit(VALUES[0])
        cluster.runner.sleep(0.002)
        cluster.faults.heal()
        second = cluster.submit(VALUES[1])
        cluster.runner.sleep(0.002)
        cluster.crash(primary)
        expected = [(first.result().instance, VALUES[0]), (second.result().instance, VALUES[1])]
        assert [row for row in cluster.history(other) if row[1] in VALUES] == expected
        applied = [entry.event for entry in reader.drain() if isinstance(entry.event, Applied)]
    assert [event.command.value for event in applied if event.early] == [VALUES[1]]
    told = [(it.instance, it.value) for it in subscription if isinstance(it, ChosenCommand)]
    assert told[1:] == expected
