"""`Program`: the user's code as one memoised step function, computed by a child process."""

from __future__ import annotations

import marshal
import mmap
import os
import select
import subprocess
import sys
import tempfile
import threading
from collections.abc import Sequence
from multiprocessing import Pipe
from pathlib import Path
from typing import Any, Final, NamedTuple, Self

from paxos_engine.grader.source import read_source
from paxos_engine.grader.steps import ACCEPTOR, CRASH, MAX_SECONDS, CodeError, Input, Step

POLL_SECONDS: Final = 0.1


class NodeText(NamedTuple):
    """A state of a node as text. `durable` is what a crash would leave of `disk`."""

    attributes: Sequence[tuple[str, str]]
    disk: str
    durable: str


class _ChildEnded(Exception):
    """The child has not answered. Its arguments are the reason, the line and the call."""


class Program:
    """The user's file, loaded into a child process that lives until `close`.

    If a call hangs or ends the child, `fatal` is that step. Only memoised steps remain then, and
    any other has no effect.

    Raises:
        CodeError: the file cannot be loaded, or lacks a class or method.
    """

    def __init__(self, path: Path, max_seconds: float = MAX_SECONDS) -> None:
        source = read_source(path)
        self.path = path
        self.source = source.split("\n")
        self.fatal: Step | None = None
        self.step_count = 0
        self._max_seconds = max_seconds
        self._steps: list[dict[Input, Step]] = []  # by state
        self._origins: dict[int, tuple[int, Input]] = {}
        self._blanks: dict[tuple[int, int], int] = {}
        self._texts: dict[int, NodeText] = {}
        self._distinct_steps: dict[Step, Step] = {}
        self._lock = threading.Lock()  # the lab moves on one thread, and paints on another
        self._start_child()
        try:
            loaded = self._ask(source, os.path.abspath(path))
            if isinstance(loaded, str):
                raise CodeError(loaded)
        except _ChildEnded as ended:
            raise CodeError(Step(0, (), (), "", *ended.args[:2]).error_text) from None
        except BaseException:
            self.close()
            raise
        self.has_on_nack: bool = loaded

    def _start_child(self) -> None:
        self._connection, theirs = Pipe()
        with theirs, tempfile.TemporaryFile() as shared:
            shared.truncate(8)
            self._position = memoryview(mmap.mmap(shared.fileno(), 0)).cast("i")
            descriptors = (theirs.fileno(), shared.fileno())
            self._child = subprocess.Popen(
                [sys.executable, "-BPm", "paxos_engine.grader.child", *map(str, descriptors)],
                stdin=subprocess.PIPE,
                stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL,
                pass_fds=descriptors,
                env={**os.environ, "PYTHONHASHSEED": "0", "PYTHONWARNINGS": "ignore"},
                start_new_session=True,
            )
        self._poll = select.poll()
        self._poll.register(self._connection, select.POLLIN)

    def close(self) -> None:
        """End the child."""
        assert self._child.stdin is not None
        self._child.stdin.close()
        self._child.wait()
        self._connection.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def blank(self, rank: int, acceptors: int) -> int:
        """Return the state of a node before its `__init__`, which the input `CRASH` calls."""
        kind = (rank, 0 if rank == ACCEPTOR else acceptors)
        if kind not in self._blanks:
            self._blanks[kind] = self._ask_or(len(self._steps), "blank", *kind)
            self._make_room(self._blanks[kind])
        return self._blanks[kind]

    def start(self, rank: int, acceptors: int) -> Step:
        """Return the first `__init__` of a node."""
        return self.step(self.blank(rank, acceptors), CRASH)

    def step(self, state: int, given: Input) -> Step:
        """Return what a node in `state` does with an input."""
        return self._steps[state].get(given) or self.steps([state], [given])[0][0]

    def steps(self, states: Sequence[int], inputs: Sequence[Input]) -> list[list[Step]]:
        """Return each state's step for each input; the child is asked once for all that are new."""
        known = self._steps
        try:
            return [[*map(known[state].__getitem__, inputs)] for state in states]
        except KeyError:
            distinct = dict.fromkeys(inputs)
            self._compute(
                [(s, given) for s in states for given in distinct if given not in known[s]]
            )
            return [[known[s].get(given) or Step(s) for given in inputs] for s in states]

    def is_known(self, state: int, given: Input) -> bool:
        """Return whether a step has been computed."""
        return given in self._steps[state]

    def origin(self, state: int) -> tuple[int, Input] | None:
        """Return the state and input that first led to `state`; None for a blank one."""
        return self._origins.get(state)

    def describe(self, state: int) -> NodeText | None:
        """Return a state as text, or None if the child has ended."""
        if state not in self._texts and (text := self._ask_or(None, "describe", state)):
            self._texts[state] = NodeText(*text)
        return self._texts.get(state)

    def growing(self, states: Sequence[int]) -> str:
        """Name the attribute that has the most different values in these states of one node."""
        return str(self._ask_or("the state", "growing", states))

    def _compute(self, calls: list[tuple[int, Input]]) -> None:
        known = self._steps
        for state, given in calls:
            if given[0] == "nack" and not self.has_on_nack:
                known[state][given] = Step(state)
        calls = [(state, given) for state, given in calls if given not in known[state]]
        if self.fatal is not None or not calls:
            return
        try:
            answers = self._ask("steps", *calls)
        except _ChildEnded as ended:
            reason, line, index = ended.args
            state, given = calls[index]
            self.fatal = known[state][given] = Step(state, error=reason, error_line=line)
            return
        self.step_count += len(calls)
        for (state, given), answer in zip(calls, answers, strict=True):
            # Most steps of a state are alike, so sharing them saves most of the memory.
            step = known[state][given] = self._distinct_steps.get(answer) or Step(*answer)
            self._distinct_steps[step] = step
            if step.after >= len(self._steps):
                self._make_room(step.after)
                self._origins[step.after] = (state, given)

    def _make_room(self, state: int) -> None:
        self._steps += ({} for _ in range(state + 1 - len(self._steps)))

    def _ask_or(self, default: Any, *request: object) -> Any:
        try:
            return default if self.fatal else self._ask(*request)
        except _ChildEnded as ended:
            self.fatal = Step(0, (), (), "", *ended.args[:2])
            return default

    def _ask(self, *request: Any) -> Any:
        with self._lock:
            self._position[0] = self._position[1] = 0
            try:
                self._connection.send_bytes(marshal.dumps(request))
                if self._wait():
                    return marshal.loads(self._connection.recv_bytes())
                reason = f"no return after {self._max_seconds:g} seconds"
            except (EOFError, OSError):
                reason = "the code has ended its process"
            self.close()
            raise _ChildEnded(reason, *self._position)

    def _wait(self) -> bool:
        """Wait for the answer. Counting polls, not time, leaves out a pause such as Ctrl-Z."""
        call, polls = 0, 0
        while not self._poll.poll(1000 * POLL_SECONDS):
            call, polls = self._position[1], polls + 1 if self._position[1] == call else 0
            is_starting = not self._steps and not self._position[0]
            if polls * POLL_SECONDS >= (12 * MAX_SECONDS if is_starting else self._max_seconds):
                return False
        return True
