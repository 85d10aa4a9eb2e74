"""The lines of a plain log, which has no header and only three events.

```json
{"node": 0, "event": "promised", "instance": 0, "ballot": 7}
{"node": 0, "event": "accepted", "instance": 0, "ballot": 7, "value": "x"}
{"node": 2, "event": "decided", "instance": 0, "value": "x"}
```
"""

import difflib
import json
import math
import re
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from functools import lru_cache
from itertools import islice
from typing import Any, Final, NamedTuple

from paxos_engine.trace.recording.exact_json import canonical_json
from paxos_engine.trace.recording.files import DamagedFile
from paxos_engine.trace.recording.forms import MAX_NAME_LENGTH, Form, intended_name, quoted, synonym
from paxos_engine.trace.recording.json_codec import (
    EVENTS_BY_NAME,
    MESSAGES_BY_KIND,
    TraceFormatError,
)
from paxos_engine.trace.recording.line_decoder import place_text
from paxos_engine.trace.recording.plain.embedded_json import UNREADABLE, Embedded, embedded_objects

type BallotParts = tuple[int | float | str, ...]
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

MAX_PLAIN_LINE_BYTES: Final = 16 << 20
"""A decoded line takes many times its size. One of this length can still be checked in 1.5 GB."""

MAX_EVENTS_BEFORE_HEADER: Final = 1_000
"""A header among this many events makes a file one of the full form."""

FIELDS: Final = {
    PROMISED: ("node", "instance", "ballot"),
    ACCEPTED: ("node", "instance", "ballot", "value"),
    DECIDED: ("node", "instance", "value"),
}

_FORMS: Final = {
    "node": Form("a name or a number", '"n1"'),
    "instance": Form("an integer", "0"),
    "from_instance": Form("an integer", "0"),
    "ballot": Form("a number, a list, or text that begins with its round", '[3, "n1"]'),
    "value": Form("any JSON", '"x"'),
}

EXAMPLES: Final = {
    PROMISED: '{"node": 0, "event": "promised", "instance": 0, "ballot": 7}',
    ACCEPTED: '{"node": 0, "event": "accepted", "instance": 0, "ballot": 7, "value": "x"}',
    DECIDED: '{"node": 0, "event": "decided", "instance": 0, "value": "x"}',
}

LAYOUT_ADVICE: Final = f"each event should be one JSON object, such as {EXAMPLES[PROMISED]}"

_EVENT_NAMES: Final = tuple(EVENTS)
_USUAL_NAMES: Final = (*EVENTS, "promise", "accept", "decision", "commit", "committed")
_FAINT_SIMILARITY: Final = 0.75  # a wrong letter in "chosen" leaves 0.83
_FULL_FORM_NAMES: Final = (*EVENTS_BY_NAME, *MESSAGES_BY_KIND)

# These find a field even where it is no JSON, or is nested in the logger's own object.
_QUOTED_EVENT: Final = rb"""["']event\\?["']\s*:\s*\\?["'](%b)\b"""
KNOWN_EVENT: Final = re.compile(_QUOTED_EVENT % "|".join(EVENTS).encode(), re.IGNORECASE)
_HEADER: Final = re.compile(_QUOTED_EVENT % b"header", re.IGNORECASE)
_SEQ: Final = re.compile(rb"""["']seq\\?["']\s*:""", re.IGNORECASE)
_EVENT_KEY: Final = re.compile(rb""""event\\?"\s*:""", re.IGNORECASE)
_BARE_EVENT: Final = re.compile(
    rb"""\bevent\s*[:=]\s*["']?(%b)\b""" % "|".join(EVENTS).encode(), re.IGNORECASE
)
_BARE_CONTENT: Final = re.compile(rb"\b(ballot|value)\s*[:=]", re.IGNORECASE)

_LIKE_INSTANCE: Final = re.compile(r"slot|instance|index|(inst|idx)$")
_INTEGER: Final = re.compile(r"-?[0-9]{1,100}")
_TEXT_BALLOT: Final = re.compile(r"[\s(\[{<]*(-?[0-9]{1,100})((?:\W+\w+)*)\W*")
_MAX_BALLOT_LENGTH: Final = 1_000


class PlainLocation(NamedTuple):
    """Where a line stands. `file` is empty if there is only one; `position` counts through all."""

    file: str
    line: int
    position: int

    def __str__(self) -> str:
        return place_text(self.file, self.line)


class PlainLine(NamedTuple):
    """A promise, vote or decision.

    Attributes:
        event: `PROMISED`, `ACCEPTED` or `DECIDED`.
        instance: None if the line has none.
        ballot: empty for a decision.
        value: as JSON text, which is the same for equal values; empty for a promise.
        from_instance: where a promise without an instance begins; None if it covers all.
        raw: all fields as the line has them, with keys in lower case.
    """

    event: str
    raw: Mapping[str, Any]
    node: str
    instance: int | None
    ballot: BallotParts = ()
    value: str = ""
    from_instance: int | None = None

    @property
    def written_ballot(self) -> Any:
        """The ballot as the line has it."""
        return self.raw.get("ballot")

    @property
    def rival_from_instance(self) -> int | None:
        """A promise's `from_instance` that may be meant in place of its `instance`, if any."""
        first = self.raw.get("from_instance")
        if self.event != PROMISED or self.instance is None or type(first) is not int:
            return None
        return first if first > 0 and first >= self.instance else None  # 0 is an unset field


class OtherLine(NamedTuple):
    """A line with an unknown `event`, or with none.

    Attributes:
        lookalike: the promise, vote or decision that it would be, to judge by its fields alone.
        resembles: the known event of which `event` may be a misspelling.
    """

    event: str = ""
    lookalike: PlainLine | None = None
    resembles: str = ""


class WrappedEventError(TraceFormatError):
    """A promise, vote or decision is still inside another object. `Wrapping` knows why."""


class _NotJson(ValueError):
    """A value holds NaN or Infinity."""


def is_plain_log(lines: Iterable[bytes]) -> bool:
    """Return whether a file has no header, and an event that has a `ballot` or lacks a `seq`.

    A malformed event counts too, so that its author gets the advice for a plain log.
    """
    is_plain = False
    starts = (line[:MAX_PLAIN_LINE_BYTES] for line in islice(lines, MAX_LINES_BEFORE_EVENT))
    events = filter(_is_event, starts)
    with suppress(DamagedFile):
        for line in islice(events, MAX_EVENTS_BEFORE_HEADER):
            if _HEADER.search(line):
                return False
            raw = main_object(embedded_objects(line))
            wraps_ballot = bool(raw) and "event" not in raw and b'"ballot' in line.lower()
            is_plain |= not _SEQ.search(line) or "ballot" in raw or wraps_ballot
    return is_plain


def has_header_or_seq(line: bytes) -> bool:
    """Return whether a line is meant for the full form, however malformed it is."""
    return bool(_HEADER.search(line) or _SEQ.search(line))


def _is_event(line: bytes) -> bool:
    if _HEADER.search(line):
        return True
    try:
        read = read_plain_line(line)
    except TraceFormatError:
        return bool(KNOWN_EVENT.search(line)) or not embedded_objects(line).fault
    return bool(read.event) or (isinstance(read, OtherLine) and read.lookalike is not None)


def read_plain_line(line: bytes) -> PlainLine | OtherLine:
    """Decode a line, ignoring the fields and the text that a logger has added.

    Raises:
        TraceFormatError: it is a malformed promise, vote or decision. The text has all its faults.
    """
    found = embedded_objects(line)
    raw = main_object(found)
    name = raw.get("event")
    name = name if type(name) is str else ""
    event = EVENTS.get(name.lower())
    is_usual = event and len(found.objects) == 1 and not found.fault
    if not is_usual and (fault := _layout_fault(line, found, name)):
        raise TraceFormatError(f"{fault}: {LAYOUT_ADVICE}")
    if event is None:
        return _other_line(raw, name)
    if "node" not in raw and _is_addressed(raw):
        return OtherLine()
    read = _plain_line(event, raw)
    if found.encoding_fault and UNREADABLE in f"{read.node}{read.written_ballot}{read.value}":
        raise TraceFormatError(f"{found.encoding_fault}: write the log in UTF-8")
    return read


def unread_instances(line: PlainLine) -> dict[str, int]:
    """Return the fields that may be meant to limit a promise for all instances."""
    if line.event != PROMISED or line.instance is not None or line.from_instance is not None:
        return {}
    fields = {}
    for key in filter(_LIKE_INSTANCE.search, line.raw):
        with suppress(ValueError):
            fields[key] = _instance(line.raw[key])
    return {key: instance for key, instance in fields.items() if instance is not None}


def written_key(key: str, text: bytes) -> str:
    """Return a key in the letter case that it has in the `text` of its line."""
    written_keys = text.decode(errors="replace").split('"')
    return next((written for written in written_keys if written.lower() == key), key)


def is_integer(content: object) -> bool:
    """Return whether a field holds an integer, or the digits of one."""
    return type(content) is int or (type(content) is str and content.isdecimal())


def main_object(found: Embedded) -> dict[str, Any]:
    """Return the object with the event, or else the largest; empty if the line has none."""
    if len(found.objects) == 1:
        return found.objects[0]
    return max(found.objects, key=lambda raw: ("event" in raw, len(raw)), default={})


def _layout_fault(line: bytes, found: Embedded, name: str) -> str:
    """Return why a promise, vote or decision in a line cannot be read; empty if none is lost.

    Raises:
        WrappedEventError: it is inside another object.
    """
    # Programs also cut the long messages that they print after some words.
    if found.is_cut and (line.startswith(b"{") or _EVENT_KEY.search(line)):
        return found.fault
    if name and not found.fault and sum("event" in raw for raw in found.objects) == 1:
        return ""
    if not KNOWN_EVENT.search(line):
        is_bare = _BARE_EVENT.search(line) and _BARE_CONTENT.search(line)
        return "this is not JSON" if is_bare else ""
    if found.fault:
        return found.fault
    if name:
        return "the line has several events"
    if found.objects:
        raise WrappedEventError("the event is inside another object")
    return "this is not JSON" if b"{" in line else "the object is spread over several lines"


def _other_line(raw: dict[str, Any], name: str) -> OtherLine:
    """Return a line without a known event, and what it may have been meant as."""
    if "node" not in raw or not raw.keys() & {"instance", "ballot", "value"}:
        return OtherLine(name)
    meant = intended_event(name)
    if _is_addressed(raw):  # a message, unless it is a vote that names its leader
        may_count = bool(meant) and name.lower() not in MESSAGES_BY_KIND
        return OtherLine(name, _lookalike(raw) if may_count else None)
    if "event" in raw:
        full_name = intended_name(name, _FULL_FORM_NAMES)  # "acept" is closest to "accept"
        may_count = not full_name or bool(meant or intended_event(full_name))
    else:
        named = (EVENTS.get(content.lower()) for content in raw.values() if type(content) is str)
        may_count = _event_by_fields(raw) in named
    return OtherLine(name, _lookalike(raw) if may_count else None, meant)


def _is_addressed(raw: dict[str, Any]) -> bool:
    return "to" in raw or "from" in raw


def _lookalike(raw: dict[str, Any]) -> PlainLine | None:
    """Return what a line would be by its fields alone, if anything."""
    try:
        return _plain_line(_event_by_fields(raw), raw)
    except TraceFormatError:
        return None


def _event_by_fields(raw: dict[str, Any]) -> str:
    if "value" not in raw:
        return PROMISED
    return ACCEPTED if "ballot" in raw else DECIDED


def intended_event(name: str) -> str:
    """Return the event that `name` resembles, or ""."""
    word = name.rpartition(".")[2][:MAX_NAME_LENGTH]  # enums print as Event.Accept
    return EVENTS.get(intended_name(word, _EVENT_NAMES) or synonym(word), "")


@lru_cache(1_024)
def is_own_event(name: str) -> bool:
    """Return whether `name` is too far from every known event to be a misspelling of one."""
    if not name or intended_event(name) or any(known in name.lower() for known in EVENTS):
        return False
    word = name.rpartition(".")[2][:MAX_NAME_LENGTH].lower()
    return not difflib.get_close_matches(word, _USUAL_NAMES, 1, _FAINT_SIMILARITY)


def _plain_line(event: str, raw: dict[str, Any]) -> PlainLine:
    fields: dict[str, Any] = {"instance": None}
    faults = []
    keys: tuple[str, ...] = FIELDS[event]
    if event == PROMISED and "from_instance" in raw and raw.get("instance") is None:
        keys += ("from_instance",)
    for key in keys:
        try:
            fields[key] = _READERS[key](raw[key])
        except KeyError:
            if key != "instance":
                faults.append(f"{event} lacks {key!r}, which should be {_FORMS[key].of(key)}")
        except _NotJson:
            faults.append(f"{key!r} has NaN or Infinity, which JSON lacks: write it as text")
        except ValueError, RecursionError:
            faults.append(f"{key!r} is {_brief(raw[key])}, but should be {_FORMS[key].of(key)}")
    if faults:
        if "instance" not in raw and "from_instance" not in keys:
            faults.append("it has no 'instance', which it needs if it is about one of several")
        raise TraceFormatError(f"{'; '.join(faults)}. A whole line is {EXAMPLES[event]}")
    return PlainLine(event, raw, **fields)


def _brief(raw: Any) -> str:
    try:
        return "null" if raw is None else quoted(raw)
    except RecursionError:
        return "nested too deeply"


def _node(raw: Any) -> str:
    if raw is None:
        raise ValueError
    return raw if type(raw) is str else _value(raw)


def _instance(raw: Any) -> int | None:
    if raw is None or type(raw) is int:
        return raw
    text = canonical_json(raw) if isinstance(raw, float) else raw
    if type(text) is str and _INTEGER.fullmatch(text):
        return int(text)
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
    if type(raw) is int:
        return raw
    if isinstance(raw, float) and math.isfinite(raw):
        return float(raw)
    raise ValueError


def _value(raw: Any) -> str:
    if type(raw) is int:
        return str(raw)
    text = canonical_json(raw)
    if "NaN" in text or "Infinity" in text:
        try:
            json.dumps(raw, allow_nan=False)
        except ValueError:
            raise _NotJson from None
    return text


_READERS: Final[dict[str, Callable[[Any], Any]]] = {
    "node": _node,
    "instance": _instance,
    "from_instance": _instance,
    "ballot": _ballot,
    "value": _value,
}
