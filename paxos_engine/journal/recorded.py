"""Builds the `Past` of a finished run from its recording."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Final

from paxos_engine.inputs import MISSED
from paxos_engine.journal.codec import JournalError, decode, decompress_block, version_error
from paxos_engine.journal.past import Past, starting_at
from paxos_engine.journal.run_config import RunConfig
from paxos_engine.roles.config import RIGHT, Rules
from paxos_engine.roles.events import Entry, Skipped, TurnsTaken
from paxos_engine.trace.files import file_lines
from paxos_engine.trace.pinned_file import PinnedFile
from paxos_engine.trace.reader import Recording

UNLIMITED_BYTES: Final = 1 << 40
"""A size limit so high that no block of a recording is ever dropped."""


class RecordedPast(Past):
    """The past of a recording. Events that cannot be replayed are read from the recording.

    Args:
        setting: what ran.
        reread: returns the recorded entries from the start.
    """

    def __init__(self, setting: RunConfig, reread: Callable[[], Iterable[Entry]]) -> None:
        super().__init__(setting, UNLIMITED_BYTES, prove=True)
        self._reread = reread

    def take_turns(self, turns: TurnsTaken, entries: list[Entry]) -> None:
        """Add the inputs of a `turns` line, and the entries since the one before."""
        inputs, nodes = decode(decompress_block(turns.data)), range(len(self._node_index))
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
        rules: the rules that were played.

    Raises:
        JournalError: the recording does not have the inputs of its nodes; the text says why.
        TraceFormatError: it is not a trace.
        OSError: it cannot be read.
    """
    file = PinnedFile(Path(path))
    recording = Recording(file_lines(file), str(path))
    past: RecordedPast | None = None
    entries: list[Entry] = []
    for entry in recording.with_skips():
        entries.append(entry)
        if not isinstance(entry.event, TurnsTaken):
            continue
        if past is None:
            if entry.event.setting is None:
                break
            setting = RunConfig.from_plain(entry.event.setting, rules)
            past = RecordedPast(setting, lambda: Recording(file_lines(file)).with_skips())
        past.take_turns(entry.event, entries)
        entries = []
    if past is None:
        cause = "it was written by an earlier version, or with a state machine of its own"
        if recording.damage:
            cause = f"it is {recording.damage}"
        elif _has_skips(entries):
            cause = "some of its lines are missing"
        raise JournalError(
            f"{path} does not have the turns of its nodes, so they cannot be played again: {cause}"
        )
    past.take((), entries)
    if recording.damage:
        past.error = f"{path} is {recording.damage}"
    return past


def _has_skips(entries: Iterable[Entry]) -> bool:
    return any(isinstance(entry.event, Skipped) for entry in entries)
