"""Restarts nodes one at a time, through their supervisors: `paxos-tui restart`."""

from __future__ import annotations

import contextlib
import time
from collections.abc import Sequence
from typing import Final

from msgspec.structs import replace

from paxos_engine.distributed.advice import Nodes, compaction_point, lacks_history
from paxos_engine.distributed.control import Control, NodeStatus, Restart
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.rpc import RpcClient, RpcError, Unreachable
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.distributed.status import StatusPoller, are_connected, assess, takes_commands
from paxos_engine.distributed.versions import has_answered
from paxos_engine.runtime.config import ConfigError

POLL_SECONDS: Final = 1.0
"""How long the supervisors get to answer. Those on a lost machine never do."""

RETRY_SECONDS: Final = 0.05

SETTLE_SECONDS: Final = 2.0
"""How long an obstacle must last before a step is refused. A takeover is over sooner."""

ORDER_SECONDS: Final = 10.0


class RestartRefused(Exception):
    """A node was left as it is; the message is one line."""


class NotBack(Exception):
    """A node was told to restart, and does not count again; the message is one line."""


class Restarter(contextlib.AbstractContextManager["Restarter"]):
    """Restarts nodes from any machine. A supervisor completes a restart even if this one ends.

    Args:
        spec: the cluster.
        key: the cluster key.
        timeout: seconds for each node to count again.
        force: restart a node even if the cluster cannot do without it.
    """

    def __init__(self, spec: ClusterSpec, key: ClusterKey, timeout: float, *, force: bool) -> None:
        self._spec, self._key = spec, key
        self._timeout, self._force = timeout, force
        self._poller = StatusPoller(spec, key, spec.nodes)

    def __exit__(self, *error: object) -> None:
        self._poller.__exit__()

    def plan(self, names: Sequence[str]) -> list[str]:
        """Return `names` in a good order: nodes that are down first, and the primary last.

        Raises:
            ConfigError: a name is unknown.
            RestartRefused: a supervisor does not answer, or the cluster needs one of the nodes
                even after the others are back.
        """
        for name in names:
            if name not in self._spec.nodes:
                choices = ", ".join(self._spec.nodes)
                raise ConfigError(f"there is no node {name!r}: choose from {choices}")
        nodes = {node.name: node for node in self._check(names, is_plan=True)}
        return sorted(
            dict.fromkeys(names), key=lambda name: (_counts(nodes[name]), nodes[name].leading)
        )

    def begin(self, name: str) -> NodeStatus:
        """Order the restart of a node, and return its status from before.

        Raises:
            RestartRefused: the cluster needs the node, or its supervisor refuses or is silent.
            NotBack: the supervisor may have got the order, but has not confirmed it.
        """
        node = _find(self._check([name]), name)
        try:
            with RpcClient(self._spec, self._key, name) as client:
                if node.version:
                    client.call(Restart(self._force), NodeStatus, ORDER_SECONDS)
                    return node
                try:  # up to version 0.3.0, a supervisor can only kill a node and start it
                    client.call(Control("kill"), NodeStatus, ORDER_SECONDS)
                finally:  # also after Ctrl-C, or the node would stay down
                    client.call(Control("recover"), NodeStatus, ORDER_SECONDS)
        except RpcError as error:
            raise RestartRefused(str(error)) from error
        except Unreachable as error:
            raise NotBack(f"{error}, and may or may not restart") from error
        return node

    def wait(self, before: NodeStatus) -> str:
        """Wait until the node counts again; return why the cluster cannot choose, if it cannot.

        Raises:
            NotBack: its new process has ended, or it does not count in time.
        """
        name, deadline = before.name, time.monotonic() + self._timeout
        first_reports: dict[str, NodeStatus] = {}  # of each primary, since the node is up
        while True:
            nodes = self._poller.poll(POLL_SECONDS)
            node = _find(nodes, name)
            is_new = has_answered(node) and node.incarnation != before.incarnation
            # A start can fail before it is counted.
            if not node.stopping and (node.status == "broken" or (is_new and node.pid is None)):
                raise NotBack(f"{name} has not come back: {node.reason}")
            if is_new and node.status == "up":
                first_reports = {each.name: each for each in nodes if each.leading} | first_reports
                lack = what_it_lacks(self._spec, nodes, node, first_reports)
            else:
                lack = f"it is {'still stopping' if node.stopping else node.status}"
            if not lack:
                return assess(self._spec, nodes).reason
            if time.monotonic() >= deadline:
                raise NotBack(f"{name} does not count again after {self._timeout:g} s: {lack}")
            time.sleep(RETRY_SECONDS)

    def _check(self, names: Sequence[str], *, is_plan: bool = False) -> Nodes:
        """Return the status of every node, once nothing speaks against restarting `names`."""
        deadline = time.monotonic() + SETTLE_SECONDS
        while True:
            nodes = self._poller.poll(POLL_SECONDS)
            targets = [_find(nodes, name) for name in names]
            refusal = next(filter(None, map(self._why_silent, targets)), "")
            may_improve = is_plan and not all(map(_counts, targets))
            if not (refusal or self._force or may_improve):
                risks = (why_needed(self._spec, nodes, each) for each in targets)
                refusal = next(
                    (f"{risk}; --force restarts it anyway" for risk in risks if risk), ""
                )
            if not refusal:
                return nodes
            if time.monotonic() >= deadline:
                raise RestartRefused(refusal)
            time.sleep(RETRY_SECONDS)

    def _why_silent(self, node: NodeStatus) -> str:
        if node.status == "unreachable":
            return (
                f"the paxos-tui up of {node.name} does not answer at {self._spec.nodes[node.name]}:"
                " start it there, or check the network and the key"
            )
        return node.reason if node.status == "refused" else ""


def why_needed(spec: ClusterSpec, nodes: Nodes, node: NodeStatus) -> str:
    """Say what is lost if `node` stops now; empty if the cluster can do without it."""
    name = node.name
    if node.is_running and node.disk_lost:
        return f"{name} has lost its disk, and would not come back"
    if not _counts(node):
        return ""
    others = [each for each in nodes if each is not node and _counts(each)]
    primary = next((each for each in others if each.leading), None)
    if name not in spec.clients:
        shortage = _shortage(spec, others, compaction_point(nodes), primary)
        return shortage and f"without {name}, {shortage}"
    clients = [each for each in others if each.name in spec.clients]
    if not any(primary is None or takes_commands(each, primary) for each in clients):
        return f"without {name}, no client node takes commands"
    if not node.version:
        return f"the version of {name} is too old to answer its commands before it stops"
    return ""


def what_it_lacks(
    spec: ClusterSpec, nodes: Nodes, node: NodeStatus, first_reports: dict[str, NodeStatus]
) -> str:
    """Say why a node that is up does not count yet; empty if it does, or if no node can lead.

    `first_reports` has the first status of each primary since the node is up.
    """
    running = [each for each in nodes if _counts(each)]
    primary = next((each for each in running if each.leading), None)
    compacted = compaction_point(nodes)
    if primary is None:
        # Nodes that are down may be the next to be restarted. Links come back by themselves.
        linked = [replace(each, unreachable=()) for each in running]
        return "" if _shortage(spec, linked, compacted, None) else "there is no primary"
    first = first_reports[primary.name]
    if node.joining:
        return "its new disk waits to be admitted"
    if node is primary:
        return ""
    if not are_connected(node, primary):
        return f"it is not connected to the primary, {primary.name}"
    if node.name in spec.leaders:
        is_behind = lacks_history(node, compacted) or (node.applied or 0) < (first.applied or 0)
        return "it still fetches the history" * is_behind
    if node.name in spec.clients:
        return "" if takes_commands(node, primary) else f"it does not hear from {primary.name}"
    is_heard = primary.heard_at.get(node.name, first.clock) > first.clock
    return "" if is_heard else f"{primary.name} does not hear from it"


def _shortage(spec: ClusterSpec, nodes: Nodes, compacted: int, primary: NodeStatus | None) -> str:
    """Say why `nodes` cannot choose, under `primary` or after a takeover; empty if they can."""
    leaders = [node for node in nodes if node.name in spec.leaders]
    able = [primary] if primary else [n for n in leaders if not lacks_history(n, compacted)]
    if not able:
        return "no leader that is up has the history" if leaders else "no leader is up"
    acceptors = [node for node in nodes if node.name in spec.acceptors]
    found = max(sum(are_connected(leader, each) for each in acceptors) for leader in able)
    quorums = spec.protocol.quorums
    needed = quorums.phase2 if primary else max(quorums.phase1, quorums.phase2)
    if found < needed:
        who = "the primary" if primary else "a takeover"
        return f"{who} needs {needed} of {len(spec.acceptors)} acceptors, and has {found}"
    return ""


def _counts(node: NodeStatus) -> bool:
    return node.takes_part and not node.stopping


def _find(nodes: Nodes, name: str) -> NodeStatus:
    return next(node for node in nodes if node.name == name)
