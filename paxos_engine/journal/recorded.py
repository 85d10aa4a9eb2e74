"""Builds the `Past` of a finished run from its recording."""

import contextlib
import threading
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import chain
from pathlib import Path
from typing import Final

from paxos_engine.caller import user_path
from paxos_engine.journal.block_reader import BlockReader, RecordedBlock
from paxos_engine.journal.blocks import Stamps
from paxos_engine.journal.codec import (
    JournalError,
    NodeInput,
    compress_block,
    decode,
    decompress_block,
    encode,
    version_error,
)
from paxos_engine.journal.past import Past, starting_at
from paxos_engine.journal.replay import Hole, InputPosition
from paxos_engine.journal.run_config import RunConfig, wrong_rules
from paxos_engine.node.inputs import MISSED
from paxos_engine.progress import Progress, ignore_progress
from paxos_engine.roles.assembly.config import RIGHT, Rules
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.roles.events import Entry, Header, Skipped, TurnsTaken
from paxos_engine.trace.recording.files import file_lines
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.reader import Recording
from paxos_engine.trace.wording import in_terminal

UNLIMITED_BYTES: Final = 1 << 40
"""A size limit so high that no block of a recording is ever dropped."""


class RecordedPast(Past):
    """The past of a recording, which is read only as far as it is needed.

    Events that cannot be replayed are read from the recording again. If an exception interrupts the
    reading of a block, the earlier ones stay usable, which is all that an open lab needs.

    Args:
        path: the recording.
        known: the rules that it may have used.
        name: what errors call it.
        progress: called on the way to the first inputs.

    Raises:
        JournalError, TraceFormatError, OSError: as for `read_past`.
    """

    def __init__(
        self,
        path: Path | PinnedFile,
        known: Sequence[Rules],
        name: str,
        progress: Progress = ignore_progress,
    ) -> None:
        self._reader = BlockReader(path, name, progress)
        recording = self._reader.recording
        block = self._reader.read(progress, None)
        setting = self._reader.setting
        if setting is None:
            raise _without_turns(name, recording, block.entries)
        rules = _rules_played(recording.header, setting.get("wrong_rules"), known)
        super().__init__(RunConfig.from_plain(setting, rules), UNLIMITED_BYTES, prove=True)
        self.file = self._reader.file
        self._name = name
        self._reader_lock = threading.Lock()
        self._is_read = False  # to its end, or to damage
        self._is_within_block = False  # stays set after an exception
        self._undecodable = ""  # why inputs that were reached cannot be used
        self._last_event = 0
        self._has_inputs = False
        self._append(block)

    @property
    def is_reusable(self) -> bool:
        """Whether reading on gives the same as reading the file anew."""
        with self._reader_lock:
            if self._is_within_block or self.file.has_failed:
                return False
            return not self.error or self._reader.recording.damage is not None

    @property
    def last_event(self) -> int:
        """The `seq` of the last event, ignoring the `TurnsTaken` entries that store inputs."""
        self._read_until(lambda: False)
        return self._last_event

    def ends_at(self, seq: int) -> bool:
        """Return whether only stored inputs (`TurnsTaken`) follow entry `seq`."""
        return not self._read_until(lambda: self._last_event > seq)

    def wait_for(self, seq: int) -> bool:
        """Return whether the recording reaches entry `seq`."""
        return self._read_until(lambda: self.newest >= seq)

    def entries(self, first: int, last: int) -> Iterator[Entry]:
        """Yield the entries from number `first` to number `last`, or to the recording's end."""
        while first <= last and self.wait_for(first):
            end = min(last, self.newest)
            yield from super().entries(first, end)
            first = end + 1

    def read(self, number: int) -> tuple[list[NodeInput], list[Stamps]]:
        """Return a block's inputs and stamps. LookupError if the recording has no such block."""
        self._read_until(lambda: len(self._blocks) > number)
        return super().read(number)

    def load(self, seq: int | None, progress: Progress = ignore_progress) -> None:
        """Read up to the block with entry `seq`, or to the end for None.

        Raises:
            JournalError: this version cannot decode the inputs up to there.
        """
        while seq is None or self.newest < seq or not self._has_inputs:
            if self._undecodable:
                raise JournalError(self._undecodable)
            if not self._read_block(progress, seq if self._has_inputs else None):
                return

    def _read_until(self, holds: Callable[[], bool]) -> bool:
        """Read blocks until a condition holds or none is left; return whether it holds."""
        while not holds() and self._read_block():
            pass
        return holds()

    def _read_block(self, progress: Progress = ignore_progress, goal: int | None = None) -> bool:
        """Append the next block; return False if none was left."""
        with self._reader_lock:
            if self._is_read:
                return False
            if self._is_within_block:
                raise JournalError(f"the reading of {self._name} was interrupted: try again")
            self._is_within_block = True
            block = self._reader.read(progress, goal)
            try:
                self._append(block)
            except JournalError as error:
                self._undecodable = str(error)
                self.error = self._undecodable
            if damage := self._reader.recording.damage:
                self.error = f"{self._name} is {damage}"
            self._is_read = self._reader.is_at_end or bool(self._undecodable)
            self._is_within_block = False
            return True

    def _append(self, block: RecordedBlock) -> None:
        inputs = decode(decompress_block(block.turns.data)) if block.turns else []
        nodes = range(len(self._node_index))
        if any(at not in nodes for at, _ in chain(block.prefetched, inputs)):
            raise version_error("an input of an unknown node")
        if block.turns and _has_skips(block.entries):  # a `turns` line may be missing too
            inputs = [(at, MISSED) for at in nodes]
        self.take(block.prefetched + inputs, block.entries)
        events = (e.seq for e in reversed(block.entries) if not isinstance(e.event, TurnsTaken))
        self._last_event = next(events, self._last_event)
        self._has_inputs |= bool(block.prefetched or inputs)

    def _older_entries(self, first: int) -> Iterator[Entry]:
        with contextlib.suppress(JournalError):
            for entry in super()._older_entries(first):
                first = entry.seq + 1
                yield entry
        yield from starting_at(Recording(file_lines(self.file)).with_skips(), first)


def read_past(path: Path | str, rules: Rules = RIGHT) -> Past:
    """Return the past of a recorded run, which can be read at any moment.

    A damaged recording is read up to the damage, which `error` of the result then names.

    Args:
        path: the recording.
        rules: the rules that the run used. For a wrong rule, pass `WRONG_RULES[name].rules` from
            `paxos_engine.scenarios`.

    Raises:
        JournalError: the recording does not have the inputs of its nodes, or this version cannot
            replay them. Its events can still be read with `read_trace`.
        TraceFormatError: it is not a trace.
        OSError: it cannot be read.
    """
    if not isinstance(rules, Rules):
        raise TypeError(f"rules is {rules!r:.40}: give Rules, such as WRONG_RULES[name].rules")
    past = RecordedPast(user_path(path), [rules], str(path))
    past.load(None)
    return past


def recording_of(past: Past, last: int, positions: Sequence[InputPosition]) -> Iterator[Entry]:
    """Yield a recording of the entries up to `last`, and of each node's inputs up to its position.

    The inputs take the places of the run's `turns` lines. The rest follows the last entry, because
    further lines in between would renumber the events.

    Raises:
        Hole: part of the run is missing.
    """
    blocks = (compress_block(encode(inputs)) for inputs in _inputs_up_to(past, positions) if inputs)
    empty = compress_block(encode([]))
    first = TurnsTaken(next(blocks, empty), past.run_config.to_plain())
    turns = chain([first], map(TurnsTaken, blocks))
    now = 0.0
    for entry in past.entries(0, last):
        if isinstance(entry.event, Skipped):
            raise Hole(f"events from {entry.seq:,} on are missing")
        now = entry.t
        if isinstance(entry.event, TurnsTaken):
            yield Entry(entry.seq, now, entry.node, next(turns, TurnsTaken(empty)))
        else:
            yield entry
    for seq, event in enumerate(turns, last + 1):
        yield Entry(seq, now, "cluster", event)


def _inputs_up_to(past: Past, positions: Sequence[InputPosition]) -> Iterator[list[NodeInput]]:
    """Yield the inputs of each block, without those after their node's position."""
    for number in range(max(block for block, _ in positions) + 1):
        try:
            inputs, _ = past.read(number)
        except LookupError as error:
            raise Hole("inputs of the nodes are missing") from error
        seen = [0] * len(positions)
        kept = []
        for index, item in inputs:
            seen[index] += 1
            if (number, seen[index]) <= positions[index]:
                kept.append((index, item))
        yield kept


def _without_turns(name: str, recording: Recording, entries: Iterable[Entry]) -> JournalError:
    cause = (
        "it ends before the first, or was written by an earlier version, by the lab, by attach,"
        " or with a state machine of its own"
    )
    if recording.damage:
        cause = f"it is {recording.damage}"
    elif _has_skips(entries):
        cause = "some of its lines are missing"
    return JournalError(
        f"{name} does not have the turns of its nodes, so they cannot be played again: {cause}"
    )


def _rules_played(header: Header, classes: object, known: Sequence[Rules]) -> Rules:
    """Return those of `known` whose classes have the recorded names, or else the first."""
    fitting = [rules for rules in known if list(wrong_rules(rules)) == classes]
    if header.variant_file and len(known) > 1:  # a built-in class may have the name of the user's
        fitting = [rules for rules in fitting if isinstance(rules, Variant)]
        if not fitting:
            advice = in_terminal(": give that file with --rule")
            raise JournalError(f"it was played under the variant {header.variant_file}{advice}")
    return next(iter(fitting), known[0])


def _has_skips(entries: Iterable[Entry]) -> bool:
    return any(isinstance(entry.event, Skipped) for entry in entries)
