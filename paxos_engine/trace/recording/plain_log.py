"""`PlainLog`: the files of a plain log, which are read several times."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from itertools import islice, pairwise
from typing import Final, NamedTuple

from paxos_engine.trace.recording.caveats import MAX_UNKNOWN_NAMES
from paxos_engine.trace.recording.files import DamagedFile, file_lines
from paxos_engine.trace.recording.forms import quoted
from paxos_engine.trace.recording.json_codec import TraceFormatError
from paxos_engine.trace.recording.line_decoder import place_text
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.plain_lines import (
    DECIDED,
    PROMISED,
    BallotParts,
    OtherLine,
    PlainLine,
    read_plain_line,
)
from paxos_engine.trace.recording.reader import TRUNCATED, Damage

PROGRESS_EVERY: Final = 10_000
"""Lines between two reports of progress."""


class Place(NamedTuple):
    """Where a line stands. `file` is empty if there is only one; `position` counts through all."""

    file: str
    line: int
    position: int

    def __str__(self) -> str:
        return place_text(self.file, self.line)


class PlainLog:
    """Reads all files once to count and validate their lines. Iteration reads them again.

    Args:
        files: the files by their names.
        progress: called now and then with the number of lines read, in all passes together.

    Attributes:
        counts: the number of lines of each known event.
        unknown_events: the same for the first `MAX_UNKNOWN_NAMES` unknown names.
        left_out: the number of lines with any unknown event.
        other_lines: the number of lines without an event.
        acceptors: the nodes that promise or vote.
        has_instances: False for a single decree.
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
        self.acceptors: set[str] = set()
        self.has_instances = False
        self.damage: Damage | None = None
        self.format_error = ""
        self._files = files
        self._progress = progress
        self._lines_read = 0
        self._lengths: dict[str, int] = {}  # in lines; a file may grow between the passes
        self._first_ballot: tuple[PlainLine, Place] | None = None
        self._ballot_shape: list[bool] = []
        self._ballot_names: dict[str, Place] = {}
        self._without_instance: Place | None = None  # the first such vote or decision
        for name in files:
            self._survey(name)
        self._check_instances()
        self._check_ballot_names()

    def __iter__(self) -> Iterator[tuple[Place, PlainLine]]:
        """Yield the well-formed promises, votes and decisions, file after file."""
        for name, length in self._lengths.items():
            for place, text in islice(self._numbered(name), length):
                with suppress(TraceFormatError):
                    line = read_plain_line(text)
                    if isinstance(line, PlainLine) and self._fits(line):
                        yield place, line

    def _numbered(self, name: str) -> Iterator[tuple[Place, bytes]]:
        shown = name if len(self._files) > 1 else ""
        names = list(self._files)
        start = sum(self._lengths[earlier] for earlier in names[: names.index(name)])
        for number, text in enumerate(file_lines(self._files[name]), 1):
            self._lines_read += 1
            if self._lines_read % PROGRESS_EVERY == 0:
                self._progress(self._lines_read)
            yield Place(shown, number, start + number), text

    def _fits(self, line: PlainLine) -> bool:
        """Return whether a line agrees with the others in its kind of ballot and instance."""
        if line.ballot and _shape(line.ballot) != self._ballot_shape:
            return False
        return line.instance is not None or line.event == PROMISED or not self.has_instances

    def _survey(self, name: str) -> None:
        length = 0
        try:
            for place, text in self._numbered(name):
                try:
                    self._count(place, text)
                except TraceFormatError as error:
                    if not text.rstrip().endswith(b"}") and not text.endswith(b"\n"):
                        raise DamagedFile(TRUNCATED) from error
                    self._note(place, str(error))
                length = place.line
        except DamagedFile as error:
            shown = name if len(self._files) > 1 else ""
            self.damage = self.damage or Damage(length + 1, str(error), shown)
        self._lengths[name] = length

    def _count(self, place: Place, text: bytes) -> None:
        line = read_plain_line(text)
        if isinstance(line, OtherLine):
            self._count_other(place, line.event, text)
            return
        self.counts[line.event] += 1
        if line.event != DECIDED:
            self.acceptors.add(line.node)
            self._check_ballot(place, line)
        if line.instance is not None:
            self.has_instances = True
        elif line.event != PROMISED:
            self._without_instance = self._without_instance or place

    def _count_other(self, place: Place, event: str, text: bytes) -> None:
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

    def _check_ballot(self, place: Place, line: PlainLine) -> None:
        if self._first_ballot is None:
            self._first_ballot = (line, place)
            self._ballot_shape = _shape(line.ballot)
        if _shape(line.ballot) != self._ballot_shape:
            first, first_place = self._first_ballot
            other = f"{quoted(first.written_ballot)} ({first_place})"
            problem = f"the ballot {quoted(line.written_ballot)} cannot be compared with {other}"
            self._note(place, f"{problem}: write all ballots in the same form")
        for part in line.ballot:
            if type(part) is str:
                self._ballot_names.setdefault(part, place)

    def _check_instances(self) -> None:
        if self.has_instances and self._without_instance:
            problem = "'instance' is missing, although other lines have one"
            self._note(self._without_instance, f"{problem}: only a promise may leave it out")

    def _check_ballot_names(self) -> None:
        """Refuse names such as "n9" and "n10", which programs sort in either order."""
        for low, high in pairwise(sorted(self._ballot_names)):
            if _by_numbers(low) > _by_numbers(high):
                problem = f"it is unclear whether {quoted(low)} is above {quoted(high)} in a ballot"
                self._note(self._ballot_names[low], f"{problem}: write a number, as in [3, 10]")

    def _note(self, place: Place, problem: str) -> None:
        self.format_error = self.format_error or f"{place}: {problem}"


def _shape(ballot: BallotParts) -> list[bool]:
    """Return for each part of a ballot whether it is a name. Only equal shapes can be compared."""
    return [type(part) is str for part in ballot]


def _by_numbers(name: str) -> str:
    """Return a key that sorts the digits at the end of a name as a number."""
    match = re.fullmatch(r"(\D*)(\d{1,20})", name)
    return f"{match[1]}{match[2]:0>20}" if match else name
