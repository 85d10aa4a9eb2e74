"""What a state machine does with its standard streams does not break its cluster."""

import os
import subprocess
import sys

import pytest

from paxos_engine import connect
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


def output_of(*lines):
    imports = "import io\nfrom paxos_engine.distributed.log_format import log_to_stderr"
    command = [sys.executable, "-c", "\n".join([MACHINE, imports, *lines])]
    return subprocess.check_output(command, stderr=subprocess.STDOUT, text=True)


@pytest.mark.parametrize(
    "habit",
    [
        "sys.stderr = io.TextIOWrapper(sys.stderr.detach())",
        "sys.stderr.detach(); sys.stderr = LoggerWriter()",
        "sys.stderr.close()",
    ],
)
def test_the_log_goes_on_after_stderr_is_detached_or_closed(habit):
    log = output_of("log_to_stderr()", habit, "logging.root.handlers[0].flush()")
    (line,) = log.splitlines()
    assert line.endswith("WARNING exiting")


def test_the_log_may_go_to_a_stream_in_memory():
    setup = "sys.stderr = io.StringIO(); log_to_stderr()"
    assert "WARNING x\n" in output_of(setup, "logging.warning('x'); print(sys.stderr.getvalue())")


def test_a_library_finds_stderr_in_the_handler():
    output = output_of("log_to_stderr()", "print(logging.root.handlers[0].stream is sys.stderr)")
    assert "True" in output
