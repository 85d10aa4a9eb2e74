"""`FaultRules`: the faults of the network and the disks at one moment.

Events carry the fault plan as a dict, which their readers parse into these rules.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Final

import msgspec

from paxos_engine.faults.bandwidth import Bandwidth, host_of
from paxos_engine.faults.profiles import PERFECT, PROFILES, LinkFaults

type Link = tuple[str, str]

CLIENT_NAME: Final = re.compile(r"C\d+")
"""Matches client ids; a partition does not affect a client unless it names that client."""


class _RecordedPlan(msgspec.Struct):
    """What `FaultPlan.to_dict` writes into an event. A header may have none of it."""

    profile: str = ""
    everywhere: LinkFaults = PERFECT
    links: dict[str, LinkFaults] = {}
    groups: tuple[frozenset[str], ...] = ()
    cuts: frozenset[Link] = frozenset()
    disk_delay: float = 0.0
    disk_delays: dict[str, float] = {}
    bandwidth: Bandwidth | None = None


@dataclass(frozen=True, slots=True)
class FaultRules:
    """An immutable snapshot of a `FaultPlan`; every change replaces it."""

    everywhere: LinkFaults = PERFECT
    links: Mapping[Link, LinkFaults] = field(default_factory=dict)
    groups: tuple[frozenset[str], ...] = ()
    cuts: frozenset[Link] = frozenset()
    disk_delay: float = 0.0  # seconds that a sync takes
    disk_delays: Mapping[str, float] = field(default_factory=dict)  # per-node overrides
    recorded_profile: str = field(default="", compare=False)  # its name in a trace
    bandwidth: Bandwidth | None = None  # of each host

    @classmethod
    def from_trace(cls, plan: Mapping[str, Any]) -> FaultRules:
        """Parse the plan in an event. A damaged one has the profile "unknown", and no faults."""
        try:
            recorded = msgspec.convert(plan, _RecordedPlan)
        except msgspec.ValidationError, UnicodeError:
            return cls(recorded_profile="unknown")
        links = {}
        for name, faults in recorded.links.items():
            sender, _, to = name.partition("->")
            links[sender, to] = faults
        return cls(
            everywhere=recorded.everywhere,
            links=links,
            groups=recorded.groups,
            cuts=recorded.cuts,
            disk_delay=recorded.disk_delay,
            disk_delays=recorded.disk_delays,
            recorded_profile=recorded.profile,
            bandwidth=recorded.bandwidth,
        )

    @property
    def profile(self) -> str:
        """The name of the profile that matches these rules, or "custom"."""
        if self.recorded_profile:
            return self.recorded_profile
        named = [name for name, faults in PROFILES.items() if faults == self.everywhere]
        return named[0] if named and not self.links else "custom"

    @property
    def has_adversary(self) -> bool:
        """Whether links may lose, repeat or delay datagrams."""
        return self.profile != "calm"

    @property
    def is_partitioned(self) -> bool:
        """Whether any group or link is cut off."""
        return bool(self.groups or self.cuts)

    @property
    def groups_text(self) -> str:
        """The groups of the partition, as in "A1,L1 | A2"."""
        return " | ".join(",".join(sorted(group)) for group in self.groups)

    def has_same_barriers(self, other: FaultRules) -> bool:
        """Return whether `other` has the same partition and the same cut links."""
        return self.groups == other.groups and self.cuts == other.cuts

    def link_faults(self, sender: str, to: str) -> LinkFaults:
        """Return the faults of one direction of a link."""
        return self.links.get((sender, to), self.everywhere)

    def is_limited(self, sender: str, to: str) -> bool:
        """Return whether the bandwidth applies to a link, which it does between hosts."""
        return self.bandwidth is not None and host_of(sender) != host_of(to)

    def disk_delay_of(self, node: str) -> float:
        """Return how many seconds a sync takes on the disk of one node."""
        return self.disk_delays.get(node, self.disk_delay)

    def sides(self, nodes: Sequence[str]) -> list[list[str]]:
        """Return `nodes` by their side of the partition, if any; unlisted ones form one side."""
        if not self.groups:
            return []
        rest = frozenset(nodes).difference(*self.groups)
        sides = ([name for name in nodes if name in group] for group in (*self.groups, rest))
        return [side for side in sides if side]

    def summary(self) -> str:
        """Return the faults as one line, with only the name of the profile."""
        partition = [f"partition {self.groups_text}"] if self.groups else []
        return ", ".join([self.profile, *partition, *self.describe_cuts_and_disks()])

    def describe_cuts_and_disks(self) -> list[str]:
        """Return a phrase for each cut link, the bandwidth and each slow disk."""
        parts = [f"cut {sender}->{to}" for sender, to in sorted(self.cuts)]
        if self.bandwidth:
            parts.append(f"bandwidth {self.bandwidth.describe()}")
        if self.disk_delay:
            parts.append(f"disks {self.disk_delay:g} s slow")
        parts += [f"disk of {node} {s:g} s slow" for node, s in sorted(self.disk_delays.items())]
        return parts

    def blocked(self, sender: str, to: str) -> str:
        """Return "cut" or "partition" if `sender` cannot reach `to`, otherwise ""."""
        if (sender, to) in self.cuts:
            return "cut"
        if self.groups:
            sides = (self._side(sender), self._side(to))
            if None not in sides and sides[0] != sides[1]:
                return "partition"
        return ""

    def _side(self, node: str) -> int | None:
        """Return the node's group index: -1 if unlisted, None for an unlisted client."""
        for position, group in enumerate(self.groups):
            if node in group:
                return position
        return None if CLIENT_NAME.fullmatch(node) else -1


CALM: Final = FaultRules()
"""The rules without faults; `FaultPlan.fate` compares with this by identity, as a fast path."""


def count_links(cuts: Iterable[Link]) -> int:
    """Count the links among (sender, receiver) pairs; both directions are one link."""
    return len({frozenset(pair) for pair in cuts})
