"""Keeps a cluster's files usable by its service's user when root runs a command on them."""

import contextlib
import logging
import os
import stat
from collections.abc import Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from paxos_engine.distributed.disk_worker import DiskWorker
from paxos_engine.distributed.keys import KEY_FILE, ROOT, is_shared_by_root
from paxos_engine.distributed.listen_files import LISTEN_DIR
from paxos_engine.distributed.spec import CLUSTER_FILE
from paxos_engine.storage import manifest
from paxos_engine.storage.anchored_path import AnchoredPath
from paxos_engine.system.system_files import is_system_file

CLUSTER_PARTS: Final = (
    CLUSTER_FILE, KEY_FILE, "data", "state", "events", "lock", LISTEN_DIR,
    manifest.NAME, manifest.RETIRED_NAME,
)  # fmt: skip
"""What the commands create in a cluster's directory. Whatever else is there keeps its owner."""

_DEPTH: Final = 2
"""The levels below those, as in data/A1/lock."""

_log = logging.getLogger(__name__)


class Owner(NamedTuple):
    """The user and group of a file."""

    uid: int
    gid: int


def service_user(*directories: Path) -> Owner | None:
    """Return who runs the first cluster that is not root's; None unless we are root.

    That is the owner of the key. If the key is missing or root's, it is the owner of the directory.
    """
    if os.geteuid() == ROOT:
        for path in (path for parent in directories for path in (parent / KEY_FILE, parent)):
            with contextlib.suppress(OSError):
                if (found := path.stat()).st_uid != ROOT:
                    return Owner(found.st_uid, found.st_gid)
    return None


@contextlib.contextmanager
def handing_over(
    directory: Path, owner: Owner | None, names: Iterable[str] = CLUSTER_PARTS
) -> Iterator[None]:
    """Afterwards, also after an error, give root's files among `names` to `owner`, if any."""
    folders = (directory, *directory.parents)
    created = [AnchoredPath(path) for path in folders if not os.path.lexists(path)]
    parts = [AnchoredPath(directory / name) for name in names]
    try:
        yield
    finally:
        if owner is not None:
            for folder in created:
                _hand_over(str(folder.path), None, owner, 0)
            for part in parts:
                _hand_over(str(part.path), None, owner, _DEPTH)


def hand_over_in_background(directory: Path) -> None:
    """Give away what root has made so far. A kill or a power cut would leave it unreadable."""
    if (owner := service_user(directory)) is not None:
        worker = DiskWorker()
        for part in (directory / name for name in CLUSTER_PARTS):
            worker.submit(part, partial(_hand_over, str(part), None, owner, _DEPTH))


def _hand_over(name: str, parent: int | None, owner: Owner, depth: int) -> None:
    """Change the owner through a descriptor: the user could swap a name for a link meanwhile."""
    with contextlib.suppress(FileNotFoundError, NotADirectoryError):
        found = os.stat(name, dir_fd=parent, follow_symlinks=False)
        is_file = stat.S_ISREG(found.st_mode)
        flags = os.O_NOFOLLOW | os.O_NONBLOCK if is_file else os.O_DIRECTORY
        descriptor = os.open(name, os.O_RDONLY | os.O_CLOEXEC | flags, dir_fd=parent)
        try:
            opened = os.fstat(descriptor)
            # A link may lead to root's own files. One to a directory of the user is a moved disk.
            is_link = not os.path.samestat(found, opened) or (is_file and opened.st_nlink > 1)
            # With another owner, a key that its group may read would be refused.
            is_shared_key = Path(name).name == KEY_FILE and is_shared_by_root(opened)
            is_read_only = os.fstatvfs(descriptor).f_flag & os.ST_RDONLY
            if opened.st_uid == ROOT and not (is_link or is_shared_key or is_read_only):
                os.fchown(descriptor, *owner)
            if depth and not is_file and (not is_link or opened.st_uid == owner.uid):
                for child in os.listdir(descriptor):
                    if is_system_file(child):
                        continue
                    if depth == _DEPTH:
                        _hand_over_volume(Path(name, child), descriptor, owner)
                    else:
                        _hand_over(child, descriptor, owner, depth - 1)
        finally:
            os.close(descriptor)


def _hand_over_volume(path: Path, parent: int, owner: Owner) -> None:
    """Hand over a node's folder, unless it hangs or fails."""
    descriptor = os.dup(parent)  # the call may outlive the original

    def hand_over() -> None:
        try:
            _hand_over(path.name, descriptor, owner, _DEPTH - 1)
        finally:
            os.close(descriptor)

    worker = DiskWorker()
    done = worker.submit(path, hand_over)
    if worker.join():
        _log.warning("%s does not answer, so files in it may still belong to root", path)
        return
    try:
        done.result()
    except OSError as error:
        _log.warning("files in %s may still belong to root: %s", path, error.strerror or error)
