"""A non-blocking queue that carries inputs from the node threads to the journal writer."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final, NamedTuple, TypeAlias

from paxos_engine.inputs import MISSED, Input
from paxos_engine.journal.player import PlayedNode

WAITING_AT_MOST: Final = 100_000
"""The queue's capacity; further inputs are dropped, and `MISSED` marks the gap."""


class Moment(NamedTuple):
    """A copy of a node between two turns; its events so far are all numbered below `seq`."""

    seq: int
    node: PlayedNode


Written: TypeAlias = tuple[int, Input | Moment]
"""A node index, and an input or checkpoint of that node."""


class Scribe:
    """The bounded queue between the nodes and the journal writer.

    Args:
        nodes: all nodes, in index order.
        max_items: the capacity of the queue.
    """

    def __init__(self, nodes: Sequence[str], most: int = WAITING_AT_MOST) -> None:
        self._nodes = nodes
        self._most = most
        self._queue: deque[Written] = deque()
        self._full = [False] * len(nodes)  # inputs are dropped until the next checkpoint
        self._wanted = [False] * len(nodes)

    def writer(self, node: str) -> Callable[[Input], None]:
        """Return the function that enqueues a node's inputs, for use on its thread only."""
        return partial(self._write, self._nodes.index(node))

    def _write(self, at: int, given: Input) -> None:
        if len(self._queue) < self._most:
            if not self._full[at]:
                self._queue.append((at, given))
        elif not self._full[at]:
            self._full[at] = True
            self._queue.append((at, MISSED))

    # --- checkpoints ---------------------------------------------------------------------

    def want_moments(self) -> None:
        """Request a checkpoint from every node, after its next turn."""
        self._wanted = [True] * len(self._nodes)

    def wants(self, at: int) -> bool:
        """Return whether a checkpoint is requested from node `index`."""
        return self._wanted[at]

    def keep(self, at: int, moment: Moment) -> None:
        """Enqueue a node's checkpoint; only that node's thread may call this."""
        self._wanted[at] = False
        if len(self._queue) < self._most:
            self._full[at] = False
            self._queue.append((at, moment))

    def drain(self) -> list[Written]:
        """Remove and return all queued items."""
        queue = self._queue
        return [queue.popleft() for _ in range(len(queue))]
