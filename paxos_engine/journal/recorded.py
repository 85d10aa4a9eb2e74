"""Builds the `Past` of a finished run from its recording."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import Final

from paxos_engine.caller import user_path
from paxos_engine.journal.codec import (
    JournalError,
    compress_block,
    decode,
    decompress_block,
    encode,
    version_error,
)
from paxos_engine.journal.input_queue import QueueItem
from paxos_engine.journal.past import CHECKPOINT_SPACING, Past, starting_at
from paxos_engine.journal.replay import Hole, InputPosition
from paxos_engine.journal.run_config import RunConfig, wrong_rules
from paxos_engine.node.inputs import MISSED
from paxos_engine.roles.assembly.config import RIGHT, Rules
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.roles.events import Entry, Header, Skipped, TurnsTaken
from paxos_engine.trace.recording.files import file_lines
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.reader import Recording

UNLIMITED_BYTES: Final = 1 << 40
"""A size limit so high that no block of a recording is ever dropped."""


class RecordedPast(Past):
    """The past of a recording. Events that cannot be replayed are read from the recording.

    Args:
        setting: the run configuration.
        reread: returns the recorded entries from the start.
    """

    def __init__(self, setting: RunConfig, reread: Callable[[], Iterable[Entry]]) -> None:
        super().__init__(setting, UNLIMITED_BYTES, prove=True)
        self._reread = reread
        self._last_event = 0

    @property
    def last_event(self) -> int:
        """The `seq` of the last event, ignoring the `TurnsTaken` entries that store inputs."""
        return self._last_event

    def ends_at(self, seq: int) -> bool:
        """Return whether only stored inputs (`TurnsTaken`) follow entry `seq`."""
        return seq >= self._last_event

    def wait_for(self, seq: int) -> bool:
        """Return whether the recording reaches entry `seq`."""
        return seq <= self.newest

    def take(self, written: Sequence[QueueItem], entries: Sequence[Entry]) -> None:
        """Append one block."""
        super().take(written, entries)
        events = (e.seq for e in reversed(entries) if not isinstance(e.event, TurnsTaken))
        self._last_event = next(events, self._last_event)

    def append_turns(self, turns: TurnsTaken, entries: list[Entry]) -> None:
        """Append a block with the node inputs in `turns` and the preceding trace `entries`."""
        inputs = decode(decompress_block(turns.data))
        nodes = range(len(self._node_index))
        if any(at not in nodes for at, _ in inputs):
            raise version_error("an input of an unknown node")
        if _has_skips(entries):  # a `turns` line may be among the missing ones
            inputs = [(at, MISSED) for at in nodes]
        self.take(inputs, entries)

    def _older_entries(self, first: int) -> Iterator[Entry]:
        with contextlib.suppress(JournalError):
            for entry in super()._older_entries(first):
                first = entry.seq + 1
                yield entry
        yield from starting_at(self._reread(), first)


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
    return load_past(path, [rules], lambda seq: None, str(path))


def load_past(
    path: Path | str, known: Sequence[Rules], progress: Callable[[int], object], name: str
) -> Past:
    """Like `read_past`, under any `known` rules; reports the entries read. Errors say `name`."""
    file = PinnedFile(user_path(path))
    recording = Recording(file_lines(file), name)
    past: RecordedPast | None = None
    entries: list[Entry] = []
    for entry in recording.with_skips():
        entries.append(entry)
        if entry.seq % CHECKPOINT_SPACING == 0:
            progress(entry.seq)
        if not isinstance(entry.event, TurnsTaken):
            continue
        if past is None:
            if entry.event.setting is None:
                break
            rules = _rules_played(recording.header, entry.event.setting.get("wrong_rules"), known)
            setting = RunConfig.from_plain(entry.event.setting, rules)
            past = RecordedPast(setting, lambda: Recording(file_lines(file)).with_skips())
        past.append_turns(entry.event, entries)
        entries = []
    if past is None:
        cause = (
            "it was written by an earlier version, by the lab, by attach,"
            " or with a state machine of its own"
        )
        if recording.damage:
            cause = f"it is {recording.damage}"
        elif _has_skips(entries):
            cause = "some of its lines are missing"
        raise JournalError(
            f"{name} does not have the turns of its nodes, so they cannot be played again: {cause}"
        )
    past.take((), entries)
    if recording.damage:
        past.error = f"{name} is {recording.damage}"
    return past


def recording_of(past: Past, last: int, positions: Sequence[InputPosition]) -> Iterator[Entry]:
    """Yield a recording of the entries up to `last`, and of each node's inputs up to its position.

    Raises:
        Hole: part of the run is missing.
    """
    setting = past.run_config.to_plain()
    now = 0.0
    no_inputs = TurnsTaken(compress_block(encode([])), setting)
    for entry in past.entries(0, last):
        if isinstance(entry.event, Skipped):
            raise Hole(f"events from {entry.seq:,} on are missing")
        now = entry.t
        is_turns = isinstance(entry.event, TurnsTaken)
        yield Entry(entry.seq, now, entry.node, no_inputs) if is_turns else entry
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
        turns = TurnsTaken(compress_block(encode(kept)), None if number else setting)
        yield Entry(last + 1 + number, now, "cluster", turns)


def _rules_played(header: Header, classes: object, known: Sequence[Rules]) -> Rules:
    """Return those of `known` whose classes have the recorded names, or else the first."""
    fitting = [rules for rules in known if list(wrong_rules(rules)) == classes]
    if header.variant_file and len(known) > 1:  # a built-in class may have the name of the user's
        fitting = [rules for rules in fitting if isinstance(rules, Variant)]
        if not fitting:
            raise JournalError(
                f"it was played under the variant {header.variant_file}: give that file with --rule"
            )
    return next(iter(fitting), known[0])


def _has_skips(entries: Iterable[Entry]) -> bool:
    return any(isinstance(entry.event, Skipped) for entry in entries)
