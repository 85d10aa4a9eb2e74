"""Reads what the acceptors really hold. Events do not show all that a wrong rule does to it."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Collection
from typing import NamedTuple

from paxos_engine.progress import Progress
from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.events import Delivered, Entry
from paxos_engine.roles.values import ZERO, ProposalNumber, Value
from paxos_engine.scenarios.performance import Performance
from paxos_engine.scenarios.runner import inspect_nodes
from paxos_engine.simulation.nodes import SimulatedNodes


class AcceptorState(NamedTuple):
    """An acceptor's promise and vote in one instance; for a crashed one, as its disk has them."""

    name: str
    status: str
    instance: int
    promised: ProposalNumber | None
    accepted: ProposalNumber | None
    value: Value | None
    compacted: bool


def acceptor_states(cluster: SimulatedNodes, instance: int) -> list[AcceptorState]:
    """Return the state of each acceptor in an instance."""
    states = []
    for name in cluster.shape.acceptor_names:
        role = cluster.remembered_role(name)
        assert isinstance(role, PaxosAcceptor)
        slot = role.instance_state(instance)
        state = AcceptorState(
            name,
            cluster.nodes[name].status,
            instance,
            promised=None if slot.promised == ZERO else slot.promised,
            accepted=slot.accepted_number,
            value=slot.accepted_value,
            compacted=instance <= role.compacted,
        )
        states.append(state)
    return states


class _Change(NamedTuple):
    seq: int
    states: list[AcceptorState]


class AcceptorHistory:
    """The acceptors' state in some instances throughout a scenario, which is played again for it.

    Args:
        performance: the scenario and its rules.
        instances: the instances to follow.
        progress: as for `perform`.
    """

    def __init__(
        self, performance: Performance, instances: Collection[int], progress: Progress | None = None
    ) -> None:
        self._instances = instances
        self._changes: defaultdict[int, list[_Change]] = defaultdict(list)
        inspect_nodes(performance.scenario, performance.wrong, self._sample, progress)

    def at(self, seq: int, instance: int) -> list[AcceptorState] | None:
        """Return the state after event `seq`; None within an earlier run that is continued."""
        changes = self._changes[instance]
        count = bisect_right(changes, seq, key=lambda change: change.seq)
        return changes[count - 1].states if count else None

    def _sample(self, entry: Entry, cluster: SimulatedNodes) -> None:
        is_acceptor = entry.node in cluster.shape.acceptor_names
        if self._changes and (not is_acceptor or isinstance(entry.event, Delivered)):
            return  # the effect of a message belongs to the events after its arrival
        for instance in self._instances:
            changes = self._changes[instance]
            states = acceptor_states(cluster, instance)
            if not changes or states != changes[-1].states:
                changes.append(_Change(entry.seq, states))
