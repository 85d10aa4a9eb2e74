"""The ladder as a Mermaid sequence diagram, which many pages and trackers draw."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from typing import Final

from paxos_engine import Header, Letter, Piece, Rung, tell_rung
from paxos_tui.picture.plain import nodes_of
from paxos_tui.telling.text import visible

ENTITIES: Final = {
    "<": "#lt;",
    ">": "#gt;",
    "&": "#amp;",
    **{character: f"#{ord(character)};" for character in "#;%$:\\`\ufb02¶"},
}
"""Escapes for Mermaid's syntax. The last two characters are its internal marks for an entity."""

MAX_CHARACTERS: Final = 50_000
"""Mermaid's default `maxTextSize`: it refuses to draw a longer diagram."""

TOGETHER: Final = frozenset({"promise", "accepted", "nack", "compacted", "pre-vote-reply"})
"""Rows of many senders: what they say together, no arrow says alone."""

ARROWS: Final = {"delivered": "->>", "refused": "->>", "lost": "-x"}


def diagram(header: Header, rungs: Sequence[Rung]) -> Iterator[str]:
    """Yield the lines of a diagram of these rows."""
    nodes = nodes_of(header, rungs)
    yield "sequenceDiagram"
    for name in nodes:
        alias = "" if _id(name) == name else f" as {_escaped(name)}"
        yield f"    participant {_id(name)}{alias}"
    for rung in rungs:
        pieces = tell_rung(rung, len(header.acceptors))
        said = _escaped(_sentence(pieces))
        letters, kind = _telling(rung, header), _escaped(pieces[0].text)
        if not letters:
            over = _id(rung.node) if rung.node in nodes else f"{_id(nodes[0])},{_id(nodes[-1])}"
            yield f"    Note over {over}: {said}"
        for position, letter in enumerate(letters):
            is_first = position == 0 and rung.what not in TOGETHER
            is_back = rung.what == "request" and letter.sender != rung.node
            label = "redirect" if is_back else kind
            arrow = ARROWS.get(letter.fate, "--)")
            yield f"    {_id(letter.sender)}{arrow}{_id(letter.to)}: {said if is_first else label}"
        if letters and rung.what in TOGETHER:
            yield f"    Note over {_id(letters[0].to)}: {said}"


def length_warning(text: str) -> str:
    """Return why Mermaid will refuse this diagram, or an empty string if it is short enough."""
    length = len(text.encode("utf-16-le")) // 2  # as JavaScript counts
    if length <= MAX_CHARACTERS:
        return ""
    return f"the diagram has {length:,} characters, but Mermaid draws at most {MAX_CHARACTERS:,}"


def _id(node: str) -> str:
    """Return a node's identifier. Other programs may record names that are Mermaid syntax."""
    if re.fullmatch(r"[ACL][0-9]+", node):
        return node
    return f"node_{node.encode(errors='backslashreplace').hex()}"


def _sentence(pieces: Sequence[Piece]) -> str:
    """Return what a row says, with a comma before a reason: here no gap sets it off."""
    said = ""
    for piece in pieces:
        is_reason = piece.tone in ("why", "wrong") and not said.endswith(",")
        said += ("," if said and is_reason else "") + (" " if said else "") + piece.text
    return said


def _telling(rung: Rung, header: Header) -> list[Letter]:
    """Return one message for each link that matters, one that arrived if there is one."""
    links: dict[tuple[str, str], Letter] = {}
    for letter in _of_interest(rung, header):
        known = links.get((letter.sender, letter.to))
        if known is None or known.fate != "delivered":
            links[letter.sender, letter.to] = letter
    return [*links.values()]


def _of_interest(rung: Rung, header: Header) -> list[Letter]:
    """Leave out the copies that other leaders get: they would hide the rest."""
    leaders = {*header.leaders}
    if rung.what in ("prepare", "accept"):
        return [letter for letter in rung.letters if letter.to not in leaders]
    if rung.what in ("promise", "accepted", "nack") and rung.number is not None:
        asked = rung.number.leader
        return [letter for letter in rung.letters if letter.to == asked] or rung.letters
    return rung.letters


def _escaped(text: str) -> str:
    return "".join(ENTITIES.get(sign, sign) for sign in visible(text))
