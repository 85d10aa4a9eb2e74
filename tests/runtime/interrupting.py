"""Stands in for a signal, which can come at any line of a call."""

from __future__ import annotations

import sys
from concurrent.futures import Future
from contextlib import contextmanager
from threading import Thread

from tests.runtime.driving import WAIT_TIMEOUT

_PACKAGES = ("paxos_engine", "concurrent")


@contextmanager
def at_each_line(hook):
    """Call `hook(place)` before each line of the engine, or of a future, on this thread."""

    def trace(frame, event, argument):
        module = frame.f_globals.get("__name__", "")
        if event == "line" and module.startswith(_PACKAGES):
            hook((module, frame.f_lineno))
        return trace

    previous = sys.gettrace()
    sys.settrace(trace)
    try:
        yield
    finally:
        sys.settrace(previous)


def interrupted_at(place, handler):
    """Return a context in which `handler()` runs when `place` is first reached."""
    pending = [handler]
    return at_each_line(lambda reached: reached == place and pending and pending.pop()())


def result_in_time(function, *args):
    """Return `function(*args)`, which runs on another thread so that a hang fails the test."""
    outcome = Future()

    def run():
        try:
            outcome.set_result(function(*args))
        except BaseException as error:
            outcome.set_exception(error)

    thread = Thread(target=run, daemon=True)
    thread.start()
    thread.join(WAIT_TIMEOUT / 3)
    assert outcome.done(), f"it hangs: {args}"
    return outcome.result()
