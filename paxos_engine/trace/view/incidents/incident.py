"""`Incident`: one fault or outage, with its extent and its effects."""

from typing import Final, NamedTuple

from paxos_engine.roles.values import MAX_INSTANCE
from paxos_engine.trace.view.incidents.kinds import (
    LOSSY_KINDS,
    TRAITS,
    Condition,
    IncidentKind,
    Traits,
)

MIN_NOTABLE_WAIT: Final = 0.25

MAX_PEAK_WAITS: Final = 32
"""The waits that are stored for one cause. Of more, the first ones and the longest are kept."""

MAX_CAUSES: Final = 8
"""The causes that one incident stores. Of more, those with the greatest effects are kept."""


class PrimaryChange(NamedTuple):
    """A takeover that followed from a cause."""

    leader: str
    seq: int
    t: float
    seconds: float | None  # since the cause took the old primary away, if it did


class Wait(NamedTuple):
    """How long a cause delayed the command that was chosen in `instance`."""

    instance: int
    seconds: float


class Effects(NamedTuple):
    """What followed from one cause: an incident together with its earlier `partners`."""

    partners: tuple[Condition, ...] = ()
    lost_quorum: bool = False
    lost_leaders: bool = False
    takeover: PrimaryChange | None = None  # the first
    takeover_count: int = 0
    gap: int = 0  # an instance that the partners kept open, until this fault stopped its proposer
    longest_wait: float = 0.0
    peak_waits: tuple[Wait, ...] = ()  # of answered commands, each longer than all before it
    has_ended: bool = False  # whether the cause has ended while the incident went on

    @property
    def is_notable(self) -> bool:
        """Whether any effect is worth reporting."""
        is_outage = self.lost_quorum or self.lost_leaders
        is_event = self.takeover is not None or self.gap > 0
        return is_outage or is_event or self.longest_wait >= MIN_NOTABLE_WAIT

    def with_wait(self, seconds: float, instance: int) -> Effects:
        """Return the effects after a command's wait. `instance` is 0 if it is not known."""
        effects = self._replace(longest_wait=seconds) if seconds > self.longest_wait else self
        peak = self.peak_waits[-1].seconds if self.peak_waits else 0.0
        if not instance or seconds <= peak:
            return effects
        kept = self.peak_waits[: MAX_PEAK_WAITS - 1]
        return effects._replace(peak_waits=(*kept, Wait(instance, seconds)))

    def with_takeover(self, takeover: PrimaryChange) -> Effects:
        """Return the effects after one more takeover."""
        count = self.takeover_count + 1
        return self._replace(takeover=self.takeover or takeover, takeover_count=count)

    def longest_wait_in(self, instances: range) -> float:
        """Return the longest wait that is known to belong to one of `instances`, or 0."""
        return max((it.seconds for it in self.peak_waits if it.instance in instances), default=0.0)


class Incident(NamedTuple):
    """A fault or an outage. The instances from `first` to `last` were under way during it.

    `longest_wait` and `lost_quorum` count every cause that it is a part of. They select and rank
    incidents. Sentences come from `effects`, which name the whole cause.
    """

    id: int
    condition: Condition
    seq: int
    start: float
    first: int
    end_seq: int | None = None
    end: float | None = None
    last: int = MAX_INSTANCE  # less than `first` if it ended without any instance
    last_chosen: int = MAX_INSTANCE  # the highest that was chosen by its end
    is_partial: bool = False  # its real start or end may be among missing events
    effects: tuple[Effects, ...] = ()  # of the causes of which it is the newest fault
    causes: tuple[tuple[Condition, ...], ...] = ()  # of an outage, one after the other
    lost_quorum: bool = False
    longest_wait: float = 0.0

    @property
    def kind(self) -> IncidentKind:
        """What went wrong."""
        return self.condition.kind

    @property
    def nodes(self) -> tuple[str, ...]:
        """The nodes that it concerns; empty if it concerns the whole cluster."""
        return self.condition.nodes

    @property
    def traits(self) -> Traits:
        """The row of its kind in the table."""
        return TRAITS[self.condition.kind]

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
        """The words that complete "A1 was ..." for an absence; else the name of its kind."""
        return self.traits.state or self.kind.value

    def seconds(self, now: float) -> float:
        """Return the duration, up to `now` if the incident is not over."""
        return max(0.0, (now if self.end is None else self.end) - self.start)

    def effects_with(self, partners: tuple[Condition, ...]) -> Effects:
        """Return what has followed so far from this incident and `partners`."""
        return next((it for it in self.effects if it.partners == partners), Effects(partners))

    def with_effects(self, effects: Effects) -> Incident:
        """Return the incident with `effects` in place of the earlier ones of the same cause."""
        by_partners = {it.partners: it for it in (*self.effects, effects)}
        if len(by_partners) > MAX_CAUSES:
            slightest = min(by_partners.values(), key=lambda it: (it.is_notable, it.longest_wait))
            del by_partners[slightest.partners]
        return self._replace(effects=tuple(by_partners.values()))

    def overlaps(self, other: Incident) -> bool:
        """Return whether the two incidents overlap in time."""
        later_start = max(self.seq, other.seq)
        return all(it.end_seq is None or later_start < it.end_seq for it in (self, other))

    def can_cost(self, node: str) -> bool:
        """Return whether the incident can make `node` miss votes or values."""
        if self.kind in LOSSY_KINDS:
            return not self.nodes or node in self.nodes
        return bool(self.traits.state) and node in self.nodes
