"""The driver of a console whose terminal is on a page."""

import asyncio
from collections.abc import Callable, Iterable
from typing import Any

from textual import events
from textual.driver import Driver
from textual.geometry import Size
from textual.message import Message

from paxos_tui.console.app import PaxosApp
from paxos_tui.console.textual_private.key_parser import KeyParser
from paxos_tui.console.textual_private.web_driver import TERMINAL_MODES


class PageDriver(Driver):
    """Passes output to `output`, and takes input from calls of `feed` and `resize`."""

    def __init__(self, app: PaxosApp, output: Callable[[str], None], **options: Any) -> None:
        super().__init__(app, **options)
        self._host = app
        self._output = output
        self._event_loop = asyncio.get_running_loop()
        self._parser = KeyParser(clock=self._event_loop.time)
        self._timer: asyncio.TimerHandle | None = None  # for input that is incomplete

    @property
    def is_web(self) -> bool:
        """There is no terminal that could hang up."""
        return True

    def write(self, data: str) -> None:
        """Send output to the page."""
        self._output(data)

    def start_application_mode(self) -> None:
        """Set up the page's terminal."""
        self.write(TERMINAL_MODES)
        self.resize(*self._host.size)

    def disable_input(self) -> None:
        """Do nothing: there is no reader to stop."""

    def stop_application_mode(self) -> None:
        """Leave the last screen on the page."""

    def resize(self, columns: int, rows: int) -> None:
        """Take a new size."""
        self.send_message(events.Resize(Size(columns, rows), Size(columns, rows)))

    def feed(self, keys: str) -> None:
        """Dispatch the input of the page's terminal."""
        self._dispatch(self._parser.feed_from_browser(keys))

    def _dispatch(self, messages: Iterable[Message]) -> None:
        for message in messages:
            if isinstance(message, events.Key):
                self._host.acquire_ui_priority()
            self.process_message(message)
        if self._timer is not None:
            self._timer.cancel()
        if (timeout := self._parser.timeout) is not None:
            self._timer = self._event_loop.call_later(timeout, self._on_timeout)

    def _on_timeout(self) -> None:
        self._dispatch(self._parser.tick())
