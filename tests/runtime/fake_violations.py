"""Publishes a fake safety violation on a running cluster's trace, to test its observers."""

from paxos_engine import Cluster
from paxos_engine.roles.events import AcceptedValue, Skipped, Synced
from paxos_engine.roles.values import Command, ProposalNumber

FAR = 900
"""An instance that the cluster itself does not reach in a test."""


def choose_twice(cluster: Cluster) -> None:
    """Publish votes by which two quorums, out of five acceptors, choose different values.

    A `Skipped` event comes first and disables the other invariants. They imply agreement, so one of
    them would otherwise be reported first.
    """
    cluster.trace.publish("trace", Skipped(1))
    quorums = (
        (ProposalNumber(50, 1), "one", ("A1", "A2", "A3")),
        (ProposalNumber(51, 2), "another", ("A3", "A4", "A5")),
    )
    for number, value, acceptors in quorums:
        for mark, acceptor in enumerate(acceptors, 10**6):
            vote = AcceptedValue(FAR, number, Command("C1", 7, value), mark)
            cluster.trace.publish(acceptor, vote)
            cluster.trace.publish(acceptor, Synced(mark, 1, 0))
