"""The benchmarks run on a system without /proc and fdatasync, such as macOS."""

import os
import sys

import pytest

from benchmarks.disk import storage
from benchmarks.measuring import machine
from benchmarks.profiles import threads
from benchmarks.ui import terminal


@pytest.fixture(autouse=True)
def _no_linux(monkeypatch, tmp_path):
    monkeypatch.setattr(machine, "PROC", tmp_path / "proc")
    monkeypatch.delattr(os, "fdatasync", raising=False)


def test_this_process_has_a_size_and_a_peak_in_bytes():
    assert 10**7 < machine.current_rss() < 10**11
    assert 10**7 < machine.peak_rss() < 10**11
    assert machine.describe()["cpu"]


def test_a_program_has_a_size_but_no_invented_peak():
    with terminal.started([sys.executable, "-Sc", "input()"]) as screen:
        assert screen.memory() > 0
        assert screen.cpu_seconds() >= 0
        assert screen.peak_memory() is None


def test_bare_writes_need_no_fdatasync(monkeypatch, tmp_path):
    monkeypatch.setattr(storage, "SYNCS", 2)
    storage.bare(tmp_path, batch=1)
    assert (tmp_path / "bare").read_bytes() == 2 * storage.BODY


def test_the_table_of_threads_says_why_it_is_empty():
    table = next(threads.measure(scale=None, progress=print))
    assert not table.rows
    assert table.notes[0].startswith("skipped")
