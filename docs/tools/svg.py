"""Draws screens as a small SVG, still or animated.

The console's own screenshot is too large to repeat for every frame. Here an element is stored once,
and is visible in the frames that have it. `<use>` would keep the file small too, but a browser
builds a copy for each use. Rules and bars are shapes, so that they join up in any font.
"""

import html
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import accumulate
from typing import Final, NamedTuple

from rich.cells import cell_len
from rich.style import Style
from textual.strip import Strip

CELL_WIDTH: Final = 10
CELL_HEIGHT: Final = 20
BASELINE: Final = 15
MARGIN: Final = 10
TITLE_HEIGHT: Final = 36
TITLE_COLOUR: Final = "#d8dee4"

STYLE: Final = (
    'text{font:16.6px "DejaVu Sans Mono",Menlo,Consolas,monospace;font-variant-emoji:text}'
    ".b{font-weight:bold}.u{text-decoration:underline}"
    ".title{font:17px sans-serif;text-anchor:middle}"
)

SHAPES: Final[dict[str, list[tuple[float, float, float, float]]]] = {
    "─": [(0, 9.5, 10, 1.5)],
    "═": [(0, 7.5, 10, 1.5), (0, 11.5, 10, 1.5)],
    "│": [(4.25, 0, 1.5, 20)],
    "╎": [(4.25, 2, 1.5, 6), (4.25, 12, 1.5, 6)],
    "┃": [(3.5, 0, 3, 20)],
    "╻": [(3.5, 10, 3, 10)],
    **{bar: [(0, 20 - 2.5 * n, 10, 2.5 * n)] for n, bar in enumerate("▁▂▃▄▅▆▇█", start=1)},
}
"""The rectangles of a character within its cell: left, top, width and height."""

RUN: Final = re.compile(r"[!-~]+(?: [!-~]+)*|(\S)\1*")
"""ASCII words, or one repeated sign. Signs may come from a font with another width."""


class Frame(NamedTuple):
    """A screen, the title of its window, and how long an animation shows it."""

    lines: Sequence[Strip]
    title: str
    seconds: float = 0.0


class Element(NamedTuple):
    """A text or a shape at its place in the picture."""

    markup: str
    colour: str
    is_foreground: bool = True


class Layer(NamedTuple):
    """What the elements that appear and vanish together share. Backgrounds sort first."""

    is_foreground: bool
    frame_numbers: tuple[int, ...]


def draw(frames: Sequence[Frame], background: str, still: int = 0) -> str:
    """Return an SVG that loops through `frames`. A viewer without animation shows `still`."""
    width = frames[0].lines[0].cell_length * CELL_WIDTH + 2 * MARGIN
    height = len(frames[0].lines) * CELL_HEIGHT + TITLE_HEIGHT + 2 * MARGIN
    layers = _layers([_frame_elements(frame, width, background) for frame in frames])
    groups = []
    animations = []
    for number, layer in enumerate(sorted(layers)):
        name = f"l{number}"
        hidden = "" if still in layer.frame_numbers else ' visibility="hidden"'
        groups.append(f'<g id="{name}"{hidden}>{_group_by_colour(layers[layer])}</g>')
        if len(layer.frame_numbers) < len(frames):
            animations.append(_animation(name, layer, frames))
    style = STYLE
    if animations:
        style += f"@media (prefers-reduced-motion:no-preference){{\n{''.join(animations)}}}"
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}"'
            f' viewBox="0 0 {width} {height}">',
            f"<style>{style}</style>",
            f'<rect width="{width}" height="{height}" rx="8" fill="{background}"/>',
            f'<path d="M0 {TITLE_HEIGHT}V8q0-8 8-8H{width - 8}q8 0 8 8V{TITLE_HEIGHT}z"'
            ' fill="#2b333d"/>',
            *groups,
            "</svg>\n",
        ]
    )


def _layers(elements_by_frame: Sequence[Iterable[Element]]) -> dict[Layer, list[Element]]:
    """Group the elements by the frames that show them."""
    shown_in: defaultdict[Element, list[int]] = defaultdict(list)
    for number, elements in enumerate(elements_by_frame):
        for element in elements:
            shown_in[element].append(number)
    layers: defaultdict[Layer, list[Element]] = defaultdict(list)
    for element, numbers in shown_in.items():
        layers[Layer(element.is_foreground, tuple(numbers))].append(element)
    return layers


def _group_by_colour(elements: Iterable[Element]) -> str:
    by_colour: defaultdict[str, str] = defaultdict(str)
    for element in elements:
        by_colour[element.colour] += element.markup
    return "".join(f'<g fill="{colour}">{markup}</g>' for colour, markup in by_colour.items())


def _animation(name: str, layer: Layer, frames: Sequence[Frame]) -> str:
    """Return the CSS that shows a layer during its frames."""
    *starts, duration = accumulate((frame.seconds for frame in frames), initial=0.0)
    steps = ""
    previous = None
    for number, start in enumerate(starts):
        visibility = "visible" if number in layer.frame_numbers else "hidden"
        if visibility != previous:
            steps += f"{start / duration:.2%}{{visibility:{visibility}}}"
        previous = visibility
    return (
        f"#{name}{{animation:{name} {duration:g}s step-end infinite}}@keyframes {name}{{{steps}}}\n"
    )


def _frame_elements(frame: Frame, width: int, background: str) -> Iterator[Element]:
    title = f'<text class="title" x="{width // 2}" y="24">{html.escape(frame.title)}</text>'
    yield Element(title, TITLE_COLOUR)
    for row, line in enumerate(frame.lines):
        yield from _line_elements(line, TITLE_HEIGHT + MARGIN + row * CELL_HEIGHT, background)


def _line_elements(line: Strip, y: int, background: str) -> Iterator[Element]:
    x = MARGIN
    for segment in line.simplify():
        text = segment.text
        style = segment.style or Style()
        ink, paper = (
            colour.get_truecolor().hex if colour else background
            for colour in (style.color, style.bgcolor)
        )
        if style.reverse:
            ink, paper = paper, ink
        width = cell_len(text) * CELL_WIDTH
        if paper != background:
            box = _box(x, y, width + 0.5, CELL_HEIGHT + 0.5)
            yield Element(f'<path d="{box}"/>', paper, is_foreground=False)
        classes = " ".join(name for name, on in (("b", style.bold), ("u", style.underline)) if on)
        for markup in _text_markup(text, x, y, f' class="{classes}"' if classes else ""):
            yield Element(markup, ink)
        x += width


def _text_markup(text: str, start: int, y: int, attributes: str) -> Iterator[str]:
    """Yield the SVG elements for text of one style."""
    boxes = []
    for run in RUN.finditer(text):
        x = start + cell_len(text[: run.start()]) * CELL_WIDTH
        cells = cell_len(run[0])
        if run[1] not in SHAPES:
            place = f'x="{x}" y="{y + BASELINE}"'
            length = f' textLength="{cells * CELL_WIDTH}"' if cells > 1 else ""
            yield f"<text {place}{length}{attributes}>{html.escape(run[0])}</text>"
            continue
        for left, top, width, height in SHAPES[run[1]]:
            if width == CELL_WIDTH:
                boxes.append(_box(x, y + top, cells * width, height))
            else:
                lefts = (x + cell * CELL_WIDTH + left for cell in range(cells))
                boxes += [_box(box_left, y + top, width, height) for box_left in lefts]
    if boxes:
        yield f'<path d="{"".join(boxes)}"/>'


def _box(x: float, y: float, width: float, height: float) -> str:
    return f"M{x:g} {y:g}h{width:g}v{height:g}h{-width:g}z"
