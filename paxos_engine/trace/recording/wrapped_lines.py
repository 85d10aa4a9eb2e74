"""Takes the events of a plain log out of the field in which a logger has wrapped them."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Any, Final, NamedTuple

from paxos_engine.trace.recording.embedded_json import embedded_objects
from paxos_engine.trace.recording.files import DamagedFile
from paxos_engine.trace.recording.plain_lines import KNOWN_EVENT, main_object


class Wrapper(NamedTuple):
    """The keys that lead to a logger's field, and the types in which it holds an event."""

    keys: tuple[str, ...]
    types: tuple[type, ...]


WRAPPERS: Final = (
    Wrapper(("fields",), (dict,)),  # Rust's tracing
    Wrapper(("fields", "message"), (str,)),
    Wrapper(("record", "extra"), (dict,)),  # loguru
    Wrapper(("record", "message"), (str,)),
    Wrapper(("message",), (dict, str)),  # winston, and JSON formatters
    Wrapper(("msg",), (str,)),
)
"""Any other field may hold a printed message, or a line that Docker or journald has cut."""

_ADDRESS_KEY: Final = re.compile(
    r"(from|to|src|source|dst|dest|destination|sender|receiver|recipient|peer)_?(id|node|addr)?",
    re.IGNORECASE,
)
_INSTANCE_KEY: Final = re.compile(rb'"(?:from_)?instance\\?"\s*:(?!\s*null)', re.IGNORECASE)


def find_wrappers(files: Mapping[str, Iterable[bytes]]) -> dict[str, Wrapper]:
    """Return the wrapper of each file by its name; nothing if the log has an unwrapped event."""
    found: dict[str, Wrapper] = {}
    for name, lines in files.items():
        with suppress(DamagedFile):  # the next pass reports it
            for line in lines:
                if "event" in _fields(line):
                    return {}
                if name not in found and (wrapper := _wrapper_of(line)):
                    found[name] = wrapper
    # A file without a known event may still have a misspelt one.
    default = next(iter(found.values()), None)
    return dict.fromkeys(files, default) | found if default else {}


def unwrap(line: bytes, wrapper: Wrapper) -> bytes:
    """Return the wrapper's field as a line. In doubt, return `line`, whose events are refused."""
    with suppress(ValueError, RecursionError):
        record = json.loads(line.decode(errors="surrogateescape"))
        content = _content(record, wrapper)
        text = content if type(content) is str else json.dumps(content, ensure_ascii=False)
        if "{" not in text:
            return line
        inner = text.encode(errors="surrogateescape") + b"\n"
        inside = [content]
        if "record" in wrapper.keys:  # loguru repeats its fields in these two
            inside += [record.get("text"), record["record"].get("template")]
        if not _loses_anything(line, json.dumps(inside).encode(), inner):
            return inner
    return line


def _wrapper_of(line: bytes) -> Wrapper | None:
    if not KNOWN_EVENT.search(line):
        return None
    return next((it for it in WRAPPERS if "event" in _fields(unwrap(line, it))), None)


def _content(record: Any, wrapper: Wrapper) -> Any:
    """Return a record's field; None if it is missing, or stands beside a sender or receiver."""
    for key in wrapper.keys:
        if type(record) is not dict or _has_address(record):
            return None
        if key != "extra" and _has_address(record.get("extra")):
            return None
        record = record.get(key)
    return record if type(record) in wrapper.types else None


def _has_address(fields: Any) -> bool:
    """Return whether an object names a peer. Loggers also call a place in the code `source`."""
    keys = filter(_ADDRESS_KEY.fullmatch, fields) if type(fields) is dict else ()
    return any(type(fields[key]) is not dict or "file" not in fields[key] for key in keys)


def _loses_anything(line: bytes, inside: bytes, inner: bytes) -> bool:
    """Return whether `line` has, apart from `inside`, an event or the instance of `inner`."""
    if len(KNOWN_EVENT.findall(line)) > len(KNOWN_EVENT.findall(inside)):
        return True
    if len(_INSTANCE_KEY.findall(line)) <= len(_INSTANCE_KEY.findall(inside)):
        return False
    fields = _fields(inner)
    has_instance = any(fields.get(key) is not None for key in ("instance", "from_instance"))
    return bool(fields) and not has_instance


def _fields(line: bytes) -> dict[str, Any]:
    return main_object(embedded_objects(line))
