"""Creates the locked, private file of a recording, without disturbing readers of an earlier one."""

import contextlib
import fcntl
import os
import stat
import tempfile
from functools import partial
from pathlib import Path
from typing import BinaryIO, Final

from paxos_engine.system.private_files import FILE_MODE, tighten_open_file

DESCRIPTOR_PATHS: Final = ("/dev/stdout", "/dev/stderr", "/dev/fd/", "/proc/")
"""Path prefixes of files that are already open, perhaps for appending; never replaced."""


def new_file(path: Path) -> BinaryIO:
    """Open an empty file at `path`, exclusively locked until it is closed.

    Only its owner can read it. An existing file is replaced, keeping symbolic links to it, and its
    owner if we may. If the directory allows no new file, the old one is truncated. Pipes and other
    special files are opened as they are.

    Raises:
        BlockingIOError: another writer holds the lock.
        OSError: the file cannot be written.
    """
    while True:
        file = open(path, "ab", opener=partial(os.open, mode=FILE_MODE))  # noqa: SIM115 - returned
        if not _is_replaceable(file, path):
            return file
        try:
            _lock(file)
            if _is_still_at(path, file):
                return _replace_or_truncate(file, path)
        except OSError:
            file.close()
            raise
        file.close()  # another writer has just replaced the file: retry


def check_unlocked(path: Path) -> None:
    """Raise what `new_file` would for an existing file, and leave it as it is."""
    if not path.is_file():
        return
    file = path.open("ab")
    try:
        if _is_replaceable(file, path):
            _lock(file)
    finally:
        close_file(file)


def close_file(file: BinaryIO) -> None:
    """Unlock and close a file from `new_file`. Idempotent."""
    if not file.closed:
        with contextlib.suppress(OSError):
            fcntl.flock(file, fcntl.LOCK_UN)  # a forked child would keep the lock
    with contextlib.suppress(OSError):  # on a full disk, the final flush fails again
        file.close()


def names_descriptor(path: Path) -> bool:
    """Return whether `path` names a file that is already open, which `new_file` appends to."""
    return str(path.absolute()).startswith(DESCRIPTOR_PATHS)


def _is_replaceable(file: BinaryIO, path: Path) -> bool:
    is_regular = stat.S_ISREG(os.fstat(file.fileno()).st_mode)
    return is_regular and not names_descriptor(path)


def _lock(file: BinaryIO) -> None:
    try:
        fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError as error:
        raise BlockingIOError(error.errno, "another recording is being written to it") from None
    except OSError:
        pass  # a file system without locks


def _is_still_at(path: Path, file: BinaryIO) -> bool:
    try:
        return os.path.samestat(path.stat(), os.fstat(file.fileno()))
    except FileNotFoundError:
        return False


def _replace_or_truncate(old: BinaryIO, path: Path) -> BinaryIO:
    """Replace `old` with an empty file, or truncate it if that fails."""
    if os.fstat(old.fileno()).st_size:
        try:
            new = _replace(old, path.resolve())
        except OSError:
            old.truncate(0)
        else:
            old.close()
            return new
    tighten_open_file(old.fileno())
    return old


def _replace(old: BinaryIO, path: Path) -> BinaryIO:
    """Atomically replace `old` with a locked, empty and private file."""
    old_stat = os.fstat(old.fileno())
    descriptor, name = tempfile.mkstemp(prefix=f".{path.name}.", dir=path.parent)
    new = open(descriptor, "ab")  # noqa: SIM115 - the caller closes it
    try:
        with contextlib.suppress(PermissionError):  # only root can give a file away
            os.fchown(descriptor, old_stat.st_uid, old_stat.st_gid)
        _lock(new)
        os.replace(name, path)
    except OSError:
        new.close()
        os.unlink(name)
        raise
    return new
