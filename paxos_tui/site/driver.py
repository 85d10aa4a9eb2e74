"""The driver of a console whose terminal is on a page."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from typing import Any

from textual import constants, events
from textual.driver import Driver
from textual.geometry import Size

from paxos_tui.console.app import PaxosApp
from paxos_tui.console.textual_private.key_parser import ESCAPE, KeyParser
from paxos_tui.console.textual_private.web_driver import TERMINAL_MODES


class PageDriver(Driver):
    """Passes output to `output`, and takes input from calls of `feed` and `resize`."""

    def __init__(self, app: PaxosApp, output: Callable[[str], None], **options: Any) -> None:
        super().__init__(app, **options)
        self._host, self._output = app, output
        self._parser = KeyParser()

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

    def feed(self, keys: str = "") -> None:
        """Dispatch keys; without any, an Escape that has waited for the rest of a sequence."""
        try:
            for message in self._parser.feed(keys) if keys else self._parser.tick():
                if isinstance(message, events.Key):
                    self._host.acquire_ui_priority()
                self.process_message(message)
        except (ValueError, ArithmeticError):  # such as a key code beyond Unicode
            self._parser = KeyParser()
        if ESCAPE in keys:
            asyncio.get_running_loop().call_later(4 * constants.ESCAPE_DELAY, self.feed)
