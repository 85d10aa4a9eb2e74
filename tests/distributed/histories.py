"""Judges the operations that the clients of a cluster of processes recorded."""

from paxos_engine.checks.applied import key_of
from paxos_engine.checks.linearization_search import Budget, Operation, is_linearizable
from tests.distributed import workload


def linearizable(history: list[Operation]) -> bool:
    ordered = sorted(history, key=lambda operation: operation.called)
    return all(
        is_linearizable(
            key,
            [operation for operation in ordered if key_of(operation.command) == key],
            [None],
            Budget(10**7),
        )
        for key in workload.KEYS
    )
