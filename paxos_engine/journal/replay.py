"""Deterministic replay: regenerates a run's trace entries from checkpoints and inputs."""

from collections import deque
from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple, Protocol

from paxos_engine.journal.blocks import VERBATIM, Stamps, decode_verbatim, is_as_recorded
from paxos_engine.journal.codec import NodeInput, version_error
from paxos_engine.journal.input_queue import NodeCheckpoint
from paxos_engine.journal.replay_node import ReplayNode
from paxos_engine.node.inputs import MISSED, Input, Order, Turn
from paxos_engine.roles.effects import Role
from paxos_engine.roles.events import (
    BY_USER,
    Delayed,
    Duplicated,
    Entry,
    Event,
    Lost,
    Skipped,
    TimerSet,
    ValueChosen,
)

type InputPosition = tuple[int, int]
"""A block's number, and how many of one node's inputs in that block lie before the position."""

_TRAILING: Final = (ValueChosen, Lost, Delayed, Duplicated, TimerSet)
"""The events that the network and other parts of the driver add to the end of a turn."""


class Hole(Exception):
    """Part of the journal is missing; the message says which."""


class BlockSource(Protocol):
    """A source of journal blocks."""

    def read(self, number: int) -> tuple[list[NodeInput], list[Stamps]]:
        """Return a block's inputs and stamps. LookupError if the block is not stored."""


class NodeStart(NamedTuple):
    """A node's checkpoint, and the journal position at which its replay continues.

    Args:
        block: the block number.
        inputs_before: the number of this node's inputs in that block that precede the checkpoint.
        checkpoint: the node's state.
    """

    block: int
    inputs_before: int
    checkpoint: NodeCheckpoint


class JournalReplay:
    """An iterator over the trace entries after a starting point, made by replaying the nodes.

    Args:
        blocks: the journal of the run.
        start: the checkpoint and journal position of each node.
    """

    def __init__(self, blocks: BlockSource, start: Sequence[NodeStart]) -> None:
        self.seq = max(node_start.checkpoint.seq for node_start in start) - 1  # of the last entry
        self.now = 0.0  # the time of the last entry
        self.stop_at: int | None = None  # end once no turn is open, from this entry on
        self.positions = [(checkpoint.block, checkpoint.inputs_before) for checkpoint in start]
        self.clock_offsets = [0.0] * len(start)  # each node's time minus that of the trace
        self._blocks = blocks
        self._start = start
        self.nodes = [node_start.checkpoint.node.copy() for node_start in start]
        self._next_block = min(node_start.block for node_start in start)
        self._inputs: list[deque[tuple[InputPosition, Input]]] = [deque() for _ in start]
        self._events: list[deque[Event]] = [deque() for _ in start]
        self._stamps: deque[tuple[int, Stamps]] = deque()  # each with its block
        self._block = self._next_block  # of the last entry
        self._after_user_loss = -1
        self._entries = self._replay(self.seq + 1)

    def __iter__(self) -> Iterator[Entry]:
        return self._entries

    def __next__(self) -> Entry:
        return next(self._entries)

    @property
    def roles(self) -> dict[str, Role]:
        """Each node's role, as of the end of the turn that emitted its latest entry."""
        return {node.role.name: node.role for node in self.nodes}

    @property
    def is_between_turns(self) -> bool:
        """Whether all events of the replayed turns have been yielded."""
        return not any(self._events)

    def checkpoint(self) -> list[NodeStart] | None:
        """Checkpoint all nodes for a replay from the next entry; None if that is impossible."""
        # A replay reads no stamps from blocks before its first input.
        if not self.is_between_turns or min(self.positions)[0] > self._block:
            return None
        return [
            NodeStart(*position, NodeCheckpoint(self.seq + 1, node.copy()))
            for position, node in zip(self.positions, self.nodes, strict=True)
        ]

    def apply_silent_inputs(self) -> None:
        """Apply the remaining inputs of each node, up to the first that causes an event."""
        while self._load_block():
            pass
        for index, inputs in enumerate(self._inputs):
            trial = self.nodes[index].copy()
            while inputs and not trial.apply(inputs[0][1]):
                self.positions[index], item = inputs.popleft()
                self.nodes[index].apply(item)

    def _replay(self, first: int) -> Iterator[Entry]:
        """Yield the entries from the number `first` on. Raises Hole and JournalError."""
        expected: int | None = None
        for stamps in self._all_stamps():
            verbatim = iter(stamps.verbatim)
            hashes = stamps.hashes()
            # Without hashes, nothing else would notice that events are paired with wrong numbers.
            if not hashes and stamps.first > (first if expected is None else expected):
                raise Hole(f"events before {stamps.first:,} are missing")
            expected = stamps.first + len(stamps.nodes)
            rows = zip(stamps.nodes, stamps.seconds(), strict=True)
            for seq, (index, t) in enumerate(rows, stamps.first):
                stops = self.stop_at is not None and seq > self.stop_at and self.is_between_turns
                if index == VERBATIM:
                    node, event = decode_verbatim(next(verbatim))
                    if not self._trails(seq, event) and stops:
                        return
                    if isinstance(event, Skipped):
                        raise Hole(f"events from {seq:,} on are missing")
                elif stops:
                    return
                elif seq < self._start[index].checkpoint.seq:
                    continue
                else:
                    replayed = self._next_event(index, t)
                    if replayed is None:
                        return  # the journal ends in the middle of this node's turn
                    node = self.nodes[index].role.name
                    event = stamps.as_published(seq, replayed)
                    if hashes and not is_as_recorded(event, hashes[seq - stamps.first]):
                        raise version_error(f"{node} does something else at event {seq:,}")
                if seq >= first:
                    self.seq = seq
                    self.now = t
                    yield Entry(seq, t, node, event)

    def _trails(self, seq: int, event: Event) -> bool:
        """Return whether a stored event ends a turn. What one key loses is a step of its own."""
        if isinstance(event, Lost) and event.reason == BY_USER:
            is_same_key = seq == self._after_user_loss
            self._after_user_loss = seq + 1
            return is_same_key
        return isinstance(event, _TRAILING)

    def _all_stamps(self) -> Iterator[Stamps]:
        while self._stamps or self._load_block():
            if self._stamps:
                self._block, stamps = self._stamps.popleft()
                yield stamps

    def _next_event(self, index: int, t: float) -> Event | None:
        events = self._events[index]
        inputs = self._inputs[index]
        while not events:
            while not inputs:
                if not self._load_block():
                    return None
            self.positions[index], item = inputs.popleft()
            if isinstance(item, Turn):
                self.clock_offsets[index] = item.now - t
            if isinstance(item, Order) and item.what == MISSED.what:
                raise Hole(f"inputs of {self.nodes[index].role.name} are missing")
            try:
                events.extend(self.nodes[index].apply(item))
            except (ValueError, TypeError, AttributeError) as error:
                raise version_error(error) from error
        return events.popleft()

    def _load_block(self) -> bool:
        """Load the next block; return whether there was one."""
        number = self._next_block
        try:
            inputs, stamps = self._blocks.read(number)
        except LookupError:
            return False
        self._next_block += 1
        seen = [0] * len(self.nodes)
        for index, item in inputs:
            seen[index] += 1
            if (number, seen[index]) > self._start[index][:2]:
                self._inputs[index].append(((number, seen[index]), item))
        self._stamps.extend((number, stamp) for stamp in stamps)
        return True


def initial_checkpoints(nodes: Sequence[ReplayNode]) -> list[NodeStart]:
    """Return each node's initial checkpoint, at block 0."""
    return [NodeStart(0, 0, NodeCheckpoint(0, node)) for node in nodes]
