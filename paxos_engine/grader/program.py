"""`Program`: the user's code as one memoised step function, computed by a child process."""

import contextlib
import marshal
import os
import select
import signal
import struct
import subprocess
import sys
import threading
from collections.abc import Callable, Sequence
from itertools import product
from multiprocessing import Pipe
from pathlib import Path
from typing import Any, Final, NamedTuple, Protocol, Self

from paxos_engine.grader.environment import grading_environment
from paxos_engine.grader.messages import CRASH, Input, Message, to_plain
from paxos_engine.grader.source import Sources, read_source
from paxos_engine.grader.steps import (
    ACCEPTOR,
    CALL,
    EXIT_CODE,
    IN_USER_CODE,
    LINE,
    MAX_SECONDS,
    STATUS,
    TOP_LINE,
    CodeError,
    GraderError,
    Moment,
    Step,
)

POLL_SECONDS: Final = 0.1
MAX_OWN_SECONDS: Final = 60
"""How long the child may take outside the user's code, as when it starts on a busy machine."""


class NodeText(NamedTuple):
    """A state of a node as text. `durable` is what a crash would leave of `disk`."""

    attributes: Sequence[tuple[str, str]]
    disk: str
    durable: str


class Responds(Protocol):
    """A `Responder`, which runs the user's code in this process."""

    def respond(
        self, request: tuple[Any, ...], on_file: Callable[[str, str], None]
    ) -> tuple[Any, ...]:
        """Return "answer", "invalid" or "failure", followed by its content."""


class _ChildEnded(Exception):
    """The user's code has not returned from the call with this index in the request."""

    def __init__(self, step: Step, call: int, top_line: int) -> None:
        self.step = step
        self.call = call
        self.top_line = top_line


class Program:
    """The user's file, loaded into a child process that lives until `close`.

    If a call hangs or ends the child, `fatal` is that step. Only memoised steps remain then, and
    any other has no effect.

    With a `responder`, there is no child, and the code runs in this process. That process is good
    for one file only, and its owner has to end it if a call hangs.

    Raises:
        CodeError: the file cannot be loaded, or lacks a class or method.
        GraderError: the child cannot start, or fails outside the user's code. Any method that
            asks the child may raise it.
    """

    is_log: bool
    has_on_nack: bool

    def __init__(
        self, path: Path, max_seconds: float = MAX_SECONDS, *, responder: Responds | None = None
    ) -> None:
        source = read_source(path)
        self.path = path
        self.source = source.split("\n")
        self._max_seconds = max_seconds
        self._responder = responder
        self.load()

    def load(self) -> None:
        """Load the code, at first or again after `fatal`. No earlier state or step remains."""
        source = "\n".join(self.source)
        self.sources = Sources(self.path, source)
        self.fatal: Step | None = None
        self.step_count = 0
        self._steps: list[dict[Input, Step]] = []  # by state
        self._origins: dict[int, tuple[int, Input]] = {}
        self._blanks: dict[tuple[int, int], int] = {}
        self._texts: dict[int, NodeText] = {}
        self._distinct_steps: dict[Step, Step] = {}
        self._failure: GraderError | None = None
        self._lock = threading.Lock()  # the lab moves on one thread, and paints on another
        try:
            if self._responder is None:
                self._start_child()
        except OSError as error:
            raise GraderError(f"cannot start a process: {error.strerror or error}") from None
        path = os.fsencode(os.path.abspath(self.path))  # the child may have another encoding
        try:
            self.is_log, self.has_on_nack = self._ask(source, path)
        except _ChildEnded as ended:
            step = ended.step
            raise self._code_error(
                step.error_text, step.error_line, ended.top_line, step.error
            ) from None
        except BaseException:
            self.close()
            raise

    def _code_error(self, text: str, line: int, top_line: int, reason: str) -> CodeError:
        place = self.sources.place(line)
        if place is None:
            return CodeError(text)
        return CodeError(text, place.line, str(place.path), top_line=top_line, reason=reason)

    def _start_child(self) -> None:
        self._connection, theirs = Pipe()
        with theirs:
            self._child = subprocess.Popen(
                [sys.executable, "-BPm", "paxos_engine.grader.child", str(theirs.fileno())],
                bufsize=0,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=subprocess.DEVNULL,
                pass_fds=[theirs.fileno()],
                env=grading_environment(),
                start_new_session=True,
            )
        self._poll = select.poll()
        self._poll.register(self._connection, select.POLLIN)

    def close(self) -> None:
        """End the child."""
        if self._responder is not None:
            return
        with self._child:  # closes its pipes, and waits
            pass
        self._connection.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def requests(self, rank: int) -> list[Input]:
        """Return the requests that give a leader its commands. A proposer needs none."""
        return []

    def reads(self, message: Message) -> bool:
        """Return whether the code has a method for a message. Only `on_nack` is optional."""
        return message.kind != "nack" or self.has_on_nack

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
        known = self._steps[state]
        if step := known.get(given):
            return step
        self._compute([(state, given)])
        return known.get(given) or Step(state)

    def steps(self, states: Sequence[int], inputs: Sequence[Input]) -> list[list[Step]]:
        """Return each state's step for each input; the child is asked once for all that are new."""
        known = self._steps
        try:
            return [list(map(known[state].__getitem__, inputs)) for state in states]
        except KeyError:
            distinct = dict.fromkeys(inputs)
            calls = product(states, distinct)
            self._compute([(state, given) for state, given in calls if given not in known[state]])
            return [
                [known[state].get(given) or Step(state) for given in inputs] for state in states
            ]

    def is_known(self, state: int, given: Input) -> bool:
        """Return whether a step has been computed."""
        return given in self._steps[state]

    def origin(self, state: int) -> tuple[int, Input] | None:
        """Return the state and input that first led to `state`; None for a blank one."""
        return self._origins.get(state)

    def describe(self, state: int) -> NodeText | None:
        """Return a state as text, or None if the child has ended."""
        with contextlib.suppress(GraderError):  # the next step reports it
            if state not in self._texts and (text := self._ask_or(None, "describe", state)):
                self._texts[state] = NodeText(*text)
        return self._texts.get(state)

    def growing(self, states: Sequence[int]) -> str:
        """Name the attribute that has the most different values in these states of one node."""
        return str(self._ask_or("the state", "growing", states))

    def uses_is_on_integers(self) -> bool:
        """Return whether the code has applied `is` to an integer so far."""
        return bool(self._ask_or(False, "uses_is_on_integers"))

    def moments(self, state: int, given: Input) -> list[Moment]:
        """Make a call again, line by line. The result is empty if the child has ended."""
        return [Moment(*fields) for fields in self._ask_or([], "moments", state, to_plain(given))]

    def returned(self, state: int, given: Input) -> str:
        """Return what a call returns as text; empty for None and truth values."""
        return str(self._ask_or("", "returned", state, to_plain(given)))

    def live_run(self, *arguments: object) -> tuple[Any, ...]:
        """Return what `LiveRuns.answer` says of a run. It is empty if the child has ended."""
        return tuple(self._ask_or((), "live_run", *arguments))

    def _compute(self, calls: list[tuple[int, Input]]) -> None:
        known = self._steps
        for state, given in calls:
            if not self.reads(given):
                known[state][given] = Step(state)
        calls = [(state, given) for state, given in calls if given not in known[state]]
        if self.fatal is not None or not calls:
            return
        try:
            answers = self._ask("steps", *[(state, to_plain(given)) for state, given in calls])
        except _ChildEnded as ended:
            state, given = calls[ended.call]
            self.fatal = ended.step._replace(after=state)
            known[state][given] = self.fatal
            return
        self.step_count += len(calls)
        for (state, given), answer in zip(calls, answers, strict=True):
            # Most steps of a state are alike, so sharing them saves most of the memory.
            step = self._distinct_steps.get(answer)
            if step is None:
                step = Step.from_plain(answer)
                self._distinct_steps[step] = step
            known[state][given] = step
            if step.after >= len(self._steps):
                self._make_room(step.after)
                self._origins[step.after] = (state, given)

    def _make_room(self, state: int) -> None:
        self._steps += ({} for _ in range(state + 1 - len(self._steps)))

    def _ask_or(self, default: Any, *request: object) -> Any:
        try:
            return default if self.fatal else self._ask(*request)
        except _ChildEnded as ended:
            self.fatal = ended.step
            return default

    def _ask(self, *request: Any) -> Any:
        with self._lock:
            if self._failure is not None:
                raise self._failure
            try:
                return self._exchange(request)
            except GraderError as error:
                self._failure = error
                raise

    def _answer_in(self, kind: str, *content: Any) -> Any:
        if kind != "answer":
            raise (self._code_error if kind == "invalid" else GraderError)(*content)
        return content[0]

    def _exchange(self, request: tuple[Any, ...]) -> Any:
        if self._responder is not None:
            return self._answer_in(*self._responder.respond(request, self.sources.add))
        try:
            self._connection.send_bytes(marshal.dumps(request))
            while self._wait():
                kind, *content = marshal.loads(self._connection.recv_bytes())
                if kind != "file":
                    return self._answer_in(kind, *content)
                path, text = content
                self.sources.add(os.fsdecode(path), text)
            status = self._status()
            reason = f"no return after {self._max_seconds:g} seconds"
            failure = "its process does not answer"
        except EOFError, OSError:
            status = self._status(b"!")
            reason = "the code has ended its process"
            failure = "its process has ended"
        self.close()
        if status[EXIT_CODE] == -signal.SIGKILL:
            raise GraderError("its process was killed, perhaps for lack of memory")
        if not status[IN_USER_CODE]:
            raise GraderError(failure)
        line = status[LINE]
        step = Step(0, error=reason, error_line=line, error_place=self.sources.label(line))
        raise _ChildEnded(step, status[CALL], status[TOP_LINE])

    def _status(self, request: bytes = b"?") -> tuple[int, ...]:
        """Ask the child where its worker is; with "!", also how it has ended."""
        questions = self._child.stdin
        answers = self._child.stdout
        assert questions is not None
        assert answers is not None
        with contextlib.suppress(OSError, ValueError, struct.error):
            questions.write(request)
            return STATUS.unpack(answers.read(STATUS.size))
        return STATUS.unpack(bytes(STATUS.size))

    def _wait(self) -> bool:
        """Wait for a reply. Counting polls, not time, leaves out a pause such as Ctrl-Z."""
        call = 0
        polls = 0
        while not self._poll.poll(1000 * POLL_SECONDS):
            status = self._status()
            is_users = status[IN_USER_CODE] and (self._steps or status[LINE])
            # Until the file's first line runs, the time is ours.
            latest = status[CALL] if self._steps or is_users else -1
            polls = polls + 1 if latest == call else 0
            call = latest
            if polls * POLL_SECONDS >= (self._max_seconds if is_users else MAX_OWN_SECONDS):
                return False
        return True
