"""The trace that a command reads: one recording, or one file for each process."""

from __future__ import annotations

import contextlib
import os
import tempfile
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import islice
from pathlib import Path

from paxos_engine import Recording, TraceFile
from paxos_engine.checks.recording_checker import RecordingChecker
from paxos_engine.distributed.events.process_logs import MergedRecording
from paxos_engine.trace.recording.files import file_lines
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.recorder import CHUNK, TraceWriter
from paxos_tui.commands.shared.progress import UPDATE_EVERY, event_progress

Files = Mapping[Path, Path | PinnedFile]
"""The files of a trace, by the paths that the user has typed."""


def trace_name(paths: Iterable[Path]) -> str:
    """Return what a trace is called as the subject of a sentence."""
    first, *others = paths
    return "the merged trace" if others else str(first)


def pin(paths: Sequence[Path]) -> Files:
    """Open files so that they can be read more than once, even if they are pipes."""
    return {path: PinnedFile(path) for path in paths}


def read(files: Files) -> Recording:
    """Read a trace from its start.

    Raises:
        TraceFormatError: a file is no trace, or the headers differ.
        OSError: a file cannot be read.
    """
    return _open({str(path): file_lines(file) for path, file in files.items()})


@contextlib.contextmanager
def read_with_progress(files: Files | Sequence[Path]) -> Iterator[Recording]:
    """Open a trace like `read`, and show progress until the context exits."""
    sources = files if isinstance(files, Mapping) else {path: path for path in files}
    count = 0
    with event_progress() as report:

        def lines(file: Path | PinnedFile) -> Iterator[bytes]:
            nonlocal count
            for line in file_lines(file):
                count += 1
                if count % UPDATE_EVERY == 0:
                    report(count)
                yield line

        yield _open({str(path): lines(file) for path, file in sources.items()})


def omissions(recording: Recording, checker: RecordingChecker) -> list[str]:
    """Return what a trace lacks or gets wrong so far, as phrases that follow its name."""
    checker.locate_format_error()
    if checker.format_error in (None, recording.slip):
        return recording.omissions
    return [*recording.omissions, f"departs from the format at {checker.format_error}"]


def merged_file(paths: Sequence[Path]) -> TraceFile:
    """Merge files into a temporary one, in which a console can seek. It has no name afterwards."""
    with tempfile.TemporaryDirectory() as folder, read_with_progress(paths) as recording:
        path = Path(folder, "merged.jsonl")
        with contextlib.closing(TraceWriter(path)) as writer:
            while block := list(islice(recording, CHUNK)):
                writer.write(block)
        os.utime(path, (0, 0))  # or it would count as still growing
        merged = TraceFile(path)
        merged.decoder.caveats = recording.decoder.caveats
        return merged


def _open(files: Mapping[str, Iterable[bytes]]) -> Recording:
    if len(files) > 1:
        return MergedRecording(files)
    ((name, lines),) = files.items()
    return Recording(lines, name)
