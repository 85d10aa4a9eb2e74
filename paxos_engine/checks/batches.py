"""Groups a leader's `Applied` events, one per command, by instance."""

from paxos_engine.roles.events import Applied, Entry

type AppliedRow = tuple[int, Applied]
"""The `seq` and the `Applied` event of one command."""


class BatchAssembler:
    """Buffers each leader's `Applied` events until their instance is complete.

    The events of different leaders interleave, and only complete instances can be compared.

    Memory: the rows of one instance per leader.
    """

    def __init__(self) -> None:
        self._partial: dict[str, list[AppliedRow]] = {}

    def add(self, entry: Entry, event: Applied) -> list[AppliedRow]:
        """Add `event`; return all rows of its instance if complete, else an empty list."""
        row = (entry.seq, event)
        if event.more:
            self._partial.setdefault(entry.node, []).append(row)
            return []
        return [*self._partial.pop(entry.node, ()), row]

    def discard(self, node: str) -> None:
        """Discard the partial instance of a leader, as after its restart."""
        self._partial.pop(node, None)
