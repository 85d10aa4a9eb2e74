"""Exports the ladder as a Mermaid sequence diagram."""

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
"""Row kinds with several senders. Their combined label becomes a note, not an arrow label."""

ARROWS: Final = {"delivered": "->>", "refused": "->>", "lost": "-x"}
IN_FLIGHT: Final = "--)"


def diagram(header: Header, rungs: Sequence[Rung]) -> Iterator[str]:
    """Yield the lines of a diagram of these rows."""
    nodes = nodes_of(header, rungs)
    yield "sequenceDiagram"
    for name in nodes:
        alias = "" if _id(name) == name else f" as {_escaped(name)}"
        yield f"    participant {_id(name)}{alias}"
    omitted: set[str] = set()  # messages without an arrow, whose arrivals are left out too
    for rung in rungs:
        pieces = tell_rung(rung, len(header.acceptors))
        # Each arrow says for itself whether it is in flight.
        pieces = [it for it in pieces if not (it.tone == "why" and it.text.startswith("in flight"))]
        said = _escaped(_sentence(pieces))
        letters, kind = _telling(rung, header), _escaped(pieces[0].text)
        if rung.what == "arrival":
            yield from _arrivals([it for it in rung.letters if it.ident not in omitted], said)
            continue
        receivers = {letter.to for letter in letters}
        omitted.update(letter.ident for letter in rung.letters if letter.to not in receivers)
        if not letters:
            over = _id(rung.node) if rung.node in nodes else f"{_id(nodes[0])},{_id(nodes[-1])}"
            yield f"    Note over {over}: {said}"
        for position, letter in enumerate(letters):
            is_first = position == 0 and rung.what not in TOGETHER
            is_back = rung.what == "request" and letter.sender != rung.node
            label = "redirect" if is_back else kind
            label = said if is_first else label
            arrow = ARROWS.get(letter.fate_in_row(), IN_FLIGHT)
            if arrow == IN_FLIGHT:
                label += ", in flight"
            yield f"    {_id(letter.sender)}{arrow}{_id(letter.to)}: {label}"
        if letters and rung.what in TOGETHER:
            yield f"    Note over {_id(letters[0].to)}: {said}"


def _arrivals(letters: Sequence[Letter], text: str) -> Iterator[str]:
    """Yield a note at each receiver: an arrow would look as if the message were sent again."""
    for receiver in dict.fromkeys(letter.to for letter in letters):
        senders = ", ".join(dict.fromkeys(it.sender for it in letters if it.to == receiver))
        yield f"    Note over {_id(receiver)}: {text} by {_escaped(senders)}"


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
    """Join a row's label parts, with a comma before a reason in place of the console's gap."""
    said = ""
    for piece in pieces:
        is_reason = piece.tone in ("why", "wrong") and not said.endswith(",")
        said += ("," if said and is_reason else "") + (" " if said else "") + piece.text
    return said


def _telling(rung: Rung, header: Header) -> list[Letter]:
    """Return one message for each link, without the copies to other leaders: they hide the rest."""
    links = rung.links()
    if rung.kind in ("prepare", "accept"):
        return [letter for letter in links if letter.to not in header.leaders]
    if rung.kind in ("promise", "accepted", "nack") and rung.number is not None:
        return [letter for letter in links if letter.to == rung.number.leader] or links
    return links


def _escaped(text: str) -> str:
    return "".join(ENTITIES.get(sign, sign) for sign in visible(text))
