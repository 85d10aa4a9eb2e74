"""Keeps a worker's accidents from the rest of the machine. This is no sandbox."""

import contextlib
import ctypes
import os
import resource
import signal
import sys
from pathlib import Path
from typing import Final

LIMITS: Final = {resource.RLIMIT_AS: 2**30, resource.RLIMIT_FSIZE: 2**26, resource.RLIMIT_CORE: 0}
"""The bytes of memory of one process, of one file, and of a core dump."""

MEMORY_PER_EFFORT: Final = 2**28
"""The bytes that each further unit of effort adds, since a search keeps the states of its runs."""

_PR_SET_CHILD_SUBREAPER: Final = 36


def limit_resources(effort: int) -> None:
    """Apply `LIMITS` to this process and its descendants. macOS refuses that of memory."""
    limits = dict(LIMITS)
    limits[resource.RLIMIT_AS] += (effort - 1) * MEMORY_PER_EFFORT
    for kind, limit in limits.items():
        soft, _ = resource.getrlimit(kind)
        lowest = limit if soft == resource.RLIM_INFINITY else min(soft, limit)
        with contextlib.suppress(ValueError, OSError):
            resource.setrlimit(kind, (lowest, lowest))


def adopt_orphans() -> None:
    """On Linux, become the parent of every descendant whose own parent ends."""
    if sys.platform == "linux":
        libc = ctypes.CDLL(None)
        enable = ctypes.c_ulong(1)
        unused = ctypes.c_ulong(0)
        libc.prctl(_PR_SET_CHILD_SUBREAPER, enable, unused, unused, unused)


def kill_descendants() -> None:
    """On Linux, kill all descendants, also those that have left their process group."""
    while children := _children():
        for child in children:
            with contextlib.suppress(ProcessLookupError):
                group = os.getpgid(child)
                if group != os.getpgrp():
                    os.killpg(group, signal.SIGKILL)
            with contextlib.suppress(ProcessLookupError, ChildProcessError):
                os.kill(child, signal.SIGKILL)
                os.waitpid(child, 0)


def _children() -> list[int]:
    children = []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, ValueError):
            # The file reads "PID (NAME) STATE PARENT ...", and the name may have any characters.
            _, _, after_name = (process / "stat").read_bytes().rpartition(b")")
            _state, parent, *_ = after_name.split()
            if int(parent) == os.getpid():
                children.append(int(process.name))
    return children
