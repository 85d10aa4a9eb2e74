"""Takes the events of a plain log out of the field in which a logger has wrapped them."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Any, Final

from paxos_engine.trace.recording.embedded_json import embedded_objects
from paxos_engine.trace.recording.files import DamagedFile
from paxos_engine.trace.recording.plain_lines import EVENTS, is_own_event, main_object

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
_INSTANCE_KEY: Final = re.compile(r'(?i)"(from_)?instance\\?":(?! ?null)')
_MESSAGE_KEYS: Final = frozenset({"from", "to", "src", "dst", "dest", "sender", "receiver"})
_ADDRESS_KEY: Final = re.compile(
    r'"(?i:from|to|src|source|dst|dest|destination|sender|receiver|recipient|peer|remote)'
    r'([A-Z_.-]\w*)?": (?!\{"(file|function)")'  # a logger's `source` may be a place in the code
)


def find_wrappers(files: Mapping[str, Iterable[bytes]]) -> dict[str, str]:
    """Return the wrapper of each file by its name; nothing if the log has an unwrapped event."""
    found: dict[str, str] = {}
    for name, lines in files.items():
        with suppress(DamagedFile):  # the next pass reports it
            for line in lines:
                if "event" in _fields(line):
                    return {}
                fitting = (it for it in WRAPPERS if "event" in _fields(unwrap(line, it)))
                if name not in found and count_events(line) and (wrapper := next(fitting, "")):
                    found[name] = wrapper
    # A file without events may still have lines that look like votes.
    default = next(iter(found.values()), "")
    return dict.fromkeys(files, default) | found if found else {}


def unwrap(line: bytes, wrapper: str) -> bytes:
    """Return the field `wrapper` as a line; empty if there is none, or the rest matters too."""
    parent, _, key = wrapper.rpartition(".")
    try:
        record = json.loads(line.decode(errors="surrogateescape"))
        content = (record[parent] if parent else record).pop(key)
        text = content if type(content) is str else json.dumps(content, ensure_ascii=False)
        inner = text.encode(errors="surrogateescape") + b"\n"
        inside = [content]
        if parent == "record":  # loguru repeats its fields in these two
            inside += [record.pop("text", ""), record[parent].pop("template", "")]
        has_all_events = count_events(line) <= count_events(json.dumps(inside).encode())
        is_whole = has_all_events and not _is_ambiguous(record, _fields(inner))
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError):  # no such record
        return b""
    return inner if is_whole and type(content) in WRAPPERS[wrapper] else b""


def count_events(line: bytes) -> int:
    """Count the promises, votes and decisions at any depth of a line, misspelt ones too."""
    return sum(not is_own_event(name.decode()) for name in _EVENT_NAME.findall(line))


def _is_ambiguous(record: dict[str, Any], event: dict[str, Any]) -> bool:
    """Return whether an event may be a message, or has its instance in the rest of its record."""
    if not event:  # other output, unless the record itself looks like a vote
        return "node" in record and ("ballot" in record or "value" in record)
    if "node" in record and str(record["node"]) != str(event.get("node")):
        return True
    if "node" in event and str(event.get("event")).lower() in EVENTS and _MESSAGE_KEYS & {*event}:
        return True
    lacks_instance = event.get("instance") is None and event.get("from_instance") is None
    if lacks_instance and _INSTANCE_KEY.search(json.dumps(record)):
        return True
    beside = json.dumps(record | {"span": None, "spans": None})  # a span may name any peer
    return '"event": ' in beside or bool(_ADDRESS_KEY.search(beside))


def _fields(line: bytes) -> dict[str, Any]:
    return main_object(embedded_objects(line))
