"""The cluster key: one CURVE key pair that all nodes, consoles and programs share."""

from __future__ import annotations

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
    secret = read_small_file(path).strip().encode()
    mode = stat.S_IMODE(path.stat().st_mode)
    if mode & (stat.S_IRWXG | stat.S_IRWXO):
        raise ConfigError(
            f"other users have access to {path} (mode {mode:o}):"
            f" run chmod 600 {shlex.quote(str(path))}"
        )
    try:
        z85.decode(secret)  # libzmq does not report every invalid character
        return ClusterKey(zmq.curve_public(secret), secret)
    except (ValueError, KeyError, struct.error, zmq.ZMQError):
        raise ConfigError(f"{path} holds no key: copy it again from another machine") from None
