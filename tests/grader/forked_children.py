"""Forks the grader's children from one process, which saves the imports of each.

Run as a program, this is that process. It imports only what a child imports.
"""

import contextlib
import os
import signal
import socket
import sys


def serve(requests: socket.socket) -> None:
    """Fork a child for each request, which carries its input, its output and its channel."""
    from paxos_engine.grader import child

    signal.signal(signal.SIGCHLD, _reap)
    while descriptors := socket.recv_fds(requests, 1, 3)[1]:
        if os.fork() == 0:
            try:
                signal.signal(signal.SIGCHLD, signal.SIG_DFL)
                requests.close()
                os.setsid()  # the child ends by killing its process group
                for standard in (0, 1):
                    os.dup2(descriptors[standard], standard)
                    os.close(descriptors[standard])
                child.main(descriptors[2])
            finally:
                os._exit(1)
        for descriptor in descriptors:
            os.close(descriptor)
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    _reap(options=0)


def _reap(*_: object, options: int = os.WNOHANG) -> None:
    with contextlib.suppress(ChildProcessError):
        while os.waitpid(-1, options)[0]:
            pass


class ForkedChild:
    """The part of `subprocess.Popen` that `Program` uses."""

    def __init__(self, requests: socket.socket, channel: int) -> None:
        their_input, our_output = os.pipe()
        our_input, their_output = os.pipe()
        socket.send_fds(requests, [b"."], [their_input, their_output, channel])
        self.stdin = os.fdopen(our_output, "wb", buffering=0)
        self.stdout = os.fdopen(our_input, "rb", buffering=0)
        os.close(their_input)
        os.close(their_output)

    def __enter__(self) -> ForkedChild:
        return self

    def __exit__(self, *exception: object) -> None:
        self.stdin.close()
        if not self.stdout.closed:
            with self.stdout:
                self.stdout.readall()  # returns when the child has ended


if __name__ == "__main__":
    serve(socket.socket(fileno=int(sys.argv[1])))
