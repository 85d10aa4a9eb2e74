"""The child process, which answers the requests of `Program`.

It forks once. The worker runs the user's code, which may never return. So the other process only
waits for its standard input to close, which happens however the command ends, and kills the worker.
"""

from __future__ import annotations

import contextlib
import gc
import marshal
import mmap
import os
import signal
import sys
from multiprocessing.connection import Connection
from typing import Any

from paxos_engine.grader.runner import Runner
from paxos_engine.grader.steps import CodeError


def main(channel: int, shared_file: int) -> None:
    """Run the worker until the parent has gone."""
    worker = os.fork()
    if worker == 0:
        try:
            os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
            os.set_inheritable(channel, False)
            serve(Connection(channel), memoryview(mmap.mmap(shared_file, 0)).cast("i"))
        finally:
            os._exit(0)
    os.close(channel)
    os.read(0, 1)
    with contextlib.suppress(ProcessLookupError):
        os.kill(worker, signal.SIGKILL)
    os.waitpid(worker, 0)
    os.killpg(0, signal.SIGKILL)  # this process, and any that the user's code has started


def serve(connection: Connection[Any, Any], position: memoryview) -> None:
    """Answer requests. `position` tells the parent which line of which call is running."""
    source, path = marshal.loads(connection.recv_bytes())
    sys.path.append(os.path.dirname(path))
    gc.set_threshold(50_000)
    try:
        runner = Runner(source, path, position)
    except CodeError as error:
        connection.send_bytes(marshal.dumps(str(error)))
        return
    answer: Any = runner.has_on_nack
    while True:
        connection.send_bytes(marshal.dumps(answer))
        name, *arguments = marshal.loads(connection.recv_bytes())
        if name == "steps":
            answer = []
            for position[1], call in enumerate(arguments):
                answer.append(tuple(runner.step(*call)))
        else:
            answer = getattr(runner, name)(*arguments)


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
