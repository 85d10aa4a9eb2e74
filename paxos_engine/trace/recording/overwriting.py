"""Tells whether an output would destroy an input, however their paths are spelt."""

from __future__ import annotations

import os
import stat
from collections.abc import Iterable
from pathlib import Path

from paxos_engine.trace.recording.pinned_file import PinnedFile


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


def _status(file: Path | PinnedFile) -> os.stat_result | None:
    try:
        return file.stat()
    except OSError:
        return None  # whoever opens it reports that
