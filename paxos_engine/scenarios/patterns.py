"""The pattern language with which scenarios match trace events and messages.

    A1 accepted instance 3 value X          an event: node, word, then fields and their values
    L2 delivered promise from A1            one about a message: its kind may follow the word
    accept L1->A2,A3 instance 3             messages: kind, link, then fields and their values

Words, kinds and fields are those of `docs/reference/trace-format.md`; `*` stands for any node or
kind.
"""

import re
import shlex
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Final

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import (
    KINDS,
    Accepted,
    AcceptedReport,
    Accepts,
    CatchUpRequest,
    Decision,
    Envelope,
    Message,
    Prepare,
    Promise,
)
from paxos_engine.roles.values import Batch, Command, ProposalNumber
from paxos_engine.system.tomlfile import suggestion
from paxos_engine.why.evidence import in_range

NODE: Final = re.compile(r"[ALC][1-9]\d?")
"""A node's name: A1, L2, C1."""

LINK: Final = re.compile(r"(?P<senders>[^\s>-]+)->(?P<receivers>[^\s>-]+)")

type FieldFilters = tuple[tuple[str, str], ...]
"""Fields and the values that they must have, as text."""

NODE_FIELDS: Final = frozenset(
    {"from", "to", "client", "primary", "peer", "leaders", "voters", "heard"}
)
"""Fields whose values are names of nodes."""

_TEXT_FIELDS: Final = frozenset(
    {"value", "values", "command", "commands", "reported", "result", "reason", "rule", "text"}
)
_PROPOSAL_FIELDS: Final = frozenset({"number", "promised", "found_number"})
_JOINERS: Final = (",", "->", "→")

_EVENTS: Final = {kind.name: kind for kind in ev.ALL_EVENTS if kind is not ev.Header}
_MESSAGES: Final = {word: kind for kind, word in KINDS.items()}
_MESSAGE_EVENTS: Final = (ev.Sent, ev.Delivered, ev.Lost, ev.Duplicated, ev.Delayed, ev.Refused)


class PatternError(ValueError):
    """A pattern or action is invalid; the message gives the reason."""


@dataclass(frozen=True, slots=True)
class MessagePattern:
    """Matches messages by kind, sender, receiver and field values.

    Args:
        text: the pattern's source text.
        kinds: the message types; empty for any.
        senders: the senders; empty for any.
        receivers: the receivers; empty for any.
        filters: the required field values.
        ids: the ids of the messages; empty for any.
    """

    text: str
    kinds: frozenset[type[Any]]
    senders: frozenset[str]
    receivers: frozenset[str]
    filters: FieldFilters
    ids: tuple[str, ...] = ()

    def matches(self, envelope: Envelope) -> bool:
        """Return whether `envelope` matches this pattern."""
        return (
            (not self.ids or envelope.id in self.ids)
            and (not self.kinds or type(envelope.message) in self.kinds)
            and (not self.senders or envelope.sender in self.senders)
            and (not self.receivers or envelope.to in self.receivers)
            and all(_field_matches(envelope.message, name, text) for name, text in self.filters)
        )


@dataclass(frozen=True, slots=True)
class EventPattern:
    """Matches trace entries by node, event type and field values.

    Args:
        text: the pattern's source text.
        nodes: the nodes; empty for any.
        event: the event type.
        message: the message type, for events about a message; None for any.
        filters: the required field values, of the event or of its message.
    """

    text: str
    nodes: frozenset[str]
    event: type[ev.Event]
    message: type[Any] | None
    filters: FieldFilters

    def matches(self, entry: ev.Entry, messages: Mapping[str, Message]) -> bool:
        """Return whether `entry` matches this pattern.

        Args:
            entry: a trace entry.
            messages: every message sent so far, by id.
        """
        if type(entry.event) is not self.event or (self.nodes and entry.node not in self.nodes):
            return False
        body = _message_of(entry.event, messages)
        if self.message is not None and type(body) is not self.message:
            return False
        return all(
            _event_field_matches(entry.event, body, name, text) for name, text in self.filters
        )


def event_pattern(text: str) -> EventPattern:
    """Parse an event pattern.

    Raises:
        PatternError: the pattern is invalid.
    """
    nodes, words = _take_list(split(text))
    if not words:
        raise PatternError(f'{text!r} is not an event: write for example "A1 accepted instance 3"')
    event = _EVENTS.get(words[0].lower().replace("-", "_"))
    if event is None:
        raise PatternError(f"there is no event {words[0]!r}{suggestion(words[0], _EVENTS)}")
    rest = words[1:]
    message = None
    names = {name.rstrip("_") for name in event.__struct_fields__} - {"body"}
    if event in _MESSAGE_EVENTS:
        if rest and rest[0].lower() in _MESSAGES:
            message = _MESSAGES[rest[0].lower()]
            rest = rest[1:]
        kinds = [message] if message is not None else list(_MESSAGES.values())
        names |= {name for kind in kinds for name in _field_names(kind)}
    filters = _parse_filters(rest, names, f"an event {event.name!r}")
    return EventPattern(text, _nodes(nodes), event, message, filters)


def message_pattern(text: str) -> MessagePattern:
    """Parse a message pattern.

    Raises:
        PatternError: the pattern is invalid.
    """
    kind_list, words = _take_list(split(text))
    ends, words = _take_list(words)
    link = LINK.fullmatch(ends)
    if link is None:
        raise PatternError(f'{text!r} does not name messages: write for example "accept L1->A2"')
    kinds: list[type[Any]] = []
    if kind_list != "*":
        for word in kind_list.lower().split(","):
            if word not in _MESSAGES:
                raise PatternError(f"there is no message {word!r}{suggestion(word, _MESSAGES)}")
            kinds.append(_MESSAGES[word])
    names = {name for kind in kinds or _MESSAGES.values() for name in _field_names(kind)}
    pairs = _parse_filters(words, names | {"id"}, f"a message {kind_list!r}")
    filters = tuple(pair for pair in pairs if pair[0] != "id")
    ids = tuple(
        message_id
        for name, value in pairs
        if name == "id"
        for message_id in value.upper().split(",")
    )
    senders = _nodes(link["senders"])
    receivers = _nodes(link["receivers"])
    return MessagePattern(text, frozenset(kinds), senders, receivers, filters, ids)


def split(text: str) -> list[str]:
    """Split a line into words, with shell quoting.

    Raises:
        PatternError: a quote is not closed.
    """
    try:
        return shlex.split(text)
    except ValueError as error:
        advice = "close the quote, or put a value with an apostrophe in double quotes"
        raise PatternError(f"{text!r:.80}: {str(error).lower()}: {advice}") from error


def _take_list(words: list[str]) -> tuple[str, list[str]]:
    """Join the first words that form one list or link, as in `L1 -> A1, A2`; add the rest."""
    end = 1
    while end < len(words) and (
        words[end - 1].endswith(_JOINERS) or words[end].startswith(_JOINERS)
    ):
        end += 1
    return "".join(words[:end]).replace("→", "->"), words[end:]


def parse_nodes(text: str) -> list[str]:
    """Return the nodes that a list such as `A1,A2` or `a1, a2 and a3` names.

    Raises:
        PatternError: one of them is no name of a node.
    """
    names = [word for word in text.replace(",", " ").split() if word.lower() != "and"]
    for name in names or [text]:
        if not NODE.fullmatch(name.upper()):
            raise PatternError(f"{name!r} is not the name of a node: write A1, L2 or C1")
    return [name.upper() for name in names]


def _nodes(text: str) -> frozenset[str]:
    return frozenset() if text == "*" else frozenset(parse_nodes(text))


def _parse_filters(words: list[str], names: set[str], subject: str) -> FieldFilters:
    pairs: list[tuple[str, str]] = []
    while words:
        name = words[0].lower()
        if name not in names:
            hint = suggestion(name, names)
            if pairs and pairs[-1][0] in _TEXT_FIELDS:
                hint += " (a value with spaces needs quotes: 'set x 1')"
            raise PatternError(f"{subject} has no field {words[0]!r}{hint}")
        if len(words) == 1:
            raise PatternError(f"the field {name!r} has no value")
        is_list = name in NODE_FIELDS or name == "id"
        value, words = _take_list(words[1:]) if is_list else (words[1], words[2:])
        pairs.append((name, _field_value(name, value)))
    return tuple(pairs)


def _field_value(name: str, text: str) -> str:
    """Spell a value as the trace does. Otherwise `from a1` or `instance #3` would never match."""
    if name in NODE_FIELDS | _PROPOSAL_FIELDS:
        return re.sub(r"\b[alc]\d+\b", lambda node: node[0].upper(), text)
    if name == "instance":
        text = text.removeprefix("#").removesuffix(",")
        if not text.isdecimal():
            raise PatternError(f'{text!r} is not an instance: write for example "instance 3"')
    return text


# --- matching fields ------------------------------------------------------------------


_RangeMessage = Prepare | Promise | CatchUpRequest | Accepted | Accepts | Decision
"""Messages about instance ranges; an `instance` filter matches if a range contains it."""


def _field_names(kind: type[Any]) -> set[str]:
    names = set(kind.__struct_fields__)
    return names | {"instance"} if issubclass(kind, _RangeMessage) else names


def _message_of(event: ev.Event, messages: Mapping[str, Message]) -> Message | None:
    if isinstance(event, ev.Sent):
        return event.body
    return messages.get(event.message) if isinstance(event, _MESSAGE_EVENTS) else None


def _event_field_matches(event: ev.Event, body: Message | None, name: str, text: str) -> bool:
    for field in event.__struct_fields__:
        if field.rstrip("_") == name and name != "body":
            return _value_matches(getattr(event, field), text)
    return body is not None and _field_matches(body, name, text)


def _field_matches(message: Message, name: str, text: str) -> bool:
    if name == "instance" and isinstance(message, _RangeMessage):
        return text.isdecimal() and _covers(message, int(text))
    return hasattr(message, name) and _value_matches(getattr(message, name), text)


def _covers(message: _RangeMessage, instance: int) -> bool:
    if isinstance(message, Accepted | Decision):
        return any(in_range(instance, *interval) for interval in message.intervals)
    return in_range(instance, message.first, message.last)


def _value_matches(actual: object, text: str) -> bool:
    """Return whether a field value matches `text`; a tuple matches if any member does."""
    match actual:
        case Command(value=value):
            return value == text
        case Batch(commands):
            return any(command.value == text for command in commands)
        case AcceptedReport(value=value):
            return _value_matches(value, text)
        case ProposalNumber(round=first, rank=second):  # a user's code shows it as a pair
            return text in (str(actual), f"{first}.L{second}", f"({first},{second})")
        case bool() | None:
            return text == {True: "yes", False: "no", None: "nobody"}[actual]
        case tuple() if type(actual) is tuple:
            if not actual:
                return text == "nothing"
            names = ",".join(str(item) for item in actual)
            return names == text or any(_value_matches(item, text) for item in actual)
        case _:
            return str(actual) == text
