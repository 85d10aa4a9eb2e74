"""Tells from a move's events what it has brought about, and in which instance."""

from collections.abc import Sequence
from typing import Final

from paxos_engine.lab.choices import short_value
from paxos_engine.lab.moves import actions_of, parse_line
from paxos_engine.ladder.label_parts import format_nodes
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import ProposalNumber, Value
from paxos_engine.scenarios.actions import MessageAction
from paxos_engine.trace.wording import counted

MAX_EFFECTS: Final = 6

_BY_IMPORTANCE: Final = (
    ev.ValueChosen,
    ev.Proposed,
    ev.Learned,
    ev.Rejected,
    ev.AcceptedValue,
    ev.Yielded,
    ev.Promised,
    ev.Prepared,
)


def describe_effects(entries: Sequence[ev.Entry], *, single: bool) -> list[str]:
    """Return what a move's events amount to, the most important first: "A1, A2 accept X".

    Args:
        entries: the events of the move.
        single: whether there is only one instance, which then needs no mention.
    """
    values: dict[tuple[int, ProposalNumber], Value] = {}
    nodes: dict[tuple[int, str, str], dict[str, None]] = {}
    for entry in entries:
        event = entry.event
        if isinstance(event, ev.AcceptedValue):
            values[event.instance, event.number] = event.value
        if type(event) in _BY_IMPORTANCE:
            rank = _BY_IMPORTANCE.index(type(event))
            nodes.setdefault((rank, *_predicate(event, values, single)), {})[entry.node] = None
    chosen = [rest for rank, _, rest in nodes if not rank]
    effects = [f"{counted(len(chosen), 'value')} are chosen"] if len(chosen) > 2 else chosen
    for (rank, verb, rest), names in sorted(nodes.items(), key=lambda item: item[0][0]):
        if rank:
            effects.append(f"{format_nodes(names)} {verb}{'s' if len(names) == 1 else ''} {rest}")
    return effects[:MAX_EFFECTS]


def _predicate(
    event: ev.Event, values: dict[tuple[int, ProposalNumber], Value], single: bool
) -> tuple[str, str]:
    """Return a verb in the plural, and the words after it."""
    where = "" if single else f" in #{getattr(event, 'instance', 0)}"
    match event:
        case ev.ValueChosen():
            value = values.get((event.instance, event.number))
            return "", f"{'a value' if value is None else short_value(value)} is chosen{where}"
        case ev.Proposed():
            return "propose", short_value(event.value) + where
        case ev.Learned():
            return "learn", short_value(event.value) + where
        case ev.AcceptedValue():
            return "accept", short_value(event.value) + where
        case ev.Rejected():
            return "send", "a nack"
        case ev.Promised():
            return "promise", str(event.number)
        case ev.Prepared():
            return "prepare", str(event.number)
    return "give", "way"


def instance_of_move(move: str, entries: Sequence[ev.Entry]) -> int:
    """Return the instance that a move names, or else the first that it changes; 0 if none."""
    for action in map(parse_line, actions_of(move)):
        named = dict(action.pattern.filters) if isinstance(action, MessageAction) else {}
        if named.get("instance", "").isdecimal():
            return int(named["instance"])
    changes = (ev.Proposed, ev.AcceptedValue, ev.Learned)
    return next((entry.event.instance for entry in entries if isinstance(entry.event, changes)), 0)
