"""Reduces a role to a hashable state that determines its future behaviour.

Timers, jitter, record counters and message ids are ignored. They affect only timing and trace
labels, and the search tries every order of events anyway. Every attribute that is not listed here
is included, so new role state is covered by default.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Hashable, Mapping
from enum import Enum
from typing import Any, Final

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.effects import Role
from paxos_engine.roles.election import LeaderState
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leader_protocol import ProposalState
from paxos_engine.roles.messages import Promise
from paxos_engine.roles.phase_one import PhaseOne
from paxos_engine.roles.values import ZERO

TIMER_FIELDS: Final = {
    "suspect_at",
    "ask_at",
    "retransmit_at",
    "_heartbeats",
    "_failure_detector",
    "_last_chunk_at",
    "_gaps",
    "retransmit_timers",
    "_first_sent",
    "_next_check_at",
    "attempts",
    "_failed_claims",
    "_heard_at",
    "_pre_vote",
    "_turn",
}
"""Timer state, ignored because the search lets any timer fire at any time."""

CONSTANT_FIELDS: Final = {
    "rng",
    "_rng",
    "timing",
    "_timing",
    "quorums",
    "_quorums",
    "peers",
    "leaders",
}
"""Constants, and random generators that only affect timing."""

BOOKKEEPING_FIELDS: Final = {
    "_mark",
    "_bound",
    "_round_mark",
    "_round_used",
    "_filling",
    "messages",
    "message",
}
"""State that only reaches the trace or the disk; the search tracks the disk separately."""

HINT_FIELDS: Final = {
    "primary",
    "primary_number",
    "_last_heartbeat",
    "_instances",
    "_rounds",
    "_target",
    "_asked_from",
}
"""Routing hints and plausibility limits; the limits are never reached within small bounds."""

DERIVED_FIELDS: Final = {"_default_promises", "_history", "_proposer"}
"""State that is derived from, or an alias of, other state."""

IGNORED_FIELDS: Final = (
    TIMER_FIELDS | CONSTANT_FIELDS | BOOKKEEPING_FIELDS | HINT_FIELDS | DERIVED_FIELDS
)


def frozen(obj: Any) -> Hashable:
    """Recursively convert an object to a hashable value, without the ignored fields."""
    match obj:
        case None | bool() | int() | float() | str() | bytes() | Enum() | type():
            return obj
        case tuple() | list() | deque():
            return tuple(frozen(each) for each in obj)
        case set() | frozenset():
            return frozenset(frozen(each) for each in obj)
        case Mapping():
            return frozenset((frozen(key), frozen(value)) for key, value in obj.items())
        case _ if callable(obj):
            return None  # a rule, the same in every state
    fields = ((n, v) for n, v in _attributes(obj) if n not in IGNORED_FIELDS)
    return (type(obj).__name__, *((name, frozen(value)) for name, value in fields))


def _attributes(obj: object) -> list[tuple[str, Any]]:
    names = [name for kind in type(obj).__mro__ for name in getattr(kind, "__slots__", ())]
    names += getattr(obj, "__dict__", ())
    return [(name, getattr(obj, name)) for name in names]


def renamed(state: Hashable, names: Mapping[str, str]) -> Hashable:
    """Return a frozen state with node names replaced according to `names`."""
    match state:
        case str():
            return names.get(state, state)
        case tuple():
            return tuple(renamed(each, names) for each in state)
        case frozenset():
            return frozenset(renamed(each, names) for each in state)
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
    if leader.state is LeaderState.FOLLOWING:
        leader.number = ZERO
        leader._next_instance = 1
    if leader.state is not LeaderState.PRIMARY or leader._next_instance > 1:
        leader._promises = empty_phase  # instance 1 is proposed, or needs new ones
    elif leader._phase_one is None and not leader._promises.highest_reported:
        leader._promises = _canonical_promises(leader._promises)
    leader._recover_next, leader._recover_last = 1, 0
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
    state = frozen(role)
    if isinstance(role, PaxosLeader) and not role._promises.highest_reported:
        assert isinstance(state, tuple)
        return tuple(field for field in state if field[0] != "_promises")
    return state


def awaits_promises(leader: PaxosLeader) -> bool:
    """Return whether `leader` is still collecting promises for a range of instances."""
    return leader._phase_one is not None


def has_proposed(leader: PaxosLeader) -> bool:
    """Return whether `leader` has proposed for instance 1 under its current number."""
    proposal = leader._proposals.in_flight.get(1)
    return proposal is not None and proposal.state is not ProposalState.PREPARING


def needs_command(leader: PaxosLeader) -> bool:
    """Return whether `leader` would propose a client's command in instance 1."""
    return leader.state is LeaderState.PRIMARY and leader._next_instance == 1
