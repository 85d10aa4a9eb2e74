"""Dim text stays readable on the tint of a selection, in every shipped theme."""

import pytest
from rich.color import Color
from rich.style import Style

from paxos_tui.console.themes import load_shipped
from tests.tui.driving import ConsoleDriver, open_trace

MIN_CONTRAST = 4.5


def luminance(colour: Color) -> float:
    """Return the relative luminance, as WCAG 2 defines it."""
    red, green, blue = (
        share / 12.92 if share <= 0.04045 else ((share + 0.055) / 1.055) ** 2.4
        for share in colour.get_truecolor().normalized
    )
    return 0.2126 * red + 0.7152 * green + 0.0722 * blue


def contrast(style: Style) -> float:
    darker, lighter = sorted((luminance(style.color), luminance(style.bgcolor)))
    return (lighter + 0.05) / (darker + 0.05)


def contrast_of(console: ConsoleDriver, text: str, line_start: str = "") -> float:
    """Return the contrast of the first `text` on the screen in a line with that start."""
    strips = console.app.screen._compositor.render_strips()
    segments = (it for strip in strips if strip.text.startswith(line_start) for it in strip)
    return contrast(next(segment.style for segment in segments if text in segment.text))


@pytest.mark.slow
@pytest.mark.parametrize("theme", [theme.name for theme in load_shipped()])
async def test_dim_text_is_readable_when_selected(theme: str) -> None:
    async with open_trace("adversarial", theme=theme) as console:
        await console.press("up")
        assert MIN_CONTRAST <= contrast_of(console, "#13", ">") < contrast_of(console, "asks", ">")
        await console.press("o")
        assert contrast_of(console, "How do the") >= MIN_CONTRAST
        assert contrast_of(console, "S01") >= MIN_CONTRAST
        await console.press("escape", ":")
        await console.next_frame()
        assert contrast_of(console, "Go to the next") >= MIN_CONTRAST
