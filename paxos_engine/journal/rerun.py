"""Deterministic replay: regenerates a run's trace entries from checkpoints and inputs."""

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
    """A source of journal blocks."""

    def read(self, number: int) -> tuple[list[Given], list[Stamps]]:
        """Return a block's inputs and stamps. LookupError if the block is not stored."""


class Placed(NamedTuple):
    """A node's checkpoint, and the journal position at which its replay continues.

    Args:
        block: the block number.
        inputs_before: the number of this node's inputs in that block that precede the checkpoint.
        checkpoint: the node's state.
    """

    block: int
    before: int
    moment: Moment


class Rerun:
    """An iterator over the trace entries after a starting point, made by replaying the nodes.

    Args:
        blocks: the journal of the run.
        start: the checkpoint and journal position of each node.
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
        """Each node's role, as of the end of the turn that emitted its latest entry."""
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
                        return  # the journal ends in the middle of this node's turn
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
        """Load the next block; return whether there was one."""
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
    """Return each node's initial checkpoint, at block 0."""
    return [Placed(0, 0, Moment(0, node)) for node in nodes]
