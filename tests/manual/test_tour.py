"""The tour names the keys of its steps, and what it points out is on the screen."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from docs.tools import tour
from docs.tools.reference import DOCS
from tests.manual.shell_examples import Part, each_part, opens
from tests.tui.driving import open_console, painted
from tests.tui.textual_time import use_virtual_time
from tests.virtual_time import VirtualTime

PAGE = (DOCS / "tour.md").read_text(encoding="utf-8")
PICTURE = re.compile(r"!\[.+\]\(pictures/(.+)\.svg\)")

MIN_WAIT_MS = 8
"""Under `w`, the strip of a real console shows about 10 ms."""


def quoted(text: str) -> list[str]:
    return re.findall(r"`([^`]+)`", text)


def spelled(step: tour.Step) -> Iterator[str]:
    for key in step.keys:
        match key:
            case tour.Answer():
                yield from (*key, "Enter")
            case tour.Repeat():
                yield from key
            case _:
                yield key


@pytest.mark.slow
@pytest.mark.real_time
@each_part("tour.md", special={"paxos-tui": opens("2 leaders", "5 acceptors")})
def test_the_command_opens_the_cluster_of_the_tour(part: Part, tmp_path: Path) -> None:
    part.run(tmp_path)


def test_each_step_has_its_keys_then_its_picture_then_what_to_notice() -> None:
    sections = [
        PICTURE.split(section) for section in PAGE.split("\n## ") if PICTURE.search(section)
    ]
    assert [(quoted(keys), picture, {*quoted(notice)}) for keys, picture, notice in sections] == [
        ([*spelled(step)], step.picture, {*step.notice}) for step in tour.STEPS
    ]


@pytest.mark.slow
async def test_the_keys_lead_to_what_the_page_points_out(
    monkeypatch: pytest.MonkeyPatch, virtual_time: VirtualTime
) -> None:
    virtual_time.turn_seconds = tour.TURN_SECONDS
    use_virtual_time(monkeypatch, virtual_time)
    async with open_console(tour.SIZE, tour.CONFIG) as console:
        for step in tour.STEPS:
            await tour.play(console, step)
            screen = painted(console)
            assert [words for words in step.notice if words not in screen] == [], screen


def test_the_pictures_are_those_of_the_tour_and_the_readme_and_are_small() -> None:
    sizes = {file.stem: file.stat().st_size for file in (DOCS / "pictures").iterdir()}
    assert sizes.pop("failover") < 1_000_000
    assert sizes.keys() == {"panes", *(step.picture for step in tour.STEPS)}
    assert max(sizes.values()) < 50_000


def test_no_picture_shows_a_shorter_wait_than_a_real_console() -> None:
    # In slow motion a real console, too, tells the wait so far, a millisecond for each flight.
    files = [file for file in (DOCS / "pictures").iterdir() if file.name != "slow.svg"]
    pictures = [file.read_text(encoding="utf-8") for file in files]
    waits = re.findall(r"(?:>|wait |waited |after )([\d.]+) ms", "".join(pictures))
    assert min(map(float, waits)) >= MIN_WAIT_MS
