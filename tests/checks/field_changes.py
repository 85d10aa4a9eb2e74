"""Changes one field of one entry of a trace, so that it says something that did not happen."""

import random
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from paxos_engine.roles.events import Entry, Sent
from paxos_engine.roles.messages import KINDS, AcceptedReport
from paxos_engine.roles.values import NOOP, Batch, Command, NoOp, ProposalNumber

FAR = 1_000
"""Added to numbers. A neighbouring instance or round could be just as true as the original."""


def subject_of(entry: Entry) -> str:
    """Return the name of an entry's event, and for `sent` the kind of its message too."""
    event = entry.event
    return f"sent {KINDS[type(event.body)]}" if isinstance(event, Sent) else event.name


def with_field(entry: Entry, field: str, value: Any) -> Entry:
    """Return `entry` with another value in a field of its message, its event or itself."""
    if field == "node":
        return replace(entry, node=value)
    event = entry.event
    if field in event.__struct_fields__:
        return replace(entry, event=replace(event, **{field: value}))
    return replace(entry, event=replace(event, body=replace(event.body, **{field: value})))


def field_of(entry: Entry, field: str) -> Any:
    """Return what `with_field` replaces."""
    if field == "node":
        return entry.node
    return getattr(
        entry.event if field in entry.event.__struct_fields__ else entry.event.body, field
    )


def changed(old: Any, rng: random.Random) -> Any:
    """Return another value of the same type. Of a compound value, one random part changes."""
    match old:
        case bool():
            return not old
        case int():
            return old + FAR
        case str():
            return f"{old}0"
        case ProposalNumber():
            return old._replace(round=old.round + FAR)
        case AcceptedReport():
            part = rng.choice(old._fields)
            return old._replace(**{part: changed(getattr(old, part), rng)})
        case NoOp():
            return Command("C1", 1, "invented")
        case Batch(commands):
            return rng.choice((NOOP, Batch(commands[::-1]), Batch(changed(commands, rng))))
        case Struct():
            part = rng.choice(old.__struct_fields__)
            return replace(old, **{part: changed(getattr(old, part), rng)})
        case (_, *_):
            index = rng.randrange(len(old))
            return (*old[:index], changed(old[index], rng), *old[index + 1 :])
    raise TypeError(f"no change is defined for {old!r}")
