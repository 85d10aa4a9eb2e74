"""The parts with which a supervisor waits for a disk without holding up its loop."""

import threading
from contextlib import closing
from multiprocessing.connection import wait
from pathlib import Path
from unittest.mock import Mock

from paxos_engine.distributed import disk_worker
from paxos_engine.distributed.rpc import Caller
from paxos_engine.distributed.supervisor.deferred import DeferredReplies
from tests.distributed.harness import TIMEOUT


def test_a_tick_drains_the_socket_so_that_the_loop_sleeps_again():
    with closing(DeferredReplies()) as replies:
        replies.wake()
        replies.wake()
        assert wait([replies], TIMEOUT)
        replies.tick()
        assert not wait([replies], 0)


def test_an_unexpected_error_fails_only_its_request(caplog):
    def divide_by(divisor):
        yield
        return 6 // divisor

    server = Mock()
    with closing(DeferredReplies()) as replies:
        for divisor in (0, 2):
            replies.add(server, Caller(b"", divisor), divide_by(divisor))
        replies.tick()
    assert "ZeroDivisionError" in server.refuse.call_args.args[1]
    assert "ZeroDivisionError" in caplog.text
    server.reply.assert_called_once_with(Caller(b"", 2), 3)


def test_each_call_to_a_disk_is_timed_from_its_own_start(monkeypatch):
    clock = Mock(return_value=100)
    monkeypatch.setattr(disk_worker, "time", Mock(monotonic=clock))
    worker = disk_worker.DiskWorker()
    answers = threading.Event()
    worker.submit(Path("slow"), lambda: answers.wait(TIMEOUT))
    assert worker.busy_seconds == 0
    clock.return_value = 110
    queued = worker.submit(Path("quick"), lambda: (worker.busy_seconds, worker.hanging))
    assert (worker.busy_seconds, worker.hanging) == (10, "slow")
    answers.set()
    assert queued.result(TIMEOUT) == (0, "")
