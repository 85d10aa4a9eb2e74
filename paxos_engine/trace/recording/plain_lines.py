"""The lines of a plain log, which has no header and only three events.

```json
{"node": 0, "event": "promised", "instance": 0, "ballot": 7}
{"node": 0, "event": "accepted", "instance": 0, "ballot": 7, "value": "x"}
{"node": 2, "event": "decided", "instance": 0, "value": "x"}
```
"""

from __future__ import annotations

import json
import math
import re
from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import lru_cache
from itertools import islice
from typing import Any, Final, NamedTuple, TypeAlias

import msgspec

from paxos_engine.trace.recording.files import DamagedFile
from paxos_engine.trace.recording.forms import Form, quoted
from paxos_engine.trace.recording.json_codec import TraceFormatError, parse_json
from paxos_engine.trace.recording.loggers import canonical_json

BallotParts: TypeAlias = tuple[int | float | str, ...]
"""A ballot as its numbers and names, which are compared from left to right."""

PROMISED: Final = "promised"
ACCEPTED: Final = "accepted"
DECIDED: Final = "decided"

EVENTS: Final = {
    PROMISED: PROMISED,
    ACCEPTED: ACCEPTED,
    DECIDED: DECIDED,
    "chosen": DECIDED,
    "learned": DECIDED,
}
"""What each known name of an event counts as."""

NO_OP: Final = "null"
"""The text of the value that counts as the no-op."""

MAX_LINES_BEFORE_EVENT: Final = 100_000
"""A file with more lines of other output at its start is not recognised as a plain log."""

MAX_EVENTS_BEFORE_HEADER: Final = 1_000
"""A header among this many events makes a file one of the full form."""

_FIELDS: Final = {
    PROMISED: ("node", "instance", "ballot"),
    ACCEPTED: ("node", "instance", "ballot", "value"),
    DECIDED: ("node", "instance", "value"),
}

_FORMS: Final = {
    "node": Form("a name or a number", '"n1"'),
    "instance": Form("an integer", "0"),
    "ballot": Form("a number, a list, or text that begins with its round", '[3, "n1"]'),
    "value": Form("any JSON", '"x"'),
}

_KNOWN_EVENT: Final = re.compile(
    rb"""["']event\\?["']\s*:\s*\\?["'](%b)\b""" % "|".join(EVENTS).encode(), re.IGNORECASE
)
_INTEGER: Final = re.compile(r"-?[0-9]{1,100}")
_TEXT_BALLOT: Final = re.compile(r"[\s(\[{<]*(-?[0-9]{1,100})((?:\W+\w+)*)\W*")
_MAX_BALLOT_LENGTH: Final = 1_000


class PlainLine(NamedTuple):
    """A promise, vote or decision.

    Attributes:
        event: `PROMISED`, `ACCEPTED` or `DECIDED`.
        instance: None if the line has none.
        ballot: empty for a decision.
        value: as JSON text, which is the same for equal values; empty for a promise.
        written_ballot: the ballot as the line has it.
    """

    event: str
    node: str
    instance: int | None
    ballot: BallotParts = ()
    value: str = ""
    written_ballot: Any = None


class OtherLine(NamedTuple):
    """A line with an unknown `event`, or with none."""

    event: str = ""


def is_plain_log(lines: Iterable[bytes]) -> bool:
    """Return whether a file has no header, and an event that has a `ballot` or lacks a `seq`."""
    is_plain = False
    objects = map(_object_in, islice(lines, MAX_LINES_BEFORE_EVENT))
    events = (raw for raw in objects if "event" in raw)
    with suppress(DamagedFile):
        for raw in islice(events, MAX_EVENTS_BEFORE_HEADER):
            if str(raw["event"]).lower() == "header":
                return False
            is_plain |= "ballot" in raw or "seq" not in raw
    return is_plain


def read_plain_line(line: bytes) -> PlainLine | OtherLine:
    """Decode a line, ignoring the fields that a logger has added.

    Raises:
        TraceFormatError: it is a malformed promise, vote or decision. The text has all its faults.
    """
    raw = _object_in(line)
    name = raw.get("event")
    if type(name) is not str:
        if _KNOWN_EVENT.search(line) or (not raw and line.startswith(b'{"') and _is_torn(line)):
            example = '{"node": 0, "event": "promised", "instance": 0, "ballot": 7}'
            raise TraceFormatError(f"each event should be one JSON object, such as {example}")
        return OtherLine()
    event = EVENTS.get(name.lower())
    if event is None:
        return OtherLine(name)
    fields: dict[str, Any] = {"instance": None}
    faults = []
    for key in _FIELDS[event]:
        try:
            fields[key] = _READERS[key](raw[key])
        except KeyError:
            if key != "instance":
                faults.append(f"{name} lacks {key!r}, which should be {_FORMS[key].of(key)}")
        except (ValueError, RecursionError):
            faults.append(f"{key!r} is {_brief(raw[key])}, but should be {_FORMS[key].of(key)}")
    if faults:
        raise TraceFormatError("; ".join(faults))
    return PlainLine(event, written_ballot=raw.get("ballot"), **fields)


def _brief(raw: Any) -> str:
    try:
        return "null" if raw is None else quoted(raw)
    except RecursionError:
        return "nested too deeply"


def _is_torn(line: bytes) -> bool:
    return not line.rstrip().endswith(b"}")


def _object_in(line: bytes) -> dict[str, Any]:
    """Return the JSON object in a line, also after a logger's prefix; empty if there is none."""
    start = line.find(b"{")
    if start < 0:
        return {}
    try:
        raw: dict[str, Any] = msgspec.json.decode(line[start:])
    except (ValueError, RecursionError):
        try:  # the standard library also reads huge numbers and halves of surrogate pairs
            raw = parse_json(line[start:])
        except TraceFormatError:
            return {}
    if "event" in raw and "node" in raw:
        return raw
    return {key.lower(): content for key, content in raw.items()}  # Go writes "Event"


def _node(raw: Any) -> str:
    if raw is None:
        raise ValueError
    return raw if type(raw) is str else _value(raw)


def _instance(raw: Any) -> int | None:
    if raw is None or type(raw) is int:
        return raw
    is_whole = type(raw) is float and raw.is_integer()
    if is_whole or (type(raw) is str and _INTEGER.fullmatch(raw)):
        return int(raw)
    raise ValueError


def _ballot(raw: Any) -> BallotParts:
    if type(raw) is str and len(raw) <= _MAX_BALLOT_LENGTH:
        return _text_ballot(raw)
    if type(raw) is not list:
        return (_number(raw),)
    if not raw:
        raise ValueError
    return tuple(_part(part) if type(part) is str else _number(part) for part in raw)


@lru_cache(1_024)
def _text_ballot(text: str) -> BallotParts:
    """Read "3.2", "(3, 2)" or "3:n1" part by part, so that "3.10" is above "3.2"."""
    match = _TEXT_BALLOT.fullmatch(text.replace("_", " "))
    if match is None:
        raise ValueError
    return (int(match[1]), *map(_part, re.findall(r"(?:(?<=[,.: ])-)?\w+", match[2])))


def _part(text: str) -> int | str:
    return int(text) if _INTEGER.fullmatch(text) else text


def _number(raw: Any) -> int | float:
    if type(raw) is int or (type(raw) is float and math.isfinite(raw)):
        return raw
    raise ValueError


def _value(raw: Any) -> str:
    if type(raw) is int:
        return str(raw)
    return json.dumps(raw, ensure_ascii=False) if type(raw) is str else canonical_json(raw)


_READERS: Final[dict[str, Callable[[Any], Any]]] = {
    "node": _node,
    "instance": _instance,
    "ballot": _ballot,
    "value": _value,
}
