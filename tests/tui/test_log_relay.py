"""Neither `up` nor a node waits for the reader of the log, which still gets every line."""

import os
import random
import re
import select
import signal
import subprocess
import sys
import termios
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, redirect_stderr

import pytest

from paxos_engine import connect
from paxos_tui.log_relay import MAX_BACKLOG_BYTES, Backlog, relayed_log
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for

pytestmark = pytest.mark.real_time

NOTICE = re.compile(rb"(?m)^.* WARNING .*: ([\d,]+) earlier records? did not fit\n")

MACHINE = """
import logging
from paxos_engine.roles.history.machine import KeyValueStore

class Loud(KeyValueStore):
    def apply(self, value):
        logging.warning("x" * 100_000)
        print("applied", value)
        return super().apply(value)
"""


def count_dropped(log):
    return sum(int(count.replace(b",", b"")) for count in NOTICE.findall(log))


def test_the_backlog_keeps_the_newest_whole_records_and_counts_the_others():
    rng = random.Random(0)
    backlog = Backlog(max_bytes=200)
    for _ in range(300):
        count = rng.randint(1, 20)
        records = [b"%d\n" % n + b"  traceback\n" * rng.randrange(4) for n in range(count)]
        text = b"".join(records)
        step = rng.randint(1, 300)
        for start in range(0, len(text), step):
            backlog.add(text[start : start + step])
        log = backlog.take()
        dropped = next(n for n in range(count) if len(b"".join(records[n:])) <= 200)
        kept = b"".join(records[dropped:])
        assert log.startswith(kept)
        assert (NOTICE.sub(b"", log), count_dropped(log)) == (kept, dropped)


@pytest.mark.parametrize("is_blocking", [True, False])
@pytest.mark.parametrize("size", [MAX_BACKLOG_BYTES // 8, 3 * MAX_BACKLOG_BYTES])
def test_a_late_reader_gets_or_is_told_of_every_record_before_a_crash(size, is_blocking):
    count = size // 4000
    ours, theirs = os.pipe()
    os.set_blocking(theirs, is_blocking)
    reads = []

    def crash():
        with open(theirs, "w") as stderr, redirect_stderr(stderr), relayed_log():
            for number in range(count):
                print(f"{number:<4000}", file=sys.stderr)
            reads.append(pool.submit(reader.read))
            raise ZeroDivisionError

    with (
        open(ours, "rb") as reader,
        ThreadPoolExecutor(1) as pool,
        pytest.raises(ZeroDivisionError),
    ):
        crash()
    log = reads[0].result()
    numbers = [int(line) for line in NOTICE.sub(b"", log).splitlines()]
    assert numbers == sorted(set(numbers))
    assert numbers[-1] == count - 1
    assert len(numbers) + count_dropped(log) == count
    assert (len(numbers) == count) == (size < MAX_BACKLOG_BYTES)


def test_a_cluster_goes_on_in_a_stopped_terminal_and_its_log_follows(tmp_path, monkeypatch):
    monkeypatch.delenv("PYTHONUNBUFFERED", raising=False)
    cluster = LocalCluster(tmp_path / "c", leaders=1, acceptors=1, clients=1, machine="loud:Loud")
    (cluster.directory / "loud.py").write_text(MACHINE)
    ours, theirs = os.openpty()
    termios.tcflow(theirs, termios.TCOOFF)
    command = [sys.executable, *cluster.program, "up", cluster.directory, "--new"]
    with ExitStack() as stack:
        stack.callback(os.close, ours)
        stack.callback(os.close, theirs)
        up = stack.enter_context(subprocess.Popen(command, stdout=theirs, stderr=theirs))
        stack.callback(up.kill)
        cluster.wait_until_ready()
        with connect(cluster.directory) as program:
            assert program.submit("incr n").result(TIMEOUT).result == "1"
        killed = cluster.status("L1").pid
        os.kill(killed, signal.SIGKILL)
        wait_for(lambda: cluster.status("L1").pid not in (None, killed))
        up.terminate()
        termios.tcflow(theirs, termios.TCOON)
        log = b""
        while b"INFO stopped" not in log:
            assert select.select([ours], [], [], TIMEOUT)[0], log[-500:]
            log += os.read(ours, 1 << 16)
        assert up.wait(TIMEOUT) == 0
    assert b"ready:" in log
    assert log.index(b"x" * 1000) < log.index(b"applied incr n") < log.index(b"SIGKILL")


@pytest.mark.slow
def test_a_signal_ends_the_wait_for_a_reader_that_never_comes_back():
    program = """
import signal, sys
from paxos_tui.log_relay import relayed_log
signal.signal(signal.SIGTERM, lambda *_: None)
with relayed_log():
    print("x" * 2_000_000, file=sys.stderr)
signal.signal(signal.SIGTERM, signal.SIG_IGN)
"""
    with subprocess.Popen([sys.executable, "-c", program], stderr=subprocess.PIPE) as process:
        assert process.stderr.read(1) == b"x"
        wait_for(lambda: process.terminate() or process.poll() is not None)
        assert process.returncode == 0


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="needs Linux")
@pytest.mark.parametrize("is_pipe", [True, False])
def test_up_ends_if_its_ready_line_cannot_be_written(tmp_path, is_pipe):
    cluster = LocalCluster(tmp_path / "c", leaders=1, acceptors=1, clients=1)
    command = [sys.executable, *cluster.program, "up", cluster.directory, "--new"]
    ours, theirs = os.pipe()
    os.close(ours)
    with open(theirs, "wb") as closed, open("/dev/full", "wb") as full:
        output = closed if is_pipe else full
        code = subprocess.call(command, stdout=output, stderr=output, timeout=TIMEOUT)
    assert code == (141 if is_pipe else 2)
