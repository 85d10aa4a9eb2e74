"""Spilled bytes come back whole, and their space is reused."""

import errno
import os
import random
import subprocess
import sys
from unittest.mock import Mock

import pytest

from paxos_engine.trace.store.spill import CHUNK_BYTES, SpilledBytes

DATA = random.Random(0).randbytes(3 * CHUNK_BYTES + 1)


def test_bytes_come_back_whole_while_others_come_and_go() -> None:
    rng = random.Random(1)
    held = {}
    for _ in range(100):
        data = DATA[rng.choice([0, 1, 2, CHUNK_BYTES + 1, -CHUNK_BYTES, -1, len(DATA)]) :]
        held[rng.randrange(5)] = data, SpilledBytes(data)
        assert all(spilled.read() == data for data, spilled in held.values())


def test_the_space_of_dropped_bytes_is_reused(monkeypatch: pytest.MonkeyPatch) -> None:
    first = SpilledBytes(DATA)
    offsets = set()
    write = os.pwrite
    monkeypatch.setattr(os, "pwrite", lambda fd, data, at: offsets.add(at) or write(fd, data, at))
    for _ in range(10):
        SpilledBytes(DATA)
    assert len(offsets) == 4
    assert first.read() == DATA


@pytest.mark.parametrize("is_short", [False, True])
def test_what_a_full_disk_refuses_stays_in_memory(
    monkeypatch: pytest.MonkeyPatch, is_short: bool
) -> None:
    writes = [os.pwrite]

    def write_once(fd: int, data: bytes, offset: int) -> int:
        if writes:
            return writes.pop()(fd, data, offset)
        if is_short:
            return 1
        raise OSError(errno.ENOSPC, "full")

    monkeypatch.setattr(os, "pwrite", write_once)
    assert SpilledBytes(DATA).read() == DATA


def test_bytes_can_be_spilled_while_the_program_exits() -> None:
    program = f"""
import atexit
atexit.register(lambda: print(len(SpilledBytes(bytes({CHUNK_BYTES})).read())))  # runs last
from paxos_engine.trace.store.spill import SpilledBytes
held = SpilledBytes(bytes({CHUNK_BYTES}))
"""
    command = [sys.executable, "-Werror", "-c", program]
    done = subprocess.run(command, capture_output=True, text=True, check=True)
    assert (done.stdout, done.stderr) == (f"{CHUNK_BYTES}\n", "")


def test_a_failure_is_logged_once(monkeypatch: pytest.MonkeyPatch, caplog) -> None:
    monkeypatch.setattr(os, "pwrite", Mock(side_effect=OSError(errno.EDQUOT, "over the quota")))
    for _ in range(2):
        SpilledBytes(DATA)
    assert caplog.text.count("a temporary file failed: over the quota") == 1


@pytest.mark.parametrize("has_unnamed_files", [True, False], ids=["Linux", "macOS"])
def test_the_guard_of_a_visitor_allows_spilling_but_no_other_file(tmp_path, has_unnamed_files):
    program = f"""
import functools, sys, tempfile
from paxos_engine.trace.store.block_store import BlockStore
from paxos_engine.trace.store.spill import SpilledBytes
from paxos_tui.web.guard import guard
tempfile._O_TMPFILE_WORKS &= {has_unnamed_files}
sys.addaudithook(functools.partial(guard, tempfile.gettempdir()))
BlockStore(100).append(b"events")
spilled = SpilledBytes(bytes({CHUNK_BYTES}))
print(len(spilled.read()), spilled.spill())
try:
    open(tempfile.gettempdir() + "/export.txt", "w")
except PermissionError:
    print("refused")
"""
    command = [sys.executable, "-c", program]
    environment = os.environ | {"TMPDIR": str(tmp_path)}
    done = subprocess.run(command, capture_output=True, text=True, check=False, env=environment)
    assert (done.stdout, done.stderr) == (f"{CHUNK_BYTES} True\nrefused\n", "")
    assert not list(tmp_path.iterdir())
