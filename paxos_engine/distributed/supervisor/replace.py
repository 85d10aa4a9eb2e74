"""Gives nodes new disks while their cluster runs: `paxos-tui replace`."""

from __future__ import annotations

import contextlib
import errno
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from paxos_engine.distributed.address import is_local
from paxos_engine.distributed.control import Control, NodeStatus, ReplaceDisk
from paxos_engine.distributed.disk_ids import KnownDisk, known_disk
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.node_store import NodeStore, StoredDisk
from paxos_engine.distributed.ownership import handing_over, service_user
from paxos_engine.distributed.rpc import RpcClient, files_differ
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.distributed.status import StatusPoller, admission_obstacle, successor_command
from paxos_engine.distributed.supervisor import preflight
from paxos_engine.distributed.transport import bind_error
from paxos_engine.runtime.config import ConfigError
from paxos_engine.storage.device import Device
from paxos_engine.storage.disk import InUse, StorageError

POLL_SECONDS: Final = 2.0
"""How long the nodes get to answer. Those on a lost machine never do."""

ORDER_SECONDS: Final = 30.0
"""How long a supervisor may take to write a new disk."""


@dataclass(frozen=True, slots=True)
class Replacement:
    """What `replace_disks` did for one node.

    Args:
        name: the node id.
        disk: the number of its new disk; 0 for a client node, which needs none.
        was_done: whether an earlier call had made that disk.
        is_supervised: whether a running supervisor has the node, and has started it.
        up_names: the names with which `up` starts it otherwise; empty if it needs none.
    """

    name: str
    disk: int
    was_done: bool
    is_supervised: bool
    up_names: tuple[str, ...] = ()


def replace_disks(
    spec: ClusterSpec, key: ClusterKey, names: Sequence[str], device: Device | None = None
) -> list[Replacement]:
    """Give each of `names` a new disk that waits to be admitted. All are checked first.

    A node that the supervisor of this directory holds as broken or killed is started as well.

    Raises:
        ConfigError: a name is unknown, or the cluster file differs from that of the others.
        StorageError: a node runs or has a sound disk, too few others answer, or a write failed.
        OSError: a node belongs to another machine, or its supervisor stopped answering.
        RpcError: its supervisor refused.
    """
    preflight.check_not_retired(spec)
    for name in preflight.select_nodes(spec, names):
        if not is_local(spec.nodes[name].host):
            raise bind_error(name, spec.nodes[name], OSError(errno.EADDRNOTAVAIL, ""))
    stores = {name: NodeStore(spec, name, device) for name in names}
    with contextlib.ExitStack() as locks:
        locks.enter_context(handing_over(spec.directory, service_user(spec.directory)))
        nodes = _poll(spec, key, names)
        supervised = [name for name in names if _is_supervised(spec, nodes.get(name))]
        unsupervised = [name for name in names if name not in supervised]
        for name in unsupervised:
            locks.enter_context(stores[name])
        running = {name for name in supervised if nodes[name].pid}
        disks = {
            name: store.inspect_running() if name in running else store.inspect()
            for name, store in stores.items()
            if name not in spec.clients
        }
        numbers = {
            name: _highest_number(name, disk, nodes) + 1
            for name, disk in disks.items()
            if _needs_disk(spec, name, disk, nodes)
        }
        if numbers:
            _check_admission(spec, nodes, [*disks])
        for name in {*unsupervised} & {*spec.clients}:
            stores[name].repair_client()
        for name, number in numbers.items():
            if name in supervised:
                _order(spec, key, name, ReplaceDisk(number))
            else:
                stores[name].replace_disk(number)
    for name in supervised:
        if nodes[name].pid is None:
            _order(spec, key, name, Control("recover"))
    found = {name: disk.number for name, disk in disks.items()} | numbers
    up_names = _up_names(spec, nodes) if unsupervised else ()
    return [
        Replacement(n, found.get(n, 0), n not in numbers, n in supervised, up_names) for n in names
    ]


def _up_names(spec: ClusterSpec, nodes: Mapping[str, NodeStatus]) -> tuple[str, ...]:
    """Return this machine's nodes that another `up` can start; nothing if that is all of them."""
    local = preflight.select_nodes(spec, ())
    down = [name for name in local if name not in nodes and not NodeStore(spec, name).is_missing]
    return () if down == local else tuple(down)


def _poll(spec: ClusterSpec, key: ClusterKey, names: Sequence[str]) -> dict[str, NodeStatus]:
    """Return the status of each node that answers."""
    with StatusPoller(spec, key, spec.nodes) as poller:
        nodes = {n.name: n for n in poller.poll(POLL_SECONDS) if n.status != "unreachable"}
    for peer, settings in poller.settings.items():
        # The node may still run at the address that the others have for it.
        if any(settings.get(name) != spec.settings[name] for name in names):
            raise ConfigError(files_differ(spec, peer, settings))
    for node in nodes.values():
        if node.status == "refused":
            raise ConfigError(node.reason)
        if not node.directory:
            raise ConfigError(
                f"{node.name} runs an earlier version, which cannot admit a new disk: upgrade"
                " every machine first"
            )
    return nodes


def _is_supervised(spec: ClusterSpec, node: NodeStatus | None) -> bool:
    """Return whether this directory's supervisor has the node; InUse if another one has it."""
    if node is None:
        return False
    if node.directory == bytes(spec.directory.resolve()):
        return True
    raise InUse(
        f"{node.name} still runs at {spec.nodes[node.name]}, from another directory: stop that"
        " paxos-tui up first"
    )


def _known_disks(name: str, nodes: Mapping[str, NodeStatus]) -> Iterator[KnownDisk]:
    return (known_disk(name, node.seen, node.disks) for node in nodes.values())


def _highest_number(name: str, disk: StoredDisk, nodes: Mapping[str, NodeStatus]) -> int:
    return max([disk.number, *(known.number for known in _known_disks(name, nodes))])


def _needs_disk(
    spec: ClusterSpec, name: str, disk: StoredDisk, nodes: Mapping[str, NodeStatus]
) -> bool:
    """Return False if the node has its new disk already; raise if it must not get one."""
    own = disk.sound
    is_sound = own is not None and not any(d.supersedes(own) for d in _known_disks(name, nodes))
    if is_sound and disk.is_joining:
        return False
    if name in nodes and (pid := nodes[name].pid):
        remedy = "leave it out" if is_sound else f"end its process first (kill {pid})"
        raise InUse(f"{name} still runs{' and has a sound disk' * is_sound}: {remedy}")
    if is_sound:
        raise StorageError(
            f"{name} has a sound disk in {spec.data_dir(name)}, so it needs no new one: leave it"
            " out"
        )
    return True


def _check_admission(
    spec: ClusterSpec, nodes: Mapping[str, NodeStatus], replaced: Sequence[str]
) -> None:
    """Refuse unless a leader answered, and acceptors that include one of every earlier admission.

    A silent leader may have lost its disk too, and starting it first costs nothing.
    """
    successor = f"run {successor_command(spec)}"
    others = [name for name in (*spec.leaders, *spec.acceptors) if name not in replaced]
    # A node that is up has a reason only if its table cannot be read.
    heard = {n for n in others if n in nodes and nodes[n].takes_part and not nodes[n].reason}
    needed, count = spec.protocol.quorums.admission, len(heard & {*spec.acceptors})
    if count < needed:
        problem = f"{needed} admitted acceptors must answer, and {count} did"
    elif not heard & {*spec.leaders}:
        problem = "an admitted leader must answer, and none did"
    else:
        return
    if obstacle := admission_obstacle(spec, nodes.values(), replaced):
        raise StorageError(f"{obstacle}: if those disks are lost, {successor}")
    void = {name for name, node in nodes.items() if node.joining or node.disk_lost}
    absent = " ".join(name for name in others if name not in heard | void)
    raise StorageError(
        f"{problem}: start {absent} first (paxos-tui up takes names); if their disks are lost too,"
        f" {successor}"
    )


def _order(spec: ClusterSpec, key: ClusterKey, name: str, order: ReplaceDisk | Control) -> None:
    with RpcClient(spec, key, name) as client:
        client.call(order, NodeStatus, ORDER_SECONDS)
