"""Runs each sample in a new process, so that it cannot slow down the next one."""

import multiprocessing
from collections.abc import Callable
from multiprocessing.connection import Connection
from typing import Any, Final

EXIT_TIMEOUT: Final = 10.0
"""Seconds that a process has to clean up and end."""


def run_isolated[**P, T](task: Callable[P, T], *args: P.args, **kwargs: P.kwargs) -> T:
    """Run a picklable `task` in a new process; return its result or raise its exception.

    Raises:
        RuntimeError: the process died without a result.
    """
    context = multiprocessing.get_context("spawn")  # a fork would inherit our memory, and its pages
    receiver, sender = context.Pipe(duplex=False)
    child = context.Process(target=_run, args=(sender, task, args, kwargs), daemon=True)
    child.start()
    sender.close()
    try:
        result, error = receiver.recv()
    except EOFError:
        raise RuntimeError(f"the process of {task.__name__} ended without a result") from None
    finally:
        child.join(EXIT_TIMEOUT)
        child.terminate()
        child.join()
        receiver.close()
    if error is not None:
        raise error
    return result  # type: ignore[no-any-return] # unpickled values are untyped


def _run(pipe: Connection, task: Callable[..., Any], args: Any, kwargs: Any) -> None:
    try:
        pipe.send((task(*args, **kwargs), None))
    except KeyboardInterrupt:
        pass  # the parent gets the signal too, and reports it
    except Exception as error:
        pipe.send((None, error))
