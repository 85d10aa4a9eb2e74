"""Ctrl-C ends a benchmark without waiting for the commands of its load."""

import os
import signal
from contextlib import suppress

import psutil

from benchmarks.systems import ours, processes
from paxos_engine import OutcomeUnknown
from paxos_engine.distributed.spec import Options
from paxos_engine.runtime import submissions
from tests.distributed.harness import wait_for
from tests.runtime.interrupting import result_in_time


def test_a_cluster_stops_at_once(monkeypatch):
    monkeypatch.setattr(submissions, "PATIENCE_SECONDS", ours.TIMEOUT)

    def interrupt():
        with suppress(KeyboardInterrupt), ours.running(ours.Setup()) as cluster:
            cluster.faults.partition([{"C1"}])
            future = cluster.submit("a")
            raise KeyboardInterrupt
        return future

    assert isinstance(result_in_time(interrupt).exception(0), OutcomeUnknown)


def test_a_connection_closes_at_once(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)

    def interrupt():
        with suppress(KeyboardInterrupt), processes.running(Options()) as (_, connection, pid):
            os.kill(pid, signal.SIGINT)
            wait_for(lambda: psutil.Process(pid).status() == psutil.STATUS_ZOMBIE)
            future = connection.submit("a")
            raise KeyboardInterrupt
        return future

    assert isinstance(result_in_time(interrupt).exception(0), OutcomeUnknown)
