"""Finds the JSON objects in a line, amid the text that a logger writes before and after them."""

import json
import re
from typing import Any, Final, NamedTuple

import msgspec

from paxos_engine.trace.recording.exact_json import WrittenFloat

UNREADABLE: Final = "\N{REPLACEMENT CHARACTER}"
"""What stands in an object for a byte that is not UTF-8."""

OBJECT_START: Final = re.compile(r'\{\s*"')
DECODER: Final = json.JSONDecoder(parse_float=WrittenFloat)
_decode_usual: Final = msgspec.json.Decoder(float_hook=WrittenFloat).decode


class Embedded(NamedTuple):
    """What a line holds.

    Attributes:
        objects: the outermost objects, up to the first broken one. Their keys are in lower case.
        fault: why an object is broken; empty if none is.
        is_cut: whether the broken object is never closed.
        encoding_fault: the first byte that is not UTF-8, in words; empty if there is none.
    """

    objects: list[dict[str, Any]]
    fault: str = ""
    is_cut: bool = False
    encoding_fault: str = ""


def embedded_objects(line: bytes) -> Embedded:
    """Return the objects in a line. They may hold NaN and Infinity, as some loggers write them."""
    start = line.find(b"{")
    if start < 0:
        return Embedded([])
    try:  # the usual line is much faster this way
        return Embedded([_with_lower_keys(_decode_usual(line[start:]))])
    except ValueError, RecursionError:
        pass
    try:
        return _scan(line.decode())
    except UnicodeDecodeError as error:
        fault = f"the byte 0x{line[error.start]:02X} is not UTF-8 (is the file in Latin-1?)"
        return _scan(line.decode(errors="replace"))._replace(encoding_fault=fault)


def _scan(text: str) -> Embedded:
    text = text.rstrip()
    objects: list[dict[str, Any]] = []
    end = 0
    while start := OBJECT_START.search(text, end):
        try:
            raw, end = DECODER.raw_decode(text, start.start())
        except json.JSONDecodeError as error:
            if error.msg.startswith("Unterminated") or "}" not in text[error.pos :]:
                return Embedded(objects, "the object is not closed", is_cut=True)
            return Embedded(objects, f"this is not JSON at character {error.pos + 1:,}")
        except RecursionError:
            return Embedded(objects, "the object is nested too deeply")
        except ValueError:
            return Embedded(objects, "a number has too many digits")
        objects.append(_with_lower_keys(raw))
    return Embedded(objects)


def _with_lower_keys(raw: dict[str, Any]) -> dict[str, Any]:
    """Put the keys in lower case, because Go writes "Event". An exact "event" wins over that."""
    if "".join(raw).islower():
        return raw
    return {key.lower(): raw.get(key.lower(), content) for key, content in raw.items()}
