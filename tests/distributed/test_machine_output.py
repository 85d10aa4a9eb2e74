"""What a state machine does with its standard streams does not break its cluster."""

import io
import os
import subprocess
import sys

import pytest

from paxos_engine import connect
from paxos_engine.distributed.log_format import LogStream
from tests.distributed.harness import TIMEOUT, LocalCluster

pytestmark = pytest.mark.real_time

MACHINE = """
import atexit, logging, sys
from paxos_engine.roles.history.machine import KeyValueStore

class LoggerWriter:
    def write(self, text):
        if text.strip():
            logging.warning(text)
    def flush(self):
        pass

atexit.register(logging.warning, "exiting")

class Loud(KeyValueStore):
    def apply(self, value):
        print("applied", value, flush=True)
        print(f"applied {value}", file=sys.stderr)
        return super().apply(value)
"""


@pytest.mark.parametrize(
    "habit",
    ["sys.stderr = LoggerWriter()", "sys.stdout = open(sys.stdout.fileno(), 'w', closefd=False)"],
)
def test_a_machine_may_replace_a_stream_and_print_to_a_closed_terminal(habit, tmp_path):
    cluster = LocalCluster(tmp_path / "c", leaders=1, acceptors=1, clients=1, machine="loud:Loud")
    (cluster.directory / "loud.py").write_text(MACHINE + habit)
    command = [sys.executable, *cluster.program, "up", cluster.directory, "--new"]
    ours, theirs = os.openpty()
    with subprocess.Popen(command, stdout=theirs, stderr=subprocess.PIPE, text=True) as up:
        os.close(theirs)
        try:
            with open(ours, "rb") as terminal:
                assert terminal.readline().startswith(b"ready:")
            with connect(cluster.directory) as program:
                assert program.submit("incr n").result(TIMEOUT).result == "1"
        finally:
            up.terminate()
        _, log = up.communicate(timeout=TIMEOUT)
    assert up.returncode == 0
    assert "applied incr n" in log
    assert "WARNING exiting" in log.partition("applied incr n")[2]


def test_the_log_goes_on_after_stderr_is_detached():
    program = """
import io, logging, sys
from paxos_engine.distributed.log_format import log_to_stderr
log_to_stderr()
sys.stderr = io.TextIOWrapper(sys.stderr.detach())
logging.warning("still here")
"""
    log = subprocess.check_output([sys.executable, "-c", program], stderr=subprocess.STDOUT)
    assert log.endswith(b"WARNING still here\n")


def test_the_log_may_go_to_a_stream_in_memory():
    stream = io.StringIO()
    LogStream(stream).write("text")
    assert stream.getvalue() == "text"
