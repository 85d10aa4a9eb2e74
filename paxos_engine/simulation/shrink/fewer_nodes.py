"""Shrinking candidates that remove nodes from a run."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import combinations
from typing import Any

from msgspec import Struct, structs
from msgspec.structs import asdict

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.messages import Envelope
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.simulation.schedule import ScheduleStep


def fewer_nodes(
    config: ProtocolConfig, steps: Sequence[ScheduleStep]
) -> Iterator[tuple[ProtocolConfig, list[ScheduleStep]]]:
    """Yield smaller configurations, each with the steps of the remaining nodes.

    Pairs of acceptors are tried first, because removing two lowers the majority by one. As a
    fallback, a single acceptor takes over the steps of all.
    """
    leaders = config.leader_names
    acceptors = config.acceptor_names
    clients = config.client_names
    for count in (2, 1):
        if count < config.acceptors:
            smaller = config.with_acceptors(config.acceptors - count)
            for removed in combinations(acceptors, count):
                yield smaller, _without(removed, acceptors, steps)
    if config.acceptors > 1:
        yield (
            config.with_acceptors(1),
            rename_nodes(steps, dict.fromkeys(acceptors, acceptors[0])),
        )
    if config.leaders > 1:
        smaller = replace(config, leaders=config.leaders - 1)
        for leader in leaders:
            yield smaller, _without((leader,), leaders, steps)
    if config.clients > 1:
        smaller = replace(config, clients=config.clients - 1)
        for client in clients:
            yield smaller, _without((client,), clients, steps)


def _without(
    removed: Sequence[str], group: Sequence[str], steps: Sequence[ScheduleStep]
) -> list[ScheduleStep]:
    """Drop the steps and messages of the `removed` nodes, and renumber the rest of `group`."""
    remaining = []
    for step in steps:
        if step.node not in removed:
            payload = [
                w for w in step.what if not (isinstance(w, Envelope) and w.sender in removed)
            ]
            remaining.append(structs.replace(step, what=tuple(payload)))
    return rename_nodes(
        remaining, dict(zip((n for n in group if n not in removed), group, strict=False))
    )


def rename_nodes(steps: Sequence[ScheduleStep], names: Mapping[str, str]) -> list[ScheduleStep]:
    """Return the steps with node names replaced according to `names`."""
    return [
        structs.replace(
            step,
            node=names.get(step.node, step.node),
            what=tuple(rename_in_message(payload, names) for payload in step.what),
        )
        for step in steps
    ]


def rename_in_message(payload: Any, names: Mapping[str, str], above: int = 0) -> Any:
    """Recursively replace node names in a message or one of its fields.

    Args:
        payload: the message or field.
        names: maps old names to new names.
        above: only proposal numbers above this round get a new leader.
    """
    match payload:
        case str():
            return names.get(payload, payload)
        case ProposalNumber(round=round_):
            leader = names.get(payload.leader, payload.leader) if round_ > above else payload.leader
            return ProposalNumber(round_, int(leader.removeprefix("L")))
        case tuple() if hasattr(payload, "_fields"):
            return type(payload)(*(rename_in_message(part, names, above) for part in payload))
        case tuple():
            return tuple(rename_in_message(part, names, above) for part in payload)
        case Struct():
            parts = {
                name: rename_in_message(part, names, above)
                for name, part in asdict(payload).items()
            }
            return type(payload)(**parts)
        case _:
            return payload
