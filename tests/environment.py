"""Clears the variables that change behaviour, for the tests and for the processes they start.

`pyproject.toml` loads this plugin before `conftest.py` and before the installed plugins, because
one of those imports Textual, which reads its variables once.
"""

import os
import sys
from fnmatch import fnmatchcase
from typing import Final

CLEARED: Final = (
    "PYTHON*",
    "*COLOR*", "TERM_PROGRAM*", "TTY_*", "COLUMNS", "LINES", "JUPYTER_*",
    "LC_*", "LANGUAGE", "PAGER", "LESS",
    "XDG_*", "TEXTUAL*", "ESCDELAY", "PAXOS_TUI_*", "_PAXOS_TUI_*", "DASK_*",
)  # fmt: skip
KEPT: Final = ("TEXTUAL_SNAPSHOT_TEMPDIR",)  # the snapshot plugin passes it to its workers
FIXED: Final = {"TERM": "xterm-256color", "LANG": "C.UTF-8"}

for name in list(os.environ):
    if name not in KEPT and any(fnmatchcase(name, pattern) for pattern in CLEARED):
        del os.environ[name]
os.environ.update(FIXED)

# Without cached bytecode, each child process would compile the whole program again.
sys.dont_write_bytecode = False
