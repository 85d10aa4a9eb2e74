"""Durations in a scenario: `5`, `5s`, `0.5 seconds`, `200 ms`, `2 min`."""

import re
from typing import Final

_DURATION: Final = re.compile(
    r"(?P<amount>\d+(?:\.\d+)?|\.\d+)"
    r"(?:\s*(?:(?P<milli>ms|milliseconds?)|(?P<minutes>mins?|minutes?)|s|secs?|seconds?))?"
    r"(?:\s+|$)",
    re.IGNORECASE,
)


def split_duration(text: str) -> tuple[float | None, str]:
    """Return the duration at the start of `text` in seconds, or None, and the remaining text."""
    found = _DURATION.match(text)
    if found is None:
        return None, text
    seconds = float(found["amount"])
    if found["milli"]:
        seconds /= 1000
    elif found["minutes"]:
        seconds *= 60
    return seconds, text[found.end() :]
