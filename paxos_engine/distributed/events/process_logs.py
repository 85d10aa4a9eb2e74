"""Reads the logs of several processes, one file each, as one recording."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from itertools import chain, islice
from typing import Final, TypeAlias

from msgspec import structs

from paxos_engine.distributed.events.clock_offsets import clock_offsets
from paxos_engine.distributed.events.log_merge import LogMerge
from paxos_engine.distributed.events.msgpack_codec import TimedEvent
from paxos_engine.roles import events as ev
from paxos_engine.trace.level import TraceLevel
from paxos_engine.trace.recording.files import DamagedFile
from paxos_engine.trace.recording.json_codec import TraceFormatError, to_json, to_line
from paxos_engine.trace.recording.reader import (
    MERGE_NODE,
    SEQ_RULE,
    TRUNCATED,
    Damage,
    Recording,
    place_text,
)
from paxos_engine.trace.wording import listed

BATCH_LINES: Final = 1_000
"""Lines that are read ahead in each file."""

SAMPLE_LINES: Final = 1_000
"""Lines at the start of each file, from whose messages the offset of its clock is estimated."""

SHARED_FIELDS: Final = ("acceptors", "leaders", "quorum", "mode", "level")
"""The fields in which the headers must agree. Others, such as `command`, describe the process."""

NO_MESSAGES: Final = (
    "the files have no messages (level protocol), so the order between them is unknown: only"
    " agreement and each node's own lines were checked"
)

_Lines: TypeAlias = Iterator[tuple[int, TimedEvent]]
"""The events of a file, each with the number of its line."""


class MergedRecording(Recording):
    """The entries of several files in causal order, numbered anew.

    `file` and `line` say where the last entry stands. Whatever is missing is a `Skipped` entry.

    Args:
        files: the lines of each file, by its name.

    Raises:
        TraceFormatError: a file is no trace, or the headers differ.
        OSError: a file cannot be read.
    """

    def __init__(self, files: Mapping[str, Iterable[bytes]]) -> None:
        self._parts: dict[str, Recording] = {}
        cut: list[Damage] = []
        for name, lines in files.items():
            part = _open_part(name, iter(lines), is_last_hope=len(cut) == len(files) - 1)
            if isinstance(part, Damage):
                cut.append(part)
            else:
                self._parts[name] = part
        header = _shared_header(self._parts)
        super().__init__([to_line(ev.Entry(0, 0.0, MERGE_NODE, header))])
        self.damage = next(iter(cut), None)
        self._headless = cut
        self._file = next(iter(self._parts))
        self._merge = LogMerge(header, self._parts)

    @property
    def file(self) -> str:
        """The file that holds `line`."""
        return self._file

    @property
    def omissions(self) -> list[str]:
        """The missing parts found so far, as phrases that follow the name of the trace."""
        found = [f"has a file, {cut.file}, that is {cut}" for cut in self._headless]
        for name, part in self._parts.items():
            found += [f"has a file, {name}, that {omission}" for omission in part.omissions]
        if self._merge.unordered and not self.damage:
            found.append(f"is ordered partly by clocks: {self._merge.unordered}")
        return found

    def _read(self) -> Iterator[ev.Entry]:
        merge = self._merge
        if self.header.level == TraceLevel.PROTOCOL:
            merge.lose_order(NO_MESSAGES)
        unread = {name: self._events(name, part) for name, part in self._parts.items()}
        unread = _on_one_clock(unread)
        while True:
            for name in [name for name in unread if not merge.queued(name)]:
                batch = list(islice(unread[name], BATCH_LINES))
                is_last = len(batch) < BATCH_LINES
                merge.feed_lines(name, batch, is_last)
                if is_last:
                    del unread[name]
            yield from self._drain()
            if not (unread or any(map(merge.queued, self._parts))):
                break
        if reason := self._missing_end():
            merge.lose_order(reason)
            yield from self._drain()

    def _drain(self) -> Iterator[ev.Entry]:
        sources = self._merge.sources
        for entry in self._merge.drain():
            self._file, self.line = sources.popleft()
            yield entry

    def _missing_end(self) -> str:
        """Return why lines are missing although no arrival has waited for them, or ""."""
        if self.damage:
            return f"{self.damage.file} is {self.damage}"
        has_idle_process = any(part.line == 1 for part in self._parts.values())
        silent = self._merge.silent_nodes
        if silent and not has_idle_process:
            return f"messages go to {listed(silent)}, of which no file has a line: is one missing?"
        return ""

    def _events(self, name: str, part: Recording) -> _Lines:
        """Yield the events of a file with their lines, and a `Skipped` wherever one is missing."""
        has_format_error = False
        for entry in chain(islice(part, 1, None), [None]):
            if part.slip and not has_format_error:
                has_format_error = True
                error = replace(part.slip, place=f"{name}, {part.slip.place}")
                self.slip = self.slip or error
                yield part.line, _hole(str(error))
            if part.skip:
                yield part.line, _hole(f"in {name}, {part.gap} ({SEQ_RULE})")
            if entry is None:
                break
            event = entry.event
            if type(event) is ev.Skipped:
                why = f"it has {part.unknown_messages}" if part.unknown_messages else event.summary
                yield part.line, _hole(f"{place_text(name, part.line)}: {why}")
            elif type(event) is ev.Violation:  # its evidence is numbered as in its file
                yield part.line, (entry.t, entry.node, structs.replace(event, evidence=()))
            elif type(event) is not ev.TurnsTaken:
                yield part.line, (entry.t, entry.node, event)
        self.left_out += part.left_out
        if part.first_unknown and not self.first_unknown:
            self.first_unknown = f"{name}, {part.first_unknown}"
        if part.damage and not self.damage:
            self.damage = replace(part.damage, file=name)


def _on_one_clock(files: Mapping[str, _Lines]) -> dict[str, _Lines]:
    """Shift the times of each file by the offset that its first lines show."""
    samples = {name: list(islice(lines, SAMPLE_LINES)) for name, lines in files.items()}
    offsets = clock_offsets({name: [it for _, it in lines] for name, lines in samples.items()})
    return {name: _shifted(chain(samples[name], files[name]), offsets[name]) for name in files}


def _shifted(lines: _Lines, offset: float) -> _Lines:
    for line, (t, node, event) in lines:
        yield line, (t - offset, node, event)


def _hole(reason: str) -> TimedEvent:
    return 0.0, "trace", ev.Skipped(1, reason)


def _open_part(name: str, lines: Iterator[bytes], *, is_last_hope: bool) -> Recording | Damage:
    """Open one file. It may have been cut before its header was whole, unless all were."""
    try:
        first = list(islice(lines, 1))
    except DamagedFile as error:
        raise TraceFormatError(f"{name}: {error}") from error
    try:
        return Recording(chain(first, lines), name)
    except TraceFormatError:
        is_cut = not first or (first[0].startswith(b"{") and not first[0].endswith((b"\n", b"}")))
        if is_last_hope or not is_cut:
            raise
        return Damage(1, TRUNCATED if first else "it is empty", name)


def _shared_header(parts: Mapping[str, Recording]) -> ev.Header:
    (first_name, first), *others = parts.items()
    expected = _shared_fields(first.header)
    for name, part in others:
        for key, value in _shared_fields(part.header).items():
            if value != expected[key]:
                raise TraceFormatError(
                    f"{name}, line 1: {key!r} is {value!r:.80}, but in {first_name} it is"
                    f" {expected[key]!r:.80}: each file should begin with the same header"
                )
    return first.header


def _shared_fields(header: ev.Header) -> dict[str, object]:
    written = to_json(ev.Entry(0, 0.0, "", header))
    written["acceptors"].sort()
    return {key: written[key] for key in SHARED_FIELDS}
