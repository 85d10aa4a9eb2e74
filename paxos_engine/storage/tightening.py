"""Makes our own files in an existing directory private. A user's files keep their modes."""

import contextlib
import os
import re
from pathlib import Path
from typing import Final

from paxos_engine.system.private_files import tighten

_OWN_FILE: Final = re.compile(
    r"((before-disk-\d+|saved-\d+|outdated)\.)*"
    r"(log-\d{8}|lock|reached|result-hash|node\.json|cluster\.json|state-machine\.txt)"
    r"(\.new)?"
)
"""The name of one of our files, also if it was set aside or never finished."""


def tighten_own_files(*directories: Path) -> None:
    """Make the logs and the state in `directories` private. Subfolders are not entered."""
    for directory in directories:
        with contextlib.suppress(OSError):  # whoever opens the log reports a bad directory
            for name in filter(_OWN_FILE.fullmatch, os.listdir(directory)):
                tighten(directory / name)
