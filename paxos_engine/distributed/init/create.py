"""Creates a cluster: assigns addresses to its nodes, and writes the cluster file and the key."""

import contextlib
import itertools
import secrets
from collections import Counter
from collections.abc import Iterator, Sequence, Set
from pathlib import Path
from typing import Final

from paxos_engine.distributed.address import PORT_KINDS, Address, parse_host
from paxos_engine.distributed.keys import KEY_FILE, ClusterKey
from paxos_engine.distributed.node_store import storage_errors
from paxos_engine.distributed.ownership import handing_over, service_user
from paxos_engine.distributed.spec import CLUSTER_FILE, ClusterSpec, Options, check_count
from paxos_engine.roles.assembly.parameters import node_names
from paxos_engine.runtime.config import ConfigError
from paxos_engine.storage.device import SystemDevice, make_directory, write_atomically
from paxos_engine.storage.disk import StorageError
from paxos_engine.system.private_files import SHARED_FILE_MODE

LOOPBACK: Final = "127.0.0.1"
DEFAULT_BASE_PORT: Final = 7400

FREE_PORT_RANGE: Final = range(10_000, 31_000)
"""Below the ephemeral ports, which any outgoing connection could take while a node is down."""


def plan_cluster(
    directory: Path,
    *,
    hosts: Sequence[str] = (),
    leaders: int | None = None,
    acceptors: int | None = None,
    clients: int | None = None,
    base_port: int | None = None,
    machine: str = "",
    phase1: int = 0,
    phase2: int = 0,
    options: Options | None = None,
) -> ClusterSpec:
    """Describe a new cluster, without writing anything; ConfigError if a value is invalid.

    Nodes go to the hosts in turn. By default each host gets one of each kind, and there are at
    least two leaders, three acceptors and two clients. Without hosts, they get free loopback ports.
    """
    machines = [parse_host(host) for host in hosts] or [LOOPBACK]
    kinds = (("leaders", leaders, 2), ("acceptors", acceptors, 3), ("clients", clients, 2))
    placement: dict[str, str] = {}
    for kind, given, minimum in kinds:
        count = max(minimum, len(machines)) if given is None else given
        check_count(kind, count)
        placement.update(zip(node_names(kind[0].upper(), count), itertools.cycle(machines)))
    if base_port is None:
        base_port = DEFAULT_BASE_PORT if hosts else free_ports(len(placement) * len(PORT_KINDS))
    # Ports are unique across hosts, because two host names may be the same machine.
    ports = itertools.count(base_port, len(PORT_KINDS))
    nodes = {name: Address(host, next(ports)) for name, host in placement.items()}
    cluster_id = secrets.token_hex(8)
    return ClusterSpec(directory, cluster_id, nodes, phase1, phase2, machine, options or Options())


def host_tolerance(spec: ClusterSpec) -> tuple[int, str]:
    """Return how many hosts may fail, whichever they are, and what one more would cost."""
    quorums = spec.protocol.quorums
    limits = []
    for nodes, needed, loss in (
        (spec.acceptors, max(quorums.phase1, quorums.phase2), "too few acceptors are left"),
        (spec.leaders, 1, "no leader is left"),
        (spec.clients, 1, "no client node is left"),
    ):
        left = len(nodes)
        failed = []
        for host, count in Counter(spec.nodes[name].host for name in nodes).most_common():
            if left >= needed:
                left -= count
                failed.append(host)
        limits.append((len(failed) - 1, f"without {' and '.join(failed)}, {loss}"))
    return min(limits, key=lambda limit: limit[0])


def free_ports(count: int, avoid: Set[int] = frozenset()) -> int:
    """Return the first of `count` consecutive loopback ports that are free, and not in `avoid`."""
    for _ in range(100):
        first = secrets.choice(FREE_PORT_RANGE)
        if not avoid.isdisjoint(range(first, first + count)):
            continue
        with contextlib.suppress(OSError):
            for port in range(first, first + count):
                Address(LOOPBACK, port).try_bind()
            return first
    raise ConfigError(f"found no {count} free ports in a row on {LOOPBACK}: give --base-port")


def write_cluster(spec: ClusterSpec) -> None:
    """Write the key and then the cluster file. An existing key is kept.

    Raises:
        ConfigError: the directory already holds a cluster.
        StorageError: it cannot be written.
    """
    directory = spec.directory
    device = SystemDevice()
    with storage_errors(directory), handing_over(directory, service_user(directory)):
        refuse_existing(directory)
        make_directory(directory, device)
        write_key(directory)
        write_atomically(
            directory / CLUSTER_FILE, spec.to_toml().encode(), device, SHARED_FILE_MODE
        )


def refuse_existing(directory: Path) -> None:
    """Raise ConfigError if `directory` holds a cluster of either kind, or any disk of one."""
    patterns = (CLUSTER_FILE, "cluster.json", "state/*/node.json", "data/*/log-*")
    if any(any(directory.glob(pattern)) for pattern in patterns):
        raise ConfigError(f"{directory} already holds a cluster: give a new directory")


@contextlib.contextmanager
def repeatable(directory: Path) -> Iterator[None]:
    """Add to the error of a failed write that the command can be repeated."""
    try:
        with storage_errors(directory):
            yield
    except StorageError as error:
        raise StorageError(
            f"{error}; nothing is lost: make room or mend the cause, and repeat this command"
        ) from error


def write_key(directory: Path) -> None:
    """Write a new key, unless there is one."""
    if not (directory / KEY_FILE).exists():
        secret = ClusterKey.generate().secret
        write_atomically(directory / KEY_FILE, secret + b"\n", SystemDevice())
