"""Takes the pictures of the README and the tour from the console: `make picture`.

The console runs on the tests' virtual clock, so a busy machine takes the same pictures.
"""

import asyncio
from pathlib import Path
from typing import Final

import pytest

from docs.tools import svg, tour
from tests.tui.driving import ConsoleDriver, open_console, painted
from tests.tui.textual_time import use_virtual_time
from tests.virtual_time import on_virtual_time

PICTURES: Final = Path(__file__).parents[1] / "pictures"

FAILOVER_SIZE: Final = (110, 32)
PANES_SIZE: Final = (110, 34)
FRAME_SECONDS: Final = 0.5


def capture(console: ConsoleDriver, title: str, seconds: float = 0.0) -> svg.Frame:
    """Return what the console shows now."""
    return svg.Frame(console.app.screen._compositor.render_strips(), title, seconds)  # noqa: SLF001


def save(name: str, console: ConsoleDriver, frames: list[svg.Frame], still: int = 0) -> None:
    """Write a picture, and print its size."""
    background = console.app.main.styles.background.hex.lower()
    path = PICTURES / f"{name}.svg"
    path.write_text(svg.draw(frames, background, still), encoding="utf-8")
    print(f"{path.name}: {path.stat().st_size // 1000} kB")


async def photograph_tour() -> None:
    """Save a picture of each step."""
    async with open_console(tour.SIZE, tour.CONFIG) as console:
        for step in tour.STEPS:
            await tour.play(console, step)
            save(step.picture, console, [capture(console, "paxos-tui")])


async def film(console: ConsoleDriver, title: str, seconds: float) -> list[svg.Frame]:
    """Return the frames of the next `seconds`."""
    frames = []
    for _ in range(round(seconds / FRAME_SECONDS)):
        await asyncio.sleep(FRAME_SECONDS)
        frames.append(capture(console, title, FRAME_SECONDS))
    return frames


async def film_failover() -> None:
    """Save the README's animation: a load, a failover and two more faults, at real speed."""
    async with open_console(FAILOVER_SIZE, tour.CONFIG) as console:
        assert list(console.view.primaries) == ["L2"], "the titles name the wrong leader"
        await console.press("w")
        frames = await film(console, "w starts a load, and L2 gets 20 values a second chosen", 3)
        await console.press("p")
        frames += await film(console, "p fails L2. L1 takes over, and the history goes on", 4)
        assert "L1 leads" in painted(console), "the takeover is not on the screen"
        await console.press("r")
        frames += await film(console, "r brings L2 back, and it catches up", 3)
        await console.press("x")
        frames += await film(console, "x splits the network, and the majority goes on", 4)
        await console.press("h")
        frames += await film(console, "h heals the split", 2)
        await console.press("p")
        frames += await film(console, "p fails the primary. The log tells the whole run", 5)
        assert "L2 was down for" in painted(console), "the first failure is not on the screen"
        save("failover", console, frames, still=len(frames) - 1)


async def photograph_panes() -> None:
    """Save the reference's picture of what each node knows during a split."""
    steps = (
        tour.Step("", (tour.Answer("s", "set x 1"),), ("CHOSEN",)),
        tour.Step("", ("x", tour.Answer("s", "set y 2")), ("L1 leads",), seconds=2.0),
        tour.Step("", (tour.Answer("s", "set z 3"), "@"), ("2 of 5 votes",), seconds=6.0),
    )
    async with open_console(PANES_SIZE, tour.CONFIG) as console:
        for step in steps:
            await tour.play(console, step)
        title = "@ shows what each node knows. In a split, only one leader hears a quorum"
        save("panes", console, [capture(console, title)])


def main() -> None:
    """Take all pictures."""
    for take in (photograph_tour, film_failover, photograph_panes):
        with on_virtual_time() as time, pytest.MonkeyPatch.context() as patch:
            time.turn_seconds = tour.TURN_SECONDS
            use_virtual_time(patch, time)
            with asyncio.Runner(loop_factory=time.new_event_loop) as runner:
                runner.run(take())


if __name__ == "__main__":
    main()
