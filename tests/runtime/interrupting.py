"""Stands in for a signal, which can come at any line of a call."""

import errno
import gc
import itertools
import sys
import uuid
from concurrent.futures import Future
from contextlib import contextmanager
from functools import partial
from threading import Thread

from paxos_engine.runtime import leader_logs
from tests.runtime.driving import WAIT_TIMEOUT

HANDLER_ERRORS = (
    TimeoutError("time is up"),
    TimeoutError(errno.ETIMEDOUT, "time is up"),
    OSError(errno.ETIME, "time is up"),
    BrokenPipeError(errno.EPIPE, "the handler has printed to a closed pipe"),
)
"""What a signal handler may raise, and could be taken for an error of a socket."""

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


def is_interrupted(call, step, error=None):
    """Make `call()` with `error`, or Ctrl-C, at its `step`; return False if it has fewer steps.

    A step is a call, or a return from C, which is where Python looks for signals.
    An `error` that is raised must reach the caller.
    """
    steps = itertools.count()
    expected = type(error) if error else KeyboardInterrupt

    def profile(frame, event, argument):
        is_ours = frame.f_globals["__name__"].startswith("tests.")
        if event in ("call", "c_return") and not is_ours and next(steps) == step:
            raise error or KeyboardInterrupt

    was_collecting = gc.isenabled()
    gc.disable()  # Python ignores what a finalizer raises
    try:
        sys.setprofile(profile)
        call()
    except expected:
        return True
    finally:
        sys.setprofile(None)
        if was_collecting:
            gc.enable()
    assert error is None or next(steps) <= step, f"{error!r} is lost at step {step}"
    return False


def interrupt_each_step_of_submit(submit, client, error=None):
    """Interrupt `submit(value)` everywhere, and check that another thread is still answered."""
    key = uuid.uuid4().hex  # tests may share a cluster
    for step in itertools.count():
        if not is_interrupted(partial(submit, f"incr {key}-{step}"), step, error):
            break
        for _ in range(2):
            result_in_time(lambda: client.submit(f"incr {key}").result())
        assert client.submit(f"get {key}-{step}").result().result in ("1", "(none)")
    assert step > 5
    assert client.submit(f"get {key}").result(WAIT_TIMEOUT).result == str(2 * step)


def stop_as_subscribe_begins(monkeypatch, cluster) -> None:
    """Let another thread stop `cluster` just after `subscribe` has found it running."""
    make = leader_logs.Subscription

    def stop_and_make(*arguments):
        result_in_time(cluster.stop)
        return make(*arguments)

    monkeypatch.setattr(leader_logs, "Subscription", stop_and_make)
