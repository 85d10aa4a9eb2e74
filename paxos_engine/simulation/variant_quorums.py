"""Measures the quorums of a variant, by which its votes are counted.

A variant may ask for more or fewer answers than the configuration says. Counting by the
configuration would then call values chosen that none of its leaders could ever learn.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import fields
from functools import lru_cache, partial
from itertools import combinations, product
from math import comb
from typing import Final

from paxos_engine.roles.assembly.config import ProtocolConfig, Rules
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leader_protocol import (
    AcceptSeen,
    PromiseReceived,
    ProposalState,
    VoteReceived,
)
from paxos_engine.roles.messages import Promise
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_engine.simulation.variant_errors import VariantError, describe_error

MAX_SETS_OF_A_SIZE: Final = 200
"""If there are more sets of acceptors of one size, only runs of neighbours are tried."""

_NUMBERS: Final = (ProposalNumber(1, 1), ProposalNumber(1, 2), ProposalNumber(2, 1))
_INSTANCES: Final = (1, 2)

_IsQuorum = Callable[[Sequence[str]], bool]


def quorum_sizes(config: ProtocolConfig) -> tuple[int, int]:
    """Return the sizes of the quorums of phase 1 and phase 2: a variant's own, if it is one.

    Raises:
        VariantError: the variant raises an exception, or its quorums are not a matter of size.
    """
    quorums = config.quorums
    if isinstance(config.rules, Variant):
        return _measure(config.rules, quorums)
    return quorums.phase1, quorums.phase2


def require_counted_quorums(config: ProtocolConfig) -> None:
    """Raise `VariantError` if the quorums of any rules are not a matter of size."""
    rules = config.rules
    if not isinstance(rules, Variant):
        classes = {field.name: getattr(rules, field.name) for field in fields(Rules)}
        rules = Variant(**classes, name="this variant")
    _measure(rules, config.quorums)


@lru_cache(64)
def _measure(variant: Variant, configured: Quorums) -> tuple[int, int]:
    config = ProtocolConfig(
        acceptors=len(configured.acceptors),
        phase1=configured.phase1,
        phase2=configured.phase2,
        rules=variant,
    )
    try:
        leader = config.make("L1", 1)
        assert isinstance(leader, PaxosLeader)
        proposals = [(variant, leader.quorums, *case) for case in product(_NUMBERS, _INSTANCES)]
        sizes = [
            {_size(variant, configured.acceptors, partial(test, *case)) for case in proposals}
            for test in (_ends_phase_one, _ends_phase_two)
        ]
    except VariantError:
        raise
    except Exception as error:
        raise VariantError(describe_error(variant, error)) from error
    phase1, phase2 = sizes
    if len(phase2) > 1:
        raise _refusal(variant, "the votes that it needs depend on the number or the instance")
    return min(phase1), min(phase2)


def _ends_phase_one(
    variant: Variant, quorums: Quorums, number: ProposalNumber, instance: int, names: Sequence[str]
) -> bool:
    phase = variant.phase_one(number, instance, quorums, "takeover")
    proposal = variant.leader_protocol(instance, number, quorums)
    for name in names:
        phase.on_promise(name, Promise(number, instance, None, instance, None, True, 0, ()), "")
        proposal.transition(PromiseReceived(name, None))
    return phase.is_complete and proposal.state is not ProposalState.PREPARING


def _ends_phase_two(
    variant: Variant, quorums: Quorums, number: ProposalNumber, instance: int, names: Sequence[str]
) -> bool:
    proposal = variant.leader_protocol(instance, number, quorums)
    proposal.transition(AcceptSeen(Command("C1", 1, "X")))
    return any(proposal.transition(VoteReceived(name)) is ProposalState.CHOSEN for name in names)


def _size(variant: Variant, acceptors: tuple[str, ...], is_quorum: _IsQuorum) -> int:
    """Return the size from which every set of acceptors is a quorum; all of them, if none is."""
    for size in range(1, len(acceptors)):
        examples = {is_quorum(names): names for names in _sets(acceptors, size)}
        if len(examples) > 1:
            enough = "+".join(examples[True])
            too_few = "+".join(examples[False])
            raise _refusal(variant, f"{enough} is a quorum and {too_few} is none")
        if True in examples:
            return size
    return len(acceptors)


def _sets(acceptors: tuple[str, ...], size: int) -> Iterable[tuple[str, ...]]:
    if comb(len(acceptors), size) <= MAX_SETS_OF_A_SIZE:
        return combinations(acceptors, size)
    return ((acceptors * 2)[first : first + size] for first in range(len(acceptors)))


def _refusal(variant: Variant, reason: str) -> VariantError:
    return VariantError(
        f"{variant.name} cannot be judged: {reason}, but the search only counts acceptors"
    )
