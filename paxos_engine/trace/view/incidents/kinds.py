"""The table of incidents: for each kind its words, its label, its remedy and how it acts."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Final, NamedTuple

from paxos_engine.faults.profiles import PERFECT
from paxos_engine.faults.rules import FaultRules, Link, count_links
from paxos_engine.trace.view.reachability import Reachability
from paxos_engine.trace.view.state import Topology
from paxos_engine.trace.wording import counted, listed

MAX_LABELLED_NODES: Final = 4
"""A label names up to this many nodes. Of more, it gives the number."""


class IncidentKind(StrEnum):
    """What went wrong. The top line shows its labels in this order."""

    DOWN = "down"
    PAUSED = "paused"
    WIPED = "wiped"  # until a new disk is admitted
    SILENT = "silent"  # the node neither votes nor learns, and no recorded fault explains it
    UNSEEN = "not seen"
    BAD_NETWORK = "bad network"
    NARROW = "narrow links"
    SPLIT = "split"
    CUT = "cut links"
    SLOW_DISK = "slow disk"
    NO_QUORUM = "no quorum"
    NO_LEADER = "no leader"
    STANDSTILL = "standstill"  # no node ran, as when the process is suspended
    TAKEOVER = "takeover"  # one that no other incident explains
    STAGED_TAKEOVER = "staged takeover"  # a deed explains it
    HINDERED = "hindered messages"  # by a deed


class Condition(NamedTuple):
    """Something that is wrong at one moment. An incident lasts as long as its condition."""

    kind: IncidentKind
    nodes: tuple[str, ...] = ()  # empty if it concerns the whole cluster
    detail: str = ""  # such as the network's profile, the sides or the time of a sync
    links: frozenset[Link] = frozenset()  # those that are cut
    messages: tuple[str, ...] = ()  # those that a deed has hindered, such as "votes"


class Subject(NamedTuple):
    """The subject of a sentence about a fault, such as "the disks of A1 A2"."""

    text: str
    is_plural: bool = False


def _nodes(fault: Condition) -> Subject:
    return Subject(" ".join(fault.nodes), len(fault.nodes) > 1)


def _cut_links(fault: Condition) -> Subject:
    sender, to = min(fault.links)
    if len(fault.links) == 1:
        return Subject(f"the link from {sender} to {to}")
    count = count_links(fault.links)
    if count == 1:
        return Subject(f"the link between {sender} and {to}")
    return Subject(f"{count} links", is_plural=True)


def _network(fault: Condition) -> Subject:
    return Subject(f"the network to {' '.join(fault.nodes)}" if fault.nodes else "the network")


def _disks(fault: Condition) -> Subject:
    if not fault.nodes:
        return Subject("every disk")
    owners = _nodes(fault)
    return owners._replace(text=f"the {'disks' if owners.is_plural else 'disk'} of {owners.text}")


def _few_names(nodes: tuple[str, ...]) -> str:
    return f"{len(nodes)} nodes" if len(nodes) > MAX_LABELLED_NODES else listed(nodes)


def _split_label(fault: Condition, view: Topology) -> str:
    connected = [node for node in view.acceptors if node.name not in fault.nodes]
    working = sum(node.may_take_part for node in connected)
    # The count reads as the most that a leader reaches, which may be on another side.
    reached = [len(Reachability(view).acceptors(it)) for it in view.leaders if it.takes_part]
    if len(connected) == len(view.acceptors) or working != max(reached, default=working):
        return f"SPLIT: {_few_names(fault.nodes)} cut off"
    return f"SPLIT: {working} of {len(view.acceptors)} connected"


def _cut_label(fault: Condition, view: Topology) -> str:
    return f"{counted(count_links(fault.links), 'link')} cut".upper()


def _adversary_label(fault: Condition, view: Topology) -> str:
    profile = view.fault_rules.profile
    return "ADVERSARY ON" if profile == "hostile" else f"ADVERSARY: {profile.upper()}"


def _disk_label(fault: Condition, view: Topology) -> str:
    rules = view.fault_rules
    if rules.disk_delay:
        return "DISKS SLOW"
    slow = tuple(name for name, seconds in rules.disk_delays.items() if seconds)
    return f"DISK OF {_few_names(slow)} SLOW"


def _with_fast_disks(rules: FaultRules, fault: Condition) -> FaultRules:
    if not fault.nodes:
        return replace(rules, disk_delay=0.0, disk_delays={})
    return replace(rules, disk_delays={**rules.disk_delays, **dict.fromkeys(fault.nodes, 0.0)})


@dataclass(frozen=True, slots=True, kw_only=True)
class Traits:
    """One row of the table.

    Args:
        subject: returns the subject of a sentence about it.
        predicate: completes "the subject was ...". It may have a `{detail}`.
        has_verb: whether the predicate brings its own verb, in the past tense.
        state: completes "A1 was ...", if the fault keeps its nodes from taking part.
        setting: completes "chosen on ...", if it costs a message now and then.
        label: its signal in the top line. A node shows its fault in its own column.
        remedy: what ends it, as in `Explanation.remedy`.
        repair: returns the rules without it, if it is one of the fault rules.
        blocks: whether it can keep commands from being answered.
        slows: whether it can delay them.
        miss_rank: whether it costs votes. Where two do, a miss belongs to the lower rank.
        miss_sentence: the sentence that explains such a miss.
    """

    subject: Callable[[Condition], Subject] = _nodes
    predicate: str
    has_verb: bool = False
    state: str = ""
    setting: str = ""
    label: Callable[[Condition, Topology], str] | None = None
    remedy: str = ""
    repair: Callable[[FaultRules, Condition], FaultRules] | None = None
    blocks: bool = False
    slows: bool = False
    miss_rank: int | None = None
    miss_sentence: str = "missed while absent"

    @property
    def is_fault(self) -> bool:
        """Whether it can be part of a cause."""
        return self.blocks or self.slows


TRAITS: Final[dict[IncidentKind, Traits]] = {
    IncidentKind.WIPED: Traits(
        predicate="wiped",
        state="wiped",
        remedy="new disk",
        blocks=True,
        miss_rank=0,
        miss_sentence="lost with the disk",
    ),
    IncidentKind.DOWN: Traits(
        predicate="down",
        state="down",
        remedy="recover",
        blocks=True,
        miss_rank=1,
    ),
    IncidentKind.SPLIT: Traits(
        predicate="cut off",
        state="cut off",
        label=_split_label,
        remedy="heal",
        repair=lambda rules, fault: replace(rules, groups=()),
        blocks=True,
        miss_rank=2,
    ),
    IncidentKind.CUT: Traits(
        subject=_cut_links,
        predicate="cut",
        state="cut off",
        label=_cut_label,
        remedy="heal",
        repair=lambda rules, fault: replace(rules, cuts=frozenset()),
        blocks=True,
        miss_rank=3,
    ),
    IncidentKind.PAUSED: Traits(
        predicate="paused",
        state="paused",
        remedy="resume",
        blocks=True,
        miss_rank=4,
    ),
    IncidentKind.BAD_NETWORK: Traits(
        subject=_network,
        predicate="{detail}",
        setting="a bad network",
        label=_adversary_label,
        remedy="calm",
        repair=lambda rules, fault: replace(rules, everywhere=PERFECT, links={}),
        slows=True,
        miss_rank=5,
        miss_sentence="missed on a bad network",
    ),
    IncidentKind.NARROW: Traits(
        subject=lambda fault: Subject("the links", is_plural=True),
        predicate="limited to {detail}",
        setting="narrow links",
        label=lambda fault, view: f"LINKS: {fault.detail}",
        remedy="widen",
        repair=lambda rules, fault: replace(rules, bandwidth=None),
        slows=True,
        miss_rank=6,
        miss_sentence="missed on narrow links",
    ),
    IncidentKind.SLOW_DISK: Traits(
        subject=_disks,
        predicate="slow",
        label=_disk_label,
        remedy="fast disks",
        repair=_with_fast_disks,
        slows=True,
    ),
    # --- what is observed, and is no fault ---------------------------------------------------
    IncidentKind.SILENT: Traits(
        predicate="silent",
        state="silent",
        miss_rank=7,
        miss_sentence="missed while silent",
    ),
    IncidentKind.UNSEEN: Traits(predicate="not seen", state="not seen"),
    IncidentKind.NO_QUORUM: Traits(subject=lambda fault: Subject("there"), predicate="no quorum"),
    IncidentKind.NO_LEADER: Traits(subject=lambda fault: Subject("there"), predicate="no leader"),
    IncidentKind.STANDSTILL: Traits(
        subject=lambda fault: Subject("the whole cluster"),
        predicate="stood still",
        has_verb=True,
    ),
    IncidentKind.TAKEOVER: Traits(predicate="lost the lead", has_verb=True),
    # --- deeds, whose words are in `deeds.py` ------------------------------------------------
    IncidentKind.STAGED_TAKEOVER: Traits(predicate="was replaced {detail}", has_verb=True),
    IncidentKind.HINDERED: Traits(
        subject=lambda fault: Subject(listed(fault.messages), is_plural=True), predicate="{detail}"
    ),
}


def _kinds_with(trait: Callable[[Traits], object]) -> frozenset[IncidentKind]:
    return frozenset(kind for kind, traits in TRAITS.items() if trait(traits))


NODE_FAULTS: Final = _kinds_with(lambda traits: traits.blocks and not traits.repair)

BARRIERS: Final = _kinds_with(lambda traits: traits.blocks and traits.repair)
"""Their nodes are those that are cut off from the leader that can work."""

ABSENCES: Final = _kinds_with(lambda traits: traits.state)
"""The kinds whose nodes are not seen to take part."""

LOSSY_KINDS: Final = _kinds_with(lambda traits: traits.setting)
"""The kinds under which nodes take part, but may miss a message now and then."""

OUTAGES: Final = frozenset({IncidentKind.NO_QUORUM, IncidentKind.NO_LEADER})
"""The kinds that follow from other incidents, and in which no command can be answered."""
