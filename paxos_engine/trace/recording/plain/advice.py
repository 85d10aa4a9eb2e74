"""Advice for a first attempt at a log: all that one of its lines lacks to be a plain one."""

import json
import re
from collections.abc import Iterable
from typing import Any, Final, NamedTuple

from paxos_engine.trace.recording.plain.embedded_json import embedded_objects
from paxos_engine.trace.recording.plain.lines import (
    ACCEPTED,
    EVENTS,
    EXAMPLES,
    FIELDS,
    PlainLocation,
    intended_event,
    main_object,
)
from paxos_engine.trace.wording import listed

MAX_LINES_SEARCHED: Final = 1_000
"""The advice is about one of this many lines at the start of a file."""

_TEXT_FIELD: Final = re.compile(r"""\b(\w+)["']?[:=] ?["']?(\w*)""")
"""A field in slog's text form, or in a printed dictionary."""


class _Attempt(NamedTuple):
    """A line with its fields. `event` is the one that any of them seems to name, or empty."""

    place: PlainLocation
    fields: dict[str, Any]
    event: str
    json_fault: str


def advise(lines: Iterable[tuple[PlainLocation, bytes]]) -> str:
    """Return the place and the faults of the line that is most like a vote, and a right line.

    Args:
        lines: at least one. None of them is a well-formed promise, vote or decision.
    """
    attempt = max((_attempt(place, line) for place, line in lines), key=_likeness)
    event = attempt.event or ACCEPTED
    missing = [f'"{key}"' for key in FIELDS[event] if key not in attempt.fields]
    if str(attempt.fields.get("event")).lower() not in EVENTS:
        missing.insert(0, f'"event": "{event}"')
    faults = [attempt.json_fault] if attempt.json_fault else []
    if missing and (attempt.fields or not faults):
        faults.append(f"it lacks {listed(missing)}")
    problem = ", and ".join(faults) or "it is malformed"
    return f"{attempt.place}: {problem}. A log for `check` has lines such as {EXAMPLES[event]}"


def _attempt(place: PlainLocation, line: bytes) -> _Attempt:
    raw = main_object(embedded_objects(line))
    fields = raw or dict(_TEXT_FIELD.findall(line.decode(errors="replace").lower()))
    names = (intended_event(content) for content in fields.values() if type(content) is str)
    event = next(filter(None, names), "")
    if not event and not line.startswith(b"{"):  # any other output
        return _Attempt(place, {}, "", _json_fault(line))
    return _Attempt(place, fields, event, "" if raw else _json_fault(line))


def _json_fault(line: bytes) -> str:
    try:
        json.loads(line)
    except json.JSONDecodeError as error:
        return f"not JSON (at character {error.pos + 1:,})"
    except ValueError, RecursionError:
        return "not JSON"
    return ""


def _likeness(attempt: _Attempt) -> tuple[bool, int, bool, int]:
    known_fields = len(attempt.fields.keys() & FIELDS[ACCEPTED])
    return bool(attempt.event), known_fields, attempt.event == ACCEPTED, len(attempt.fields)
