"""The horizontal rule above a pane: its name, and a legend or a count at the right."""

from collections.abc import Sequence

from rich.cells import cell_len

from paxos_tui.picture.parts import Part, width_of


def heading_room(title: str, width: int, right: str = "") -> int:
    """Return the cells that a heading has left for more text."""
    return width - cell_len(f"── {title} ── {right} ──")


def pane_heading(
    title: str, width: int, right: str = "", inline: Sequence[Part] = (), *, active: bool = False
) -> list[Part]:
    """Return a rule of `width` cells.

    Args:
        title: the pane's name.
        width: the total width, in cells.
        right: the text at the right end; it is omitted if it does not fit.
        inline: text that follows the name.
        active: whether the arrow keys have moved to this pane, which marks its name.
    """
    name = [Part("── ", "dim"), Part(title, "strong"), *inline, Part(" ")]
    if active:
        name = [Part("──", "primary"), Part(f"[{title}]", "primary"), *inline]
    end = f" {right} ──" if right else ""
    free = width - width_of(name) - cell_len(end)
    if free < 1 and right:
        return pane_heading(title, width, "", inline, active=active)
    return [*name, Part("─" * free, "primary" if active else "dim"), Part(type(right)(end), "dim")]
