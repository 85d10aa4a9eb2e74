"""A cache of instances that the views of a run have evicted, and that were read again."""

from collections import deque
from collections.abc import Callable
from typing import Final, NamedTuple

from paxos_engine.trace.store.packed import Shared
from paxos_engine.trace.view.matrix import Matrix
from paxos_engine.trace.view.takeovers import Takeovers

MAX_BLOCKS: Final = 2
"""A page of a table may span two blocks."""


class EvictedBlock(NamedTuple):
    """Instances that a view evicted together, and what it knew just before."""

    instances: range
    matrix: Matrix
    takeovers: Takeovers


class EvictedCache(Shared):
    """The blocks that were read last. All views of a run ask the same cache.

    Attributes:
        gone_before: the events of lower instances were found to be no longer available.
        fallback: loads those instances, if the cluster has a recording.
    """

    def __init__(self) -> None:
        self.blocks: deque[EvictedBlock] = deque(maxlen=MAX_BLOCKS)
        self.gone_before = 0
        self.fallback: Callable[[int], Matrix | None] = lambda instance: None

    def block_of(self, instance: int) -> EvictedBlock | None:
        """Return the block with `instance`, if it is cached."""
        return next((block for block in self.blocks if instance in block.instances), None)

    def matrix_of(self, instance: int) -> Matrix | None:
        """Return a matrix with `instance`, if one is at hand."""
        if block := self.block_of(instance):
            return block.matrix
        return self.fallback(instance) if instance < self.gone_before else None
