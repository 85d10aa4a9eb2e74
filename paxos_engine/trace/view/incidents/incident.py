"""`Incident`: one fault or outage, with its extent and its consequences."""

from __future__ import annotations

from enum import StrEnum
from typing import Final, NamedTuple

from paxos_engine.roles.values import MAX_INSTANCE


class IncidentKind(StrEnum):
    """What went wrong."""

    DOWN = "down"
    PAUSED = "paused"
    WIPED = "wiped"  # until a new disk is admitted
    SILENT = "silent"  # the node neither votes nor learns, and no recorded fault explains it
    UNSEEN = "not seen"
    SPLIT = "split"
    CUT = "cut links"
    BAD_NETWORK = "bad network"
    SLOW_DISK = "slow disk"
    NO_QUORUM = "no quorum"
    NO_LEADER = "no leader"
    STANDSTILL = "standstill"  # no node ran, as when the process is suspended
    TAKEOVER = "takeover"  # one that no other incident explains


NODE_FAULTS: Final = frozenset({IncidentKind.DOWN, IncidentKind.PAUSED, IncidentKind.WIPED})

BARRIERS: Final = frozenset({IncidentKind.SPLIT, IncidentKind.CUT})
"""Their nodes are those that are cut off from the leader that can work."""

ABSENCES: Final = NODE_FAULTS | BARRIERS | {IncidentKind.SILENT, IncidentKind.UNSEEN}
"""The kinds whose nodes are not seen to take part."""

OUTAGES: Final = frozenset({IncidentKind.NO_QUORUM, IncidentKind.NO_LEADER})
"""The kinds that follow from other incidents, and in which no command can be answered."""

MAX_PEAK_WAITS: Final = 32
"""An incident with more keeps the first ones and the longest."""


class Condition(NamedTuple):
    """Something that is wrong at one moment. An incident lasts as long as its condition."""

    kind: IncidentKind
    nodes: tuple[str, ...] = ()
    detail: str = ""


class PrimaryChange(NamedTuple):
    """A takeover that followed from an incident."""

    leader: str
    seq: int
    t: float
    seconds: float | None  # since the incident took the old primary away, if it did


class Wait(NamedTuple):
    """How long an incident held up the command that was chosen in `instance`."""

    instance: int
    seconds: float


class Incident(NamedTuple):
    """A fault or an outage. The instances from `first` to `last` were under way during it."""

    id: int
    kind: IncidentKind
    nodes: tuple[str, ...]  # empty if it concerns the whole cluster
    detail: str  # the network's profile, the sides, the cut links or the time of a sync
    seq: int
    start: float
    first: int
    end_seq: int | None = None
    end: float | None = None
    last: int = MAX_INSTANCE  # less than `first` if it ended without any instance
    last_chosen: int = MAX_INSTANCE  # the highest that was chosen by its end
    is_partial: bool = False  # its real start or end may be among missing events
    lost_quorum: bool = False
    lost_leaders: bool = False  # it took a leader away, and no other was up
    takeover: PrimaryChange | None = None  # the first
    takeover_count: int = 0
    longest_wait: float = 0.0  # of the commands that it held up
    peak_waits: tuple[Wait, ...] = ()  # of answered commands, each longer than all before it

    @property
    def is_over(self) -> bool:
        """Whether the incident has ended."""
        return self.end is not None

    @property
    def instances(self) -> range:
        """The instances from `first` to `last`."""
        return range(self.first, self.last + 1)

    @property
    def state(self) -> str:
        """The words that complete "A1 was ...", for one of the `ABSENCES`."""
        return "cut off" if self.kind in BARRIERS else self.kind.value

    def seconds(self, now: float) -> float:
        """Return the duration, up to `now` if the incident is not over."""
        return max(0.0, (now if self.end is None else self.end) - self.start)

    def with_wait(self, seconds: float, instance: int) -> Incident:
        """Return the incident after a command's wait. `instance` is 0 if it is not known."""
        incident = self._replace(longest_wait=seconds) if seconds > self.longest_wait else self
        peak = self.peak_waits[-1].seconds if self.peak_waits else 0.0
        if not instance or seconds <= peak:
            return incident
        kept = self.peak_waits[: MAX_PEAK_WAITS - 1]
        return incident._replace(peak_waits=(*kept, Wait(instance, seconds)))

    def longest_wait_in(self, instances: range) -> float:
        """Return the longest wait that is known to belong to one of `instances`, or 0."""
        return max((it.seconds for it in self.peak_waits if it.instance in instances), default=0.0)

    def overlaps(self, other: Incident) -> bool:
        """Return whether both incidents lasted at some moment."""
        later_start = max(self.seq, other.seq)
        return all(it.end_seq is None or later_start < it.end_seq for it in (self, other))

    def can_cost(self, node: str) -> bool:
        """Return whether the incident can keep votes or values from `node`."""
        if self.kind is IncidentKind.BAD_NETWORK:
            return not self.nodes or node in self.nodes
        return self.kind in ABSENCES and node in self.nodes
