"""Random access to a run's past: its entries, cluster view and node states at any point."""

import contextlib
import logging
import threading
from bisect import bisect_left
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import count, islice, takewhile
from typing import TYPE_CHECKING, Final

from paxos_engine.journal.blocks import Stamps, pack_block, stamps_of, unpack_block
from paxos_engine.journal.checkpoints import PackedCheckpoints
from paxos_engine.journal.codec import NodeInput
from paxos_engine.journal.input_queue import NodeCheckpoint, QueueItem
from paxos_engine.journal.replay import Hole, JournalReplay, NodeStart, initial_checkpoints
from paxos_engine.journal.replay_node import ReplayNode
from paxos_engine.journal.run_config import RunConfig
from paxos_engine.node.inputs import Input
from paxos_engine.roles.effects import Role
from paxos_engine.roles.events import Entry, Header, Skipped
from paxos_engine.runner import THREADS
from paxos_engine.trace.hub import seq_after
from paxos_engine.trace.store.archive import EntryArchive
from paxos_engine.trace.store.block_store import BlockStore
from paxos_engine.trace.store.packed import Packable
from paxos_engine.trace.view.cluster import ClusterView

if TYPE_CHECKING:
    from paxos_engine.checks.run_state import RunState

STATE_SPACING_RATIO: Final = 4
"""How many times further apart the checker's checkpoints lie. They are the largest."""

MAX_UNPACKED: Final = 2
"""The newest checkpoints of the nodes, and of the checker, that are not packed."""

PACKING_TIME_RATIO: Final = 30
"""Packing one kind of checkpoint takes at most one part in this many of the time."""

MAX_WRITER_LAG: Final = 2.0
"""Seconds for which `wait_for` waits."""

CACHED_ENTRIES: Final = 16_384
"""The number of recent entries cached in memory, which need no replay."""

CACHED_BESIDE_ARCHIVE: Final = 4_096
"""With an archive, the cache is only for the entries that have not reached it yet."""

CHECKPOINT_SPACING: Final = 2_048
"""The minimum number of entries between two checkpoints."""

_log = logging.getLogger(__name__)


class _ReplayStart(Packable[Sequence[NodeStart]]):
    """The checkpoints of all nodes, and the first block that a replay from them reads."""

    def __init__(self, starts: Sequence[NodeStart]) -> None:
        super().__init__(tuple(starts))
        self.block = min(start.block for start in starts)


class Past:
    """The growing journal of one run. One thread writes, and any thread may read.

    It holds the inputs of the nodes, ten to twenty bytes for an event, and restores any earlier
    moment from them. It lies in a temporary file, which is deleted when the cluster stops. When
    `past_bytes` are used up, the oldest part is dropped. A cluster with a state machine of your
    own has no past, because the machine would have to run a second time.

    The nodes never wait for the journal. If it falls behind, or cannot be written, it has a hole.

    Args:
        setting: the run configuration.
        most: the size limit in bytes; beyond it the oldest blocks are dropped.
        prove: verify that replay reproduces the recorded events, which another version of the
            program may have written.

    Attributes:
        newest: the number of the newest entry.
        error: names a failed write, or the damage in a recording; otherwise it is empty.
    """

    def __init__(self, setting: RunConfig, most: int, *, prove: bool = False) -> None:
        nodes = setting.nodes
        self.run_config = setting
        self.error = ""  # why part of the run is missing, in one line
        self.newest = 0  # the number of the newest entry
        self._node_index = {name: at for at, name in enumerate(nodes)}
        self._verify = prove
        self.header: Entry | None = None
        self._blocks = BlockStore(most)
        self._archive: EntryArchive | None = None
        self._cache: deque[Entry] = deque(maxlen=CACHED_ENTRIES)
        self._starts = PackedCheckpoints[_ReplayStart](
            CHECKPOINT_SPACING, MAX_UNPACKED, PACKING_TIME_RATIO
        )
        self._latest = initial_checkpoints([ReplayNode(name, setting) for name in nodes])
        self._dirty = [False] * len(nodes)  # whether a node had input since its last checkpoint
        self._states = PackedCheckpoints[Packable["RunState"]](
            STATE_SPACING_RATIO * CHECKPOINT_SPACING, MAX_UNPACKED, PACKING_TIME_RATIO
        )
        self.runner = THREADS  # which runs the writer
        self._lock = threading.RLock()
        self._grown = threading.Condition(self._lock)
        self._starts.add(0, _ReplayStart(self._latest))

    def set_yield_cpu(
        self, yield_cpu: Callable[[], None], is_user_active: Callable[[], bool] = lambda: False
    ) -> None:
        """Let the packing of this journal's checkpoints give way to a user interface.

        Args:
            yield_cpu: called between the pieces of that work.
            is_user_active: while it returns True, fewer checkpoints are packed.
        """
        for checkpoints in (self._starts, self._states):
            checkpoints.yield_cpu = yield_cpu
            checkpoints.is_user_active = is_user_active

    def use_archive(self, archive: EntryArchive) -> None:
        """Read entries from an archive of this run where it has them, which saves a replay."""
        with self._lock:
            self._archive = archive
            self._cache = deque(self._cache, maxlen=CACHED_BESIDE_ARCHIVE)

    # --- writing -------------------------------------------------------------------------

    def take(self, written: Sequence[QueueItem], entries: Sequence[Entry]) -> None:
        """Append one block with the inputs, checkpoints and entries since the last call."""
        number = len(self._blocks)
        inputs: list[NodeInput] = []
        seen = [0] * len(self._node_index)
        for index, item in written:
            self._dirty[index] = not isinstance(item, NodeCheckpoint)
            if isinstance(item, NodeCheckpoint):
                self._latest[index] = NodeStart(number, seen[index], item)
            else:
                inputs.append((index, item))
                seen[index] += 1
        stamps = stamps_of(entries, self._node_index, verify=self._verify)
        self._note_open_turns(stamps)
        block = pack_block(inputs, stamps)
        with self._lock:
            try:
                self._blocks.append(block)
            except OSError as error:
                self._report_file_error("written", error)
            if entries and isinstance(entries[0].event, Header):
                self.header = entries[0]
            self._cache.extend(entries)
            self.newest = entries[-1].seq if entries else self.newest
            self._add_start(number, seen)
            self._grown.notify_all()

    def add_start(self, starts: Sequence[NodeStart]) -> None:
        """Store the node checkpoints from a replay; a recording contains none of its own."""
        with self._lock:
            self._starts.add(starts[0].checkpoint.seq, _ReplayStart(starts))

    def add_state(self, seq: int, state: "RunState") -> None:  # noqa: UP037 - for `signature`
        """Checkpoint the checker and the network at entry `seq`, for building a `RunCut`."""
        oldest = self.oldest
        with self._lock:
            self._states.keep = max(self._states.keep, state.network.last_accept)
            self._states.drop_before(oldest)
            self._states.add(seq, Packable(state))

    def close(self) -> None:
        """Delete the journal's temporary files."""
        with self._lock:
            self._blocks.close()
        self._starts.wait()
        self._states.wait()

    def _note_open_turns(self, stamps: Sequence[Stamps]) -> None:
        """Mark nodes with events since their checkpoint; the turn's input may arrive later."""
        for row in stamps:
            for at, cursor in enumerate(self._latest):
                self._dirty[at] |= (
                    row.nodes.find(at, max(0, cursor.checkpoint.seq - row.first)) >= 0
                )

    def _add_start(self, number: int, seen: Sequence[int]) -> None:
        """Add a replay starting point, once each changed node has a new checkpoint."""
        for index, cursor in enumerate(self._latest):
            if not self._dirty[index]:  # unchanged, so its checkpoint is valid at this block too
                self._latest[index] = NodeStart(number, seen[index], cursor.checkpoint)
        seqs = [cursor.checkpoint.seq for cursor in self._latest]
        last = self._starts.last or 0
        if max(seqs) > last and all(
            seq >= last or not dirty for seq, dirty in zip(seqs, self._dirty, strict=True)
        ):
            self._starts.add(max(seqs), _ReplayStart(self._latest))
        while (oldest := self._starts.after(0)) and oldest[1].block < self._blocks.first:
            self._starts.drop_before(oldest[0] + 1)

    # --- reading -------------------------------------------------------------------------

    @property
    def oldest(self) -> int:
        """The number of the first entry that can still be read."""
        with self._lock:
            if start := self._starts.after(0):
                return start[0]
            return self._cache[0].seq if self._cache else self.newest

    def entries(self, first: int, last: int) -> Iterator[Entry]:
        """Yield the entries from number `first` to number `last`.

        A `Skipped` stands for entries that are missing. Nothing is yielded beyond `newest`.
        """
        if not self.newest and self.header is None:
            return
        first = max(first, 0)
        last = min(last, self.newest)
        while first <= last:
            stored = self._stored_from(first)
            for entry in stored or self._older_entries(first):
                if entry.seq > last:
                    return
                yield entry
                first = seq_after(entry)
                if first > last:
                    return
            if stored:
                continue
            end = min(self._next_readable(first), last + 1)
            if end > first:
                yield Entry(first, 0.0, "trace", Skipped(end - first))
            first = end

    def view(self, seq: int) -> ClusterView:
        """Return the cluster view as of entry `seq`.

        The view counts in `skipped` the entries that are missing, or not recorded yet.
        """
        newest = self.newest
        view = ClusterView()
        before = -1
        if self.header is not None:
            view.apply(self.header)  # its block may be gone
            before = self.header.seq
        view.apply_all(self.entries(before + 1, min(seq, newest)))
        if seq > (reached := max(before, newest)):
            view.apply(Entry(reached + 1, view.now, "trace", Skipped(seq - reached)))
        return view

    def roles(self, seq: int) -> dict[str, Role]:
        """Return each node's role as of entry `seq`.

        A role is shown as it was at the end of the turn in which its last entry was written.

        Raises:
            Hole: the inputs that lead to that entry are missing, or not recorded yet.
            JournalError: this version cannot replay the inputs.
        """
        replay = self.replay_from(seq)
        if seq > 0 and not any(entry.seq >= seq for entry in replay):
            cause = f": {self.error}" if self.error else ""
            raise Hole(f"the recorded inputs do not reach event {seq:,}{cause}")
        return replay.roles

    def read(self, number: int) -> tuple[list[NodeInput], list[Stamps]]:
        """Return a block's inputs and stamps. LookupError if the block is not stored."""
        with self._lock:
            try:
                block = self._blocks.read(number)
            except OSError as error:
                self._report_file_error("read", error)
                raise LookupError(self.error) from error
        return unpack_block(block)

    # --- for the lab ---------------------------------------------------------------------

    @property
    def last_event(self) -> int:
        """The `seq` of the newest entry from which a lab can continue the run."""
        return self.newest

    def ends_at(self, seq: int) -> bool:
        """Return whether it is certain that no event follows entry `seq`."""
        return False

    def wait_for(self, seq: int) -> bool:
        """Wait briefly for the writer to reach entry `seq`; return whether it has."""
        return self.runner.wait_for(
            self._grown, lambda: self.header is not None and self.newest >= seq, MAX_WRITER_LAG
        )

    def state_before(self, seq: int) -> "tuple[int, RunState] | None":  # noqa: UP037
        """Return the last state from `add_state` up to entry `seq`, with its entry's number."""
        with self._lock:
            found = self._states.before(seq)
        return (found[0], found[1].load()) if found else None

    def node_starts(self, index: int, seq: int | None = None) -> Iterator[NodeStart]:
        """Yield the checkpoints of one node, newest first, but those after entry `seq` last."""
        with self._lock:
            starts = list(self._starts)[::-1]
        starts.sort(key=lambda start: seq is not None and start[0] > seq)
        return (start.load()[index] for _, start in starts)

    def inputs_after(self, index: int, start: NodeStart) -> Iterator[Input]:
        """Yield one node's inputs after a checkpoint, up to the first missing block."""
        with contextlib.suppress(LookupError):
            for number in count(start.block):
                own = [item for at, item in self.read(number)[0] if at == index]
                yield from own[start.inputs_before if number == start.block else 0 :]

    def replay_from(self, seq: int) -> JournalReplay:
        """Start a replay at the last starting point up to `seq`; raise Hole if there is none."""
        with self._lock:
            found = self._starts.before(seq)
        if found is None:
            raise Hole(f"event {seq:,} is not in the record any more")
        return JournalReplay(self, found[1].load())

    # --- inside --------------------------------------------------------------------------

    def _report_file_error(self, operation: str, error: OSError) -> None:
        """Set `error`, and log the first failure with its traceback."""
        message = f"the temporary file could not be {operation}: {error.strerror or error}"
        if not self.error:
            _log.warning("the past is incomplete: %s", message, exc_info=error)
        self.error = message

    def _stored_from(self, first: int) -> list[Entry]:
        """Return some entries from `first` on that need no replay, or an empty list."""
        cached = self._cached_from(first)
        if cached or self._archive is None:
            return cached
        archived = self._archive.entries(first, first + CHECKPOINT_SPACING)
        return list(takewhile(lambda entry: type(entry.event) is not Skipped, archived))

    def _cached_from(self, first: int) -> list[Entry]:
        """Return the entries from `first` on if all are cached, otherwise an empty list."""
        with self._lock:
            newest = self._cache
            if not newest or first < newest[0].seq:
                return []
            at = bisect_left(newest, first, key=lambda entry: entry.seq)
            return list(starting_at(islice(newest, max(0, at - 1), None), first))

    def _older_entries(self, first: int) -> Iterator[Entry]:
        """Replay the entries from `first` on, up to the first one that is missing."""
        with contextlib.suppress(Hole):
            yield from starting_at(self.replay_from(first), first)

    def _next_readable(self, seq: int) -> int:
        """Return where reading can continue after a replay has stopped before `seq`."""
        with self._lock:
            starts = [at for at, _ in self._starts if at > seq]
            if self._cache and seq <= self._cache[-1].seq:
                starts.append(max(seq, self._cache[0].seq))
            return min(starts, default=self.newest + 1)


def starting_at(entries: Iterable[Entry], first: int) -> Iterator[Entry]:
    """Yield the entries from `seq` `first` on; a `Skipped` range that spans `first` is trimmed."""
    for entry in entries:
        if entry.seq >= first:
            yield entry
        elif (end := seq_after(entry)) > first:
            yield Entry(first, entry.t, entry.node, Skipped(end - first))
