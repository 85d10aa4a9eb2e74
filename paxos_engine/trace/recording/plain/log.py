"""`PlainLog`: the files of a plain log, which are read several times."""

import io
import math
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from itertools import chain, islice
from typing import Final

from paxos_engine.trace.recording.caveats import MAX_UNKNOWN_NAMES
from paxos_engine.trace.recording.files import DamagedFile, file_lines
from paxos_engine.trace.recording.forms import quoted
from paxos_engine.trace.recording.json_codec import TraceFormatError
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.plain.advice import MAX_LINES_SEARCHED, advise
from paxos_engine.trace.recording.plain.ballots import BallotOrder
from paxos_engine.trace.recording.plain.embedded_json import embedded_objects
from paxos_engine.trace.recording.plain.lines import (
    DECIDED,
    KNOWN_EVENT,
    MAX_PLAIN_LINE_BYTES,
    PROMISED,
    OtherLine,
    PlainLine,
    PlainLocation,
    WrappedEventError,
    is_own_event,
    read_plain_line,
    unread_instances,
    written_key,
)
from paxos_engine.trace.recording.plain.object_values import has_address
from paxos_engine.trace.recording.plain.received_messages import (
    SenderField,
    marks_received_messages,
    sender_fields,
)
from paxos_engine.trace.recording.plain.values import ValueCount
from paxos_engine.trace.recording.plain.wrapped_lines import count_events, find_wrapping, unwrap
from paxos_engine.trace.recording.reader import TRUNCATED, Damage

PROGRESS_EVERY: Final = 10_000
"""Lines between two reports of progress."""


class PlainLog:
    """Reads all files once to count and validate their lines. Iteration reads them again.

    Args:
        files: the files by their names.
        progress: called now and then with the number of lines read, in all passes together.

    Attributes:
        counts: the number of lines of each known event.
        unknown_events: the same for the first `MAX_UNKNOWN_NAMES` unknown names.
        left_out: the number of lines with any unknown event.
        other_lines: the number of lines without an event, and of received messages.
        has_lookalikes: whether any skipped line has the fields of a promise, vote or decision.
        acceptors: the nodes that promise or vote, each with the files in which it does.
        deciders: the same for decisions.
        values: those of the votes and decisions.
        ambiguous_promise: the first promise with a `rival_from_instance`.
        unread_instance: the first promise with `unread_instances`, and their keys in words.
        first_address: the first line whose value seems to hold the address of an object.
        has_instances: False for a single decree.
        wrapping: the logger's fields that hold the events, if they are wrapped.
        damage: the first file that ends early. The lines before that are intact.
        format_error: the first malformed line and its faults, in words. Such lines are skipped.

    Raises:
        OSError: a file cannot be read.
    """

    def __init__(self, files: Mapping[str, PinnedFile], progress: Callable[[int], None]) -> None:
        self.counts: Counter[str] = Counter()
        self.unknown_events: Counter[str] = Counter()
        self.left_out = 0
        self.other_lines = 0
        self.has_lookalikes = False
        self.acceptors: dict[str, list[str]] = {}
        self.deciders: dict[str, list[str]] = {}
        self.values = ValueCount()
        self.has_instances = False
        self.has_several_files = len(files) > 1
        self.ambiguous_promise: PlainLocation | None = None
        self.unread_instance: tuple[PlainLocation, str] | None = None
        self.first_address: PlainLocation | None = None
        self.damage: Damage | None = None
        self.format_error = ""
        self.wrapping = find_wrapping({name: _lines(file) for name, file in files.items()})
        self._files = files
        self._progress = progress
        self._lines_read = 0
        self._lengths: dict[str, int] = {}  # in lines; a file may grow between the passes
        self._ballots = BallotOrder()
        self._without_instance: PlainLocation | None = None  # the first such vote or decision
        # For each known event, the first name that resembles it.
        self._similar_names: dict[str, tuple[PlainLocation, str]] = {}
        self._sender_fields: Counter[SenderField] = Counter()
        self._message_fields: set[SenderField] = set()  # those that mark a received message
        for name in files:
            self._survey(name)
        self._set_messages_aside()
        if not self.counts and not self.format_error:
            self.format_error = self._first_advice()
        self._check_names()
        self._check_instances()
        for place, problem in self._ballots.doubts():
            self._note(place, problem)

    def __iter__(self) -> Iterator[tuple[PlainLocation, PlainLine]]:
        """Yield the well-formed promises, votes and decisions, file after file."""
        return ((place, line) for place, line, is_known in self.with_lookalikes() if is_known)

    def with_lookalikes(self) -> Iterator[tuple[PlainLocation, PlainLine, bool]]:
        """Also yield the skipped lines that have such fields. The flag is False for those."""
        for name, length in self._lengths.items():
            for place, text in islice(self._numbered(name), length):
                try:
                    read = read_plain_line(text)
                except TraceFormatError:
                    continue
                line = read if isinstance(read, PlainLine) else self._lookalike(read)
                if line and self._fits(line):
                    yield place, line, line is read and not self.is_received(line)

    def is_received(self, line: PlainLine) -> bool:
        """Return whether a line is skipped despite its name, because it seems to be a message."""
        if not self._message_fields or str(line.raw.get("event")).lower() != line.event:
            return False
        return not self._message_fields.isdisjoint(sender_fields(line))

    def span(self, line: PlainLine) -> tuple[float, float]:
        """Return the first and the last instance that a line is about. Either may be infinite."""
        if line.instance is not None:
            return line.instance, line.instance
        if line.from_instance is not None and self.has_instances:
            return line.from_instance, math.inf
        return -math.inf, math.inf

    def _lookalike(self, line: OtherLine) -> PlainLine | None:
        """Return what a skipped line may be; None for an own event beside the right name."""
        if line.lookalike and self.counts[line.lookalike.event] and is_own_event(line.event):
            return None
        return line.lookalike

    def _numbered(self, name: str) -> Iterator[tuple[PlainLocation, bytes]]:
        shown = name if self.has_several_files else ""
        names = list(self._files)
        start = sum(self._lengths[earlier] for earlier in names[: names.index(name)])
        wrapper = self.wrapping.wrappers.get(name)
        for number, line in enumerate(_lines(self._files[name]), 1):
            place = PlainLocation(shown, number, start + number)
            inner, refusal = unwrap(line, wrapper) if wrapper else (line, "")
            is_refused = bool(refusal) or not inner
            # `read_plain_line` refuses a wrapped event only under its right name.
            if is_refused and count_events(line) and not KNOWN_EVENT.search(line):
                self._note_wrapped(name, place, line)
            self._lines_read += 1
            if self._lines_read % PROGRESS_EVERY == 0:
                self._progress(self._lines_read)
            yield place, line if is_refused else inner

    def _fits(self, line: PlainLine) -> bool:
        """Return whether a line agrees with the others in its kind of ballot and instance."""
        if line.ballot and not self._ballots.fits(line.ballot):
            return False
        return line.instance is not None or line.event == PROMISED or not self.has_instances

    def _survey(self, name: str) -> None:
        length = 0
        has_prefix = False  # whether the last event had text before it
        try:
            for place, text in self._numbered(name):
                if not text.endswith(b"\n") and _is_cut(text, has_prefix=has_prefix):
                    raise DamagedFile(TRUNCATED)
                try:
                    line = read_plain_line(text)
                except WrappedEventError:
                    self._note_wrapped(name, place, text)
                except TraceFormatError as error:
                    self._note(place, str(error))
                else:
                    if isinstance(line, OtherLine):
                        self._count_other(place, line, text)
                    else:
                        self._count(place, line)
                        self._survey_fields(place, line, text)
                        has_prefix = not text.startswith(b"{")
                length = place.line
        except DamagedFile as error:
            shown = name if self.has_several_files else ""
            self.damage = self.damage or Damage(length + 1, str(error), shown)
        self._lengths[name] = length

    def _count(self, place: PlainLocation, line: PlainLine) -> None:
        self.counts[line.event] += 1
        if line.event != PROMISED:
            self.values.add(line)
        writers = self.deciders if line.event == DECIDED else self.acceptors
        files = writers.setdefault(line.node, [place.file])
        if files[-1] != place.file:
            files.append(place.file)

    def _survey_fields(self, place: PlainLocation, line: PlainLine, text: bytes) -> None:
        for field in sender_fields(line):
            self._sender_fields[field] += 1
        if line.ballot and (problem := self._ballots.add(line, place)):
            self._note(place, problem)
        if not self.unread_instance and (keys := unread_instances(line)):
            names = (quoted(written_key(key, text)) for key in keys)
            self.unread_instance = (place, " or ".join(names))
        if not self.first_address and has_address(line.value):
            self.first_address = place
        if line.rival_from_instance is not None:
            self.ambiguous_promise = self.ambiguous_promise or place
        if line.instance is not None:
            self.has_instances = True
        elif line.event != PROMISED:
            self._without_instance = self._without_instance or place

    def _count_other(self, place: PlainLocation, line: OtherLine, text: bytes) -> None:
        event = line.event
        self.has_lookalikes |= line.lookalike is not None
        if line.resembles:
            self._similar_names.setdefault(line.resembles, (place, event))
        if event == "header":
            self._note(place, "this is the header of the full form, but other lines are plain")
        elif event:
            self.left_out += 1
            if event in self.unknown_events or len(self.unknown_events) < MAX_UNKNOWN_NAMES:
                self.unknown_events[event] += 1
        elif b"\0" in text:
            self._note(place, "this is no text in UTF-8")
        elif not text.isspace():
            self.other_lines += 1

    def _set_messages_aside(self) -> None:
        """Make lookalikes of the received messages, and count the log again without them."""
        self._message_fields = {
            field
            for field, count in self._sender_fields.items()
            if count < self.counts[field.event]  # otherwise there is no line to repeat
            and marks_received_messages(field, (line for _, line in self))
        }
        if not self._message_fields:
            return
        self.has_lookalikes = True
        count_with_messages = self.counts.total()
        self.counts.clear()
        self.acceptors.clear()
        self.deciders.clear()
        self.values = ValueCount()
        for place, line in self:
            self._count(place, line)
        self.other_lines += count_with_messages - self.counts.total()

    def _first_advice(self) -> str:
        """Return what a log without any known event lacks; empty if it has no line."""
        lines: list[tuple[PlainLocation, bytes]] = []
        for name, length in self._lengths.items():
            lines += islice(self._numbered(name), min(length, MAX_LINES_SEARCHED))
        return advise(lines) if lines else ""

    def _check_names(self) -> None:
        """Note a misspelt event. Beside the right name, a similar one means something else."""
        for event, (place, name) in self._similar_names.items():
            if not self.counts[event]:
                advice = f'write "{event}", or give a message a "to" or "from"'
                self._note(place, f"{quoted(name)} is no known event: {advice}")

    def _check_instances(self) -> None:
        if not self.has_instances:
            self.unread_instance = None  # in a single decree, nothing limits a promise
        if self.has_instances and self._without_instance:
            problem = "'instance' is missing, although other lines have one"
            self._note(self._without_instance, f"{problem}: only a promise may leave it out")

    def _note_wrapped(self, name: str, place: PlainLocation, line: bytes) -> None:
        if not self.format_error:  # only the first reason is shown, and each takes time
            self._note(place, self.wrapping.why_refused(name, line))

    def _note(self, place: PlainLocation, problem: str) -> None:
        self.format_error = self.format_error or f"{place}: {problem}"


def _lines(file: PinnedFile) -> Iterator[bytes]:
    """Yield the lines of a file, also if all of them end in a carriage return alone."""
    lines = file_lines(file)
    first = next(lines, b"")
    start = [first] if first.endswith(b"\n") else io.BytesIO(first.replace(b"\r", b"\n"))
    for line in chain(start, lines):
        if len(line) > MAX_PLAIN_LINE_BYTES:
            raise DamagedFile(
                f"the line is longer than {MAX_PLAIN_LINE_BYTES >> 20} MiB: log a command's id in"
                " place of its content"
            )
        yield line


def _is_cut(last_line: bytes, *, has_prefix: bool) -> bool:
    """Return whether a line without a line end may be the start of an event."""
    found = embedded_objects(last_line)
    if found.is_cut:
        return True
    has_event = any("event" in raw for raw in found.objects)
    is_whole_object = bool(found.objects) and last_line.startswith(b"{")
    if has_event or is_whole_object or found.fault or last_line.isspace():
        return False
    return has_prefix or last_line.rstrip().endswith(b"{")
