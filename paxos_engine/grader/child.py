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
from multiprocessing.connection import Connection
from typing import Any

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


def serve(connection: Connection[Any, Any], status: memoryview) -> None:
    """Answer requests. Each reply is a kind, followed by its content."""

    def reply(*parts: Any) -> None:
        connection.send_bytes(marshal.dumps(parts))

    source, path = marshal.loads(connection.recv_bytes())
    gc.set_threshold(50_000)
    try:
        runner = Runner(source, path, status, lambda *file: reply("file", *file))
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
