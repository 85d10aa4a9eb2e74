"""A seeded user who presses, clicks, pastes and resizes at random, whatever the layout."""

import asyncio
import random
from collections.abc import Iterator

from textual import events
from textual.binding import Binding
from textual.geometry import Size
from textual.keys import _character_to_key, key_to_character
from textual.widget import Widget

from paxos_tui.console.app import PaxosApp
from paxos_tui.console.screens.main import MIN_SIZE
from paxos_tui.console.screens.work import WorkScreen
from paxos_tui.timeline.lab import LabTimeline
from tests.tui.driving import ConsoleDriver

TEXTS = (
    "", " ", "0", "1", "3", "-1", "2.5", "1e999", "nan", "9" * 30, "²", "٣", "4-9", "9-4", "50%",
    "#4", "A1", "A1 A2", "L1 A1 | L2 A2", "L9", "events 1-40", "set x 1", "incr x", "get",
    "cut L1->A2", "wait 1", "deliver", "crash A1", "own", "S04", "theme", "zzz", "x" * 300,
    "9" * 5000, "1." + "9" * 5000 + " s", "9" * 400 + " s", "wait " + "9" * 5000, "A" + "9" * 5000,
    "[/", "[bold]x", "{0}%s", "\\", "a\nb\r\n", "\t", "\x00", "\x1b[2J", "漢字", "e\u0301", "🙂",
)  # fmt: skip
"""What is typed and pasted: answers that prompts accept, near misses, and awkward characters."""

OTHER_KEYS = ("enter", "escape", "tab", "backspace", "delete", "home", "end", "ж", "f5", "ctrl+w")

MOVING_KEYS = ("home", "enter", "end", "up", "enter")

MAX_BURST = 6
"""The most gestures that arrive together, before the screen can be painted."""


class RandomUser:
    """Sends the events that a terminal would send. `log` lists them, to explain a failure."""

    def __init__(self, console: ConsoleDriver, seed: str) -> None:
        self.log: list[str] = []
        self._console = console
        self._app = console.app
        self._rng = random.Random(seed)
        self._unpressed: list[str] = []

    async def act(self, bursts: int) -> None:
        """Make `bursts` bursts of gestures, or fewer if the console fails."""
        weights = {
            self._press_action_key: 10,
            self._press_local_key: 4,
            self._type: 1,
            self.paste: 1,
            self._click: 5,
            self._drag: 1,
            self._scroll: 1,
            self._resize: 1,
            self._replace_disk: 1,
        }
        for _ in range(bursts):
            count = self._rng.choice([1, 1, self._rng.randint(2, MAX_BURST)])
            for gesture in self._rng.choices(list(weights), list(weights.values()), k=count):
                gesture()
                for _ in range(self._rng.choice([0, 0, 1, 3])):
                    await asyncio.sleep(0)
            await self.settle()
            if self._app.return_code is not None:
                return
            self._get_unstuck()

    async def press_every_key(self, pane: str | None = None) -> None:
        """Press each key of the action tables once, in `pane` or else in any list."""
        for key in self._shuffled_keys():
            await self._enter(pane or self._rng.choice(self._app.main.spec.panes))
            self.press(key)
            await self.settle()

    async def move_through_every_list(self) -> None:
        """Move the cursors in each list: at the present, and at the start of the run."""
        for pane in self._app.main.spec.panes:
            await self._enter(pane)
            for key in MOVING_KEYS:
                self.press(key)
                await self.settle()

    async def _enter(self, pane: str) -> None:
        """Close what a key has opened, and go to `pane` if the view has it."""
        app = self._app
        while app.return_code is None and (
            app.screen is not app.main or app.main.query("Input:focus")
        ):
            self.press("escape")
            await self.settle()
        if app.return_code is None and pane in app.main.spec.panes:
            self.log.append(f"go to {pane}")
            app.main.activate(pane)

    async def settle(self) -> None:
        """Let the console handle what was sent, and run a frame."""
        paused = asyncio.ensure_future(self._console.next_frame())
        failed = asyncio.ensure_future(self._app._exception_event.wait())
        await asyncio.wait([paused, failed], return_when=asyncio.FIRST_COMPLETED)
        for task in (paused, failed):
            task.cancel()
        await asyncio.gather(paused, failed, return_exceptions=True)
        if self._app.return_code is None:
            paused.result()

    def resize(self, width: int, height: int) -> None:
        """Resize the terminal."""
        self.log.append(f"resize {width}x{height}")
        size = Size(width, height)
        self._app._driver._size = size
        self._app.post_message(events.Resize(size, size))

    def press(self, key: str) -> None:
        """Press the key that Textual calls `key`."""
        self.log.append(f"press {key}")
        key = _character_to_key(key) if len(key) == 1 else key
        self._app.post_message(events.Key(key, key_to_character(key)))

    def _get_unstuck(self) -> None:
        """Make sure that most gestures reach the main screen, at a size where it works."""
        app = self._app
        rng = self._rng
        if app.main.is_too_small and rng.random() < 0.5:
            self.resize(rng.randint(MIN_SIZE[0], 170), rng.randint(MIN_SIZE[1], 50))
        if isinstance(app.screen, WorkScreen):
            self.press("escape")
        elif (app.screen is not app.main or app.main.query("Input:focus")) and rng.random() < 0.4:
            rng.choice([self._type, lambda: self.press("escape")])()

    def _press_action_key(self) -> None:
        """Press a key of the action tables, each of them once before any is repeated."""
        if not self._unpressed:
            self._unpressed = self._shuffled_keys()
        self.press(self._unpressed.pop())

    def _shuffled_keys(self) -> list[str]:
        keys = sorted(set(_keys_of(PaxosApp.BINDINGS)))
        self._rng.shuffle(keys)
        return keys

    def _press_local_key(self) -> None:
        """Press a key of the top screen or of the focused widget."""
        nodes = [self._app.screen, self._app.focused or self._app.screen]
        keys = {key for node in nodes for key in node._bindings.key_to_bindings}
        self.press(self._rng.choice(sorted({*keys, *OTHER_KEYS})))

    def _replace_disk(self) -> None:
        """Wipe the selected node and press D again, which single gestures hardly ever do."""
        self.press("D")
        if not isinstance(self._app.viewer.timeline, LabTimeline):
            for key in (*"yes", "enter"):
                self.press(key)
        self.press("D")

    def _type(self) -> None:
        text = self._rng.choice(TEXTS)
        if len(text) < 10 and text.isprintable():
            self.log.append(f"type {text!r}")
            self._console.press_at_once(text)
        else:
            self.paste(text)
        self.press("enter")

    def paste(self, text: str | None = None) -> None:
        """Paste `text`, or a random one."""
        text = self._rng.choice(TEXTS) if text is None else text
        self.log.append(f"paste {text!r}")
        self._app.post_message(events.Paste(text))

    def _resize(self) -> None:
        rng = self._rng
        self.resize(
            *(
                rng.choice([1, rng.randint(1, least), least, rng.randint(least, 4 * least)])
                for least in MIN_SIZE
            )
        )

    def _click(self) -> None:
        place = self._place()
        button = self._rng.choice([1, 1, 1, 2, 3])
        for _ in range(self._rng.choice([1, 1, 2, 3])):
            self._mouse(events.MouseDown, place, button)
            self._mouse(events.MouseUp, place, button)

    def _drag(self) -> None:
        start = self._place()
        end = self._place()
        self._mouse(events.MouseDown, start, 1)
        self._mouse(events.MouseMove, end, 1)
        self._mouse(events.MouseUp, end, 1)

    def _scroll(self) -> None:
        self._mouse(self._rng.choice([events.MouseScrollUp, events.MouseScrollDown]), self._place())

    def _place(self) -> tuple[int, int]:
        """Return a cell of a visible widget, so that small ones are hit too, or one anywhere."""
        rng = self._rng
        (width, height) = self._app.size
        widgets: list[Widget] = list(self._app.screen._compositor.visible_widgets)
        if widgets and rng.random() < 0.8 and (region := rng.choice(widgets).region):
            return max(0, rng.choice(region.column_range)), max(0, rng.choice(region.line_range))
        return rng.randint(0, width + 1), rng.randint(0, height + 1)

    def _mouse(
        self, kind: type[events.MouseEvent], place: tuple[int, int], button: int = 0
    ) -> None:
        self.log.append(f"{kind.__name__} {place} button {button}")
        self._app.post_message(kind(None, *place, 0, 0, button, False, False, False, *place))


def _keys_of(bindings: list[Binding]) -> Iterator[str]:
    for binding in bindings:
        yield from filter(None, binding.key.split(","))
