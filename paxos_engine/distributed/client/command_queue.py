"""The commands of a connection that no client node has, in the order of their submission.

One client node applies commands in the order in which it gets them, but two nodes race. So a
command is held while its thread or asyncio task has an earlier one at another node.
"""

from __future__ import annotations

import itertools
import sys
import threading
import time
from collections import deque
from collections.abc import Iterable
from operator import attrgetter
from typing import Any

from msgspec import Struct

from paxos_engine.runtime.submissions import OutcomeCallback


class Command(Struct, eq=False):
    """A command with its packed `value`, from a `thread` and perhaps an asyncio `task`."""

    value: bytes
    callback: OutcomeCallback
    submitted_at: float
    position: int  # in the order of submission
    thread: object
    task: object


class Callers:
    """The threads and tasks of some commands.

    Tasks are independent of each other, but not of what their thread submits outside of any task.
    """

    def __init__(self, commands: Iterable[Command] = ()) -> None:
        self._tasks: dict[object, set[object]] = {}  # by thread
        for command in commands:
            self.add(command)

    def add(self, command: Command) -> None:
        """Add the caller of `command`."""
        self._tasks.setdefault(command.thread, set()).add(command.task)

    def include(self, command: Command) -> bool:
        """Return whether `command` must keep its order with the commands of these callers."""
        tasks = self._tasks.get(command.thread)
        if tasks is None:
            return False
        return command.task is None or command.task in tasks or None in tasks


class _ThreadIdentity(threading.local):
    def __init__(self) -> None:
        self.token = object()  # the system gives the id of an ended thread to the next


class CommandQueue:
    """Any thread may `make` a command, and append it to `waiting`.

    All else is for the connection's thread.

    Attributes:
        waiting: the commands that are next.
        held: older ones, which wait for commands at another node.
    """

    def __init__(self) -> None:
        self.waiting: deque[Command] = deque()
        self.held: list[Command] = []
        self._elsewhere: list[Command] = []
        self._blocked = Callers()
        self._positions = itertools.count()
        self._thread = _ThreadIdentity()

    def __len__(self) -> int:
        return len(self.waiting) + len(self.held)

    def make(self, value: bytes, callback: OutcomeCallback) -> Command:
        """Return the next command of the calling thread or task."""
        position = next(self._positions)
        now = time.monotonic()
        return Command(value, callback, now, position, self._thread.token, _current_task())

    def put_back(self, commands: list[Command]) -> None:
        """Return unsent commands to their places, and with them the held ones."""
        commands = [*commands, *self.held]
        self.held = []
        newest = max((command.position for command in commands), default=-1)
        while self.waiting and self.waiting[0].position < newest:
            commands.append(self.waiting.popleft())
        self.waiting.extendleft(sorted(commands, key=attrgetter("position"), reverse=True))
        self._blocked = Callers(self._elsewhere)

    def wait_for(self, elsewhere: list[Command]) -> None:
        """Let `take` hold what would overtake `elsewhere`, the commands at other nodes."""
        if elsewhere != self._elsewhere:
            self._elsewhere = elsewhere
            self.put_back([])

    def take(self, max_count: int, max_bytes: int) -> list[Command]:
        """Remove the next commands that may be sent, and the cancelled ones among them."""
        batch: list[Command] = []
        size = 0
        while self.waiting and len(batch) < max_count and size < max_bytes:
            command = self.waiting.popleft()
            if self._elsewhere and self._blocked.include(command):
                self._blocked.add(command)
                self.held.append(command)
            else:
                batch.append(command)
                size += len(command.value)
        return batch


def _current_task() -> object:
    asyncio: Any = sys.modules.get("asyncio")  # importing it would slow down every program
    if not hasattr(asyncio, "current_task"):  # another thread may be importing it
        return None
    loop = asyncio._get_running_loop()  # noqa: SLF001 - it is exported, and does not raise
    return None if loop is None else asyncio.current_task(loop)
