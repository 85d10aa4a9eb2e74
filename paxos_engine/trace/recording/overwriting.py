"""Tells whether an output would destroy an input, or a file that is no recording."""

import os
import re
import stat
from collections.abc import Iterable
from pathlib import Path
from typing import Final

from paxos_engine.trace.recording.files import DamagedFile, file_chunks
from paxos_engine.trace.recording.newfile import names_descriptor
from paxos_engine.trace.recording.pinned_file import PinnedFile

_RECORDING_START: Final = re.compile(rb'\{"seq": ?\d+,[^{\n]*"event": ?"header"')
"""How every release begins a recording. The rest may be damaged, as after a full disk."""


def overwritten_input(output: Path, inputs: Iterable[Path | PinnedFile]) -> Path | None:
    """Return the path of the first input that `output` names, also through a link; or None.

    An input need not exist yet, and a directory stands for all paths in it. A pinned file counts
    under its present name. A pipe or a terminal may be both input and output.
    """
    written = _status(output)
    if written and not stat.S_ISREG(written.st_mode):
        return None
    target = Path(os.path.realpath(output))
    for file in inputs:
        read = _status(file)
        if written and read and os.path.samestat(written, read):
            return file.path if isinstance(file, PinnedFile) else file
        if isinstance(file, Path) and target.is_relative_to(os.path.realpath(file)):
            return file
    return None


def holds_other_data(output: Path) -> bool:
    """Return whether a recording at `output` would replace something else than a recording.

    An empty file, a pipe and a device hold nothing. Raises OSError if the file cannot be read.
    """
    if not os.path.isfile(output) or names_descriptor(output):
        return False
    try:
        first = next(file_chunks(output), None)
    except DamagedFile:
        return True
    return first is not None and not _RECORDING_START.match(first.data)


def _status(file: Path | PinnedFile) -> os.stat_result | None:
    try:
        return file.stat()
    except OSError:
        return None  # whoever opens it reports that
