"""Keeps `up` and `replace` from making a twin: a second copy of a node that runs elsewhere.

A port that is in use does not prevent that, because any machine can bind it with `--listen`.

So both commands first ask at the node's public address.
"""

import logging
from collections.abc import Collection, Mapping
from typing import Final

from paxos_engine.distributed import status
from paxos_engine.distributed.address import Address, resolve_all, run_in_threads
from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.distributed.transport import sends_greeting
from paxos_engine.distributed.unreachable_nodes import unreachable_names
from paxos_engine.runtime.config import ConfigError
from paxos_engine.storage.disk import InUse

RESTART_PROBE_SECONDS: Final = 1.5
"""How long a start with disks waits for a sign of life. Behind NAT, none may ever come."""

RESTART_LOOKUP_SECONDS: Final = 6.0
"""How long it waits for the name server. A resolver repeats a lost query after five seconds."""

_log = logging.getLogger(__name__)


def check_no_twins(
    spec: ClusterSpec, key: ClusterKey, names: Collection[str], *, new: bool
) -> None:
    """Refuse to start nodes that already answer. Call this before they listen here."""
    twins = [node.name for node in _ask_public_addresses(spec, key, names, thoroughly=new)]
    if not twins:
        return
    remedy = (
        "to move a node here, stop that up, bring the node's folders from data and state, and"
        " make its address lead here"
    )
    if new:
        remedy += "; then leave out --new"
    if len(twins) < len(spec.nodes):
        remedy = f"name only the nodes of this machine; {remedy}"
    host = spec.nodes[twins[0]].host
    on_host = [name for name in twins if spec.nodes[name].host == host]
    raise InUse(f"another paxos-tui up already runs {' '.join(on_host)} at {host}: {remedy}")


def check_same_supervisor(
    spec: ClusterSpec, key: ClusterKey, names: Collection[str], reports: Mapping[str, NodeStatus]
) -> None:
    """Refuse nodes whose public address leads to another supervisor than that of `reports`.

    The reports come from this machine wherever something listens on a node's port here.
    """
    local = {name: spec.local_address(name, "control") for name in names}
    shadowed = [name for name, address in local.items() if address and address.is_open_here()]
    for node in _ask_public_addresses(spec, key, shadowed, thoroughly=True):
        report = reports.get(node.name)
        if report is None or report.supervisor_id != node.supervisor_id:
            raise InUse(
                f"another paxos-tui up runs {node.name} at {spec.nodes[node.name]} than the one"
                f" that listens on {local[node.name]} here: stop the one here, and run this on"
                f" the machine of {node.name}"
            )


def _ask_public_addresses(
    spec: ClusterSpec, key: ClusterKey, names: Collection[str], *, thoroughly: bool
) -> list[NodeStatus]:
    """Return the status of the nodes that answer at their addresses in the cluster file.

    Another node at such an address is no twin. With `thoroughly`, it is a ConfigError, because an
    empty disk is about to be made while the node itself may run anywhere.
    """
    addresses = _resolve_nodes(spec, names, None if thoroughly else RESTART_LOOKUP_SECONDS)
    timeout = status.CONNECT_SECONDS if thoroughly else RESTART_PROBE_SECONDS
    listening = _find_listening(addresses, timeout)
    if not listening:
        return []
    with status.StatusPoller(spec, key, listening, at=listening) as poller:
        nodes = poller.poll(status.DISTANT_SECONDS)
    for name in unreachable_names(nodes):
        _log.warning(
            "something already listens on %s, the control port of %s, and does not answer to"
            " this cluster's key",
            spec.nodes[name].for_port("control"),
            name,
        )
    if problem := next((node.reason for node in nodes if node.wrong_node), ""):
        if thoroughly:
            raise ConfigError(problem)
        _log.warning("%s", problem)
    return [node for node in nodes if node.status != "unreachable" and not node.wrong_node]


def _resolve_nodes(
    spec: ClusterSpec, names: Collection[str], timeout: float | None
) -> dict[str, Address]:
    """Return the IP addresses of the nodes. A name may resolve only once its nodes run."""
    hosts = dict.fromkeys(spec.nodes[name].host for name in names)
    found = resolve_all(hosts, timeout)
    for host in hosts:
        if host not in found:
            _log.warning(
                "the name server is slow, so it is not known what already runs at %s", host
            )
    addresses = {}
    for name in names:
        host, port = spec.nodes[name]
        if isinstance(ip := found.get(host), str):
            addresses[name] = Address(ip, port)
    return addresses


def _find_listening(addresses: Mapping[str, Address], timeout: float) -> dict[str, Address]:
    """Return the nodes on whose control port ZeroMQ listens."""
    listening = set()

    def probe(name: str) -> None:
        if sends_greeting(addresses[name].for_port("control"), timeout):
            listening.add(name)

    run_in_threads(probe, addresses, timeout)
    return {name: address for name, address in addresses.items() if name in listening}
