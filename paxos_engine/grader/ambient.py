"""Detects the user's use of what is outside its node: clocks, random numbers, files and debuggers.

Only the child imports this, since it changes the standard library for the whole process.
"""

import bdb
import builtins
import datetime
import functools
import io
import logging
import os
import random
import time
from collections.abc import Callable
from types import FrameType
from typing import Any, Final, NoReturn

from paxos_engine.grader.interface import Misuse

CLOCK_SHIFT: Final = 40_000_003.7
"""The seconds by which clocks jump when a call is repeated. Every field of a date changes."""

_CLOCKS: Final = ("time", "monotonic", "perf_counter", "process_time")
_CHANCE: Final = frozenset({"random", "secrets", "uuid"})


class Ambient:
    """Replaces clocks and `open`, so that code which depends on them always shows it."""

    def __init__(self) -> None:
        self.shift = 0.0
        self._written: set[str] = set()
        random.seed(0)
        for name in _CLOCKS:
            setattr(time, name, self._shifted(getattr(time, name), 1.0))
            setattr(time, f"{name}_ns", self._shifted(getattr(time, f"{name}_ns"), 10**9))
        vars(datetime)["datetime"] = _DateTime
        guarded_open = self._guarded(io.open)
        vars(builtins)["open"] = guarded_open
        vars(io)["open"] = guarded_open
        bdb.Bdb.set_trace = _refuse_debugger  # type: ignore[method-assign]
        _limit_log_handlers()

    def _shifted(self, clock: Callable[[], float], unit: float) -> Callable[[], float]:
        @functools.wraps(clock)
        def read_clock(*_: object) -> float:  # as a class attribute, it would be given `self`
            return clock() + type(unit)(self.shift * unit)

        return read_clock

    def _guarded(self, real_open: Callable[..., Any]) -> Callable[..., Any]:
        def guarded_open(file: Any, mode: str = "r", *arguments: Any, **options: Any) -> Any:
            if isinstance(file, str | bytes | os.PathLike):
                path = os.path.abspath(os.fsdecode(file))
                if set(mode) & set("r+") and path in self._written:
                    raise Misuse(
                        f"the code keeps state in the file {os.path.basename(path)},"
                        " which all nodes share: use node.save"
                    )
                if set(mode) & set("wax+"):
                    self._written.add(path)
            return real_open(file, mode, *arguments, **options)

        return guarded_open

    def forget_files(self) -> None:
        """Treat the files that have been written so far as constants, which the code may read."""
        self._written.clear()


class _DateTime(datetime.datetime):
    """A `datetime` that reads `time.time`."""

    @classmethod
    def now(cls, tz: datetime.tzinfo | None = None) -> _DateTime:
        return cls.fromtimestamp(time.time(), tz)

    @classmethod
    def utcnow(cls) -> _DateTime:
        return cls.now(datetime.UTC).replace(tzinfo=None)


def _refuse_debugger(*_: object, **__: object) -> NoReturn:
    """Fail in the line that calls `breakpoint` or `pdb.set_trace`."""
    raise Misuse("a debugger has no terminal here: use print() instead")


def _limit_log_handlers() -> None:
    """Keep one handler of a class: an `__init__` that adds one runs thousands of times here."""
    add = logging.Logger.addHandler

    def replace(logger: logging.Logger, handler: logging.Handler) -> None:
        logger.handlers = [other for other in logger.handlers if type(other) is not type(handler)]
        add(logger, handler)

    logging.Logger.addHandler = replace  # type: ignore[assignment]


def source_of_variation(frame: FrameType, event: str, argument: object) -> str:
    """For an event of `sys.setprofile`, return "a clock", "random numbers" or an empty string."""
    if event == "call":
        if frame.f_code.co_name == "read_clock":
            return "a clock"
        return "random numbers" if frame.f_globals.get("__name__") in _CHANCE else ""
    if event != "c_call":
        return ""
    if isinstance(getattr(argument, "__self__", None), random.Random) or argument is os.urandom:
        return "random numbers"
    return ""
