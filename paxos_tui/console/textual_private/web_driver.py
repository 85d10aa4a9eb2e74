"""The driver of a console whose screen and keys go through a server's pipes.

Textual's own stops reading after a bad escape sequence, runs on when the server is gone, and
ignores a short write.
"""

import os
import select
import threading
from collections.abc import Iterable
from functools import partial
from typing import Any, Final, cast

from textual.app import App
from textual.drivers.web_driver import WebDriver
from textual.events import Resize
from textual.geometry import Size
from textual.message import Message

from paxos_tui.console.terminal import HUNG_UP
from paxos_tui.console.textual_private.driver import DriverHost
from paxos_tui.console.textual_private.key_parser import KeyParser

REPORT_DRAGS_ONLY: Final = "\x1b[?1003l\x1b[?1002h"
"""Nothing reacts to a hovering mouse, and its movements would cost more than all keys."""

TERMINAL_MODES: Final = "\x1b[?1049h\x1b[?25l\x1b[?1000h\x1b[?1006h\x1b[?2004h" + REPORT_DRAGS_ONLY
"""The alternate screen, no cursor, mouse reports and bracketed paste, as Textual sets them."""

_WRITE_LOCK: Final = threading.Lock()


def send_packet(kind: bytes, payload: bytes) -> None:
    """Write a packet of Textual's web protocol; exit if the server is gone."""
    rest = memoryview(kind + len(payload).to_bytes(4, "big") + payload)
    with _WRITE_LOCK:
        try:
            while rest:
                rest = rest[os.write(1, rest) :]
        except OSError:
            os._exit(HUNG_UP)


def _read(count: int) -> bytes:
    """Read from the server; exit if it is gone. There is nothing to save."""
    data = b""
    while len(data) < count:
        data += os.read(0, count - len(data)) or os._exit(HUNG_UP)
    return data


def _refresh_screen(app: App[Any]) -> None:
    if app.screen_stack:
        app.screen.refresh()


class PointerReport(Message):
    """A page says whether it is on a touch screen, and shows the text of lessons itself."""

    def __init__(self, *, has_touch: bool, shows_text: bool = False) -> None:
        super().__init__()
        self.has_touch = has_touch
        self.shows_text = shows_text


class PipeDriver(WebDriver):
    """A web driver that ends with its server, and sleeps between keys."""

    def __init__(self, app: App[Any], **options: Any) -> None:
        super().__init__(app, **options)
        assert isinstance(app, DriverHost)
        self._host: DriverHost = app
        self._repaint = partial(app.call_later, _refresh_screen, app)
        self._key_thread.daemon = True  # it blocks in `read`, and must not hold up the exit

    def start_application_mode(self) -> None:
        """Set up the browser's terminal."""
        super().start_application_mode()
        self.write(REPORT_DRAGS_ONLY)

    def write(self, data: str) -> None:
        """Send output to the browser's terminal."""
        send_packet(b"D", data.encode(errors="replace"))

    def on_meta(self, packet_type: str, payload: dict[str, object]) -> None:
        """Also take "touch", and "repaint" for a new terminal that has replaced the old one."""
        if packet_type == "repaint":
            self.write(TERMINAL_MODES)
            self._repaint()
        elif packet_type == "resize":
            # Textual posts this by a shorter way, on which it can overtake the size at the start.
            size = Size(cast("int", payload["width"]), cast("int", payload["height"]))
            self.send_message(Resize(size, size))
        elif packet_type == "touch":
            has_touch = bool(payload["has_touch"])
            shows_text = bool(payload["shows_text"])
            self.send_message(PointerReport(has_touch=has_touch, shows_text=shows_text))
        else:
            super().on_meta(packet_type, payload)

    def run_input_thread(self) -> None:
        """Dispatch the server's packets, and report a bug like any other."""
        try:
            parser = KeyParser()
            while True:
                if not select.select([0], [], [], parser.timeout)[0]:
                    self._dispatch_keys(parser.tick())
                    continue
                header = _read(5)
                payload = _read(int.from_bytes(header[1:], "big"))
                if header.startswith(b"M"):
                    self._on_meta("M", payload)  # the public `on_meta` takes it parsed
                elif payload:
                    self._dispatch_keys(parser.feed_from_browser(payload.decode(errors="replace")))
        except Exception as error:
            self._host.fail(error)

    def _dispatch_keys(self, messages: Iterable[Message]) -> None:
        for message in messages:
            self.process_message(message)
