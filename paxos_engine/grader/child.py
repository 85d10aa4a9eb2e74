"""The child process, which answers the requests of `Program`.

It forks once. The worker runs the user's code, which may never return. So the other process, the
watcher, reports where the worker is whenever it reads a byte. When its standard input closes, which
happens however the command ends, it kills the worker. They share memory that needs no file.
"""

import contextlib
import gc
import marshal
import mmap
import os
import signal
import sys
import time
from collections.abc import Callable
from multiprocessing.connection import Connection
from typing import Any

from paxos_engine.grader.interface import Misuse
from paxos_engine.grader.responder import Responder
from paxos_engine.grader.steps import EXIT_CODE, STATUS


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
                status[EXIT_CODE] = code
                is_running = False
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
    close = os.close
    close_range = os.closerange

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
    worker = os.getpid()
    responder = Responder(status)

    def reply(*parts: Any) -> None:
        if os.getpid() != worker:  # a copy that the file has forked while loading
            os._exit(0)
        connection.send_bytes(marshal.dumps(parts))

    def send_file(path: str, text: str) -> None:
        reply("file", os.fsencode(path), text)

    gc.set_threshold(50_000)
    _keep_open(connection.fileno())
    _refuse_forks(lambda: responder.is_loaded)
    kind = "answer"
    while kind == "answer":
        request = marshal.loads(connection.recv_bytes())
        kind, *content = responder.respond(request, send_file)
        try:
            reply(kind, *content)
        except ValueError as error:
            kind = "failure"
            reply(kind, f"its answer cannot be sent: {error}")


if __name__ == "__main__":
    main(int(sys.argv[1]))
