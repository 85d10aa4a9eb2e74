"""Recognises values that a logger has written as an object's address, without its fields."""

import re
from collections.abc import Iterable
from typing import Final

from paxos_engine.trace.recording.plain.lines import PlainLine

_ADDRESS: Final = re.compile(
    r"(?P<python> at 0x)[0-9a-fA-F]+(?=>)"  # <__main__.Command object at 0x7f3a5c1d2e50>
    r"|(?P<ruby>#<[\w:]+:0x)[0-9a-f]+"  # #<Command:0x000055d0c8a3b2f8>
    r"|(?P<java>\.[A-Z][\w$]*;?@|\[[BCI]@)[0-9a-f]{5,8}(?![\w.])"  # kv.Put@1b6d3586, [B@1b6d3586
)


def has_address(value: str) -> bool:
    """Return whether the text of a value holds the address of an object."""
    may_have_one = "0x" in value or "@" in value  # much faster than the search
    return may_have_one and bool(_ADDRESS.search(value))


def without_addresses(value: str) -> str:
    """Return the text that a value has in common with its copies."""
    return _ADDRESS.sub(r"\g<python>\g<ruby>\g<java>", value)


def shares_objects(lines: Iterable[PlainLine]) -> bool:
    """Return whether nodes log one address for one value, as they can within one process.

    One match is not enough, because forked processes may put their copies at the same address.
    """
    first_in_ballot: dict[int, str] = {}
    first_with_address: dict[int, str] = {}
    matches = 0
    mismatches = 0
    for line in lines:
        if not has_address(line.value):
            continue
        ballot = hash((line.instance, line.ballot))  # an instance's decisions count as one too
        first_node = first_in_ballot.setdefault(ballot, line.node)
        if first_with_address.setdefault(hash((ballot, line.value)), line.node) != line.node:
            matches += 1
        elif first_node != line.node:
            mismatches += 1
    return matches > 0 and matches >= mismatches
