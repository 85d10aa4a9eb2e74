"""Released violations. `text` is shown as it is; only narrow rows and the verdict need fields."""

import re
from typing import Final

from msgspec.structs import replace

from paxos_engine.roles.events import Violation
from paxos_engine.trace.value_text import QUOTED_VALUE

_ABBREVIATIONS: Final = (
    (r" in its promise of \d+\.L\d+| under \d+\.L\d+(?!:)| a proposal numbered| \(message .*", ""),
    (r"(?:complete|distinct) (?=promise|acceptor)", ""),
    (r"instance (?=\d)", "#"),
    (r", although(?: it\b)?", " but"),
    (r"another value (?=was|is)", "another "),
)


def translate(event: Violation) -> Violation:
    """Add the narrow form of the text as `value`, and the instance with which it begins."""
    pieces = QUOTED_VALUE.split(event.text)
    for pattern, replacement in _ABBREVIATIONS:
        pieces[::2] = [re.sub(pattern, replacement, words) for words in pieces[::2]]
    if event.kind or (narrow := "".join(pieces)) == event.text:
        return event
    instance = [("instance", digits) for digits in re.findall(r"^instance (\d+):", event.text)]
    return replace(event, kind="released text", fields=(("value", narrow), *instance))
