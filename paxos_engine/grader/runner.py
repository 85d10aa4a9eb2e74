"""Runs the user's classes as pure steps between numbered states. Only the child imports this."""

from __future__ import annotations

import io
import re
import sys
from collections import defaultdict
from collections.abc import Callable, Hashable
from itertools import zip_longest
from types import FrameType, ModuleType
from typing import Any, Final, NamedTuple

from paxos_engine.grader.interface import (
    AcceptorNode,
    Misuse,
    ProposerNode,
    check_classes,
    with_hint,
)
from paxos_engine.grader.objects import ObjectCodec, SharedState, attributes
from paxos_engine.grader.steps import (
    ACCEPTOR,
    CRASH,
    MAX_LINES,
    CodeError,
    Input,
    Message,
    Step,
    method_name,
)

MODULE_NAME: Final = "graded_paxos"
MAX_STATE_BYTES: Final = 50_000
MAX_SENT: Final = 100
MAX_TEXT: Final = 500
"""The characters that are kept of an error, an attribute, or the output of one call."""

MAX_RERUNS: Final = 30
"""The runs in which to find the line of a call that is not deterministic."""

_ADDRESS: Final = re.compile(r" at 0x[0-9a-f]+")


class _State(NamedTuple):
    """A node between two calls. `durable` is what a crash leaves of `disk`."""

    rank: int
    acceptors: int
    memory: bytes
    disk: bytes
    durable: bytes


class _Output(io.TextIOBase):
    """Keeps the beginning of what one call prints."""

    text = ""

    def write(self, text: str) -> int:
        self.text += text[: MAX_TEXT - len(self.text)]
        return len(text)


class Runner:
    """The user's module, and all states that its nodes have had.

    Args:
        source: the text of the file.
        path: its name.
        position: memory whose first integer is kept at the line that is running.

    Raises:
        CodeError: the file cannot be loaded.
    """

    def __init__(self, source: str, path: str, position: memoryview) -> None:
        self._source, self._path, self._position = source, path, position
        self._codec = ObjectCodec()
        self._output = sys.stdout = sys.stderr = _Output()
        self._nodes: dict[tuple[int, int], object] = {}
        self._states: list[_State] = []
        self._ids_by_bytes: dict[_State, int] = {}
        self._ids_by_key: dict[Hashable, int] = {}
        self._disk_keys: dict[bytes, Hashable] = {}
        # The call that is running:
        self._given: Input = CRASH
        self._sent: list[tuple[Message, int]] = []
        self._lines: list[int] = []
        self._misuse: Misuse | None = None
        self._probe: Callable[[FrameType], None] | None = None
        self._disk = self._durable = self._empty = self._codec.dump(None)
        self._has_sent = False
        self._load()
        self.has_on_nack = getattr(self._module.Proposer, "on_nack", None) is not None

    def _load(self) -> None:
        self._module = sys.modules[MODULE_NAME] = ModuleType(MODULE_NAME)
        self._module.__file__ = self._path
        try:
            code = compile(self._source, self._path, "exec", dont_inherit=True)
        except SyntaxError as error:
            where = f"line {error.lineno}: " if error.lineno else ""
            raise CodeError(f"{where}{type(error).__name__}: {error.msg}") from None
        except (ValueError, RecursionError, MemoryError) as error:
            raise CodeError(f"this is not Python: {_describe(error)}") from None
        sys.settrace(self._trace_loading)
        try:
            exec(code, vars(self._module))
        except BaseException as error:
            raise CodeError(f"line {self._line_of(error)}: {_describe(error)}") from None
        finally:
            sys.settrace(None)
        check_classes(self._module)
        self._shared = SharedState(self._module, self._codec)

    # --- requests of the parent ----------------------------------------------------------

    def blank(self, rank: int, acceptors: int) -> int:
        """Return the state of a node that has never run. `CRASH` starts it."""
        self._nodes[rank, acceptors] = node = (
            AcceptorNode(self._send, self._save)
            if rank == ACCEPTOR
            else ProposerNode(self._send, self._save, rank, acceptors)
        )
        self._codec.pin((rank, acceptors), node)
        return self._intern(_State(rank, acceptors, *[self._empty] * 3), None)

    def step(self, state: int, given: Input) -> Step:
        """Make one call twice, and return what it did."""
        before = self._states[state]
        error, line, after = "", 0, state
        try:
            obj, result = self._call(before, given)
            after = self._intern(result, obj)
        except BaseException as raised:
            error, line = _describe(raised), self._line_of(raised)
        step = Step(after, tuple(self._sent), tuple(sorted({*self._lines})), self._output.text)
        if name := self._shared.changed():
            line = self._line_that_shares(before, given)
            error = f"{method_name(given)} changed {name}, which all nodes share"
        elif not error and not self._repeats(before, given, step, result):
            line = self._line_that_varies(before, given)
            error = f"{method_name(given)} did two different things with the same state and message"
        return Step(state, (), step.lines, step.printed, error, line) if error else step

    def describe(self, state: int) -> tuple[list[tuple[str, str]], str, str]:
        """Return a state as text: its attributes, its disk, and what a crash leaves of that."""
        _, _, memory, disk, durable = self._states[state]
        named = attributes(self._codec.load(memory)).items()
        nodes = {id(node) for node in self._nodes.values()}
        return (
            [(name, _text(value)) for name, value in named if id(value) not in nodes],
            _text(self._codec.load(disk)),
            _text(self._codec.load(durable)),
        )

    def growing(self, states: list[int]) -> str:
        """Name the part of a node that has the most different values in these states."""
        rank = self._states[states[0]].rank
        values: dict[str, set[Hashable]] = defaultdict(set)
        for each in map(self._states.__getitem__, states):
            for name, value in attributes(self._codec.load(each.memory)).items():
                values[f"self.{name}"].add(self._codec.key(value))
            values["the saved data"].add(self._disk_key(each.disk))
        name = max(values, key=lambda name: (len(values[name]), name.startswith("self.")))
        return f"{name} of the {'acceptor' if rank == ACCEPTOR else 'proposer'}"

    # --- one call ------------------------------------------------------------------------

    def _call(self, before: _State, given: Input, *, traced: bool = True) -> tuple[Any, _State]:
        """Call the user's method on a copy of a state; return the object and its new state."""
        rank, acceptors, memory, disk, durable = before
        self._given, self._sent, self._lines = given, [], []
        self._misuse, self._has_sent, self._output.text, self._position[0] = None, False, "", 0
        if given == CRASH:
            disk, obj = durable, None
            method = self._module.Acceptor if rank == ACCEPTOR else self._module.Proposer
            arguments = (self._nodes[rank, acceptors], self._codec.load(disk))
        else:
            obj = self._codec.load(memory)
            method, arguments = getattr(obj, f"on_{given[0]}"), given[1:]
        self._disk = self._durable = disk
        sys.settrace(self._trace_call if traced else None)
        try:
            result = method(*arguments)
        finally:
            sys.settrace(None)
            if self._misuse is not None:  # even if the code has caught it
                raise self._misuse
        obj = result if given == CRASH else obj
        durable = self._durable if self._has_sent else self._disk
        return obj, _State(rank, acceptors, self._dump(obj, "self"), self._disk, durable)

    def _send(self, message: Message) -> None:
        kind = message[0]
        if kind != "learn":
            if self._given == CRASH:
                raise Misuse(f"__init__ may not send, but it calls node.{kind}")
            self._durable, self._has_sent = self._disk, True
        if kind == "accepted":
            if self._given[0] != "accept":
                raise Misuse("node.accepted answers an accept, so only on_accept may call it")
            message = (*message, self._given[2])
        if len(self._sent) == MAX_SENT:
            raise Misuse(f"more than {MAX_SENT} messages in one call")
        self._sent.append((message, self._caller_line()))

    def _caller_line(self) -> int:
        frame: FrameType | None = sys._getframe(2)  # noqa: SLF001 - the documented way
        while frame is not None and frame.f_code.co_filename != self._path:
            frame = frame.f_back
        return frame.f_lineno if frame else 0

    def _save(self, data: object) -> None:
        self._disk = self._dump(data, "the saved data")

    def _dump(self, obj: object, name: str) -> bytes:
        try:
            data = self._codec.dump(obj)
        except Exception as error:
            if name == "self":
                for attribute, value in attributes(obj).items():
                    self._dump(value, f"self.{attribute}")
            raise Misuse(f"{name} cannot be copied, so use plain data there: {error}") from None
        if len(data) > MAX_STATE_BYTES:
            raise Misuse(f"{name} takes more than {MAX_STATE_BYTES:,} bytes")
        return data

    def _intern(self, state: _State, obj: object) -> int:
        """Return the id of a state. Equal objects can differ in their bytes, so keys decide."""
        found = self._ids_by_bytes.get(state)
        if found is None:
            disks = self._disk_key(state.disk), self._disk_key(state.durable)
            key = (state.rank, state.acceptors, self._codec.key(obj), disks)
            found = self._ids_by_bytes[state] = self._ids_by_key.setdefault(key, len(self._states))
            if found == len(self._states):
                self._states.append(state)
        return found

    def _disk_key(self, disk: bytes) -> Hashable:
        if disk not in self._disk_keys:
            self._disk_keys[disk] = self._codec.key(self._codec.load(disk))
        return self._disk_keys[disk]

    # --- tracing -------------------------------------------------------------------------

    def _trace_loading(self, frame: FrameType, event: str, argument: object) -> Any:
        if frame.f_code.co_filename != self._path:
            return None
        self._position[0] = frame.f_lineno or 0
        return self._trace_loading

    def _trace_call(self, frame: FrameType, event: str, argument: object) -> Any:
        return self._trace_line if frame.f_code.co_filename == self._path else None

    def _trace_line(self, frame: FrameType, event: str, argument: object) -> Any:
        if self._probe is not None:
            self._probe(frame)
        if event == "line":
            self._position[0] = line = frame.f_lineno or 0
            self._lines.append(line)
            if len(self._lines) > MAX_LINES:
                self._misuse = Misuse(f"still running after {MAX_LINES:,} lines")
                raise self._misuse
        return self._trace_line

    def _line_of(self, error: BaseException) -> int:
        """Return the innermost line of the user's file in a traceback, or else the last to run."""
        line, traceback = self._position[0], error.__traceback__
        is_exact = error is not self._misuse and not isinstance(error, RecursionError)
        while traceback is not None and is_exact:
            if traceback.tb_frame.f_code.co_filename == self._path:
                line = traceback.tb_lineno or line
            traceback = traceback.tb_next
        return line

    # --- calls that are not pure ---------------------------------------------------------

    def _repeats(self, before: _State, given: Input, step: Step, result: _State) -> bool:
        try:
            obj, again = self._call(before, given, traced=False)
            is_same = again == result or self._intern(again, obj) == step.after
        except BaseException:
            return False
        return is_same and tuple(self._sent) == step.sent

    def _observe(
        self, before: _State, given: Input, look: Callable[[FrameType], object]
    ) -> list[tuple[int, object]]:
        """Make a call, and return each line that ran with what `look` saw after it."""
        seen: list[tuple[int, object]] = []
        self._probe = lambda frame: seen.append((self._position[0], look(frame)))
        try:
            self._call(before, given)
        except BaseException:  # the lines up to the error still tell
            return seen
        finally:
            self._probe = None
        return seen

    def _line_that_shares(self, before: _State, given: Input) -> int:
        """Return the line that changes shared state, and leave the module as it was loaded."""
        last = self._position[0]
        self._load()
        seen = self._observe(before, given, lambda frame: self._shared.changed())
        self._load()
        return next((line for line, name in seen if name), last)

    def _line_that_varies(self, before: _State, given: Input) -> int:
        """Return the first line after which two runs of a call differ."""

        def look(frame: FrameType) -> object:
            keys = []
            for value in frame.f_locals.values():
                try:
                    keys.append(self._codec.key(value))
                except Exception:  # an iterator, or the like
                    keys.append(None)
            return frame.f_lineno, keys, len(self._sent), self._sent[-1:], self._disk

        first = self._observe(before, given, look)
        for _ in range(MAX_RERUNS):
            for one, other in zip_longest(first, self._observe(before, given, look)):
                if one != other:
                    return int((one or other)[0])
        return min(self._lines, default=0)


def _describe(error: BaseException) -> str:
    """Return an exception as one line."""
    if isinstance(error, SystemExit):
        return "SystemExit: the code calls sys.exit, but a node must keep running"
    try:
        text = " ".join(str(error).split())[:MAX_TEXT]
    except Exception:
        text = ""
    if isinstance(error, Misuse):
        return text
    text = with_hint(error, text)
    return f"{type(error).__name__}: {text}" if text else type(error).__name__


def _text(value: object, depth: int = 0) -> str:
    """Return the `repr` of a value; for a class without one, its attributes."""
    try:
        kind: Any = type(value)
        if kind.__repr__ is object.__repr__ and depth < 3:
            parts = (f"{name}={_text(v, depth + 1)}" for name, v in attributes(value).items())
            return f"{kind.__name__}({', '.join(parts)})"[:MAX_TEXT]
        if type(value) is set and value:
            return f"{{{', '.join(sorted(map(repr, value)))}}}"[:MAX_TEXT]
        return _ADDRESS.sub("", repr(value)).replace(f"{MODULE_NAME}.", "")[:MAX_TEXT]
    except BaseException as error:
        return f"<{_describe(error)}>"
