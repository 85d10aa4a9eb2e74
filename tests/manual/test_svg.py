"""An animated picture shows each frame in its turn, and is cheap for a browser."""

import re
from xml.etree import ElementTree as ET

import pytest
from rich.segment import Segment
from rich.style import Style
from textual.strip import Strip

from docs.tools import svg
from docs.tools.reference import DOCS

SCREENS = [["same", "first"], ["same", "<second>"], ["same", "first"], ["same", "last"]]


def frame(lines, style=None):
    return svg.Frame([Strip([Segment(line, style)]) for line in lines], "title", seconds=1)


def visible_texts(picture, percent=None):
    """Return the texts at this point of the loop, or without animation."""
    texts = set()
    for layer in ET.fromstring(picture).iterfind("{*}g"):
        visibility = layer.get("visibility", "visible")
        keyframes = re.search(rf"@keyframes {layer.get('id')}\{{.*", picture)
        if keyframes and percent is not None:
            steps = re.findall(r"([\d.]+)%\{visibility:(\w+)", keyframes[0])
            visibility = [value for start, value in steps if float(start) <= percent][-1]
        if visibility == "visible":
            texts.update(layer.itertext())
    return texts


@pytest.mark.parametrize("number", range(len(SCREENS)))
def test_a_frame_is_shown_in_its_turn_and_as_the_still(number):
    frames = [frame(lines) for lines in SCREENS]
    expected = {"title", *SCREENS[number]}
    assert visible_texts(svg.draw(frames, "#000000"), percent=25 * number) == expected
    assert visible_texts(svg.draw(frames, "#000000", still=number)) == expected


def test_a_background_that_comes_later_does_not_cover_its_text():
    frames = [frame(["word"]), frame(["word"], Style(bgcolor="#123456"))]
    picture = svg.draw(frames, "#000000")
    assert picture.count("word") == 1
    assert picture.index("#123456") < picture.index("word")


def test_a_browser_builds_few_elements_for_the_readmes_picture():
    picture = ET.parse(DOCS / "pictures" / "failover.svg")
    assert picture.find(".//{*}use") is None, "each use is a copy"
    assert len(picture.findall(".//*")) < 4_000
