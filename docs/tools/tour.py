"""The steps of docs/tour.md. `make picture` photographs them, and a test holds the page to them."""

import asyncio
from typing import Final, NamedTuple

from paxos_engine import ClusterConfig
from tests.tui.driving import ConsoleDriver, painted

SIZE: Final = (80, 24)

CONFIG: Final = ClusterConfig(threads="each", past_bytes=1 << 24, in_order=False)
"""The cluster of plain `paxos-tui`."""

KEY_NAMES: Final = {"↓": "down", "Enter": "enter", "Escape": "escape", "End": "end"}
"""Textual's names for the keys that the page spells differently."""

SECONDS_PER_KEY: Final = 0.4

TURN_SECONDS: Final = 0.005
"""A round of turns on the virtual clock, so that a command waits as long as in a real console."""


class Answer(NamedTuple):
    """A key that opens a prompt, and the text to type there."""

    key: str
    text: str


class Repeat(NamedTuple):
    """A key to press until the cursor is on the row with these words."""

    key: str
    row: str


class Step(NamedTuple):
    """A section of the tour.

    Args:
        picture: the name of its picture, without `.svg`.
        keys: what the reader presses, as the page spells it.
        notice: what the page points out on the screen that these keys lead to.
        seconds: how long to wait at least, for the heartbeats and the chart to show the effect.
    """

    picture: str
    keys: tuple[str | Answer | Repeat, ...]
    notice: tuple[str, ...]
    seconds: float = 0.0


STEPS: Final = (
    Step(
        "submit",
        (Answer("s", "set x 1"),),
        ("★", "request set x 1", "accept #2", "accepted", "CHOSEN", "□", "■", "open session"),
    ),
    Step("slow", ("-", "1", "2", Answer("s", "incr x")), ("SLOW MOTION", "▷"), seconds=1.4),
    Step("two-down", ("+",), ("DOWN", "accepted #3 by 3 of 5", "reply #3 '2'"), seconds=2.5),
    Step(
        "three-down",
        ("3", Answer("s", "incr x")),
        ("incr x?", "2 of 5 acceptors up, 3 needed", "SAFE"),
        seconds=3.25,
    ),
    Step("recovered", ("r",), ("accept again #4", "reply #4 '3'"), seconds=1.0),
    Step("timers", ("-",), ("timers", "◀─●", "pre-vote"), seconds=1.0),
    Step("takeover", ("p", "+"), ("tries to lead", "prepare", "promise", "leads"), seconds=3.0),
    Step("gap", ("r", "G"), ("Gap #5 is open", "◇", "accept #5 X", "reports #6 Y"), seconds=2.0),
    Step("back", (Answer("#", "5"),), ("accept #5 X", "✗")),
    Step("why", (Repeat("↓", "accept #5 no-op"), "Enter"), ("They had accepted nothing for #5",)),
    Step(
        "lab",
        ("Escape", Answer("#", "2"), "O", ".", "L"),
        ("time stands still", "what can happen next", "set x 1?"),
    ),
    Step("adopted", ("p", "T", ">", ">"), ("accept #2 set x 1  as reported",)),
    Step("split", ("Escape", "End", "w", "x"), ("≈", "cut off"), seconds=4.0),
    Step("nodes", ("@",), ("promised", "hears", "a quorum", "but needs 3", "■", "□"), seconds=1.0),
    Step("whole-run", ("Escape", "h", "5"), ("▸", "were cut off for", "A5 fails"), seconds=3.0),
    Step(
        "adversary",
        ("w", "r", "a", Answer("s", "set y 1")),
        ("request set y 1", "[CHOSEN]", "reply"),
        seconds=2.0,
    ),
)


async def play(console: ConsoleDriver, step: Step) -> None:
    """Press the keys of a step, and wait until the screen shows all that there is to notice."""
    for key in step.keys:
        await asyncio.sleep(SECONDS_PER_KEY)
        match key:
            case Answer():
                await console.press(key.key)
                await console.type(key.text)
            case Repeat():
                while key.row not in console.cursor_row():
                    assert console.cursor_row(), f"no row says {key.row}"
                    await console.press(KEY_NAMES[key.key])
            case _:
                await console.press(KEY_NAMES.get(key, key))
    await asyncio.sleep(step.seconds)
    await console.until(lambda: all(words in painted(console) for words in step.notice))
