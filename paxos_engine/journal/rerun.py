"""The replay of a run: entry by entry, as its trace had them."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Sequence
from typing import NamedTuple, Protocol

from paxos_engine.inputs import MISSED, Input, Order
from paxos_engine.journal.blocks import TOLD, Stamps, told_entry
from paxos_engine.journal.form import Given, version_error
from paxos_engine.journal.player import PlayedNode
from paxos_engine.journal.scribe import Moment
from paxos_engine.roles.effects import Role
from paxos_engine.roles.events import Entry, Event, Skipped


class Hole(Exception):
    """Part of the record is missing here; the text says which."""


class Blocks(Protocol):
    """Where the blocks of a run are."""

    def read(self, number: int) -> tuple[list[Given], list[Stamps]]:
        """Return a block. LookupError if there is none of that number."""


class Placed(NamedTuple):
    """A node at some moment, and where the record continues after it.

    Args:
        block: the number of the block.
        before: how many inputs of this node in that block came before the moment.
        moment: the node as it was.
    """

    block: int
    before: int
    moment: Moment


class Rerun:
    """The entries behind a start, one after the other, and the nodes as they become.

    Args:
        blocks: of the run.
        start: where each node begins.
    """

    def __init__(self, blocks: Blocks, start: Sequence[Placed]) -> None:
        self.seq = max(placed.moment.seq for placed in start) - 1  # of the last entry
        self._blocks = blocks
        self._start = start
        self._nodes = [placed.moment.node.copy() for placed in start]
        self._next_block = min(placed.block for placed in start)
        self._inputs: list[deque[Input]] = [deque() for _ in start]
        self._said: list[deque[Event]] = [deque() for _ in start]
        self._stamps: deque[Stamps] = deque()
        self._entries = self._play(self.seq + 1)

    def __iter__(self) -> Iterator[Entry]:
        return self._entries

    def __next__(self) -> Entry:
        return next(self._entries)

    @property
    def roles(self) -> dict[str, Role]:
        """Each node's role after the turn in which it said the last of its entries so far."""
        return {node.role.name: node.role for node in self._nodes}

    def _play(self, first: int) -> Iterator[Entry]:
        """Yield the entries from the number `first` on. Raises Hole and JournalError."""
        expected: int | None = None
        while self._stamps or self._load():
            if not self._stamps:
                continue
            stamps = self._stamps.popleft()
            told, hashes = iter(stamps.told), stamps.hashes()
            # Without hashes, nothing else would notice that events are paired with wrong numbers.
            if not hashes and stamps.first > (first if expected is None else expected):
                raise Hole(f"events before {stamps.first:,} are missing")
            expected = stamps.first + len(stamps.nodes)
            rows = zip(stamps.nodes, stamps.seconds(), strict=True)
            for seq, (at, t) in enumerate(rows, stamps.first):
                if at == TOLD:
                    node, event = told_entry(next(told))
                    if isinstance(event, Skipped):
                        raise Hole(f"events from {seq:,} on are missing")
                elif seq < self._start[at].moment.seq:
                    continue
                else:
                    said = self._next_event(at)
                    if said is None:
                        return  # its turn was not over when the record ended
                    node, event = self._nodes[at].role.name, said
                    if hashes and hash(event) != hashes[seq - stamps.first]:
                        raise version_error(f"{node} does something else at event {seq:,}")
                if seq >= first:
                    self.seq = seq
                    yield Entry(seq, t, node, event)

    def _next_event(self, at: int) -> Event | None:
        said, inputs = self._said[at], self._inputs[at]
        while not said:
            while not inputs:
                if not self._load():
                    return None
            given = inputs.popleft()
            if isinstance(given, Order) and given.what == MISSED.what:
                raise Hole(f"inputs of {self._nodes[at].role.name} are missing")
            try:
                said.extend(self._nodes[at].take(given))
            except (ValueError, TypeError, AttributeError) as error:
                raise version_error(error) from error
        return said.popleft()

    def _load(self) -> bool:
        """Take the next block; return whether there was one."""
        number = self._next_block
        try:
            given, stamps = self._blocks.read(number)
        except LookupError:
            return False
        self._next_block += 1
        seen = [0] * len(self._nodes)
        for at, one in given:
            seen[at] += 1
            if (number, seen[at]) > self._start[at][:2]:
                self._inputs[at].append(one)
        self._stamps.extend(stamps)
        return True


def beginning(nodes: Sequence[PlayedNode]) -> list[Placed]:
    """Return the start of a run whose record begins with it."""
    return [Placed(0, 0, Moment(0, node)) for node in nodes]
