"""Fixtures for the tests of the grader."""

import socket
import subprocess
import sys
from collections.abc import Iterator
from types import SimpleNamespace

import pytest

from paxos_engine.grader.environment import grading_environment
from tests.grader import forked_children as server


@pytest.fixture(scope="module")
def child_server() -> Iterator[socket.socket]:
    """Run the process that forks children, and yield the socket for its requests."""
    requests, theirs = socket.socketpair()
    with theirs:
        process = subprocess.Popen(
            [sys.executable, "-P", server.__file__, str(theirs.fileno())],
            stderr=subprocess.DEVNULL,
            pass_fds=[theirs.fileno()],
            env=grading_environment(),
        )
    with process, requests:
        yield requests


@pytest.fixture
def forked_children(child_server: socket.socket, monkeypatch: pytest.MonkeyPatch) -> None:
    """Fork the child of each `Program`. Tests about the child process itself go without."""

    def fork(_: object, *, pass_fds: list[int], **__: object) -> server.ForkedChild:
        return server.ForkedChild(child_server, *pass_fds)

    forking = SimpleNamespace(**vars(subprocess) | {"Popen": fork})
    monkeypatch.setattr("paxos_engine.grader.program.subprocess", forking)
