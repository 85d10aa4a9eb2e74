"""The process of a visitor's console, as the server sees it: packets in, packets out."""

import asyncio
import contextlib
import json
import logging
import os
import sys
import tempfile
from asyncio.subprocess import PIPE, Process
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Final

import msgspec
import psutil  # type: ignore[import-untyped]

from paxos_tui.prose import readable
from paxos_tui.web.protocol import ConsoleEvent, Start

log: Final = logging.getLogger(__name__)

COMMAND: Final = (sys.executable, "-P", "-m", "paxos_tui.web.visitor")
"""`-P` keeps Python files in the course's folder from being imported."""

PRELUDE: Final = b"__GANGLION__\n"
"""The line with which Textual's web driver announces its packets."""


def environment(width: int, height: int) -> dict[str, str]:
    """Return a console's whole environment. It inherits none of the server's."""
    return {
        "PYTHONPATH": os.pathsep.join(map(os.path.abspath, sys.path)),
        "PYTHONUTF8": "1",
        "TMPDIR": tempfile.gettempdir(),
        "TEXTUAL_DRIVER": "paxos_tui.console.textual_private.web_driver:PipeDriver",
        "TEXTUAL_COLOR_SYSTEM": "truecolor",
        "ESCDELAY": "1",
        "COLUMNS": str(width),
        "ROWS": str(height),
    }


class ConsoleProcess:
    """A running console. Its standard error goes to the log as it comes, after `label`."""

    def __init__(self, process: Process, label: str) -> None:
        assert process.stdin is not None
        assert process.stdout is not None
        assert process.stderr is not None
        self._process = process
        self._stdin = process.stdin
        self._stdout = process.stdout
        self._logging = asyncio.create_task(_log_lines(process.stderr, label))

    @classmethod
    async def start(
        cls, folder: Path, start: Start, size: tuple[int, int], label: str
    ) -> ConsoleProcess:
        """Start a console in `folder`, without a shell, and out of reach of the server's Ctrl-C."""
        process = await asyncio.create_subprocess_exec(
            *COMMAND,
            msgspec.json.encode(start),
            stdin=PIPE,
            stdout=PIPE,
            stderr=PIPE,
            cwd=folder,
            env=environment(*size),
            start_new_session=True,
        )
        return cls(process, label)

    @property
    def memory_bytes(self) -> int:
        """The resident size, or 0 once the process has ended."""
        if self._process.returncode is None:
            with contextlib.suppress(psutil.Error):
                return int(psutil.Process(self._process.pid).memory_info().rss)
        return 0

    async def output(self) -> AsyncIterator[bytes | ConsoleEvent]:
        """Yield the terminal output and the events, until the process has ended."""
        with contextlib.suppress(asyncio.IncompleteReadError):
            await self._stdout.readuntil(PRELUDE)
            while True:
                header = await self._stdout.readexactly(5)
                payload = await self._stdout.readexactly(int.from_bytes(header[1:], "big"))
                is_event = header.startswith(b"M")
                yield msgspec.json.decode(payload, type=ConsoleEvent) if is_event else payload

    async def send_keys(self, keys: str) -> None:
        """Pass on what the visitor has typed, pasted or clicked."""
        await self._send(b"D", keys.encode(errors="replace"))

    async def resize(self, width: int, height: int) -> None:
        """Tell the console the size of its terminal."""
        await self._send_meta(type="resize", width=width, height=height)

    async def repaint(self) -> None:
        """Have the console set up a new terminal, and paint all of it."""
        await self._send_meta(type="repaint")

    async def set_touch(self, *, has_touch: bool, shows_text: bool) -> None:
        """Tell the console whether its page shows buttons, and the text of lessons."""
        await self._send_meta(type="touch", has_touch=has_touch, shows_text=shows_text)

    def kill(self) -> None:
        """End the process. `output` still yields what it has written."""
        with contextlib.suppress(ProcessLookupError):
            self._process.kill()

    async def wait(self) -> int:
        """Discard any further output; return the exit code when all errors are in the log."""
        await self._stdout.read()
        await asyncio.shield(self._logging)
        return await self._process.wait()

    async def _send_meta(self, **fields: str | int) -> None:
        await self._send(b"M", json.dumps(fields).encode())

    async def _send(self, kind: bytes, payload: bytes) -> None:
        if not self._stdin.is_closing():
            self._stdin.write(kind + len(payload).to_bytes(4, "big") + payload)
            with contextlib.suppress(ConnectionError):  # `output` is about to end
                await self._stdin.drain()


async def _log_lines(stream: asyncio.StreamReader, label: str) -> None:
    while not stream.at_eof():
        try:
            line = (await stream.readline()).decode(errors="replace").rstrip()
        except ValueError:
            line = "(a line that is too long for the log)"
        if line:
            log.error("%s: %s", label, readable(line))
