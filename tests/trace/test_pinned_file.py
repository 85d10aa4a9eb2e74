"""`PinnedFile` keeps reading the file that it opened, even if the path is replaced."""

import os
from pathlib import Path
from threading import Thread
from unittest import mock

import pytest

from paxos_engine.trace.recording.pinned_file import PinnedFile


def read_all(file: PinnedFile, start: int = 0) -> bytes:
    read = file.reader(start)
    data = b""
    while more := read(3):
        data += more
    return data


def test_a_pinned_file_is_readable_at_any_offset_after_unlink_or_replace(
    tmp_path: Path,
) -> None:
    path = tmp_path / "t"
    path.write_bytes(b"0123456789")
    kept = PinnedFile(path)
    path.unlink()
    assert read_all(kept) == b"0123456789"
    path.write_bytes(b"another")
    assert read_all(kept, 4) == b"456789"
    assert kept.size == 10


def test_what_comes_through_a_pipe_can_be_read_again() -> None:
    out, into = os.pipe()
    data = bytes(range(256)) * 1_000  # more than a pipe holds

    def write() -> None:
        with open(into, "wb") as file:
            file.write(data)

    writer = Thread(target=write)
    writer.start()
    kept = PinnedFile(Path(f"/dev/fd/{out}"))
    writer.join()
    os.close(out)
    read = kept.reader(0)
    assert read(len(data)) == data
    assert kept.reader(len(data) - 2)(10) == data[-2:]


def test_a_pinned_file_is_closed_when_no_longer_used(tmp_path: Path) -> None:
    (tmp_path / "t").write_bytes(b"x")
    kept = PinnedFile(tmp_path / "t")
    descriptor = kept._descriptor
    del kept
    with pytest.raises(OSError, match="Bad file descriptor"):
        os.fstat(descriptor)


def test_a_renamed_file_on_a_windows_drive_keeps_its_last_size_and_time(tmp_path: Path) -> None:
    path = tmp_path / "run.jsonl"
    path.write_bytes(b"a")
    pinned = PinnedFile(path)
    path.write_bytes(b"abc")
    mtime = pinned.mtime
    with mock.patch("os.fstat", side_effect=FileNotFoundError):
        assert (pinned.size, pinned.mtime) == (3, mtime)
