"""Takes the events of a plain log out of the field in which a logger has wrapped them."""

import json
import re
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Any, Final, NamedTuple

from paxos_engine.trace.recording.exact_json import canonical_json
from paxos_engine.trace.recording.files import DamagedFile
from paxos_engine.trace.recording.forms import quoted
from paxos_engine.trace.recording.line_decoder import place_text
from paxos_engine.trace.recording.plain.embedded_json import DECODER, OBJECT_START, embedded_objects
from paxos_engine.trace.recording.plain.lines import (
    EVENTS,
    LAYOUT_ADVICE,
    is_own_event,
    main_object,
)

WRAPPERS: Final[dict[str, tuple[type, ...]]] = {
    "fields": (dict,),  # Rust's tracing
    "fields.message": (str,),
    "record.extra": (dict,),  # loguru
    "record.message": (str,),
    "message": (dict, str),  # winston, and JSON formatters
    "msg": (str,),
}
"""The loggers' fields and their types. Any other may hold a printed message, or half a line."""

_EVENT_NAME: Final = re.compile(rb"""(?i)["']event\\*["']\s*:\s*\\*["']([\w.]+)\\*["']""")
_INSTANCE_KEY: Final = re.compile(r'(?i)"(instance|from_instance)\\?":(?! ?null)')
_MESSAGE_KEYS: Final = frozenset({"from", "to", "src", "dst", "dest", "sender", "receiver"})
_ADDRESS_KEY: Final = re.compile(
    r'"((?i:from|to|src|source|dst|dest|destination|sender|receiver|recipient|peer|remote)'
    r'(?:[A-Z_.-]\w*)?)": (?!\{"(file|function)")'  # a logger's `source` may be a place in the code
)

_TEXT_AROUND: Final = (
    "{text} stands {side} the object that wraps the event. Remove that text, or log flat JSON"
)
_OUTSIDE: Final = (
    "{key} stands outside {wrapper}, which holds the event. Put it into each event, not only into"
    " a span or a child logger. If it means something else, rename it"
)
_MAY_BE_MESSAGE: Final = (
    'with {key}, this wrapped event may be a message. If so, write "event": "received". If not,'
    " rename that field or leave it out"
)
_SECOND_EVENT: Final = "a second event stands outside {wrapper}. Log one event in each line"


class Unwrapped(NamedTuple):
    """What a logger's field holds.

    Attributes:
        line: the field as a line of its own; empty if there is no such field.
        refusal: why it cannot stand for the whole line, and what to do; empty if it can.
    """

    line: bytes = b""
    refusal: str = ""


class Wrapping(NamedTuple):
    """How a log wraps its events.

    Attributes:
        wrappers: the logger's field that holds the events, by file; empty if none is read.
        flat_event: the place of the first event that is not wrapped, if any.
    """

    wrappers: dict[str, str]
    flat_event: str = ""

    def why_refused(self, file: str, line: bytes) -> str:
        """Return why the wrapped event in a line of `file` is not read, and what to do."""
        fault = "the event is inside a field that `check` does not read"
        for wrapper in WRAPPERS:
            inner, refusal = unwrap(line, wrapper)
            if not count_events(inner):
                continue
            if "event" not in _fields(inner):
                fault = f"the event in {wrapper!r} is nested further, or not JSON"
                continue
            if refusal:
                return refusal
            wrapped = f"this event is wrapped in {wrapper!r}"
            if self.flat_event:
                return f"{wrapped}, but the one in {self.flat_event} is not. Log all events alike"
            if (usual := self.wrappers.get(file, wrapper)) != wrapper:
                return f"{wrapped}, but others in {usual!r}. Log all events alike"
        return f"{fault}: {LAYOUT_ADVICE}"


def find_wrapping(files: Mapping[str, Iterable[bytes]]) -> Wrapping:
    """Return the wrapper of each file, given its lines by its name; none if any event is flat."""
    found: dict[str, str] = {}
    for name, lines in files.items():
        with suppress(DamagedFile):  # the next pass reports it
            for number, line in enumerate(lines, 1):
                if "event" in _fields(line):
                    return Wrapping({}, place_text(name if len(files) > 1 else "", number))
                if name not in found and count_events(line) and (wrapper := _wrapper_of(line)):
                    found[name] = wrapper
    # A file without events may still have lines that look like votes.
    default = next(iter(found.values()), "")
    return Wrapping(dict.fromkeys(files, default) | found if found else {})


def unwrap(line: bytes, wrapper: str) -> Unwrapped:
    """Return the field `wrapper` of a line, with a refusal if the rest of the line matters too."""
    parent, _, key = wrapper.rpartition(".")
    try:
        record, refusal = _read_record(line)
        content = (record[parent] if parent else record).pop(key)
        text = content if type(content) is str else canonical_json(content)
        inner = text.encode(errors="surrogateescape") + b"\n"
        inside = [content]
        if parent == "record":  # loguru repeats its fields in these two
            inside += [record.pop("text", ""), record[parent].pop("template", "")]
        if count_events(line) > count_events(json.dumps(inside).encode()):
            refusal = _SECOND_EVENT.format(wrapper=quoted(wrapper))
        refusal = refusal or _ambiguity(record, _fields(inner), wrapper)
    except ValueError, LookupError, TypeError, AttributeError, RecursionError:  # no such record
        return Unwrapped()
    return Unwrapped(inner, refusal) if type(content) in WRAPPERS[wrapper] else Unwrapped()


def count_events(line: bytes) -> int:
    """Count the promises, votes and decisions at any depth of a line, misspelt ones too."""
    return sum(not is_own_event(name.decode()) for name in _EVENT_NAME.findall(line))


def _wrapper_of(line: bytes) -> str:
    """Return the first field from which the event of a line can be read, or ""."""
    for wrapper in WRAPPERS:
        inner, refusal = unwrap(line, wrapper)
        if not refusal and "event" in _fields(inner):
            return wrapper
    return ""


def _read_record(line: bytes) -> tuple[dict[str, Any], str]:
    """Return the logger's object, and a refusal if the line has more. Bad JSON is a ValueError."""
    text = line.decode(errors="surrogateescape").removeprefix("\N{BOM}").strip(" \t\r\n")
    opening = OBJECT_START.search(text)
    start = opening.start() if opening else 0
    record, end = DECODER.raw_decode(text, start)
    if start > 0:
        return record, _TEXT_AROUND.format(text=quoted(text[:start]), side="before")
    if end < len(text):
        return record, _TEXT_AROUND.format(text=quoted(text[end:]), side="after")
    return record, ""


def _ambiguity(record: dict[str, Any], event: dict[str, Any], wrapper: str) -> str:
    """Return why an event may be a message, or needs the rest of its `record`; otherwise ""."""
    if not event:  # other output, unless the record itself looks like a vote
        is_like_vote = "node" in record and ("ballot" in record or "value" in record)
        return _SECOND_EVENT.format(wrapper=quoted(wrapper)) if is_like_vote else ""
    if key := _key_outside(record, event):
        return _OUTSIDE.format(key=quoted(key), wrapper=quoted(wrapper))
    if "node" in record and str(record["node"]) != str(event.get("node")):
        return _MAY_BE_MESSAGE.format(key=f"another 'node' outside {wrapper!r}")
    if "node" in event and _is_known(event) and (keys := _MESSAGE_KEYS.intersection(event)):
        return _MAY_BE_MESSAGE.format(key=quoted(min(keys)))
    beside = json.dumps(record | {"span": None, "spans": None})  # a span may name any peer
    if address := _ADDRESS_KEY.search(beside):
        return _MAY_BE_MESSAGE.format(key=quoted(address[1]))
    return _SECOND_EVENT.format(wrapper=quoted(wrapper)) if '"event": ' in beside else ""


def _key_outside(record: dict[str, Any], event: dict[str, Any]) -> str:
    """Return the key of a node or instance that only the rest of the `record` has, or ""."""
    lacks_node = "node" not in event and _is_known(event) and _MESSAGE_KEYS.isdisjoint(event)
    if lacks_node and '"node": ' in json.dumps(record):
        return "node"
    lacks_instance = event.get("instance") is None and event.get("from_instance") is None
    if lacks_instance and (key := _INSTANCE_KEY.search(json.dumps(record))):
        return key[1]
    return ""


def _is_known(event: dict[str, Any]) -> bool:
    return str(event.get("event")).lower() in EVENTS


def _fields(line: bytes) -> dict[str, Any]:
    return main_object(embedded_objects(line))
