"""Translates single lines from the habits of ordinary JSON loggers into the trace format."""

import re
from contextlib import suppress
from datetime import UTC, datetime
from typing import Any, Final

from paxos_engine.trace.recording.exact_json import canonical_json
from paxos_engine.trace.recording.forms import other_spelling

_SEVERITIES: Final = frozenset({
    "silly", "trace", "verbose", "finest", "finer", "fine", "debug", "config", "log", "info",
    "information", "notice", "success", "warn", "warning", "error", "severe", "critical", "fatal",
})  # fmt: skip

_TIME_KEYS: Final = ("t", "time", "timestamp", "ts", "@timestamp", "@t", "asctime")

_MAX_UNIX_SECONDS: Final = 1e11
"""The year 5138. A larger time is in milliseconds, microseconds or nanoseconds."""

_DECISION_EVENTS: Final = ("decided", "chosen")

DEFAULTS: Final[dict[str, dict[str, Any]]] = {
    "header": {"node": "cluster", "seed": 0, "faults": {}},
    "prepared": {"reason": ""},
    "promised": {"compacted": 0},
    "proposed": {"promises": []},
    "synced": {"records": 1, "bytes": 0},
    "applied": {"state": ""},
    "answered": {"seconds": 0},
}
"""By event, the fields that most programs have nothing to put into, and may leave out."""

MESSAGE_DEFAULTS: Final[dict[str, dict[str, Any]]] = {
    "promise": {"covers_to": None, "final": True, "compacted": 0},
    "accept": {"chosen_up_to": 0},
}
"""The same by kind of message. A `cursor` may be left out too, and is then `first`."""

_ENTRY_KEY: Final = re.compile(rb"""["'](event|seq)\\?["']\s*:""", re.IGNORECASE)


def is_other_output(line: bytes, parsed: object) -> bool:
    """Return whether a line is no entry at all, as opposed to a malformed or truncated one.

    Args:
        line: the line, with its line end.
        parsed: its JSON value, or None if it is not JSON.
    """
    keys = {key.lower() for key in _ENTRY_KEY.findall(line)}
    if keys == {b"event", b"seq"}:  # perhaps after a prefix, or inside the logger's own object
        return False
    if isinstance(parsed, dict):
        return not (other_spelling("event", parsed) or other_spelling("seq", parsed))
    if line.startswith(b'{"') or line == b"{":
        return not keys and line.endswith(b"\n")
    return True


def is_decision(raw: dict[str, Any]) -> bool:
    """Return whether a line claims that an instance has a value, without being a `learned`."""
    return raw.get("event") in _DECISION_EVENTS and "instance" in raw and "value" in raw


def normalised(raw: dict[str, Any]) -> dict[str, Any]:
    """Return a line as `from_json` expects it. What is malformed stays, for that to report."""
    line = {key: _with_text_commands(content) for key, content in raw.items()}
    for key, default in _defaults(raw).items():
        if key not in raw and not other_spelling(key, raw):  # a misspelt field is reported
            line[key] = default
    if time_key := next((key for key in _TIME_KEYS if key in raw), ""):
        line["t"] = _parse_time(raw[time_key])
    if raw.get("event") == "header":
        _remove_severity(line)
    elif is_decision(raw):
        line["event"] = "learned"
        line["source"] = "votes" if raw.get("voters") else "decision"
        line.setdefault("number", [0, "L0"])
    for key in ("result", "state"):
        if line.get(key) is not None:
            line[key] = _as_text(line[key])
    return line


def in_seconds(t: float) -> float:
    """Convert a Unix time of any usual unit to seconds; return other times unchanged."""
    for units_per_second in (1, 10**3, 10**6, 10**9):
        if t < _MAX_UNIX_SECONDS * units_per_second:
            return t / units_per_second
    return t


def _defaults(raw: dict[str, Any]) -> dict[str, Any]:
    match raw:
        case {"event": "sent", "kind": "prepare" | "promise" as kind}:
            return MESSAGE_DEFAULTS.get(kind, {}) | {"cursor": _first_instance(raw)}
        case {"event": "sent", "kind": str(kind)}:
            return MESSAGE_DEFAULTS.get(kind, {})
        case {"event": str(event)} if "ports" not in raw:  # our own headers are complete
            return DEFAULTS.get(event, {})
    return {}


def _first_instance(raw: dict[str, Any]) -> int:
    """Return the `first` of a message; 1 if it is malformed, so that only it is reported."""
    first = raw.get("first")
    return first if type(first) is int else 1


def _parse_time(raw: Any) -> Any:
    if type(raw) is int and 0 < raw < 2**64:  # nanoseconds are too large for `from_json`
        return in_seconds(raw)
    if isinstance(raw, float) and abs(raw) >= 2**64:
        return repr(raw)  # to be refused: differences of such times may overflow
    if type(raw) is str:
        with suppress(ValueError):
            moment = datetime.fromisoformat(raw)
            return moment.replace(tzinfo=moment.tzinfo or UTC).timestamp()
    return raw


def _remove_severity(header: dict[str, Any]) -> None:
    """Remove the logger's `level`, and put `trace_level` in its place if there is one."""
    for key in ("level", "Level"):
        level = header.get(key)
        if type(level) is int or str(level).lower() in _SEVERITIES:
            del header[key]
    if "trace_level" in header:
        header["level"] = header["trace_level"]


def _with_text_commands(raw: Any) -> Any:
    """Return a field in which the `value` of every command is text."""
    if type(raw) is list:
        return list(map(_with_text_commands, raw))
    if type(raw) is not dict or "value" not in raw:
        return raw
    convert = _as_text if "client" in raw else _with_text_commands  # a command, or a reported vote
    return raw | {"value": convert(raw["value"])}


def _as_text(raw: Any) -> Any:
    """Return the same text for equal JSON values. Text and encoded bytes stay as they are."""
    if type(raw) is str or (type(raw) is dict and "base64" in raw):
        return raw
    return canonical_json(raw)
