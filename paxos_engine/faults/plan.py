"""`FaultPlan`: decides, for both drivers, which datagrams are dropped, duplicated or delayed.

Under a limited bandwidth, a datagram first waits on its sender's uplink (`wire/uplink.py`). Then
faults are applied in this order: cut (partition or one-way cut), loss, duplicate, delay, reorder.
Each copy of a duplicated datagram is delayed and reordered separately. Each directed link draws
from a generator of its own, so that what happens on one link never changes what happens on another,
and one seed gives one sequence of fates for each link. Datagrams that have left the uplink are
not affected by a change of the plan.
"""

import random
import threading
from collections.abc import Callable, Iterable, Sequence
from dataclasses import asdict, fields, replace
from typing import Any, NamedTuple

from paxos_engine.faults.bandwidth import DEFAULT_MAX_QUEUED, Bandwidth
from paxos_engine.faults.profiles import PERFECT, PROFILES, LinkFaults
from paxos_engine.faults.rules import CALM, FaultRules, Link

type Observer = Callable[[dict[str, Any], str], None]


class DatagramCopy(NamedTuple):
    """One copy of a datagram: its delay in seconds, and the fault that caused the delay."""

    delay: float
    why: str = ""


class Fate(NamedTuple):
    """The decision for one datagram: the reason why it is `lost`, or else its `copies`.

    `untouched` is a fast path: one copy is sent immediately, and the sender can ignore `copies`.
    """

    lost: str
    copies: tuple[DatagramCopy, ...]
    untouched: bool = False


UNTOUCHED = Fate("", (DatagramCopy(0.0),), untouched=True)

_NO_FAULTS = {field.name: getattr(CALM, field.name) for field in fields(CALM)}


class FaultPlan:
    """The faults of a network; the plan may be changed at any time, from any thread.

    Args:
        seed: the seed of the per-link random generators.
        on_change: called after each change, in order, with the complete plan and a one-line
            summary of the change.
        nodes: the nodes that exist, if they are known. A fault for another raises ValueError.
    """

    def __init__(
        self, seed: int = 0, on_change: Observer | None = None, *, nodes: Iterable[str] = ()
    ) -> None:
        self._nodes = tuple(nodes)
        self.seed = seed
        self.on_change = on_change
        self._rules = CALM
        # Serializes changes; `fate` needs no lock. Reentrant, as an observer may change the plan.
        self._lock = threading.RLock()
        self._generators: dict[Link, random.Random] = {}

    # --- called by the pumps -------------------------------------------------------------

    def fate(self, sender: str, to: str) -> Fate:
        """Decide whether to drop, duplicate or delay one datagram."""
        rules = self._rules
        if rules is CALM:
            return UNTOUCHED
        reason = rules.blocked(sender, to)
        if reason:
            return Fate(reason, ())
        faults = rules.links.get((sender, to), rules.everywhere)
        if faults is PERFECT:
            return UNTOUCHED
        rng = self._generator(sender, to)
        if rng.random() < faults.loss:
            return Fate("loss", ())
        if rng.random() < faults.duplicate:
            return Fate("", (_draw_copy(faults, rng), _draw_copy(faults, rng)))
        return Fate("", (_draw_copy(faults, rng),))

    def blocked(self, sender: str, to: str) -> str:
        """Return "cut" or "partition" if `sender` cannot reach `to`, otherwise ""."""
        return self._rules.blocked(sender, to)

    # --- changing the plan ---------------------------------------------------------------

    @property
    def rules(self) -> FaultRules:
        """The present faults, as a snapshot."""
        return self._rules

    @property
    def profile(self) -> str:
        """The name of the present profile, or "custom"."""
        return self._rules.profile

    @property
    def is_partitioned(self) -> bool:
        """Whether any group or link is cut off."""
        return self._rules.is_partitioned

    def set_profile(self, name: str) -> None:
        """Give every link the faults of a profile; ValueError if there is no such profile."""
        if name not in PROFILES:
            raise ValueError(f"there is no profile {name!r}: choose one of {', '.join(PROFILES)}")
        self._replace(f"profile {name}", everywhere=PROFILES[name], links={})

    @property
    def disk_delay(self) -> float:
        """How many seconds a sync takes on every disk."""
        return self._rules.disk_delay

    def disk_delay_of(self, node: str) -> float:
        """Return how many seconds a sync takes on the disk of one node."""
        return self._rules.disk_delay_of(node)

    def set_disk_delay(self, seconds: float, nodes: Iterable[str] = ()) -> None:
        """Make disks slow.

        Args:
            seconds: how long a sync takes.
            nodes: whose disks; every disk, if there are none.

        Raises:
            ValueError: `seconds` does not lie between 0 and 60.
        """
        if not 0 <= seconds <= 60:
            raise ValueError(f"a disk delay of {seconds} s: give seconds between 0 and 60")
        if nodes and isinstance(nodes, str):
            raise TypeError(f"nodes is the text {nodes!r}: write [{nodes!r}]")
        named = sorted(nodes)
        self._check_nodes(named)
        if not named:
            self._replace(
                f"every sync takes {seconds:g} s", disk_delay=float(seconds), disk_delays={}
            )
            return
        with self._lock:
            delays = {**self._rules.disk_delays, **dict.fromkeys(named, float(seconds))}
            self._replace(f"a sync of {', '.join(named)} takes {seconds:g} s", disk_delays=delays)

    def set_bandwidth(
        self, bytes_per_second: float | None, max_queued: int = DEFAULT_MAX_QUEUED
    ) -> None:
        """Limit how fast each node sends to other hosts.

        Nodes with the same number, such as L1 and A1, count as one host. In a simulation they also
        share the bandwidth, while each node of a running cluster has all of it.

        Args:
            bytes_per_second: the rate, which all receivers share. None ends the limit.
            max_queued: how many datagrams may wait for each receiver. Further ones are lost.

        Raises:
            ValueError: the rate or the queue is below 1, or absurdly large.
        """
        if bytes_per_second is None:
            self._replace("the bandwidth is unlimited", bandwidth=None)
            return
        bandwidth = Bandwidth(bytes_per_second, max_queued)
        self._replace(f"bandwidth {bandwidth.describe()}", bandwidth=bandwidth)

    def set_everywhere(self, faults: LinkFaults) -> None:
        """Set the default faults, which apply to every link without an override."""
        _check_faults(faults)
        self._replace(f"every link: {faults.describe()}", everywhere=_interned(faults))

    def set_link(self, sender: str, to: str, faults: LinkFaults) -> None:
        """Set the faults of one direction of a link; ValueError if it does not join two nodes."""
        link = _checked_link(sender, to)
        _check_faults(faults)
        self._check_nodes(link)
        with self._lock:
            links = {**self._rules.links, link: faults}
            self._replace(f"link {sender} -> {to}: {faults.describe()}", links=links)

    def clear_links(self) -> None:
        """Remove all per-link overrides."""
        self._replace("no link has faults of its own", links={})

    def partition(self, groups: Iterable[Iterable[str]]) -> None:
        """Cut the nodes of each group off from all others.

        Nodes that are not named make one more group, the rest; clients (`C1`) that are not named
        reach every node.

        Raises:
            ValueError: there is no group, one is empty, or a node is in two of them.
        """
        sides = _checked_groups(groups)
        self._check_nodes(sorted(node for side in sides for node in side))
        text = " | ".join(",".join(sorted(side)) for side in sides)
        self._replace(f"partition {text}", groups=sides)

    def cut(self, sender: str, to: str) -> None:
        """Cut one direction of a link; ValueError if it does not join two nodes."""
        link = _checked_link(sender, to)
        self._check_nodes(link)
        with self._lock:
            self._replace(f"cut {sender} -> {to}", cuts=self._rules.cuts | {link})

    def heal(self) -> None:
        """End every partition and cut; delays, losses and the bandwidth stay."""
        self._replace("healed", groups=(), cuts=frozenset())

    def clear(self) -> None:
        """End all faults, of disks too."""
        self._replace("all faults ended", **_NO_FAULTS)

    def clear_all_but_bandwidth(self) -> None:
        """End all faults except a limit on the bandwidth."""
        with self._lock:
            if (bandwidth := self._rules.bandwidth) is None:
                self.clear()
            else:
                self._replace("all other faults ended", **{**_NO_FAULTS, "bandwidth": bandwidth})

    # --- as data -------------------------------------------------------------------------

    def describe(self) -> str:
        """Return the plan as one line."""
        rules = self._rules
        parts = [rules.profile]
        if rules.profile == "custom":
            parts = [f"custom: {rules.everywhere.describe()}"]
            parts += [
                f"{a}->{b}: {faults.describe()}" for (a, b), faults in sorted(rules.links.items())
            ]
        if rules.groups:
            parts.append(rules.groups_text)
        parts += rules.describe_cuts_and_disks()
        return ", ".join(parts)

    def to_dict(self) -> dict[str, Any]:
        """Return the complete plan as a JSON-compatible dict."""
        rules = self._rules
        return {
            "seed": self.seed,
            "profile": rules.profile,
            "everywhere": rules.everywhere.to_dict(),
            "links": {
                f"{a}->{b}": faults.to_dict() for (a, b), faults in sorted(rules.links.items())
            },
            "groups": [sorted(group) for group in rules.groups],
            "cuts": [list(link) for link in sorted(rules.cuts)],
            "disk_delay": rules.disk_delay,
            **({"disk_delays": dict(rules.disk_delays)} if rules.disk_delays else {}),
            **({"bandwidth": asdict(rules.bandwidth)} if rules.bandwidth else {}),
        }

    @classmethod
    def from_dict(cls, raw: dict[str, Any]) -> FaultPlan:
        """Return the plan that `to_dict` wrote; ValueError if `raw` is not such a plan."""
        try:
            if type(raw["seed"]) is not int:
                raise ValueError(f"the seed {raw['seed']!r} of a fault plan is not a whole number")
            plan = cls(raw["seed"])
            plan._rules = FaultRules(
                everywhere=_interned(LinkFaults.from_dict(raw["everywhere"])),
                links={
                    _checked_link(*_pair(link.split("->"))): LinkFaults.from_dict(faults)
                    for link, faults in raw["links"].items()
                },
                groups=_checked_groups(raw["groups"]) if raw["groups"] else (),
                cuts=frozenset(_checked_link(*_pair(link)) for link in raw["cuts"]),
                disk_delay=float(raw.get("disk_delay", 0.0)),
                disk_delays={str(n): float(s) for n, s in raw.get("disk_delays", {}).items()},
                bandwidth=Bandwidth(**raw["bandwidth"]) if raw.get("bandwidth") else None,
            )
        except KeyError as error:
            raise ValueError(f"not a fault plan: {error} is missing") from error
        except (TypeError, AttributeError) as error:
            raise ValueError(f"not a fault plan: {error}") from error
        return plan

    def _check_nodes(self, names: Iterable[str]) -> None:
        unknown = [name for name in names if name not in self._nodes]
        if self._nodes and unknown:
            raise ValueError(
                f"there is no node {' or '.join(map(repr, unknown))}:"
                f" choose from {', '.join(self._nodes)}"
            )

    def _replace(self, reason: str, **changes: Any) -> None:
        with self._lock:
            rules = replace(self._rules, **changes)
            self._rules = CALM if rules == CALM else rules
            if self.on_change is not None:
                self.on_change(self.to_dict(), reason)

    def _generator(self, sender: str, to: str) -> random.Random:
        link = (sender, to)
        known = self._generators.get(link)
        if known is None:
            known = self._generators.setdefault(link, random.Random(f"{self.seed}/{sender}>{to}"))
        return known


def _draw_copy(faults: LinkFaults, rng: random.Random) -> DatagramCopy:
    delay = faults.draw_delay(rng)
    if rng.random() < faults.reorder:
        return DatagramCopy(delay + faults.gap, "reorder")
    return DatagramCopy(delay, "delay" if delay else "")


def _interned(faults: LinkFaults) -> LinkFaults:
    return PERFECT if faults == PERFECT else faults


def _check_faults(faults: object) -> None:
    if not isinstance(faults, LinkFaults):
        raise TypeError(f'faults is {faults!r:.60}: give a LinkFaults, such as PROFILES["lossy"]')


def _pair(ends: Sequence[str]) -> Link:
    if len(ends) != 2:
        raise ValueError(f"{ends!r} is not a link: it needs a sender and a receiver")
    return (ends[0], ends[1])


def _checked_link(sender: str, to: str) -> Link:
    for name in (sender, to):
        if not isinstance(name, str) or not name or "->" in name:
            raise ValueError(f"{name!r} is not the name of a node")
    if sender == to:
        raise ValueError(f"a link joins two different nodes, not {sender} and {sender}")
    return (sender, to)


def _checked_groups(groups: Iterable[Iterable[str]]) -> tuple[frozenset[str], ...]:
    given = list(groups)
    if any(isinstance(group, str) for group in given):
        raise ValueError("a group of a partition is a set of names, not a single name")
    sides = tuple(frozenset(group) for group in given)
    if not sides or not all(sides):
        raise ValueError("a partition needs at least one group of nodes, and none of them empty")
    members = [node for side in sides for node in side]
    nameless = [node for node in members if not isinstance(node, str) or not node]
    if nameless:
        raise ValueError(f"{nameless[0]!r} is not the name of a node")
    repeated = sorted({node for node in members if members.count(node) > 1})
    if repeated:
        raise ValueError(f"{repeated[0]} is in two groups of the partition")
    return sides
