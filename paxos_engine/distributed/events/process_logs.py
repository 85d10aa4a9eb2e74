"""Reads the logs of several processes, each in its own files, as one recording."""

import math
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from itertools import chain, islice
from typing import Final

from msgspec import structs

from paxos_engine.distributed.events.clock_offsets import clock_offsets
from paxos_engine.distributed.events.log_merge import LogMerge, SourceLine
from paxos_engine.distributed.events.msgpack_codec import TimedEvent
from paxos_engine.distributed.events.process_files import FileStart, files_by_process, guessed_order
from paxos_engine.roles import events as ev
from paxos_engine.trace.level import TraceLevel
from paxos_engine.trace.recording.files import DamagedFile
from paxos_engine.trace.recording.json_codec import TraceFormatError, to_line
from paxos_engine.trace.recording.line_decoder import ForeignDecoder, header_difference, place_text
from paxos_engine.trace.recording.reader import (
    MAX_HEADER_LINE,
    MERGE_NODE,
    SEQ_RULE,
    TRUNCATED,
    Damage,
    Recording,
)
from paxos_engine.trace.wording import listed

BATCH_LINES: Final = 1_000
"""Lines that are read ahead in each file."""

SAMPLE_LINES: Final = 1_000
"""Lines at the start of each file, from whose messages the offset of its clock is estimated."""

NO_MESSAGES: Final = (
    "the files have no messages (level protocol), so the order between them is unknown: only"
    " the votes and each node's own lines were checked"
)

type _Lines = Iterator[tuple[SourceLine, TimedEvent]]
"""The events of a process, each with its file and line."""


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
        starts: dict[str, FileStart] = {}
        for name, lines in files.items():
            sample, whole = _peek(iter(lines), MAX_HEADER_LINE + SAMPLE_LINES)
            part = _open_part(name, whole, is_last_hope=len(cut) == len(files) - 1)
            if isinstance(part, Damage):
                cut.append(part)
            else:
                self._parts[name] = part
                starts[name] = _start_of(Recording(sample))
        header = _shared_header(self._parts)
        super().__init__([to_line(ev.Entry(0, 0.0, MERGE_NODE, header))])
        self.damage = next(iter(cut), None)
        self._headless = cut
        self._file = next(iter(self._parts))
        self._has_idle_process = False
        for name, part in self._parts.items():
            part.decoder.file = name
            part.decoder.caveats = self.decoder.caveats
        groups = files_by_process(starts) if header.is_foreign else [[name] for name in starts]
        self._processes = {names[0]: names for names in groups}
        guesses = (guessed_order(names, starts) for names in groups)
        self.decoder.caveats.unclear_restart = next(filter(None, guesses), "")
        self._merge = LogMerge(header, self._processes)
        self.decoder.caveats.process_of = self._merge.file_of

    @property
    def file(self) -> str:
        """The file that holds `line`."""
        return self._file

    @property
    def omissions(self) -> list[str]:
        """The missing parts found so far, as phrases that follow the name of the trace."""
        found = [f"has a file, {cut.file}, that is {cut}" for cut in self._headless]
        for name, part in self._parts.items():
            found += [f"has a file, {name}, that {omission}" for omission in self._losses(part)]
        found += self._unlisted_lines(self._parts.values())
        if self._merge.unordered and not self.damage:
            found.append(f"is ordered partly by clocks: {self._merge.unordered}")
        return found

    def _read(self) -> Iterator[ev.Entry]:
        merge = self._merge
        if self.header.level == TraceLevel.PROTOCOL:
            merge.lose_order(NO_MESSAGES)
        unread = {name: self._process_events(names) for name, names in self._processes.items()}
        unread = _on_one_clock(unread)
        while unread:
            for name in [name for name in unread if not merge.queued(name)]:
                batch = list(islice(unread[name], BATCH_LINES))
                is_last = len(batch) < BATCH_LINES
                merge.feed_lines(name, batch, is_last)
                if is_last:
                    del unread[name]
            yield from self._drain()
        assert not any(map(merge.queued, self._processes)), (
            "nothing waits once all files have ended"
        )
        if self.damage and self.damage.own:  # the other files may have added names since
            self.damage = replace(self.damage, own=self.decoder.caveats.own_names)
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
        silent = self._merge.silent_nodes
        if silent and not self._has_idle_process:
            return f"messages go to {listed(silent)}, of which no file has a line: is one missing?"
        return ""

    def _process_events(self, names: list[str]) -> _Lines:
        """Yield the events in the files of one process, with times that never begin again."""
        end = -math.inf
        for name in names:
            part = self._parts[name]
            if name != names[0] and isinstance(part.decoder, ForeignDecoder):
                part.decoder.expect_restart()
            lost_time = None
            for t, node, event in self._events(name, part):
                if type(event) is not ev.Skipped:
                    if lost_time is None:
                        lost_time = max(0.0, end - t)
                    end = t + lost_time
                yield SourceLine(name, part.line), (end, node, event)
            if part.damage and name != names[-1]:
                yield SourceLine(name, part.line), _hole(f"{name} is {part.damage}")
        self._has_idle_process |= end == -math.inf

    def _events(self, name: str, part: Recording) -> Iterator[TimedEvent]:
        """Yield the events of a file, and a `Skipped` wherever one is missing."""
        has_format_error = False
        for entry in chain(islice(part, 1, None), [None]):
            if part.slip and not has_format_error:
                has_format_error = True
                error = replace(part.slip, place=f"{name}, {part.slip.place}")
                self.slip = self.slip or error
                yield _hole(str(error))
            if part.skip:
                yield _hole(f"in {name}, {part.gap} ({SEQ_RULE})")
            if entry is None:
                break
            event = entry.event
            t = part.decoder.origin + entry.t
            if type(event) is ev.Skipped:
                why = f"it has {part.unknown_messages}" if part.unknown_messages else event.summary
                yield _hole(f"{place_text(name, part.line)}: {why}")
            elif type(event) is ev.Violation:  # its evidence is numbered as in its file
                yield t, entry.node, structs.replace(event, evidence=())
            elif type(event) is not ev.TurnsTaken:
                yield t, entry.node, event
        self.left_out += part.left_out
        self.own_events += part.own_events
        self.other_lines += part.other_lines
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


def _start_of(part: Recording) -> FileStart:
    entries = list(islice(part, SAMPLE_LINES))
    return FileStart.of(part.header, entries, part.decoder.origin)


def _peek(lines: Iterator[bytes], count: int) -> tuple[list[bytes], Iterator[bytes]]:
    """Return the first `count` lines, and all lines. Only the latter raise a read error."""
    first: list[bytes] = []
    try:
        first.extend(islice(lines, count))
    except (DamagedFile, OSError) as error:
        return first, _failing_after(first, error)
    return first, chain(first, lines)


def _failing_after(lines: list[bytes], error: Exception) -> Iterator[bytes]:
    yield from lines
    raise error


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
    for name, part in others:
        if difference := header_difference(part.header, first.header, first_name):
            advice = "each file should begin with the same header"
            raise TraceFormatError(f"{place_text(name, part.line)}: {difference}: {advice}")
    return first.header
