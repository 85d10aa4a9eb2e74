"""A non-blocking queue that carries inputs from the node threads to the journal writer."""

from collections import deque
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final, NamedTuple

from paxos_engine.journal.replay_node import ReplayNode
from paxos_engine.node.inputs import MISSED, Input

MAX_QUEUED: Final = 100_000
"""The queue's capacity; further inputs are dropped, and `MISSED` marks the gap."""


class NodeCheckpoint(NamedTuple):
    """A copy of a node between two turns; its events so far are all numbered below `seq`."""

    seq: int
    node: ReplayNode


type QueueItem = tuple[int, Input | NodeCheckpoint]
"""A node index, and an input or checkpoint of that node."""


class InputQueue:
    """The bounded queue between the nodes and the journal writer.

    Args:
        nodes: all nodes, in index order.
        max_items: the capacity of the queue.
    """

    def __init__(self, nodes: Sequence[str], max_items: int = MAX_QUEUED) -> None:
        self._nodes = nodes
        self._max_items = max_items
        self._queue: deque[QueueItem] = deque()
        self._overflowed = [False] * len(nodes)  # inputs are dropped until the next checkpoint
        self._wanted = [False] * len(nodes)

    def writer(self, node: str) -> Callable[[Input], None]:
        """Return the function that enqueues a node's inputs, for use on its thread only."""
        return partial(self._write, self._nodes.index(node))

    def _write(self, index: int, item: Input) -> None:
        if len(self._queue) < self._max_items:
            if not self._overflowed[index]:
                self._queue.append((index, item))
        elif not self._overflowed[index]:
            self._overflowed[index] = True
            self._queue.append((index, MISSED))

    # --- checkpoints ---------------------------------------------------------------------

    def request_checkpoints(self) -> None:
        """Request a checkpoint from every node, after its next turn."""
        self._wanted = [True] * len(self._nodes)

    def wants_checkpoint(self, index: int) -> bool:
        """Return whether a checkpoint is requested from node `index`."""
        return self._wanted[index]

    def add_checkpoint(self, index: int, checkpoint: NodeCheckpoint) -> None:
        """Enqueue a node's checkpoint; only that node's thread may call this."""
        self._wanted[index] = False
        if len(self._queue) < self._max_items:
            self._overflowed[index] = False
            self._queue.append((index, checkpoint))

    def drain(self) -> list[QueueItem]:
        """Remove and return all queued items."""
        queue = self._queue
        return [queue.popleft() for _ in range(len(queue))]
