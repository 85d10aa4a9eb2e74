"""Rebuilds a replayed node's WAL, because checkpoints hold only the role's memory."""

from collections.abc import Callable
from itertools import chain

from paxos_engine.journal.past import Past
from paxos_engine.journal.replay import Hole
from paxos_engine.journal.replay_node import ReplayNode
from paxos_engine.node.inputs import MISSED
from paxos_engine.node.node import Node
from paxos_engine.roles.effects import Record


def durable_records(
    past: Past, index: int, replayed: ReplayNode, seq: int | None = None
) -> Callable[[], list[Record]]:
    """Return a function that builds the synced records of a node. Only a restart needs them.

    The result does not depend on which checkpoints exist, so a run and its recording agree.
    `seq`, the entry up to which the node was replayed, saves unpacking later checkpoints.

    Raises:
        Hole: the inputs that wrote the records are missing.
    """
    node = replayed.node
    if not node.disk.held or node.status == "broken":
        return list
    if node.status != "crashed" and not node.disk.pending:
        return node.role.checkpoint
    # The role has unsynced state or has crashed, so replay the syncs since an earlier checkpoint.
    starts = past.node_starts(index, seq)
    start = next((s for s in starts if _precedes(s.checkpoint.node, node)), None)
    if start is None:
        raise Hole(f"the contents of the disk of {node.name} are not in the record any more")
    earlier = start.checkpoint.node.node
    follower = start.checkpoint.node.copy()
    log = follower.disk.start_log()
    inputs = past.inputs_after(index, start)
    while _disk_version(follower.node) != _disk_version(node):
        item = next(inputs, MISSED)
        if item == MISSED:
            raise Hole(f"inputs of {node.name} are missing")
        follower.apply(item)
    config = past.run_config.shape

    def build() -> list[Record]:
        role = config.make(node.name, node.incarnation)
        if log.is_complete:
            role.restore(log.records, node.disk.mark)
        else:
            later = log.records[len(earlier.disk.pending) :]
            role.restore(chain(earlier.role.checkpoint(), later), node.disk.mark)
        return role.checkpoint()

    return build


def _precedes(checkpoint: ReplayNode, node: Node) -> bool:
    """Return whether all of the checkpoint's state is durable on the disk of `node`."""
    earlier = checkpoint.node
    return (
        earlier.status != "crashed"
        and earlier.incarnation <= node.incarnation
        and earlier.disk.mark + len(earlier.disk.pending) <= node.disk.mark
    )


def _disk_version(node: Node) -> tuple[int, int, int]:
    return node.incarnation, node.disk.mark, node.disk.held
