"""The child process, which answers the requests of `Program`.

It forks once. The worker runs the user's code, which may never return. So the other process, the
watcher, reports where the worker is whenever it reads a byte. When its standard input closes, which
happens however the command ends, it kills the worker. They share memory that needs no file.
"""

from __future__ import annotations

import contextlib
import gc
import marshal
import mmap
import os
import signal
import sys
import time
import traceback
from collections.abc import Callable
from multiprocessing.connection import Connection
from typing import Any

from paxos_engine.grader.interface import Misuse
from paxos_engine.grader.runner import Runner
from paxos_engine.grader.steps import CALL, EXIT_CODE, LINE, STATUS, CodeError, GraderError


def main(channel: int) -> None:
    """Run the worker until the parent has gone."""
    status = memoryview(mmap.mmap(-1, STATUS.size)).cast("i")
    worker = os.fork()
    if worker == 0:
        try:
            nothing = os.open(os.devnull, os.O_RDWR)
            for standard in (0, 1):
                os.dup2(nothing, standard)
            os.set_inheritable(channel, False)
            serve(Connection(channel), status)
        finally:
            os._exit(0)
    os.close(channel)
    is_running = True
    with contextlib.suppress(BrokenPipeError):
        while request := os.read(0, 1):
            if request == b"!" and is_running and (code := _exit_code(worker)) is not None:
                status[EXIT_CODE], is_running = code, False
            os.write(1, status)
    if is_running:
        os.kill(worker, signal.SIGKILL)
        os.waitpid(worker, 0)
    os.killpg(0, signal.SIGKILL)  # this process, and any that the user's code has started


def _exit_code(worker: int) -> int | None:
    """Wait a moment for the end of a worker that has closed its connection."""
    for _ in range(100):
        ended, result = os.waitpid(worker, os.WNOHANG)
        if ended:
            return os.waitstatus_to_exitcode(result)
        time.sleep(0.01)
    return None


def _keep_open(channel: int) -> None:
    """Spare the connection to the parent if the user's code closes descriptors."""
    close, close_range = os.close, os.closerange

    def close_other(descriptor: int) -> None:
        if descriptor != channel:
            close(descriptor)

    def close_others(low: int, high: int) -> None:
        close_range(low, min(high, channel))
        close_range(max(low, channel + 1), high)

    vars(os).update(close=close_other, closerange=close_others)


def _refuse_forks(is_loaded: Callable[[], bool]) -> None:
    fork = os.fork

    def fork_while_loading() -> int:
        if is_loaded():
            raise Misuse("a method may not fork, since it is called thousands of times")
        return fork()

    vars(os)["fork"] = fork_while_loading


def serve(connection: Connection[Any, Any], status: memoryview) -> None:
    """Answer requests. Each reply is a kind, followed by its content."""
    worker, is_loaded = os.getpid(), False

    def reply(*parts: Any) -> None:
        if os.getpid() != worker:  # a copy that the file has forked while loading
            os._exit(0)
        connection.send_bytes(marshal.dumps(parts))

    source, path = marshal.loads(connection.recv_bytes())
    gc.set_threshold(50_000)
    _keep_open(connection.fileno())
    _refuse_forks(lambda: is_loaded)
    try:
        runner = Runner(source, path, status, lambda *file: reply("file", *file))
        is_loaded = True
        answer: Any = runner.has_on_nack
        while True:
            status[LINE] = status[CALL] = 0
            reply("answer", answer)
            name, *arguments = marshal.loads(connection.recv_bytes())
            if name == "steps":
                answer = []
                for status[CALL], call in enumerate(arguments):
                    answer.append(tuple(runner.step(*call)))
            else:
                answer = getattr(runner, name)(*arguments)
    except CodeError as error:
        reply("invalid", str(error), error.line)
    except GraderError as error:
        reply("failure", str(error))
    except Exception as error:
        where = traceback.extract_tb(error.__traceback__)[-1]
        text = " ".join(traceback.format_exception_only(error)[-1].split())
        reply("failure", f"{text:.300} ({os.path.basename(where.filename)}:{where.lineno})")


if __name__ == "__main__":
    main(int(sys.argv[1]))
