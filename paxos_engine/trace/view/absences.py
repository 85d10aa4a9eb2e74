"""Follows when nodes stop and start to vote or learn, in terms of instances, and why."""

from __future__ import annotations

from collections.abc import Mapping
from enum import StrEnum
from typing import Final, NamedTuple

from paxos_engine.faults.rules import FaultRules
from paxos_engine.roles import events as ev
from paxos_engine.roles.assembly.attributes import copy_attributes
from paxos_engine.roles.values import MAX_INSTANCE
from paxos_engine.trace.milestones import DOWN_OR_UP
from paxos_engine.trace.view.matrix import Matrix
from paxos_engine.trace.view.nodeview import NodeView

REVIEW_EVENTS: Final = frozenset(
    (*DOWN_OR_UP, ev.Admitted, ev.FaultsChanged, ev.BecamePrimary, ev.Skipped)
)
"""The events that may begin or end an absence."""

SAMPLE_SECONDS: Final = 0.5
SAMPLES_KEPT: Final = 5
"""Together they span the two seconds after which a node is silent, or an instance overdue."""

MIN_SILENT_INSTANCES: Final = 12
"""A node that misses fewer in a row, without a known fault, may just be unlucky."""

MAX_ABSENCES: Final = 256
"""Ended absences that are kept. What a node has missed in older ones is still counted."""

NETWORK: Final = ""
"""Stands in place of a node while the network is not calm."""


class AbsenceCause(StrEnum):
    """Why a node takes no part; the value completes "A1 was ..."."""

    DOWN = "down"
    PAUSED = "paused"
    WIPED = "wiped"
    CUT_OFF = "cut off"
    SILENT = "silent"  # no recorded fault explains it
    UNSEEN = "not seen"
    UNRELIABLE = "unreliable"  # only `NETWORK`


class Absence(NamedTuple):
    """The instances that were under way while a node took no part."""

    node: str
    cause: AbsenceCause
    seq: int  # of the entry that showed it
    t: float
    first: int
    last: int = MAX_INSTANCE  # until it ends


class _Sample(NamedTuple):
    highest: int
    chosen_count: int
    progress: Mapping[str, int]


class AbsenceLog:
    """The absences of a run. Lost messages alone are none."""

    def __init__(self) -> None:
        self.ended: tuple[Absence, ...] = ()
        self.current: dict[str, Absence] = {}
        self.has_unsafe_restart = False  # a node came back without all that it had synced
        self.sample_due = 0.0
        self._samples: tuple[_Sample, ...] = ()

    def copy(self) -> AbsenceLog:
        """Return an independent copy."""
        clone = AbsenceLog()
        copy_attributes(clone, self)
        clone.current = self.current.copy()
        return clone

    @property
    def overdue_up_to(self) -> int:
        """The last instance that began so long ago that it should be chosen by now."""
        return self._samples[0].highest if self._samples else 0

    def between(self, first: int, last: int) -> list[Absence]:
        """Return the absences that touch the instances from `first` to `last`."""
        absences = (*self.ended, *self.current.values())
        return [absence for absence in absences if absence.first <= last and first <= absence.last]

    def review(
        self,
        entry: ev.Entry,
        nodes: Mapping[str, NodeView],
        faults: FaultRules,
        matrix: Matrix,
    ) -> None:
        """Begin and end absences, after one of `REVIEW_EVENTS` or when a sample is due."""
        members = [nodes[name] for name in matrix.coverage.lacking]
        if entry.t >= self.sample_due:
            progress = {node.name: _progress(node) for node in members}
            sample = _Sample(matrix.highest, matrix.chosen_count, progress)
            self._samples = (*self._samples, sample)[-SAMPLES_KEPT:]
            self.sample_due = entry.t + SAMPLE_SECONDS
        if type(entry.event) is ev.Restarted and entry.event.note.startswith("UNSAFE"):
            self.has_unsafe_restart = True
        cut_off = _cut_off(members, faults, matrix.quorum)
        for node in members:
            cause = _fault_of(node, cut_off)
            if cause is None and self._is_silent(node, matrix):
                cause = AbsenceCause.SILENT
            self._set_cause(node.name, cause, entry, matrix)
        network_cause = AbsenceCause.UNRELIABLE if faults.has_adversary else None
        self._set_cause(NETWORK, network_cause, entry, matrix)

    def _is_silent(self, node: NodeView, matrix: Matrix) -> bool:
        if not self._samples or self._samples[0].progress.get(node.name) != _progress(node):
            return False
        if current := self.current.get(node.name):
            return current.cause is AbsenceCause.SILENT
        if matrix.chosen_count - self._samples[0].chosen_count < MIN_SILENT_INSTANCES:
            return False
        # What it has missed in an earlier absence does not count, nor what is still on its way.
        first = self._first_missed(node.name, matrix)
        return first <= min(self.overdue_up_to, matrix.highest_chosen - MIN_SILENT_INSTANCES)

    def _set_cause(
        self, name: str, cause: AbsenceCause | None, entry: ev.Entry, matrix: Matrix
    ) -> None:
        current = self.current.get(name)
        if current is not None:
            if current.cause is cause:
                return
            del self.current[name]
            if current.first <= matrix.highest:
                self.ended = (*self.ended, current._replace(last=matrix.highest))[-MAX_ABSENCES:]
        if cause is AbsenceCause.WIPED:  # it no longer matters what the old disk lacked
            self.ended = tuple(absence for absence in self.ended if absence.node != name)
            self.current[name] = Absence(name, cause, entry.seq, entry.t, 1)
        elif cause is not None:
            first = self._first_missed(name, matrix)
            self.current[name] = Absence(name, cause, entry.seq, entry.t, first)

    def _first_missed(self, name: str, matrix: Matrix) -> int:
        """Return the instance since which a node has nothing, after its earlier absences."""
        earlier = max((absence.last for absence in self.ended if absence.node == name), default=0)
        lowest = max(earlier + 1, matrix.oldest)
        first = max(lowest, matrix.highest_chosen + 1)
        lacking = matrix.coverage.lacking.get(name, ())
        while first > lowest and first - 1 in lacking:
            first -= 1
        return first


def _progress(node: NodeView) -> int:
    """Return a number that changes when a node votes or learns."""
    return node.counters["accepted"] + node.counters["learned"] + node.applied_up_to


def _fault_of(node: NodeView, cut_off: set[str]) -> AbsenceCause | None:
    if not node.status_seen:
        return AbsenceCause.UNSEEN
    if node.has_lost_its_disk:
        return AbsenceCause.WIPED
    if node.status == "paused":
        return AbsenceCause.PAUSED
    if node.status != "up":
        return AbsenceCause.DOWN
    return AbsenceCause.CUT_OFF if node.name in cut_off else None


def _cut_off(members: list[NodeView], faults: FaultRules, quorum: int) -> set[str]:
    """Return the nodes on a side without a quorum, and the acceptors that no primary reaches."""
    acceptors = {node.name for node in members if node.role == "acceptor"}
    sides = map(set, faults.sides([node.name for node in members]))
    found = {name for side in sides if len(side & acceptors) < quorum for name in side}
    cuts = faults.cuts
    primaries = [node.name for node in members if node.leads]
    if cuts and primaries:
        found |= {name for name in acceptors if all((it, name) in cuts for it in primaries)}
    return found
