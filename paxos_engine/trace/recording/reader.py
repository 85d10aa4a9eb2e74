"""Reads a recorded trace entry by entry, stopping at the first corrupt line."""

import codecs
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from itertools import chain, islice
from pathlib import Path
from typing import Final

from paxos_engine.caller import user_path
from paxos_engine.roles.events import Entry, Event, Header, Skipped
from paxos_engine.trace.level import TraceLevel
from paxos_engine.trace.recording.caveats import own_advice
from paxos_engine.trace.recording.files import DamagedFile, file_lines
from paxos_engine.trace.recording.forms import HEADER_EXAMPLE
from paxos_engine.trace.recording.json_codec import (
    TraceFormatError,
    UnknownEvent,
    UnknownMessage,
    from_line,
)
from paxos_engine.trace.recording.json_schema import decode_usual
from paxos_engine.trace.recording.line_decoder import (
    ForeignDecoder,
    LineDecoder,
    decode_foreign,
    place_text,
    unlisted_name,
)
from paxos_engine.trace.recording.plain.advice import MAX_LINES_SEARCHED, advise
from paxos_engine.trace.recording.plain.lines import PlainLocation, has_header_or_seq, is_plain_log
from paxos_engine.trace.version import TRACE_VERSION
from paxos_engine.trace.wording import counted, in_terminal

FORMAT: Final = "paxos-tui-trace"

RECORDED_LEVELS: Final = (TraceLevel.EVERYTHING, TraceLevel.PROTOCOL)

NO_HEADER: Final = f"a recording begins with its header, such as {HEADER_EXAMPLE}"

NEEDS_FULL_FORM: Final = in_terminal(
    "is a plain log, which only `check` reads: this needs the full form (`paxos-tui help check`)",
    on_site="is a plain log, and not a full recording",
)

WRONG_KIND: Final = (
    "is not a recording or a scenario. The site also opens saved branches and Python files"
)

SEQ_RULE: Final = "each line's seq should be one more than the last in its file"

MERGE_NODE: Final = "merge"
"""The node of what a merge of files writes itself: the header, and at most one `Skipped`.

After that one, the order between the files is unknown, but each node's own lines are complete.
"""

MAX_HEADER_LINE: Final = 1_000
"""The header may follow other output of a program, up to this line."""

LOOKAHEAD_LINES: Final = 10_000
"""After a line that `own` would repair, this many are searched for more names to list with it."""

TRUNCATED: Final = "it ends in the middle"


@dataclass(frozen=True, slots=True)
class Damage:
    """Why the rest of a trace cannot be read, and from which line on (the first is 1).

    `file` is empty unless the trace has several. If the line may be the program's own, `own` has
    the names for the header's list.
    """

    line: int
    reason: str
    file: str = ""
    own: tuple[str, ...] = ()

    def __str__(self) -> str:
        text = f"damaged at line {self.line:,}: {self.reason}"
        return f"{text}. {own_advice(self.own)}" if self.own else text


@dataclass(frozen=True, slots=True)
class FormatError:
    """A departure from the format, which says nothing about the Paxos that wrote the trace.

    Attributes:
        seq: of the first line that shows it.
        text: what is wrong, and what the line should be.
        place: that line in words, such as "line 7"; empty if only `seq` is known.
        spares_votes: whether votes are still counted correctly, so that agreement can be checked.
        taints_earlier: whether it may also have caused violations before this line.
    """

    seq: int
    text: str
    place: str = ""
    spares_votes: bool = False
    taints_earlier: bool = False

    def __str__(self) -> str:
        return f"{self.place or f'event {self.seq}'}: {self.text}"


class _SeqError(TraceFormatError):
    """A line is well formed, but its `seq` is not above the last."""


class EntryReader:
    """A streaming iterator over the entries of a trace, from a given line.

    It ends with the trace, or before the first line that cannot be read; then `damage` says why.
    Unknown events, perhaps of a later version, are left out and counted in `left_out`. A `Skipped`
    stands for a message of an unknown kind. `hole` says how many entries are missing right before
    the one that was returned last, without a `Skipped` that says so; at the end, how many are
    missing before lines that were left out. `skip` is a `Skipped` entry that stands for that hole,
    or for the events before a recording that began late; None if nothing is missing. `slip` is the
    first line that was left out although it is a known event or message under another name.

    In another program's log, a message of an unknown kind is a `sent_own` event. `own_events`
    counts the events that its header lists, and `other_lines` its other output. Both are left out.

    Args:
        lines: the lines of the file that follow `last`, each with its line end.
        line: the line of `last`; the first of a file is 1.
        last: the entry before those that are read.
        decoder: that of an earlier reader of the same file.
    """

    def __init__(
        self, lines: Iterator[bytes], line: int, last: Entry, decoder: LineDecoder | None = None
    ) -> None:
        self.decoder = decoder or LineDecoder()
        self.line = line  # of the entry that was returned last
        self.damage: Damage | None = None
        self.left_out = 0
        self.own_events = 0
        self.other_lines = 0
        self.first_unknown = ""  # the place of the first line that was left out, for any reason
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
        return [*self._losses(self), *self._unlisted_lines([self])]

    def with_skips(self) -> Iterator[Entry]:
        """Yield the remaining entries, with a `Skipped` wherever lines are missing."""
        for entry in self._entries:
            if self.skip is not None:
                yield self.skip
            yield entry
        if self.skip is not None:
            yield self.skip

    @staticmethod
    def _losses(reader: EntryReader) -> list[str]:
        """Return the `omissions` other than the events that the header could list in `own`."""
        found = []
        if reader.damage and not reader.damage.own:
            found.append(f"is {reader.damage}; the rest was not read")
        if lacking := reader._skipped - reader._unknown_messages:
            found.append(f"lacks {counted(lacking, 'event')}")
        if reader.unknown_messages:
            found.append(f"has {reader.unknown_messages}")
        if reader.slip:
            found.append(f"departs from the format at {reader.slip}")
        return found

    def _unlisted_lines(self, readers: Iterable[EntryReader]) -> list[str]:
        """Return one phrase, or none, for all that `readers` have missed for want of `own`."""
        left_out = 0
        stops = []
        for reader in readers:
            left_out += reader.left_out
            if reader.damage and reader.damage.own:
                stops.append(replace(reader.damage, file=reader.decoder.file))
        found = []
        if left_out:
            found.append(f"has {counted(left_out, 'event')} that this version does not know")
        if stops:
            first, *others = stops
            place = place_text(first.file, first.line)
            more = f", nor to the end of {counted(len(others), 'other file')}" if others else ""
            found.append(f"was not read beyond {place} ({first.reason}){more}")
        advice = own_advice(self.decoder.caveats.own_names)
        return [f"{', and '.join(found)}. {advice}"] if found else []

    def _read(self) -> Iterator[Entry]:
        is_foreign = isinstance(self.decoder, ForeignDecoder)
        try:
            for line in self._lines:
                self.line += 1
                entry = None if is_foreign else decode_usual(line)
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
            may_be_own = is_foreign and not isinstance(error, _SeqError)
            own = self._names_to_list(line) if may_be_own else ()
            truncated = not (own or line.endswith(b"\n"))
            self.damage = Damage(self.line, TRUNCATED if truncated else str(error), own=own)

    def _names_to_list(self, malformed: bytes) -> tuple[str, ...]:
        """Return the `own` that would let this line and the next be read; () if it cannot help."""
        own = self.decoder.own
        if not unlisted_name(malformed, own):
            return ()
        with suppress(DamagedFile, OSError):  # reported once the reader gets that far
            for line in chain([malformed], islice(self._lines, LOOKAHEAD_LINES)):
                if name := unlisted_name(line, own):
                    self.decoder.caveats.add_unlisted(name, own)
        return self.decoder.caveats.own_names

    def _parse_line(self, line: bytes) -> Entry | None:
        """Decode a line and check its `seq`; return None if it is left out."""
        if line.isspace():
            return None
        seq, entry, unknown = self.decoder.decode(line, self.line)
        if unknown:
            entry = self._note_unknown(unknown, entry)
        elif seq is None:
            self.other_lines += 1
        elif entry is None:
            self.own_events += 1
        if entry is None:
            self.first_unknown = self.first_unknown or self.place
        elif type(entry.event) is Header and isinstance(self.decoder, ForeignDecoder):
            entry = None  # the process has restarted
        if seq is None:
            return None
        is_skip = False
        if seq <= self._seq:
            advice = "A process needs its own file, and after a restart it repeats the header"
            raise _SeqError(f"seq {seq} comes after {self._seq}: {SEQ_RULE}. {advice}")
        if entry is not None and type(entry.event) is Skipped:
            is_skip = True
            self._skipped += entry.event.count
        elif seq > self._seq + 1:
            self._count_missing(seq - self._seq - 1)
        self._may_jump = is_skip
        self._seq = seq
        self._last = entry or self._last
        return entry

    def _note_unknown(self, error: UnknownEvent, entry: Entry | None) -> Entry | None:
        """Record an unknown event or kind of message; return the entry that stands for it."""
        decoder = self.decoder
        is_message = isinstance(error, UnknownMessage)
        if error.correction and self.slip is None:
            text = f"{error.correction}. {own_advice([*decoder.own, error.name])}"
            self.slip = FormatError(error.seq, text, self.place, spares_votes=is_message)
        if is_message and entry is None:
            self._unknown_messages += 1
            self._unknown_kind = self._unknown_kind or f"{error.name!r:.60}"
            return Entry(error.seq, self._last.t, "trace", Skipped(1))
        if not is_message:
            self.left_out += 1
        problem = f"{place_text(decoder.file, self.line)}: {error}"
        decoder.caveats.add_unknown(error.name, problem, decoder.own)
        return entry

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
        number, line, self._header = _read_header(all_lines, name)
        is_foreign = self._header.is_foreign
        decoder = ForeignDecoder(self._header) if is_foreign else LineDecoder(self._header.own)
        first = (decoder.decode(line, number) if is_foreign else decode_foreign(line)).entry
        assert first is not None
        super().__init__(all_lines, number, first, decoder)
        self.other_lines = number - 1
        self._entries = chain([first], self._entries)

    @property
    def header(self) -> Header:
        """The configuration of the recorded run."""
        return self._header


def _read_header(lines: Iterator[bytes], name: str) -> tuple[int, bytes, Header]:
    """Find the header of a trace, and return the number of its line, that line, and the header."""
    seen: list[bytes] = []

    def remembered() -> Iterator[bytes]:
        while (line := next(lines, None)) is not None:
            seen.append(line)
            yield line

    try:
        return _find_header(remembered(), name)
    except TraceFormatError as error:
        with suppress(DamagedFile):
            seen.extend(islice(lines, MAX_LINES_SEARCHED))
        if is_plain_log(chain(seen, lines)):
            raise TraceFormatError(f"{name} {NEEDS_FULL_FORM}") from None
        is_utf16 = bool(seen) and seen[0].startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
        is_damaged = isinstance(error.__cause__, DamagedFile)
        if is_damaged or is_utf16 or not seen or any(map(has_header_or_seq, seen)):
            raise
        numbered = (
            (PlainLocation("", number, number), line) for number, line in enumerate(seen, 1)
        )
        is_binary = b"\0" in b"".join(seen[:3])  # a PNG begins with two line ends
        problem = f"{name} is not a recording" if is_binary else f"{name}, {advise(numbered)}"
        raise TraceFormatError(in_terminal(problem, on_site=f"{name} {WRONG_KIND}")) from None


def _find_header(lines: Iterator[bytes], name: str) -> tuple[int, bytes, Header]:
    where = name
    try:
        first = next(lines, b"")
        if not first:
            raise TraceFormatError("an empty file is not a recording")
        for number, line in enumerate(islice(chain([first], lines), MAX_HEADER_LINE), 1):
            where = f"{name}, line {number}"
            seq, entry, _ = decode_foreign(line)
            if seq is not None:
                return number, line, _validate_header(entry.event if entry else None)
        where = f"{name}, line 1"
        from_line(first)  # its error says best what kind of file this is
        raise TraceFormatError(NO_HEADER)
    except (TraceFormatError, DamagedFile) as error:
        raise TraceFormatError(f"{where}: {error}") from error


def read_trace(path: Path | str) -> Recording:
    """Open a recorded trace: JSON lines, plain or compressed, also from a pipe.

    Raises:
        TraceFormatError: it is not a trace, or of a later version; the text names the
            file, the line and the reason.
        OSError: the file cannot be read.
    """
    return Recording(file_lines(user_path(path)), str(path))


def _validate_header(event: Event | None) -> Header:
    if not isinstance(event, Header):
        raise TraceFormatError(NO_HEADER)
    if event.format != FORMAT:
        raise TraceFormatError(f"its format is {event.format!r:.60}, not {FORMAT!r}")
    if event.version > TRACE_VERSION:
        raise TraceFormatError(f"version {event.version} is newer than {TRACE_VERSION}: update")
    if event.level not in RECORDED_LEVELS:
        known = " or ".join(RECORDED_LEVELS)
        raise TraceFormatError(f"its level is {event.level!r:.60}, not {known}")
    return event
