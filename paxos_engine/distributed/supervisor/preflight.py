"""The checks before a supervisor starts any node or creates any disk."""

import contextlib
import errno
import ipaddress
import logging
import shlex
from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import replace
from typing import Final

from paxos_engine.distributed.address import (
    PORT_KINDS,
    Address,
    is_ip_address,
    is_local,
    unresolved_text,
)
from paxos_engine.distributed.advice_text import (
    advice_steps,
    listen_suffix,
    one_line,
    renaming_steps,
    restart_command,
)
from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.local_disks import find_advice
from paxos_engine.distributed.node_store import LostDisk, NodeStore
from paxos_engine.distributed.spec import CLUSTER_FILE, ClusterSpec, read_small_file
from paxos_engine.distributed.status import StatusPoller
from paxos_engine.distributed.supervisor.ip_versions import wildcard_advice
from paxos_engine.distributed.transport import bind_error
from paxos_engine.roles.new_disks.disks import disk_of
from paxos_engine.runtime.config import ConfigError
from paxos_engine.storage.disk import InUse, StorageError
from paxos_engine.storage.manifest import RETIRED_NAME

PEER_TIMEOUT: Final = 1.0
"""Seconds to wait for the nodes of other supervisors, which may not be running yet."""

_log = logging.getLogger(__name__)


@contextlib.contextmanager
def advising(spec: ClusterSpec, key: ClusterKey) -> Iterator[None]:
    """Add what helps to the error of a lost disk."""
    try:
        yield
    except LostDisk as error:
        if not (lost := set(error.names) - set(spec.clients)):
            command = shlex.join(["paxos-tui", "replace", str(spec.directory), *error.names])
            command += listen_suffix(spec.listen.get(error.names[0], ""))
            raise StorageError(f"{error}: run {command}") from error  # a client needs no admission
        asked = [name for name in spec.nodes if name not in lost or not can_listen(spec, name)]
        with StatusPoller(spec, key, asked) as poller:
            answers = poller.poll_thoroughly(PEER_TIMEOUT)
        # One of them may still run without its disk. With a disk, it runs from another directory.
        known = {node.name: node for node in answers if node.name not in lost or node.disk_lost}
        nodes = [known.get(name, NodeStatus(name, "unreachable")) for name in spec.nodes]
        advice = find_advice(spec, nodes, lost)
        message = f"{error}: {one_line(advice_steps(spec, replace(advice, saved=())))}"
        if advice.saved:  # before the error, which may itself suggest a new disk
            message = f"{one_line(renaming_steps(spec, advice.saved))}. As it is, {message}"
        raise StorageError(message) from error


def can_listen(spec: ClusterSpec, name: str) -> bool:
    """Return whether a node's control port is free on this machine."""
    try:
        spec.listen_address(name, "control").try_bind()
    except OSError:
        return False
    return True


def retirement(spec: ClusterSpec) -> str:
    """Say that a cluster has a successor, or return nothing if it has none."""
    if not (marker := spec.directory / RETIRED_NAME).exists():
        return ""
    note = read_small_file(marker).partition("\n")[0]
    return f"{spec.directory} is retired and must not run again: {note}"


def check_not_retired(spec: ClusterSpec) -> None:
    """Refuse a cluster that has a successor."""
    if reason := retirement(spec):
        raise StorageError(reason)


def select_nodes(spec: ClusterSpec, names: Sequence[str], listen: str = "") -> list[str]:
    """Return the named nodes, or by default those whose addresses belong to this machine."""
    for name in names:
        if name not in spec.nodes:
            raise ConfigError(f"there is no node {name!r}: choose from {', '.join(spec.nodes)}")
    hosts = dict.fromkeys(spec.nodes[name].host for name in names or spec.nodes)
    if listen and (names or len(hosts) == 1):
        return list(names or spec.nodes)  # their public name may resolve only once they listen
    local = set()
    unresolved = []
    for host in hosts:
        try:
            if is_local(Address(host, 0).resolve().host):
                local.add(host)
        except OSError as error:
            unresolved.append(unresolved_text(host, error))
    if unresolved and (names or not local):
        raise ConfigError(
            f"{unresolved[0]}: make it resolve, or edit {spec.directory / CLUSTER_FILE}"
        )
    if names:
        return list(names)
    for problem in unresolved:
        _log.warning("%s, so its nodes are neither started nor reached", problem)
    if not local:
        remedy = "name its nodes"
        if not listen:
            remedy = (
                f"run this on {' or '.join(hosts)}, or edit {spec.directory / CLUSTER_FILE};"
                " behind NAT, give --listen and name its nodes"
            )
        raise ConfigError(
            f"no node has an address of this machine: {remedy}, such as {_nodes_of_a_host(spec)}"
        )
    return [name for name, address in spec.nodes.items() if address.host in local]


def _nodes_of_a_host(spec: ClusterSpec) -> str:
    host = spec.nodes[next(iter(spec.listen or spec.nodes))].host
    names = [name for name, address in spec.nodes.items() if address.host == host]
    return f"{' '.join(names)} for {host}"


def check_belongs_here(spec: ClusterSpec, name: str) -> None:
    """Refuse a node that would listen on an address of another machine."""
    if spec.belongs_here(name):
        return
    if host := spec.listen.get(name):
        raise ConfigError(
            f"{name} cannot listen on {host}: give --listen with an address of this machine, or"
            f" {wildcard_advice(spec, spec.nodes[name].host)}"
        )
    raise bind_error(name, spec.nodes[name], OSError(errno.EADDRNOTAVAIL, ""))


def check_addresses(spec: ClusterSpec, names: Sequence[str]) -> None:
    """Refuse ports that cannot be bound, and names under which no peer would reach them."""
    owners: dict[Address, str] = {}
    for name in names:
        check_belongs_here(spec, name)
        for port in PORT_KINDS:
            address = spec.listen_address(name, port)
            if owners.setdefault(address, name) != name:
                raise ConfigError(
                    f"{owners[address]} and {name} would both listen on {address}: name only the"
                    " nodes of this machine"
                )
            try:
                address.try_bind()
            except OSError as error:
                raise bind_error(name, address, error) from error
    for host in {spec.nodes[name].host for name in names if name not in spec.listen}:
        _check_not_loopback(spec, host)


def _check_not_loopback(spec: ClusterSpec, host: str) -> None:
    """Refuse a name that is loopback only here, as a machine's own name is on Debian."""
    ip = ipaddress.ip_address(Address(host, 0).resolve().host)
    hosts = {address.host for address in spec.nodes.values()}
    if not ip.is_loopback or all(map(is_local, hosts)):
        return
    problem = f"other machines cannot reach {host}, because it is {ip} here"
    if is_ip_address(host) or host == "localhost":  # that was meant, perhaps for a tunnel
        _log.warning("%s", problem)
        return
    wildcard = wildcard_advice(spec, host)
    raise ConfigError(f"{problem}: give --listen with this machine's address, or {wildcard}")


def check_not_held(spec: ClusterSpec, key: ClusterKey, names: Sequence[str]) -> None:
    """Refuse nodes that this directory's supervisor holds as down, and say what helps."""
    with StatusPoller(spec, key, names) as poller:
        nodes = poller.poll(PEER_TIMEOUT)
    here = bytes(spec.directory.resolve())
    if lost := [node.name for node in nodes if node.disk_lost and node.directory == here]:
        problem = f"a running paxos-tui up already has {' '.join(lost)}, without a usable disk"
        raise LostDisk(problem, *lost)
    down = [n for n in nodes if n.status in ("broken", "crashed") and n.directory == here]
    if down:
        raise InUse(
            f"a running paxos-tui up already has {' '.join(node.name for node in down)}: run"
            f" {restart_command(spec, down)}"
        )


def check_disks(
    spec: ClusterSpec,
    key: ClusterKey,
    stores: Sequence[NodeStore],
    *,
    hanging: Collection[str],
    new: bool,
    before_create: Callable[[], None],
) -> None:
    """Make sure that nodes may start from their `stores`. Other disks may be `hanging`."""
    peers = check_peers(spec, key, stores)
    seen = nodes_seen(spec, peers, hanging)
    prepare_disks(spec, stores, seen, new=new, before_create=before_create)
    repair_clients(spec, stores, seen)
    check_not_replaced(stores, peers)


def check_peers(
    spec: ClusterSpec, key: ClusterKey, stores: Sequence[NodeStore]
) -> list[NodeStatus]:
    """Compare the cluster file with that of the running peers, and return their status."""
    names = [store.name for store in stores]
    # Only the peers can tell whether a node without files has run before.
    lacks_files = any(store.is_missing or not store.has_files for store in stores)
    with StatusPoller(spec, key, [name for name in spec.nodes if name not in names]) as poller:
        poll = poller.poll_thoroughly if lacks_files else poller.poll
        peers = [peer for peer in poll(PEER_TIMEOUT) if peer.status != "unreachable"]
    if not lacks_files:  # a name may follow its machine only once that runs
        peers = [peer for peer in peers if not peer.wrong_node]
    # If any peer agrees with us, a wrong file elsewhere must not keep this machine down.
    if peers and all(peer.status == "refused" for peer in peers):
        raise ConfigError(peers[0].reason)
    if poller.warning:
        _log.warning("%s", poller.warning)
    return peers


def nodes_seen(
    spec: ClusterSpec, peers: Sequence[NodeStatus], hanging: Collection[str]
) -> set[str]:
    """Return the nodes that are known to have run before."""
    seen = {name for peer in peers for name in (*peer.seen, *peer.heard_at)}
    for name in set(spec.nodes).difference(hanging):
        with contextlib.suppress(StorageError):  # reported when that node is started
            state = NodeStore(spec, name).read_state()
            seen.update(state.seen if state else ())
    return seen


def repair_clients(spec: ClusterSpec, stores: Sequence[NodeStore], seen: set[str]) -> None:
    """Keep a client on a new machine from repeating the incarnations that it had on the old one."""
    for store in stores:
        if store.name in spec.clients and store.name in seen:
            store.repair_client()


def check_not_replaced(stores: Sequence[NodeStore], peers: Sequence[NodeStatus]) -> None:
    """Refuse a disk of which a peer knows a newer one. Nobody may send to a machine that had it."""
    for store in stores:
        own = disk_of(store.require_state().disks, store.name)
        for peer in peers:
            if (number := disk_of(peer.disks, store.name)) > own:
                store.mark_superseded(number)
                raise store.superseded_disk(peer.name, number)


def prepare_disks(
    spec: ClusterSpec,
    stores: Sequence[NodeStore],
    seen: set[str],
    *,
    new: bool,
    before_create: Callable[[], None] = lambda: None,
) -> None:
    """Check that every node has its disk, or with `new` create those of nodes that never ran."""
    missing = []
    lost = []
    used = []
    for store in stores:
        state = store.read_state()
        if store.name in spec.clients:
            continue
        if state is None and store.name not in seen:
            missing.append(store)
        elif state is None or not store.has_wal:
            lost.append(store)
        elif state.incarnation or state.disks:
            used.append(store.name)
    names = [store.name for store in missing]
    if lost:
        problem = f"{lost[0].missing_disk()}, and an empty one would forget its promises"
        raise LostDisk(problem, *(store.name for store in lost), *names)
    no_disk = f"{spec.directory} has no disk for {' '.join(names)}"
    if missing and spec.predecessor:
        raise LostDisk(
            f"{no_disk}, and an empty one would lack the history: only if they have never run,"
            " move data/NAME and state/NAME here from where init --from ran; after a lost disk",
            *names,
        )
    if new and used:
        remedy = f"use --new only for {' '.join(names)}" if missing else "leave out --new"
        raise StorageError(f"{used[0]} already has a disk in {spec.directory}: {remedy}")
    if missing and not new:
        raise LostDisk(
            f"{no_disk}: add --new only for the very first start; after a lost disk", *names
        )
    if missing:
        before_create()
    for store in missing:
        store.create()
