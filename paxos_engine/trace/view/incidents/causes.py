"""Finds the smallest sets of active faults that block or delay commands at one moment."""

from collections.abc import Callable, Iterator, Sequence
from enum import Enum, auto
from functools import partial
from math import inf
from typing import Final, NamedTuple

from paxos_engine.faults.rules import CLIENT_NAME
from paxos_engine.trace.view.incidents.kinds import TRAITS, Condition, IncidentKind
from paxos_engine.trace.view.incidents.what_if import WhatIf
from paxos_engine.trace.view.reachability import LOSSY, smallest_quorum
from paxos_engine.trace.view.retention import are_logs_full, awaited_snapshots, max_lagging
from paxos_engine.trace.view.state import ClusterState

MESSAGES_PER_COMMAND: Final = 4
"""The request, the accept, the vote and the reply follow one another."""


class Mechanism(Enum):
    """How a cause blocks or delays commands."""

    NO_QUORUM = auto()
    NO_LEADER = auto()
    LOST_PRIMARY = auto()  # another leader has to take over
    FULL_LOGS = auto()  # they wait for the snapshots of leaders that are away
    CLIENT_CUT_OFF = auto()
    STANDSTILL = auto()
    SLOW_SYNCS = auto()
    BAD_LINKS = auto()
    LONG_QUEUES = auto()
    DEED = auto()  # messages were lost or held on purpose


_OUTAGES: Final = {
    Mechanism.NO_QUORUM: Condition(IncidentKind.NO_QUORUM),
    Mechanism.NO_LEADER: Condition(IncidentKind.NO_LEADER),
}


class Cause(NamedTuple):
    """A smallest set of faults that blocks or delays commands.

    Args:
        mechanism: how it does so.
        faults: the set, oldest first.
        delay: the seconds that it adds to every command; `inf` if it blocks them.
        is_erratic: whether it may add any time beyond that, as lost messages do.
        client: the only client whose commands it affects, if any.
        quorum: how many acceptors would do, if it leaves too few.
    """

    mechanism: Mechanism
    faults: tuple[Condition, ...]
    delay: float = inf
    is_erratic: bool = False
    client: str = ""
    quorum: int = 0

    @property
    def blocks(self) -> bool:
        """Whether no command gets through."""
        return self.delay == inf

    @property
    def outage(self) -> Condition | None:
        """The outage that it is the cause of, if any."""
        return _OUTAGES.get(self.mechanism)


class Diagnosis:
    """The causes in a cluster at one moment.

    Args:
        view: the cluster.
        conditions: what is wrong with it, oldest first.
        primary: the last leader that took over, even if it is down; empty if none is known.
    """

    def __init__(self, view: ClusterState, conditions: Sequence[Condition], primary: str) -> None:
        self._view = view
        self._faults = [it for it in conditions if TRAITS[it.kind].is_fault]
        self._primary = primary

    def causes(self, queue_seconds: float) -> list[Cause]:
        """Return each cause that blocks commands, and then each that delays them.

        Args:
            queue_seconds: how long messages have lately waited for a link. A limit on the
                bandwidth is no cause without that, since its effect depends on the load.
        """
        if not self._faults:
            return []
        present = WhatIf(self._view, (), self._primary)
        found = (
            *self._outages(present),
            *self._full_logs(present),
            *self._cut_off_clients(present),
            *self._delays(present),
            *self._long_queues(queue_seconds),
        )
        return [cause for cause in found if cause.faults]  # a foreign header may allow no quorum

    def _outages(self, present: WhatIf) -> Iterator[Cause]:
        lacks_leaders = present.lacks_leaders()
        lacks_quorum = present.lacks_quorum()
        if lacks_quorum:
            effect = WhatIf.has_few_acceptors if lacks_leaders else WhatIf.lacks_quorum
            faults = self._smallest_set(effect)
            yield Cause(Mechanism.NO_QUORUM, faults, quorum=smallest_quorum(present))
        if lacks_leaders:
            yield Cause(Mechanism.NO_LEADER, self._smallest_set(WhatIf.lacks_leaders))
        if present.has_lost_primary() and not (lacks_quorum or lacks_leaders):
            yield Cause(Mechanism.LOST_PRIMARY, self._smallest_set(WhatIf.has_lost_primary))

    def _full_logs(self, present: WhatIf) -> Iterator[Cause]:
        if not are_logs_full(self._view):
            return
        lagging = [node.name for node in awaited_snapshots(self._view)]

        def stay_full(world: WhatIf) -> bool:
            return world.count_out_of_reach(lagging) > max_lagging(self._view)

        if stay_full(present):
            yield Cause(Mechanism.FULL_LOGS, self._smallest_set(stay_full))

    def _cut_off_clients(self, present: WhatIf) -> Iterator[Cause]:
        for client in filter(present.is_cut_off, self._clients()):
            faults = self._smallest_set(partial(WhatIf.is_cut_off, client=client))
            yield Cause(Mechanism.CLIENT_CUT_OFF, faults, client=client)

    def _delays(self, present: WhatIf) -> Iterator[Cause]:
        if seconds := present.sync_seconds():
            faults = self._smallest_set(lambda world: world.sync_seconds() >= seconds)
            yield Cause(Mechanism.SLOW_SYNCS, faults, seconds)
        rules = self._view.fault_rules
        if not rules.has_adversary:
            return
        clients = [name for name in self._clients() if not present.is_cut_off(name)]
        if present.needs_bad_links(clients):
            faults = self._smallest_set(partial(WhatIf.needs_bad_links, clients=clients))
            links = [rules.everywhere, *rules.links.values()]
            delay = MESSAGES_PER_COMMAND * max(link.delay for link in links)
            is_lossy = any(link.loss >= LOSSY for link in links)
            yield Cause(Mechanism.BAD_LINKS, faults, delay, is_erratic=is_lossy)

    def _long_queues(self, seconds: float) -> Iterator[Cause]:
        if seconds and self._view.fault_rules.bandwidth is not None:
            faults = self._smallest_set(lambda world: world.fault_rules.bandwidth is not None)
            yield Cause(Mechanism.LONG_QUEUES, faults, seconds, is_erratic=True)

    def _smallest_set(self, effect: Callable[[WhatIf], bool]) -> tuple[Condition, ...]:
        """Return a minimal set of the active faults for which `effect` is true, oldest first.

        Each fault is removed in turn, the newest first, and is put back if the effect disappears.
        """
        spare: list[Condition] = []
        for fault in reversed(self._faults):
            if effect(WhatIf(self._view, [*spare, fault], self._primary)):
                spare.append(fault)
        return tuple(fault for fault in self._faults if fault not in spare)

    def _clients(self) -> list[str]:
        """Return the clients that the header or a fault names."""
        rules = self._view.fault_rules
        named = {name for names in (*rules.groups, *rules.cuts, *rules.links) for name in names}
        listed = {name for name, node in self._view.nodes.items() if node.role == "client"}
        return sorted(listed.union(filter(CLIENT_NAME.fullmatch, named)))
