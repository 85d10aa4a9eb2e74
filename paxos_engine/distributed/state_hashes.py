"""Compares leaders by their reports. A hash covers every result up to its instance."""

from __future__ import annotations

from paxos_engine.distributed.control import NodeStatus


def last_common_instance(one: NodeStatus, other: NodeStatus) -> int | None:
    """Return the last instance for which both report a hash, if any."""
    return max(_hashes(one).keys() & _hashes(other).keys(), default=None)


def differing_instance(one: NodeStatus, other: NodeStatus) -> int | None:
    """Return an instance up to which the two have got different results, if any."""
    instance = last_common_instance(one, other)
    if instance is None or _hashes(one)[instance] == _hashes(other)[instance]:
        return None
    return instance


def _hashes(node: NodeStatus) -> dict[int, str]:
    if node.applied is None or node.state_hash is None:
        return {}
    return node.earlier_hashes | {node.applied: node.state_hash}
