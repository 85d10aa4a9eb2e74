"""A terminal that keeps the glyph and the style of each cell."""

from rich.cells import cell_len
from rich.style import Style
from textual._compositor import ChopsUpdate, LayoutUpdate
from textual.strip import Strip

Cells = list[tuple[str, Style | None]]


def cells_of(strip: Strip) -> Cells:
    return [
        (glyph, style and style.clear_meta_and_links())
        for text, style, _ in strip
        for glyph in text
        for _ in range(cell_len(glyph))
    ]


class FakeTerminal:
    """Applies a console's updates as a terminal would."""

    def __init__(self) -> None:
        self.lines: list[Cells] = []

    def display(self, _: object, update: object) -> None:
        if isinstance(update, LayoutUpdate):
            self.lines = [cells_of(Strip.join(line)) for line in update.strips]
        elif isinstance(update, ChopsUpdate):
            for y, left, right in update.spans:
                for end, (x, strip) in zip(
                    update.chop_ends[y], update.chops[y].items(), strict=True
                ):
                    if strip is not None and x < right and end > left:
                        cells = cells_of(strip)[: right - x]
                        self.lines[y][x : x + len(cells)] = cells
