"""A supervisor sleeps through the reports of its nodes, but not through their end."""

import fcntl
import os
import signal
import sys
import termios
from unittest.mock import patch

import pytest
from msgspec.msgpack import encode

from paxos_engine.distributed.supervisor import supervisor
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for


def unread_bytes(channel):
    return int.from_bytes(fcntl.ioctl(channel, termios.FIONREAD, bytes(4)), sys.byteorder)


@pytest.mark.slow
def test_reports_wait_for_the_tick_and_a_death_does_not(tmp_path, caplog):
    with LocalCluster(tmp_path / "c", leaders=1, acceptors=1, clients=1, on_thread=True) as cluster:
        cluster.control("C1", "kill")  # its requests would wake the supervisor
        running, _ = cluster._thread
        leader, *_ = running._children
        try:
            with patch.object(supervisor, "TICK_MILLISECONDS", int(2000 * TIMEOUT)):
                pid = cluster.status("A1").pid
                wait_for(lambda: unread_bytes(leader.channel) > 3 * len(encode(leader.status)))
                os.kill(pid, signal.SIGKILL)
                wait_for(lambda: "A1: crashed (killed by SIGKILL)" in caplog.text)
        finally:
            cluster.status("L1")  # ends the long tick
