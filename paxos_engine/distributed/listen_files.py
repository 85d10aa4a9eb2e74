"""The files in which `up --listen` tells other commands where this machine's nodes listen.

Behind NAT, a machine may not reach its own public address. The files are only hints for callers,
because they may be old or copied from another machine. They never decide what a node binds.

Only `up --listen` makes a node bind another address than its own. Every `Dialer` prefers the
address in such a file while something listens on it, so a copied directory still works elsewhere.
"""

import contextlib
import logging
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from paxos_engine.distributed.address import Address, parse_listen_host
from paxos_engine.runtime.config import ConfigError
from paxos_engine.storage.device import SystemDevice, write_atomically
from paxos_engine.system.private_files import SHARED_FILE_MODE
from paxos_engine.system.tomlfile import read_text_file

LISTEN_DIR: Final = "listen"
"""Has a file for each node: its address in the cluster file, a space, and its `--listen`."""

MAX_FILE_BYTES: Final = 1024

_log = logging.getLogger(__name__)


def read_listen_hosts(directory: Path, nodes: Mapping[str, Address]) -> dict[str, str]:
    """Return the `--listen` of each node that last ran here with one, and has not moved since."""
    hosts = {}
    for name, address in nodes.items():
        with contextlib.suppress(OSError, ValueError, ConfigError):  # then it is dialled as usual
            text = read_text_file(directory / LISTEN_DIR / name, MAX_FILE_BYTES, pipes=False)
            advertised, host = text.split()
            if advertised == str(address):
                hosts[name] = parse_listen_host(host)
    return hosts


def write_listen_host(directory: Path, name: str, address: Address, host: str) -> None:
    """Store a node's `--listen`, or forget it if `host` is empty. The node also runs without."""
    if read_listen_hosts(directory, {name: address}).get(name, "") == host:
        return
    path = directory / LISTEN_DIR / name
    try:
        if host:
            path.parent.mkdir(exist_ok=True)
            write_atomically(path, f"{address} {host}\n".encode(), SystemDevice(), SHARED_FILE_MODE)
        else:
            path.unlink()
    except OSError as error:
        _log.warning(
            "%s cannot be written (%s), so commands here look for %s at %s",
            path,
            error.strerror or error,
            name,
            address,
        )
