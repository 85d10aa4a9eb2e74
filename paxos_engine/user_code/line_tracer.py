"""Reports the lines that a user's code runs, to the grader and to the judge of a variant.

It uses `sys.monitoring`, and stays installed between calls. Switching `sys.settrace` on and off
makes Python rewrite every function that runs afterwards, which takes longer than most calls.
"""

from collections.abc import Callable, Container, Iterator
from contextlib import contextmanager
from sys import monitoring
from threading import get_ident
from types import CodeType
from typing import Final

_EVENTS: Final = monitoring.events
_LINES: Final = _EVENTS.PY_START | _EVENTS.LINE | _EVENTS.JUMP
_RETURNS: Final = _EVENTS.PY_RETURN | _EVENTS.PY_YIELD | _EVENTS.PY_UNWIND

_TOOL_IDS: Final = (3, 4, 2, 1, 0)
"""The first two are reserved for no debugger, profiler or tool for coverage."""


class LineTracer:
    """Watches the code of some files, whose number may grow, until `close`.

    Attributes:
        on_line: unless None, it is called with the code and the number of each line that this
            thread is about to run, also for each round of a loop on one line. If it raises an
            exception, so does that line, and it becomes None.
    """

    def __init__(self, files: Container[str]) -> None:
        self.on_line: Callable[[CodeType, int], None] | None = None
        self._files = files
        self._thread = get_ident()
        self._loops: dict[tuple[int, int], tuple[CodeType, int]] = {}  # the code keeps its id
        self._tool = next(tool for tool in _TOOL_IDS if monitoring.get_tool(tool) is None)
        monitoring.use_tool_id(self._tool, "paxos-tui")
        monitoring.register_callback(self._tool, _EVENTS.PY_START, self._start)
        monitoring.register_callback(self._tool, _EVENTS.LINE, self._line)
        monitoring.register_callback(self._tool, _EVENTS.JUMP, self._jump)
        monitoring.set_events(self._tool, _LINES)
        monitoring.restart_events()  # an earlier tracer may have disabled them in these files

    def close(self) -> None:
        """Stop watching."""
        monitoring.free_tool_id(self._tool)

    @contextmanager
    def reporting_returns(self, on_return: Callable[[object], None]) -> Iterator[None]:
        """While lines are reported, also pass on what functions return or yield.

        One that ends with an exception returns None. Entering this is slow.
        """

        def returned(code: CodeType, offset: int, value: object) -> None:
            if code.co_filename in self._files and self.on_line and get_ident() == self._thread:
                on_return(value)

        def unwound(code: CodeType, offset: int, error: BaseException) -> None:
            returned(code, offset, None)

        monitoring.register_callback(self._tool, _EVENTS.PY_RETURN, returned)
        monitoring.register_callback(self._tool, _EVENTS.PY_YIELD, returned)
        monitoring.register_callback(self._tool, _EVENTS.PY_UNWIND, unwound)
        monitoring.set_events(self._tool, _LINES | _RETURNS)
        try:
            yield
        finally:
            monitoring.set_events(self._tool, _LINES)

    def _start(self, code: CodeType, offset: int) -> object:
        """Keep this event on: without it, Python reports no line for a lambda or a one-liner."""
        return None if code.co_filename in self._files else monitoring.DISABLE

    def _line(self, code: CodeType, line: int) -> object:
        if code.co_filename not in self._files:
            return monitoring.DISABLE
        if self.on_line is not None and get_ident() == self._thread:
            try:
                self.on_line(code, line)
            except BaseException:
                self.on_line = None
                raise
        return None

    def _jump(self, code: CodeType, source: int, target: int) -> object:
        """Report a jump back within one line, for which Python has no `LINE` event."""
        loop = self._loops.get((id(code), source))
        if loop is None:
            if target > source or code.co_filename not in self._files:
                return monitoring.DISABLE
            line = _line_at(code, target)
            if line is None or line != _line_at(code, source):
                return monitoring.DISABLE
            loop = (code, line)
            self._loops[id(code), source] = loop
        return self._line(*loop)


def _line_at(code: CodeType, offset: int) -> int | None:
    return next(line for _, end, line in code.co_lines() if offset < end)
