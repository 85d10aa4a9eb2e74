"""The key to the signs of the nodes' panes, which stands in a spare place among them."""

from paxos_tui.picture.nodes.line import PaneLine, padded
from paxos_tui.picture.nodes.messages import RECEIVED, SENT
from paxos_tui.picture.parts import Glyphs, Part, clipped


def key_lines(width: int, height: int, glyphs: Glyphs) -> list[PaneLine]:
    """Return exactly `height` lines, with as many signs as fit."""
    signs = [
        [Part(glyphs.knows, "chosen"), Part(" knows that it is chosen", "dim")],
        [Part(glyphs.accepted, "accepted"), Part(" has voted, under this number", "dim")],
        [Part(glyphs.proposed, "accepted"), Part(" has proposed it", "dim")],
        [Part(f"{SENT} sent  {RECEIVED} received  {glyphs.beat} heartbeat", "dim")],
        [Part(glyphs.gap, "gap"), Part(" lacks it; a later one is in use", "dim")],
        [Part(glyphs.unsynced, "fault"), Part(" a power cut would take it", "dim")],
    ]
    lines = [PaneLine(clipped([Part("   "), *sign], width)) for sign in signs]
    if height > len(lines):
        lines.insert(0, PaneLine())
    return padded(lines, height)
