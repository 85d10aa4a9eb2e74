"""Reads a recording as journal blocks: some events, and the inputs that caused them."""

import contextlib
import math
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any, Final, NamedTuple

from paxos_engine.journal.codec import JournalError, NodeInput, decode, decompress_block
from paxos_engine.node.inputs import Order
from paxos_engine.progress import CHUNK, Progress
from paxos_engine.roles.events import Entry, TurnsTaken
from paxos_engine.trace.recording.files import DamagedFile, file_lines
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.reader import Recording
from paxos_engine.trace.recording.turns_search import head_and_tail, parse_turns

SEARCH_PROGRESS_LINES: Final = 20_000
"""Lines between two reports of the search for inputs. It needs fewer in a file that it can seek."""


class RecordedBlock(NamedTuple):
    """Consecutive entries of a recording, with inputs.

    Attributes:
        prefetched: inputs that were read ahead of the entries.
        turns: the last entry's event, if it has inputs that were not read ahead.
    """

    entries: list[Entry]
    prefetched: list[NodeInput]
    turns: TurnsTaken | None


class BlockReader:
    """Reads a recording one block at a time. After an exception it must not be used again.

    The first inputs, and the `turns` lines right after them, are read ahead as the events need
    them. So an early moment is quick even in a file that has all its inputs last.

    The invariant between two reads: every entry taken from `_entries` has been returned in a block.
    Every input taken from `_ahead` has been returned too, or waits in `_prefetched`. Those are the
    inputs of the `turns` lines up to `_prefetched_seq`, and they reach `_prefetched_time`. An
    exception breaks this: it loses what was taken, and a generator that it ends looks exhausted.

    Args:
        path: the recording.
        name: what errors call it.
        progress: called during a long search for the first inputs.

    Attributes:
        setting: the run configuration, once a `turns` line has given it.
        is_at_end: whether the file was read to its end, or to damage.
    """

    def __init__(self, path: Path | PinnedFile, name: str, progress: Progress) -> None:
        self.file = PinnedFile(path)
        self.recording = Recording(file_lines(self.file), name)
        self.setting: dict[str, Any] | None = None
        self.is_at_end = False
        self._entries = self.recording.with_skips()
        self._prefetched: list[NodeInput] = []
        self._prefetched_seq = -1  # of the last `turns` line that was read ahead
        self._prefetched_time = -math.inf
        self._ahead = _first_inputs(PinnedFile(self.file), progress)  # with its own position
        self._prefetch(0.0)

    def read(self, progress: Progress, goal: int | None) -> RecordedBlock:
        """Return the next block.

        `progress` counts towards the entry `goal`, or towards the end if that comes first.
        """
        entries = []
        turns = None
        for entry in self._entries:
            entries.append(entry)
            if isinstance(entry.event, TurnsTaken) and entry.seq >= self._prefetched_seq:
                self.setting = self.setting or entry.event.setting
                turns = entry.event if entry.seq > self._prefetched_seq else None
                break
            if entry.seq and entry.seq % CHUNK == 0:
                _report(progress, self.file, entry.seq, goal)
                if entry.seq < self._prefetched_seq and self._prefetch(entry.t):
                    break
        else:
            self.is_at_end = True
            if entries and entries[-1].seq < self._prefetched_seq:
                self._prefetch(entries[-1].t)  # damage lies between events and inputs
        block = RecordedBlock(entries, self._prefetched, turns)
        self._prefetched = []
        return block

    def _prefetch(self, until: float) -> bool:
        """Read inputs ahead up to a time; return whether they reach it."""
        while self._prefetched_time < until:
            line = next(self._ahead, None)
            if line is None:
                return False
            self.setting = line.setting
            self._prefetched += line.inputs
            self._prefetched_seq = line.seq
            times = (item.now for _, item in line.inputs if not isinstance(item, Order))
            self._prefetched_time = max(times, default=self._prefetched_time)
        return True


class _InputLine(NamedTuple):
    seq: int
    inputs: list[NodeInput]
    setting: dict[str, Any] | None


def _first_inputs(file: PinnedFile, progress: Progress) -> Iterator[_InputLine]:
    """Yield the first `turns` line that has inputs, and those that follow it without a gap.

    Damage only ends the search. It is reported when the reading of the events arrives there.
    """
    setting = None
    next_seq = None
    has_begun = False
    for number, line in enumerate(_until_damage(head_and_tail(file)), 1):
        found = parse_turns(line)
        if found is None:
            if not has_begun and number % SEARCH_PROGRESS_LINES == 0:
                _report(progress, file, number)
            continue
        seq, turns = found
        if turns.setting is not None and not has_begun:
            setting = turns.setting  # older saved pasts repeat it in lines without inputs
        elif seq != next_seq:
            return
        next_seq = seq + 1
        try:
            inputs = decode(decompress_block(turns.data))
        except JournalError:
            return
        if inputs:
            has_begun = True
            yield _InputLine(seq, inputs, setting)


def _until_damage(lines: Iterable[bytes]) -> Iterator[bytes]:
    with contextlib.suppress(DamagedFile, OSError):
        yield from lines


def _report(progress: Progress, file: PinnedFile, done: int, goal: int | None = None) -> None:
    """Report `done` events, out of `goal` or of the estimate for the whole file if that is less."""
    if file.position:
        estimated_end = done * file.size // file.position
        total = min(goal or estimated_end, estimated_end)
        progress(min(done, total), total)
