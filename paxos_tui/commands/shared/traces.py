"""The trace that a command reads: one recording, or one file for each process."""

import contextlib
import os
import tempfile
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import islice
from pathlib import Path

from paxos_engine import Recording, TraceFile
from paxos_engine.checks.recording_checker import RecordingChecker
from paxos_engine.distributed.events.process_logs import MergedRecording
from paxos_engine.trace.recording.files import file_lines
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.recorder import CHUNK, TraceWriter
from paxos_tui.commands.shared.progress import UPDATE_EVERY, file_progress, progress_bar

Files = Mapping[Path, Path | PinnedFile]
"""The files of a trace, by the paths that the user has typed."""


def trace_name(paths: Iterable[Path]) -> str:
    """Return what a trace is called as the subject of a sentence."""
    first, *others = paths
    return "the merged trace" if others else str(first)


def pin(paths: Sequence[Path]) -> dict[Path, PinnedFile]:
    """Open files so that they can be read more than once, even if they are pipes."""
    return {path: PinnedFile(path) for path in paths}


def read(files: Files, progress: Callable[[int], None] | None = None) -> Recording:
    """Read a trace from its start, and now and then call `progress` with the lines read.

    Raises:
        TraceFormatError: a file is no trace, or the headers differ.
        OSError: a file cannot be read.
    """
    count = 0

    def lines(file: Path | PinnedFile) -> Iterator[bytes]:
        nonlocal count
        for line in file_lines(file):
            count += 1
            if progress and count % UPDATE_EVERY == 0:
                progress(count)
            yield line

    return _open({str(path): lines(file) for path, file in files.items()})


@contextlib.contextmanager
def read_with_progress(paths: Sequence[Path]) -> Iterator[Recording]:
    """Open a trace for one pass, and show progress until the context exits."""
    files = {path: PinnedFile(path) if path.is_file() else path for path in paths}
    with progress_bar("reading") as bar:
        yield read(files, file_progress(bar, files.values()))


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
