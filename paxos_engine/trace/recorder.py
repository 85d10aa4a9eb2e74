"""A trace on its way into a file: one JSON object a line, appended in whole blocks."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Final

from paxos_engine.roles.events import Entry
from paxos_engine.roles.machine import error_text
from paxos_engine.trace.archive import Archive
from paxos_engine.trace.files import compressor
from paxos_engine.trace.hub import TraceReader
from paxos_engine.trace.jsonform import to_line
from paxos_engine.trace.newfile import close_file, new_file
from paxos_engine.trace.poller import Poller

POLL_SECONDS: Final = 0.05

CHUNK: Final = 2_000
"""Entries written at once, so that the backlog that others see is never far from the truth."""


class RecorderError(OSError):
    """The recording cannot be written; the text names the file and the reason."""


class TraceWriter:
    """Appends entries to a trace file; whoever reads it sees all that `write` has returned from.

    Args:
        path: the file. A name that ends in `.gz` or `.zst` compresses it. An existing one is
            replaced by a new one, and stays whole for whoever has it open.

    Raises:
        RecorderError: the file cannot be opened, or another recording is being written to it.
    """

    def __init__(self, path: Path) -> None:
        self._compress = compressor(path)
        try:
            if self._compress:
                self._compress(b"")  # fails if this Python has no zstd
            self._file = new_file(path)
        except OSError as error:
            raise RecorderError(f"cannot record to {path}: {error.strerror}") from error

    def write(self, entries: Iterable[Entry]) -> list[int]:
        """Write entries as one block; return how many bytes each line has, uncompressed.

        Raises:
            OSError: the file does not take it.
        """
        lines = [to_line(entry) for entry in entries]
        block = b"".join(lines)
        self._file.write(self._compress(block) if self._compress else block)
        self._file.flush()
        return [len(line) for line in lines]

    def close(self) -> None:
        """Close the file; a second time is harmless."""
        close_file(self._file)


def write_trace(path: Path | str, entries: Iterable[Entry]) -> None:
    """Write a complete trace to a file.

    Args:
        path: as `TraceWriter` has it.
        entries: all of it, the header first.

    Raises:
        RecorderError: the file cannot be opened or written.
    """
    writer = TraceWriter(Path(path))
    try:
        writer.write(entries)
    except OSError as error:
        raise RecorderError(f"cannot record to {path}: {error.strerror}") from error
    finally:
        writer.close()


class Recorder:
    """Writes everything that a lossless reader gets, on a thread of its own.

    Args:
        path: as `TraceWriter` has it.
        reader: a lossless reader.
        on_error: told, in one line and on the recorder's thread, when writing fails later on;
            the cluster goes on.
        archive: told where each line lies; only for a file that is not compressed.

    Raises:
        RecorderError: the file cannot be opened.
    """

    def __init__(
        self,
        path: Path,
        reader: TraceReader,
        on_error: Callable[[str], None] = lambda text: None,
        archive: Archive | None = None,
    ) -> None:
        try:
            self._writer = TraceWriter(path)
        except RecorderError:
            reader.close()
            raise
        if archive is not None:
            archive.open()
        self.error = ""
        self.written = 0
        self._path = path
        self._reader = reader
        self._on_error = on_error
        self._archive = archive
        self._end = 0
        self._poller = Poller("paxos-recorder", POLL_SECONDS, self._write_all, self._on_failure)

    @property
    def backlog(self) -> int:
        """How many entries are not written yet."""
        return 0 if self.error else self._reader.backlog

    def start(self) -> None:
        """Begin to write."""
        self._poller.start()

    def stop(self) -> None:
        """Write what is left and close the file; harmless without a start, or a second time."""
        self._poller.stop()
        self._reader.close()
        self._writer.close()

    def _on_failure(self, error: Exception) -> None:
        reason = error.strerror if isinstance(error, OSError) else None
        self.error = f"recording to {self._path} stopped: {reason or error_text(error)}"
        self._on_error(self.error)

    def _write_all(self) -> None:
        while entries := self._reader.drain(CHUNK):
            if self.error:
                continue  # drained all the same: what nobody writes must not fill the memory
            lengths = self._writer.write(entries)
            self.written += len(entries)
            self._note(entries, lengths)

    def _note(self, entries: list[Entry], lengths: list[int]) -> None:
        if self._archive is None:
            return
        for entry, length in zip(entries, lengths, strict=True):
            start, self._end = self._end, self._end + length
            self._archive.note(entry, start, self._end)
