"""Writes a trace to a file as JSON lines, appended in complete blocks."""

import contextlib
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final

from paxos_engine.caller import refuse_path, user_path
from paxos_engine.roles.events import Entry, Header
from paxos_engine.roles.history.machine import error_text
from paxos_engine.runner import THREADS, Runner
from paxos_engine.trace.hub import TraceReader
from paxos_engine.trace.poller import Poller
from paxos_engine.trace.recording.files import Compressor, compressor
from paxos_engine.trace.recording.instance_index import InstanceIndex
from paxos_engine.trace.recording.json_codec import to_line
from paxos_engine.trace.recording.newfile import check_unlocked, close_file, new_file
from paxos_engine.trace.recording.overwriting import holds_other_data

POLL_SECONDS: Final = 0.05

CHUNK: Final = 2_000
"""Maximum entries per write; small enough to keep `backlog` nearly accurate."""


class RecorderError(OSError):
    """The recording cannot be written; the text names the file and the reason."""


@contextlib.contextmanager
def _recorder_errors(path: Path | str) -> Iterator[None]:
    """Turn an OSError into a one-line RecorderError about `path`."""
    try:
        yield
    except OSError as error:
        raise RecorderError(f"cannot record to {path}: {error.strerror}") from error


def refuse_busy_recording(path: Path) -> None:
    """Raise RecorderError if another recording is being written to `path`."""
    with _recorder_errors(path):
        check_unlocked(path)


def refuse_other_file(path: Path) -> None:
    """Raise RecorderError if recording to `path` would destroy a file that is no recording."""
    with _recorder_errors(path):
        is_other = holds_other_data(path)
    if is_other:
        raise RecorderError(
            f"cannot record to {path}: it exists and is not a recording, so give another name"
        )


def _compressed_blocks(lines: list[bytes], compressor: Compressor) -> Iterator[bytes]:
    """Yield the lines, joined into blocks and compressed."""
    block = bytearray()
    for line in lines:
        if len(block) >= compressor.block_bytes:
            yield compressor.compress(bytes(block))
            block.clear()
        block += line
    yield compressor.compress(bytes(block))


class TraceWriter:
    """Appends entries to a trace file; readers see them as soon as `write` returns.

    Args:
        path: the file. A name that ends in `.gz` or `.zst` compresses it. An existing recording
            is replaced by a new file, and stays intact for readers that have it open.

    Raises:
        RecorderError: the file cannot be opened, is no recording, or is being written.
    """

    def __init__(self, path: Path) -> None:
        self._compressor = compressor(path)
        refuse_other_file(path)
        with _recorder_errors(path):
            if self._compressor:
                self._compressor.compress(b"")  # fails if this Python has no zstd
            self._file = new_file(path)

    def write(self, entries: Iterable[Entry]) -> list[int]:
        """Write entries as whole blocks; return each line's uncompressed length in bytes.

        Raises:
            OSError: the write failed.
        """
        lines = [to_line(entry) for entry in entries]
        blocks = _compressed_blocks(lines, self._compressor) if self._compressor else lines
        self._file.write(b"".join(blocks))
        self._file.flush()
        return [len(line) for line in lines]

    def close(self) -> None:
        """Close the file. Idempotent."""
        close_file(self._file)


def write_trace(path: Path | str, entries: Iterable[Entry]) -> None:
    """Write a complete trace to a file.

    Args:
        path: the file; a name that ends in `.gz` or `.zst` compresses it.
        entries: all entries, starting with the header.

    Raises:
        RecorderError: the file cannot be written, or exists and is not a recording.
        ValueError: the header is missing.
    """
    refuse_path(entries)
    entries = list(entries)  # before the file is replaced, because this may raise
    if not entries or not isinstance(entries[0].event, Header):
        raise ValueError("the entries do not begin with the header: keep the run's first entry")
    write_entries(path, entries)


def write_entries(path: Path | str, entries: Iterable[Entry]) -> None:
    """Replace a file with `entries`, encoding each as it comes; raise RecorderError on failure."""
    with contextlib.closing(TraceWriter(user_path(path))) as writer, _recorder_errors(path):
        writer.write(entries)


class Recorder:
    """Drains a trace reader into a file, on a background thread. A failed write sets `error`.

    Args:
        path: see `TraceWriter`.
        reader: a lossless reader.
        index: receives the byte range of each line; only for an uncompressed file.

    Raises:
        RecorderError: the file cannot be opened.
    """

    def __init__(self, path: Path, reader: TraceReader, index: InstanceIndex | None = None) -> None:
        try:
            self._writer = TraceWriter(path)
        except RecorderError:
            reader.close()
            raise
        if index is not None:
            index.open()
        self.error = ""
        self.written = 0
        self._path = path
        self._reader = reader
        self._index = index
        self._end = 0
        self._poller = Poller("paxos-recorder", POLL_SECONDS, self._write_all, self._on_failure)

    @property
    def backlog(self) -> int:
        """How many entries are not written yet."""
        return 0 if self.error else self._reader.backlog

    def start(self, runner: Runner = THREADS) -> None:
        """Start the writer thread."""
        self._poller.start(runner)

    def stop(self) -> None:
        """Flush the backlog and close the file. Idempotent, and safe before `start`."""
        self._poller.stop()
        self._reader.close()
        self._writer.close()

    def _on_failure(self, error: Exception) -> None:
        reason = error.strerror if isinstance(error, OSError) else None
        self.error = f"recording to {self._path} stopped: {reason or error_text(error)}"

    def _write_all(self) -> None:
        while entries := self._reader.drain(CHUNK):
            if self.error:
                continue  # keep draining, so that the queue does not grow without bound
            lengths = self._writer.write(entries)
            self.written += len(entries)
            self._update_index(entries, lengths)

    def _update_index(self, entries: list[Entry], lengths: list[int]) -> None:
        if self._index is None:
            return
        for entry, length in zip(entries, lengths, strict=True):
            start = self._end
            self._end = self._end + length
            self._index.add(entry, start, self._end)
