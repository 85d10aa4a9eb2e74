"""Reduces a role to a hashable state that determines its future behaviour.

Timers, jitter, record counters and message ids are ignored. They affect only timing and trace
labels, and the search tries every order of events anyway. The ignored attributes are listed per
class. Every other attribute is included, and a listed one that does not exist is an error.
"""

from collections import deque
from collections.abc import Hashable, Mapping
from copy import copy
from copyreg import dispatch_table
from enum import Enum
from functools import cache, partial
from typing import Any, Final

from msgspec import Struct, structs

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.assembly.attributes import all_attributes, is_user_class
from paxos_engine.roles.assembly.clone import has_only_attributes
from paxos_engine.roles.clients.client import PaxosClient
from paxos_engine.roles.clients.requests import DeferredRequests, RequestHandler
from paxos_engine.roles.effects import Role
from paxos_engine.roles.instance_record import InstanceRecord
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leader_protocol import (
    PaxosLeaderProtocol,
    PromiseReceived,
    ProposalState,
    VoteReceived,
)
from paxos_engine.roles.leading.election import Election, LeaderState
from paxos_engine.roles.leading.proposer import Proposals
from paxos_engine.roles.learner import Learner
from paxos_engine.roles.messages import Promise
from paxos_engine.roles.phase_one import PhaseOne
from paxos_engine.roles.phase_two import PhaseTwo
from paxos_engine.roles.values import ZERO

TIMER_FIELDS: Final[dict[type, set[str]]] = {
    PaxosLeader: {"_gaps", "_heartbeats", "_pre_vote", "_probe"},
    Election: {"failure_detector", "suspect_at", "_failed_claims", "_heard_at", "_scheduled_at"},
    Learner: {"ask_at", "_last_chunk_at", "_log_source", "_page_timer", "_turn", "poll"},
    Proposals: {
        "retransmit_timers",
        "_first_sent",
        "_next_check_at",
        "_sent_count",
        "_skipped",
        "_transmissions",
    },
    PhaseOne: {"attempts", "retransmit_at", "_page_timers"},
    PaxosClient: {
        "_has_backed_off",
        "_has_switched",
        "_has_unreviewed",
        "_outages",
        "_losses",
        "_probe_count",
        "_replied_at",
        "_sent_count",
    },
    RequestHandler: {"_under_way"},
}
"""Timer state, ignored because the search lets any timer fire at any time."""

CONSTANT_FIELDS: Final[dict[type, set[str]]] = {
    PaxosLeader: {"peers", "quorums", "timing", "_admissions", "_disk", "_eager_bytes", "_rng"},
    PaxosAcceptor: {"leaders", "disks", "is_joining"},
    PaxosClient: {"leaders", "_rng"},
    PaxosLeaderProtocol: {"quorums"},
    Election: {"timing", "_rng"},
    Learner: {"_eager_bytes", "_max_held", "_quorums", "_timing", "_window"},
    InstanceRecord: {"_quorums"},
    PhaseTwo: {"_quorums"},
    PhaseOne: {"admits", "disks", "needed", "_quorums"},
}
"""Constants (the search replaces no disk), and random generators that only affect timing."""

BOOKKEEPING_FIELDS: Final[dict[type, set[str]]] = {
    PaxosLeader: {"_mark", "_required_mark", "_round_mark", "_round_used"},
    PhaseTwo: {"_filling", "_round_mark"},
    PaxosAcceptor: {"peak_votes", "_mark"},
    PromiseReceived: {"messages"},
    VoteReceived: {"message"},
}
"""State that only reaches the trace or the disk; the search tracks the disk separately."""

HINT_FIELDS: Final[dict[type, set[str]]] = {
    PaxosAcceptor: {"last_heartbeat", "_instances", "_rounds"},
    Election: {"primary", "primary_number"},
    Learner: {"_asked_from", "_instances", "_target"},
    DeferredRequests: {"primary_number"},
}
"""Routing hints and plausibility limits; the limits are never reached within small bounds."""

DERIVED_FIELDS: Final[dict[type, set[str]]] = {
    PhaseOne: {"_default_promises"},
    PhaseTwo: {"_heartbeats", "_learner", "_log", "_proposals"},
    RequestHandler: {"_history", "_proposer"},
}
"""State that is derived from, or an alias of, other state."""


def frozen(obj: Any, owners: tuple[int, ...] = ()) -> Hashable:
    """Recursively convert an object to a hashable value, without the ignored fields.

    `owners` has the ids of the objects that contain it, to which it may refer back.

    Raises:
        TypeError: a variant holds an object that does not tell what is in it.
    """
    kind: type = type(obj)
    match obj:
        case Enum() | type():
            return obj
        case _ if is_user_class(kind):
            pass  # it may extend a collection, or be callable, and have further state
        case None | bool() | int() | float() | str() | bytes():
            return obj
        case tuple() | list() | deque():
            return tuple(frozen(item, owners) for item in obj)
        case set() | frozenset():
            return frozenset(frozen(item, owners) for item in obj)
        case Mapping():
            pairs = obj.items()
            return frozenset((frozen(key, owners), frozen(value, owners)) for key, value in pairs)
        case _ if callable(obj) and kind is not partial:
            return getattr(obj, "__code__", None)  # each copy has its own bound methods
        case _ if kind is object:  # a sentinel
            return obj  # type: ignore[no-any-return]
    if id(obj) in owners:
        return (id, owners.index(id(obj)))
    owners = (*owners, id(obj))
    if not has_only_attributes(kind):
        return (kind, frozen(_contents(obj), owners))
    attributes = _attributes(obj)
    ignored = _ignored_fields(kind)
    if missing := ignored.difference(attributes):
        listed = ", ".join(sorted(missing))
        raise AttributeError(f"{kind.__name__} has no {listed}: update the tables in {__name__}")
    names = sorted(attributes.keys() - ignored)  # a copy may have got them in another order
    return (kind.__name__, *((name, frozen(attributes[name], owners)) for name in names))


def _contents(obj: Any) -> object:
    """Return the parts from which `copy` would build an object, such as the text of a `Decimal`."""
    if isinstance(obj, set | frozenset):  # its parts would be in any order
        return set(obj), getattr(obj, "__dict__", None)
    reduce = dispatch_table.get(type(obj))
    parts = reduce(obj) if reduce else obj.__reduce_ex__(4)
    if isinstance(parts, str):  # the name of a global
        return parts
    _, arguments, state, items, pairs = (*parts, None, None, None)[:5]
    return arguments, state, list(items or ()), dict(pairs or ())


@cache
def _ignored_fields(kind: type) -> frozenset[str]:
    """Return the attributes that are listed for `kind` or one of its base classes."""
    tables = (TIMER_FIELDS, CONSTANT_FIELDS, BOOKKEEPING_FIELDS, HINT_FIELDS, DERIVED_FIELDS)
    return frozenset(
        name for table in tables for base in kind.__mro__ for name in table.get(base, ())
    )


def _attributes(obj: object) -> dict[str, Any]:
    return structs.asdict(obj) if isinstance(obj, Struct) else all_attributes(obj)


def renamed(state: Hashable, names: Mapping[str, str]) -> Hashable:
    """Return a frozen state with node names replaced according to `names`."""
    match state:
        case str():
            return names.get(state, state)
        case tuple():
            return tuple(renamed(item, names) for item in state)
        case frozenset():
            return frozenset(renamed(item, names) for item in state)
        case _:
            return state


def normalize(role: Role) -> None:
    """Normalise a role in place, so that equivalent states compare equal.

    A leader drops state that it will never read again, assuming a single instance and no delivered
    votes. An acceptor stores its promise for that instance explicitly, whichever range it came
    from.
    """
    match role:
        case PaxosAcceptor():
            role._store(role._load(1))
        case PaxosLeader():
            _normalize_leader(role)


def _normalize_leader(leader: PaxosLeader) -> None:
    empty_phase = PhaseOne(ZERO, 1, leader.quorums, "")
    proposals = leader._proposals
    phase_two = leader._phase_two
    if leader.state is LeaderState.FOLLOWING:
        leader.number = ZERO
        phase_two.next_instance = 1
    if leader.state is not LeaderState.PRIMARY or phase_two.next_instance > 1:
        phase_two.promises = empty_phase  # instance 1 is proposed, or needs new ones
    elif leader._phase_one is None and not phase_two.promises.highest_reported:
        phase_two.promises = _canonical_promises(phase_two.promises)
    phase_two.recover_next = 1
    phase_two.recover_last = 0
    for proposal in proposals.in_flight.values():
        if proposal.state is not ProposalState.PREPARING:
            proposal.promises.clear()
    for record in leader.learner.records.values():
        own = [p for p in record.proposals.values() if p in proposals.in_flight.values()]
        record.proposals = {proposal.number: proposal for proposal in own}
    records = leader.learner.records
    for instance in [i for i, record in records.items() if not record.proposals]:
        del records[instance]


def _canonical_promises(phase: PhaseOne) -> PhaseOne:
    """Return as many empty promises, from the first acceptors; the senders do not matter."""
    same = PhaseOne(phase.number, phase.first, phase._quorums, "")
    for acceptor in phase._quorums.acceptors[: len(phase.promised_by)]:
        empty = Promise(phase.number, phase.first, None, phase.first, None, True, 0, ())
        same.on_promise(acceptor, empty, "")
    return same


def without_empty_promises(role: Role) -> Hashable:
    """Freeze a normalised role, omitting the placeholders from `_canonical_promises`."""
    if isinstance(role, PaxosLeader) and not role._phase_two.promises.highest_reported:
        role = copy(role)
        role._phase_two = copy(role._phase_two)
        del role._phase_two.promises
    return frozen(role)


def awaits_promises(leader: PaxosLeader) -> bool:
    """Return whether `leader` is still collecting promises for a range of instances."""
    return leader._phase_one is not None


def has_proposed(leader: PaxosLeader) -> bool:
    """Return whether `leader` has proposed for instance 1 under its current number."""
    proposal = leader._proposals.in_flight.get(1)
    return proposal is not None and proposal.state is not ProposalState.PREPARING


def needs_command(leader: PaxosLeader) -> bool:
    """Return whether `leader` would propose a client's command in instance 1."""
    return leader.state is LeaderState.PRIMARY and leader._phase_two.next_instance == 1
