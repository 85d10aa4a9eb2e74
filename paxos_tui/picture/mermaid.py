"""Exports the ladder as a Mermaid sequence diagram."""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from paxos_engine import Header
from paxos_engine.ladder.label_parts import InFlightPart, LabelPart, punctuated, shown_messages
from paxos_engine.ladder.labels import row_label
from paxos_engine.ladder.rounds import RESPONSE_KINDS
from paxos_engine.ladder.rows import NOW, Row, RowMessage
from paxos_engine.progress import Progress, ignore_progress, reporting
from paxos_tui.picture.notes import NO_NOTES, OPENING, Notes
from paxos_tui.picture.plain import nodes_of
from paxos_tui.prose import wrap_prose
from paxos_tui.text import visible

ENTITIES: Final = {
    "<": "#lt;",
    ">": "#gt;",
    "&": "#amp;",
    **{character: f"#{ord(character)};" for character in "#;%$:\\`\ufb02¶"},
}
"""Escapes for Mermaid's syntax. The last two characters are its internal marks for an entity."""

MAX_CHARACTERS: Final = 50_000
"""Mermaid's default `maxTextSize`: it refuses to draw a longer diagram."""

ARROWS: Final = {"delivered": "->>", "refused": "->>", "lost": "-x"}
IN_FLIGHT: Final = "--)"

NOTE_WIDTH: Final = 80
"""Characters per line of narration: Mermaid does not wrap notes."""


def diagram(
    header: Header,
    rows: Sequence[Row],
    notes: Notes = NO_NOTES,
    progress: Progress = ignore_progress,
) -> Iterator[str]:
    """Yield the lines of a diagram of these rows, with their narration."""
    nodes = nodes_of(header, rows)
    yield "sequenceDiagram"
    for name in nodes:
        alias = "" if _id(name) == name else f" as {_escaped(name)}"
        yield f"    participant {_id(name)}{alias}"
    omitted: set[str] = set()  # messages without an arrow, whose arrivals are left out too
    previous = OPENING
    for row in reporting(rows, len(rows), progress):
        yield from _narration(notes.get(previous, ()), nodes)
        previous = row.seq
        pieces = row_label(row, len(header.acceptors))
        # Each arrow says for itself whether it is in flight; a note on replies names their senders.
        pieces = [it for it in pieces if not isinstance(it, InFlightPart)]
        text = _escaped(_sentence(pieces))
        messages = _one_per_link(row, header)
        # The first words of a pre-vote reply say nothing without the rest of its label.
        kind = "pre-vote reply" if row.what == "pre-vote-reply" else _escaped(pieces[0].text)
        if row.what == "arrival":
            yield from _arrivals([it for it in row.messages if it.ident not in omitted], text)
            continue
        receivers = {message.to for message in messages}
        omitted.update(message.ident for message in row.messages if message.to not in receivers)
        if not messages:
            over = _id(row.node) if row.node in nodes else f"{_id(nodes[0])},{_id(nodes[-1])}"
            yield f"    Note over {over}: {text}"
        for position, message in enumerate(messages):
            is_first = position == 0 and row.what not in RESPONSE_KINDS
            is_back = row.what == "request" and message.sender != row.node
            label = "redirect" if is_back else kind
            label = text if is_first else label
            arrow = ARROWS.get(message.fate_in_row(), IN_FLIGHT)
            if arrow == IN_FLIGHT:
                label += ", arrives later" if message.arrives_later() else ", in flight"
            yield f"    {_id(message.sender)}{arrow}{_id(message.to)}: {label}"
        if messages and row.what in RESPONSE_KINDS:  # the label is about several arrows
            yield f"    Note over {_id(messages[0].to)}: {text}"
    yield from _narration(notes.get(previous, ()), nodes)


def _narration(notes: Sequence[str], nodes: Sequence[str]) -> Iterator[str]:
    for note in notes:
        text = "<br/>".join(map(_with_entities, wrap_prose(note, NOTE_WIDTH)))
        yield f"    Note over {_id(nodes[0])},{_id(nodes[-1])}: {text}"


def _arrivals(messages: Sequence[RowMessage], text: str) -> Iterator[str]:
    """Yield a note at each receiver: an arrow would look as if the message were sent again."""
    for receiver in dict.fromkeys(message.to for message in messages):
        senders = ", ".join(dict.fromkeys(it.sender for it in messages if it.to == receiver))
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


def _sentence(pieces: Sequence[LabelPart]) -> str:
    """Join a row's label parts, with a comma before a reason in place of the console's gap."""
    text = ""
    for before, piece, after in punctuated(pieces):
        comma = " " if text.endswith(",") else ", "
        text += f"{comma if before == '  ' else before}{piece.text}{after}"
    return text


def _one_per_link(row: Row, header: Header) -> list[RowMessage]:
    """Return one message per link, and one lost try; copies to other leaders would be clutter."""
    arrows = {(it.sender, it.to, it.fate == "lost"): it for it in shown_messages(row, NOW)}
    pairs = [(it.sender, it.to) for it in row.links()]
    links = sorted(arrows.values(), key=lambda it: (pairs.index((it.sender, it.to)), it.seq))
    if row.kind in ("prepare", "accept"):
        return [message for message in links if message.to not in header.leaders]
    if row.kind in ("promise", "accepted", "nack") and row.number is not None:
        return [message for message in links if message.to == row.number.leader] or links
    return links


def _escaped(text: str) -> str:
    return _with_entities(visible(text))


def _with_entities(text: str) -> str:
    return "".join(ENTITIES.get(character, character) for character in text)
