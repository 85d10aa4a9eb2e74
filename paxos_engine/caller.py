"""Handles what a calling program gives: refuses its mistakes, and expands `~` in paths."""

import inspect
import os
import sys
import warnings
from collections.abc import Callable
from functools import partial
from pathlib import Path
from types import BuiltinFunctionType, FunctionType, MethodType
from typing import Final, NamedTuple

_PASSED_OVER: Final = ("paxos_engine", "contextlib", "dataclasses")
"""The packages that can stand between the calling program and a check of its arguments."""


class CallSite(NamedTuple):
    """A line of the calling program, and the number of frames between it and the engine's code."""

    file: str
    line: int
    depth: int


def call_site() -> CallSite:
    """Return the line that has called into the engine. The caller of this function has depth 0."""
    frame = sys._getframe(1)  # noqa: SLF001 - `inspect.stack` would read the source files
    depth = 0
    while frame.f_back and frame.f_globals.get("__name__", "").partition(".")[0] in _PASSED_OVER:
        frame = frame.f_back
        depth += 1
    return CallSite(frame.f_code.co_filename, frame.f_lineno, depth)


def warn_caller(message: str) -> None:
    """Issue a RuntimeWarning at the caller's line. A call that misses its aim raises instead."""
    warnings.warn(message, RuntimeWarning, stacklevel=call_site().depth + 1)


def check_callback(name: str, callback: object) -> None:
    """Raise TypeError if calling `callback`, the argument `name`, cannot run the user's code."""
    function = callback.__func__ if type(callback) is MethodType else callback
    if type(function) is FunctionType and not function.__code__.co_flags & inspect.CO_COROUTINE:
        return  # `submit_then` checks for each command, and `inspect` is slow
    if not callable(callback):
        raise TypeError(f"{name} is {callback!r:.60}, which cannot be called: give a function")
    call = type(callback).__call__
    if inspect.iscoroutinefunction(callback) or inspect.iscoroutinefunction(call):
        raise TypeError(f"{name} is async, so it would never run: give a plain function")


def takes_arguments(function: Callable[..., object], count: int) -> bool:
    """Return whether a user's callable takes `count` positional arguments, or does not tell."""
    try:
        inspect.signature(_stand_in(function), follow_wrapped=False).bind(*range(count))
    except TypeError:
        return False
    except ValueError:  # a function in C may have no signature
        pass
    return True


def _stand_in(function: Callable[..., object]) -> Callable[..., object]:
    """Return a stand-in with the same parameters. `signature` runs annotations, in any format."""
    match function:
        case FunctionType():
            return without_annotations(function)
        case MethodType():
            return MethodType(_stand_in(function.__func__), function.__self__)
        case partial():
            return partial(_stand_in(function.func), *function.args, **function.keywords)
        case BuiltinFunctionType():
            return function
    call = inspect.getattr_static(type(function), "__call__")
    if type(call) is FunctionType:
        return MethodType(_stand_in(call), function)
    return lambda *_: None


def without_annotations(function: FunctionType) -> FunctionType:
    """Return a copy of a function that has no annotations, which may name what does not exist."""
    bare = FunctionType(
        function.__code__,
        function.__globals__,
        argdefs=function.__defaults__,
        closure=function.__closure__,
        kwdefaults=function.__kwdefaults__,
    )
    for name in ("__module__", "__name__", "__qualname__", "__doc__", "__dict__"):
        setattr(bare, name, getattr(function, name))
    return bare


def is_lazy_import(obj: object) -> bool:
    """Return whether a value stands for an import that has not been used yet."""
    return type(obj).__name__ == "lazy_import"  # the site's Python has no `LazyImportType`


def refuse_path(entries: object) -> None:
    """Raise TypeError for the path of a recording, in the place of its entries."""
    if entries and isinstance(entries, str | os.PathLike):
        raise TypeError(f"give entries and not a path: read_trace({os.fspath(entries)!r})")


def check_instance(instance: int) -> None:
    """Raise ValueError for an instance that cannot exist."""
    if instance < 1:
        raise ValueError(f"there is no instance {instance}: instances begin at 1")


def user_path(path: str | os.PathLike[str], warn: Callable[[str], None] = warn_caller) -> Path:
    """Return `path` with a leading `~` expanded. A second call leaves the result as it is.

    Earlier versions took the tilde literally, and made a folder named `~`. If that holds the
    path, it is returned instead, and `warn` gets a line about it.
    """
    text = os.fspath(path)
    literal = Path(text)
    expanded = Path(os.path.expanduser(literal))
    if expanded == literal:
        return literal
    if not text.startswith("~"):  # such as ./~/x, which `Path` shortens to ~/x
        return literal.absolute()
    if not _holds_data(literal):
        return expanded
    warn(
        f"{text} is in a folder named {literal.parts[0]}, so {literal.absolute()} is used:"
        f" move it to use {expanded}"
    )
    return literal.absolute()


def _holds_data(path: Path) -> bool:
    try:
        return any(path.iterdir())
    except OSError:
        return os.path.lexists(path)
