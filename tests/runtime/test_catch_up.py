"""A leader that lags far behind catches up in bounded batches and reports its progress."""

import pytest

from paxos_engine import Cluster, ClusterConfig
from paxos_engine.roles.effects import (
    AcceptRecord,
    ChosenRecord,
    PromiseRecord,
    Record,
    RoundRecord,
)
from paxos_engine.roles.events import CatchUpAsked, Sent
from paxos_engine.roles.history.syncing_replica import CATCH_UP_SPAN
from paxos_engine.roles.messages import CatchUpReply
from paxos_engine.roles.values import Command, ProposalNumber, value_size
from tests.runtime.driving import new_cluster, until
from tests.virtual_time import VirtualTime

NUMBER = ProposalNumber(1, 2)

BATCH_BYTES = 40_000
"""The maximum size of one catch-up batch, which must fit a datagram."""


def command(instance: int) -> Command:
    """Return the command for `instance`; instance 1 opens the session that the others use."""
    if instance == 1:
        return Command("C9", 0, "open session")
    return Command("C9", instance, f"incr k{instance % 100}", instance, 1)


def put_on_disk(cluster: Cluster, node: str, records: list[Record]) -> None:
    """Write records to a node's disk, as if from an earlier run."""
    disk = cluster._parts.running[node].disk
    disk.append(records)
    disk.sync()


def with_history(missed: int) -> Cluster:
    """Return a cluster, not started yet, in which L2 and the acceptors have what L1 missed."""
    cluster = new_cluster(ClusterConfig(acceptors=1, election_timeout=5.0, retain=10_000_000))
    commands = {instance: command(instance) for instance in range(1, missed + 1)}
    chosen = [ChosenRecord(instance, NUMBER, value) for instance, value in commands.items()]
    accepted = [AcceptRecord(NUMBER, instance, value) for instance, value in commands.items()]
    put_on_disk(cluster, "L2", [RoundRecord(1), *chosen])
    for acceptor in cluster.acceptors:
        put_on_disk(cluster, acceptor, [PromiseRecord(NUMBER, 1, None), *accepted])
    return cluster


@pytest.mark.slow
@pytest.mark.parametrize("missed", [10_000, pytest.param(100_000, marks=pytest.mark.soak)])
def test_lagging_leader_catches_up_in_bounded_batches_and_reports_progress(
    missed: int, virtual_time: VirtualTime
) -> None:
    cluster = with_history(missed)
    reader = cluster.trace.reader()
    view = cluster.new_view()
    asked: list[CatchUpAsked] = []
    behind: list[int] = []
    with cluster:
        while cluster.applied("L1")[0] < missed:
            assert cluster.now < 600
            virtual_time.sleep(0.02)
            for entry in reader.drain():
                view.apply(entry)
                match entry.event:
                    case Sent(body=CatchUpReply(entries=rows)):
                        assert sum(value_size(value) for _, value in rows) <= BATCH_BYTES
                    case CatchUpAsked() as question:
                        asked.append(question)
                        behind.append(view.nodes["L1"].chosen_up_to)
        until(lambda: cluster.applied("L1") == cluster.applied("L2"))
        assert cluster.violation is None
        assert cluster.submit("get k7").result(60).result == str(missed // 100)
    assert {question.last - question.first for question in asked} <= set(range(CATCH_UP_SPAN))
    assert len(asked) > missed / CATCH_UP_SPAN
    assert behind == sorted(behind)
    assert len(set(behind)) > missed / CATCH_UP_SPAN
