"""Corrects Rich's SVG export: no fonts from the network, and two cells for a wide character."""

import html
import re
from itertools import groupby
from typing import Any, Final

from rich.cells import cell_len
from textual.app import App

_FONTS: Final = '"Fira Code", "DejaVu Sans Mono", Menlo, Consolas, monospace'

_TEXT: Final = re.compile(
    r'<text (?P<style>class="[^"]*") x="(?P<x>[^"]*)" (?P<y>y="[^"]*")'
    r' textLength="(?P<length>[^"]*)"(?P<rest>[^>]*)>(?P<text>[^<]+)</text>'
)


def screenshot(app: App[Any]) -> str:
    """Return the screen as a self-contained SVG document."""
    head, end, body = app.export_screenshot().partition("</style>")
    head = re.sub(r"\s*(@font-face \{[^}]*\}|font-variant-east-asian:[^;]*;)", "", head)
    head = head.replace("<svg ", '<svg xml:space="preserve" ', 1)  # or librsvg trims the spaces
    return head.replace("Fira Code, monospace", _FONTS) + end + _TEXT.sub(_align_to_cells, body)


def _align_to_cells(element: re.Match[str]) -> str:
    """Split a text element into runs of narrow and wide characters; Rich gives each one cell."""
    text = html.unescape(element["text"])
    cell_width = float(element["length"]) / len(text)
    x = float(element["x"])
    runs = []
    for _, characters in groupby(text, lambda character: cell_len(character) == 2):
        run = "".join(characters)
        width = cell_len(run) * cell_width
        escaped = html.escape(run).replace("\xa0", "&#160;")
        runs.append(
            f'<text {element["style"]} x="{x:g}" {element["y"]} textLength="{width:g}"'
            f"{element['rest']}>{escaped}</text>"
        )
        x += width
    return "".join(runs)
