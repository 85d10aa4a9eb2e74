"""Reads a recorded trace entry by entry, stopping at the first corrupt line."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from itertools import chain
from pathlib import Path
from typing import Final

from paxos_engine.roles.events import Entry, Event, Header, Skipped
from paxos_engine.trace.level import TraceLevel
from paxos_engine.trace.recording.files import DamagedFile, file_lines
from paxos_engine.trace.recording.forms import HEADER_EXAMPLE
from paxos_engine.trace.recording.json_codec import (
    TraceFormatError,
    UnknownEvent,
    UnknownMessage,
    from_line,
)
from paxos_engine.trace.recording.json_schema import decode_usual
from paxos_engine.trace.wording import counted

FORMAT: Final = "paxos-tui-trace"

VERSION: Final = 1

RECORDED_LEVELS: Final = (TraceLevel.EVERYTHING, TraceLevel.PROTOCOL)

NO_HEADER: Final = f"a recording begins with its header, such as {HEADER_EXAMPLE}"

SEQ_RULE: Final = "each line's seq should be one more than the last in its file"

MERGE_NODE: Final = "merge"
"""The node of what a merge of files writes itself: the header, and at most one `Skipped`.

After that one, the order between the files is unknown, but each node's own lines are complete.
"""

TRUNCATED: Final = "it ends in the middle"


@dataclass(frozen=True, slots=True)
class Damage:
    """Why the rest of a trace cannot be read, and from which line on (the first is 1).

    `file` is empty unless the trace has several.
    """

    line: int
    reason: str
    file: str = ""

    def __str__(self) -> str:
        return f"damaged at line {self.line:,}: {self.reason}"


@dataclass(frozen=True, slots=True)
class FormatError:
    """A departure from the format, which says nothing about the Paxos that wrote the trace.

    Attributes:
        seq: of the first line that shows it.
        text: what is wrong, and what the line should be.
        place: that line in words, such as "line 7"; empty if only `seq` is known.
        spares_votes: whether the votes are still counted rightly, so that two values are two.
        taints_earlier: whether it may also have caused violations before this line.
    """

    seq: int
    text: str
    place: str = ""
    spares_votes: bool = False
    taints_earlier: bool = False

    def __str__(self) -> str:
        return f"{self.place or f'event {self.seq}'}: {self.text}"


class EntryReader:
    """A streaming iterator over the entries of a trace, from a given line.

    It ends with the trace, or before the first line that cannot be read; then `damage` says why.
    Unknown events, perhaps of a later version, are left out and counted in `left_out`. A `Skipped`
    stands for a message of an unknown kind. `hole` says how many entries are missing right before
    the one that was returned last, without a `Skipped` that says so; at the end, how many are
    missing before lines that were left out. `skip` is a `Skipped` entry that stands for that hole,
    or for the events before a recording that began late; None if nothing is missing. `slip` is the
    first line that was left out although it is a known event or message under another name.

    Args:
        lines: the lines of the file that follow `last`, each with its line end.
        line: the line of `last`; the first of a file is 1.
        last: the entry before those that are read.
    """

    def __init__(self, lines: Iterator[bytes], line: int, last: Entry) -> None:
        self.line = line  # of the entry that was returned last
        self.damage: Damage | None = None
        self.left_out = 0
        self.first_unknown = ""  # the place of the first line that was left out
        self.hole = ""
        self.skip: Entry | None = None
        self.slip: FormatError | None = None
        self._lines = lines
        self._last = last
        self._seq = last.seq  # of the previous line, even an omitted one
        self._may_jump = isinstance(last.event, Header | Skipped)
        self._missing = 0
        self._skipped = 0  # all entries that are missing so far, announced or not
        self._unknown_messages = 0  # they count as skipped too
        self._unknown_kind = ""  # of the first
        self._late_by = 0  # entries between the header and the first line after it
        self._entries = self._read()

    def __iter__(self) -> Iterator[Entry]:
        return self._entries  # the same entries as `__next__`, without a call for each

    def __next__(self) -> Entry:
        return next(self._entries)

    @property
    def file(self) -> str:
        """The file that holds `line`, if the trace has several; otherwise empty."""
        return ""

    @property
    def place(self) -> str:
        """Where the entry that was returned last stands, in words."""
        return place_text(self.file, self.line)

    @property
    def gap(self) -> str:
        """A description of the entries missing here, also at the start of a late recording."""
        if self.skip is None:
            return ""
        count = self._seq - self.skip.seq
        subject = "1 entry is" if count == 1 else f"{count:,} entries are"
        return f"{subject} missing before line {self.line:,}"

    @property
    def unknown_messages(self) -> str:
        """The messages of unknown kinds so far, as a phrase; empty if there are none."""
        if not self._unknown_messages:
            return ""
        messages = counted(self._unknown_messages, "message")
        return f"{messages} of a kind that this version does not know, such as {self._unknown_kind}"

    @property
    def omissions(self) -> list[str]:
        """The missing parts found so far, as phrases that follow the name of the file."""
        found = []
        if self.damage:
            found.append(f"is {self.damage}; the rest was not read")
        if lacking := self._skipped - self._unknown_messages:
            found.append(f"lacks {counted(lacking, 'event')}")
        if self.unknown_messages:
            found.append(f"has {self.unknown_messages}")
        if self.left_out:
            found.append(f"has {counted(self.left_out, 'event')} that this version does not know")
        if self.slip:
            found.append(f"departs from the format at {self.slip}")
        return found

    def with_skips(self) -> Iterator[Entry]:
        """Yield the remaining entries, with a `Skipped` wherever lines are missing."""
        for entry in self._entries:
            if self.skip is not None:
                yield self.skip
            yield entry
        if self.skip is not None:
            yield self.skip

    def _read(self) -> Iterator[Entry]:
        try:
            for line in self._lines:
                self.line += 1
                entry = decode_usual(line)
                if entry and entry.seq == self._seq + 1 and type(entry.event) is not Skipped:
                    # The usual case: the line holds the next entry.
                    self._may_jump = False
                    self._seq = entry.seq
                    self._last = entry
                elif (entry := self._parse_line(line)) is None:
                    continue
                self.hole = self._report_hole() if self._missing or self._late_by else ""
                yield entry
                self.skip = None
            self.hole = self._report_hole()
        except DamagedFile as error:
            self.damage = Damage(self.line + 1, str(error))
        except OSError as error:
            self.damage = Damage(self.line + 1, f"it cannot be read: {error.strerror}")
        except TraceFormatError as error:
            truncated = not line.endswith(b"\n")
            self.damage = Damage(self.line, TRUNCATED if truncated else str(error))

    def _parse_line(self, line: bytes) -> Entry | None:
        """Decode a line and check its `seq`; return None for a blank line or unknown event."""
        if line.isspace():
            return None
        entry: Entry | None = None
        try:
            entry = from_line(line)
            seq = entry.seq
        except UnknownMessage as error:
            seq = error.seq
            self._unknown_messages += 1
            self._unknown_kind = self._unknown_kind or error.kind
            self._note_format_error(error)
            entry = Entry(seq, self._last.t, "trace", Skipped(1))
        except UnknownEvent as error:
            seq = error.seq
            self.left_out += 1
            self.first_unknown = self.first_unknown or self.place
            self._note_format_error(error)
        is_skip = False
        if seq <= self._seq:
            advice = ", so a process that counts by itself needs its own file"
            raise TraceFormatError(f"seq {seq} comes after {self._seq}: {SEQ_RULE}{advice}")
        if entry is not None and type(entry.event) is Skipped:
            is_skip = True
            self._skipped += entry.event.count
        elif seq > self._seq + 1:
            self._count_missing(seq - self._seq - 1)
        self._may_jump = is_skip
        self._seq = seq
        self._last = entry or self._last
        return entry

    def _note_format_error(self, error: UnknownEvent) -> None:
        if error.correction and self.slip is None:
            is_message = isinstance(error, UnknownMessage)
            self.slip = FormatError(
                error.seq, error.correction, self.place, spares_votes=is_message
            )

    def _count_missing(self, count: int) -> None:
        """Count the entries missing before the current line.

        Two jumps are expected and not counted: after the header (the reader may have joined late),
        and around a `Skipped` entry.
        """
        if not self._may_jump:
            self._missing += count
        elif isinstance(self._last.event, Header):
            self._late_by = count

    def _report_hole(self) -> str:
        """Describe the entries missing before the current line, and reset their count."""
        missing = self._missing
        self._missing = 0
        if count := missing + self._late_by:
            self.skip = Entry(self._seq - count, self._last.t, "trace", Skipped(count))
            self._late_by = 0
            self._skipped += count
        return self.gap if missing else ""


class Recording(EntryReader):
    """The entries of a whole trace, the header first.

    Args:
        lines: the lines of the file, each with its line end.
        name: what the file is called in errors.

    Raises:
        TraceFormatError: it does not begin like a trace of a known version; the text says why.
        OSError: the file cannot be read.
    """

    def __init__(self, lines: Iterable[bytes], name: str = "trace") -> None:
        all_lines = iter(lines)
        first = _read_header(all_lines, name)
        super().__init__(all_lines, 1, first)
        self._header = _validate_header(first.event)
        self._entries = chain([first], self._entries)

    @property
    def header(self) -> Header:
        """The configuration of the recorded run."""
        return self._header


def place_text(file: str, line: int) -> str:
    """Return a line in words; `file` is empty if there is only one."""
    return f"{file}, line {line:,}" if file else f"line {line:,}"


def _read_header(lines: Iterator[bytes], name: str) -> Entry:
    """Return the first entry of a trace, which is its header."""
    where = name
    try:
        line = next(lines, b"")
        if not line:
            raise TraceFormatError("an empty file is not a recording")
        where = f"{name}, line 1"
        entry = from_line(line)
        _validate_header(entry.event)
    except UnknownEvent:
        raise TraceFormatError(f"{name}, line 1: {NO_HEADER}") from None
    except (TraceFormatError, DamagedFile) as error:
        raise TraceFormatError(f"{where}: {error}") from error
    return entry


def read_trace(path: Path | str) -> Recording:
    """Open a recorded trace: JSON lines, plain or compressed, also from a pipe.

    Raises:
        TraceFormatError: it is not a trace, or of a later version; the text names the
            file, the line and the reason.
        OSError: the file cannot be read.
    """
    return Recording(file_lines(Path(path)), str(path))


def _validate_header(event: Event) -> Header:
    if not isinstance(event, Header):
        raise TraceFormatError(NO_HEADER)
    if event.format != FORMAT:
        raise TraceFormatError(f"its format is {event.format!r:.60}, not {FORMAT!r}")
    if event.version > VERSION:
        raise TraceFormatError(f"version {event.version} is newer than {VERSION}: update")
    if event.level not in RECORDED_LEVELS:
        known = " or ".join(RECORDED_LEVELS)
        raise TraceFormatError(f"its level is {event.level!r:.60}, not {known}")
    return event
