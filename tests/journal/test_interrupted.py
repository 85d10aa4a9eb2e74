"""An exception while a recording is read harms neither the next call nor an open lab."""

import contextlib
import errno
import itertools
import random
import sys
from pathlib import Path

import pytest

from paxos_engine.journal.checkpoints import Checkpoints
from paxos_engine.journal.codec import JournalError
from paxos_engine.lab import Lab, LabError
from paxos_engine.lab.what_if import what_if
from paxos_engine.scenarios import origins
from tests.file_reads import watch_reads
from tests.lab.busy_run import busy_recording

RUN = Path("run.jsonl")
EARLY = 120


@pytest.fixture(autouse=True)
def long_recording(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("paxos_engine.journal.past.CACHED_ENTRIES", 30)
    monkeypatch.setattr("paxos_engine.trace.recording.files.READ_BYTES", 2_048)
    RUN.write_bytes(busy_recording())


def interrupt(work, after: int | None) -> int:
    """Press Ctrl-C after so many of the engine's calls of built-ins; return how many it made."""
    calls = itertools.count()

    def profile(frame, event, argument):
        is_ours = event == "c_return" and "paxos_engine" in frame.f_code.co_filename
        if is_ours and next(calls) == after:
            raise KeyboardInterrupt

    with contextlib.suppress(KeyboardInterrupt):
        sys.setprofile(profile)
        try:
            work()
        finally:
            sys.setprofile(None)
    return next(calls)


def early_lab() -> Lab:
    origins._last_recording.clear()
    return Lab.from_recording(RUN, EARLY)


def outcome(held: Lab) -> list[object]:
    held.do("power-cut A1", "restart A1")
    saved = [file.read_bytes() for file in held.save("branch", overwrite=True)]
    late = Lab.from_recording(RUN)
    return [list(held.history()), saved, late.begins, late.note, late.chosen()]


def search_to_the_end() -> None:
    with contextlib.suppress(LabError):
        what_if(RUN, "L9.1")


@pytest.mark.quick_one_in(20)
@pytest.mark.parametrize("seed", range(20))
@pytest.mark.parametrize("work", [search_to_the_end, lambda: Lab.from_recording(RUN)])
def test_ctrl_c_at_any_moment_leaves_nothing_behind(work, seed):
    held = early_lab()
    calls = interrupt(work, None)
    expected = outcome(held)
    held = early_lab()
    interrupt(work, random.Random(seed).randrange(calls))
    assert outcome(held) == expected


@pytest.mark.parametrize("error", [KeyboardInterrupt(), MemoryError(), OSError(errno.EIO, "I/O")])
def test_a_failed_read_is_not_taken_for_the_end(error, monkeypatch):
    def fail(offset, data):
        raise error

    expected = outcome(early_lab())
    held = early_lab()
    with monkeypatch.context() as patch, contextlib.suppress(type(error)):
        watch_reads(patch, fail)
        search_to_the_end()
    assert outcome(held) == expected


def test_a_full_temporary_disk_is_not_remembered(monkeypatch):
    def fail(store, block):
        raise OSError(errno.ENOSPC, "No space left on device")

    expected = outcome(early_lab())
    held = early_lab()
    with monkeypatch.context() as patch:
        patch.setattr("paxos_engine.trace.store.block_store.BlockStore._write", fail)
        search_to_the_end()
    assert outcome(held) == expected


def test_an_interrupted_past_does_not_read_on():
    past = origins.recorded_past(RUN, EARLY)
    interrupt(lambda: past.last_event, 5)
    with pytest.raises(JournalError, match="interrupted"):
        past.wait_for(10_000)


@pytest.mark.parametrize("after", range(3))
def test_a_checkpoint_is_added_whole_or_not_at_all(after):
    checkpoints = Checkpoints[str]()
    interrupt(lambda: checkpoints.add(1, "one"), after)
    assert list(checkpoints) in ([], [(1, "one")])
