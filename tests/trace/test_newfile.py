"""Replacing a file: readers keep the old one, and the new one has a single writer."""

import os
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Barrier
from typing import BinaryIO

import pytest

from paxos_engine.trace.recording.newfile import close_file, new_file
from tests.skips import needs_ordinary_user


@pytest.fixture
def path(tmp_path: Path) -> Path:
    """Return the name of a file that is there already."""
    path = tmp_path / "t.jsonl"
    path.write_bytes(b"of before")
    return path


def write(path: Path, data: bytes) -> None:
    file = new_file(path)
    file.write(data)
    close_file(file)
    close_file(file)


def test_a_reader_of_the_old_file_keeps_it(path: Path) -> None:
    with path.open("rb") as reader:
        write(path, b"new")
        assert reader.read() == b"of before"
    assert path.read_bytes() == b"new"
    assert os.listdir(path.parent) == [path.name]


def test_the_new_file_has_its_name_from_the_beginning(path: Path) -> None:
    """So that a program that is killed leaves what it had written."""
    file = new_file(path)
    file.write(b"half")
    file.flush()
    assert path.read_bytes() == b"half"
    close_file(file)


def test_a_second_writer_is_refused_until_the_first_one_closes(path: Path) -> None:
    first = new_file(path)
    for _ in range(2):
        with pytest.raises(BlockingIOError, match="another recording is being written to it"):
            new_file(path)
    first.write(b"first")
    in_a_child = os.dup(first.fileno())  # as a forked process has it
    close_file(first)
    assert path.read_bytes() == b"first"
    write(path, b"second")
    os.close(in_a_child)
    assert path.read_bytes() == b"second"


@pytest.mark.parametrize("is_there", [True, False])
def test_only_one_of_many_concurrent_writers_gets_the_file(path: Path, is_there: bool) -> None:
    if not is_there:
        path.unlink()
    barrier = Barrier(8)

    def begin(_: int) -> BinaryIO | None:
        barrier.wait()
        try:
            return new_file(path)
        except BlockingIOError:
            return None

    with ThreadPoolExecutor(8) as pool:
        (got,) = filter(None, pool.map(begin, range(8)))
    got.write(b"mine")
    close_file(got)
    assert path.read_bytes() == b"mine"


def test_a_link_stays_one_and_the_file_becomes_private(path: Path) -> None:
    path.chmod(0o640)
    link = path.with_name("link")
    link.symlink_to(path)
    write(link, b"new")
    assert link.is_symlink()
    assert path.read_bytes() == b"new"
    assert path.stat().st_mode & 0o777 == 0o600


@needs_ordinary_user
def test_a_file_that_may_not_be_written_is_left_alone(path: Path) -> None:
    path.chmod(0o400)
    with pytest.raises(PermissionError):
        new_file(path)
    assert path.read_bytes() == b"of before"


def test_where_the_folder_takes_no_new_file_the_old_one_is_emptied(
    path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(**_: object) -> tuple[int, str]:
        raise PermissionError(13, "Permission denied")

    monkeypatch.setattr(tempfile, "mkstemp", refuse)
    before = path.stat().st_ino
    write(path, b"new")
    assert path.read_bytes() == b"new"
    assert path.stat().st_ino == before


def test_a_file_that_cannot_be_replaced_is_emptied_and_nothing_else_is_left(
    path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def refuse(old: str, new: Path) -> None:
        raise OSError(16, "Device or resource busy")  # one that is mounted there by itself

    monkeypatch.setattr(os, "replace", refuse)
    write(path, b"new")
    assert path.read_bytes() == b"new"
    assert os.listdir(path.parent) == [path.name]


def test_a_pipe_is_written_to_as_it_is() -> None:
    out, into = os.pipe()
    write(Path(f"/dev/fd/{into}"), b"through")
    os.close(into)
    with open(out, "rb") as reader:
        assert reader.read() == b"through"


def test_a_file_that_somebody_has_open_already_goes_on(path: Path) -> None:
    """As standard output, of which this is another name, after `>> t.jsonl`."""
    with path.open("ab") as redirected:
        write(Path(f"/dev/fd/{redirected.fileno()}"), b", and new")
    assert path.read_bytes() == b"of before, and new"
