"""The cluster key: one CURVE key pair that all nodes, consoles and programs share."""

import os
import shlex
import stat
import struct
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

import zmq
from zmq.utils import z85

from paxos_engine.distributed.spec import read_small_file
from paxos_engine.runtime.config import ConfigError

KEY_FILE: Final = "cluster.key"

ROOT: Final = 0

MOUNT_REMEDY: Final = "mount it as a secret with mode 440, owned by root and a group of this user"
COPY_REMEDY: Final = "use a copy of your own with mode 600"

FS_GROUP_MODE: Final = 0o660
"""What Kubernetes' `fsGroup` adds to the mode of each file, whenever it mounts a volume."""


@dataclass(frozen=True, slots=True)
class ClusterKey:
    """A CURVE key pair in Z85 encoding. The key file holds only the secret half."""

    public: bytes
    secret: bytes = field(repr=False)

    @classmethod
    def generate(cls) -> ClusterKey:
        """Return a new random key."""
        return cls(*zmq.curve_keypair())


def load_key(directory: Path) -> ClusterKey:
    """Read the key file; ConfigError if it is missing, damaged or open to other users."""
    path = directory / KEY_FILE
    secret = _read_secret(path)
    _check_access(path)
    try:
        z85.decode(secret)  # libzmq does not report every invalid character
        return ClusterKey(zmq.curve_public(secret), secret)
    except ValueError, KeyError, struct.error, zmq.ZMQError:
        raise ConfigError(f"{path} holds no key: copy it again from another machine") from None


def is_shared_by_root(found: os.stat_result) -> bool:
    """Return whether root owns a file and lets its group read it, as with a mounted secret."""
    return found.st_uid == ROOT and bool(found.st_mode & stat.S_IRGRP)


def _read_secret(path: Path) -> bytes:
    try:
        return read_small_file(path).strip().encode()
    except ConfigError as error:
        if isinstance(error.__cause__, PermissionError) and os.path.isfile(path):
            raise ConfigError(f"{error}: {MOUNT_REMEDY}, or {COPY_REMEDY}") from error
        raise


def _check_access(path: Path) -> None:
    """Refuse a key that is open to others, by PostgreSQL's rule for its server key."""
    found = path.stat()
    mode = stat.S_IMODE(found.st_mode)
    forbidden = stat.S_IRWXG | stat.S_IRWXO
    if is_shared_by_root(found):
        forbidden &= ~stat.S_IRGRP
    if not mode & forbidden:
        return
    raise ConfigError(f"other users have access to {path} (mode {mode:o}): {_remedy(path, found)}")


def _remedy(path: Path, found: os.stat_result) -> str:
    """Say what keeps other users from the key, also after the next mount."""
    may_change_mode = os.geteuid() in (ROOT, found.st_uid)
    if may_change_mode and os.statvfs(path).f_flag & os.ST_RDONLY:
        return MOUNT_REMEDY
    if _may_have_fs_group(path, found):
        change = "chmod 600" if may_change_mode else "a copy of your own with mode 600"
        return (
            f"{MOUNT_REMEDY}; {change} helps only where no mount sets the mode again, as"
            " Kubernetes' fsGroup does"
        )
    if may_change_mode:
        return f"run chmod 600 {shlex.quote(str(path))}"
    return f"{MOUNT_REMEDY}, or {COPY_REMEDY}"


def _may_have_fs_group(path: Path, found: os.stat_result) -> bool:
    """Return whether a mount may have set the mode. `fsGroup` also makes each folder setgid."""
    mode = stat.S_IMODE(found.st_mode)
    is_in_setgid_folder = bool(path.resolve().parent.stat().st_mode & stat.S_ISGID)
    return mode == FS_GROUP_MODE or (is_in_setgid_folder and mode & FS_GROUP_MODE == FS_GROUP_MODE)
