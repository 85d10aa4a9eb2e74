"""Searches a long log in the background for the format error behind a violation.

A checker cannot wait in the middle of an entry, so it is told that there is no error. The index
holds that entry back until the search ends. If there is an error after all, it gets a new checker.
"""

from collections.abc import Iterator
from concurrent.futures import Future
from copy import copy, deepcopy
from dataclasses import replace
from typing import Final, NamedTuple

from paxos_engine import Entry, EntryReader, TraceFile, Violation
from paxos_engine.checks.format_errors.causes import format_error_behind
from paxos_engine.checks.format_errors.suspect import LOOKAHEAD, Suspect
from paxos_engine.checks.recording_checker import RecordingChecker
from paxos_engine.progress import unfinished_percent
from paxos_engine.runner import Runner
from paxos_engine.trace.recording.reader import FormatError

DIRECT_ENTRIES: Final = 10_000
"""A search that reads no more entries than this is done at once."""


class _TooLong(Exception):
    """A search needs more than `DIRECT_ENTRIES`."""


class CheckedEntry(NamedTuple):
    """A checker, and what it has found at its last entry."""

    checker: RecordingChecker
    found: Violation | None


class CauseSearch:
    """The searches for the checker of `file`, which must not have been read yet."""

    def __init__(self, file: TraceFile, runner: Runner) -> None:
        self.deferred: list[Suspect] = []
        self._file = file
        self._fresh_decoder = deepcopy(file.decoder)
        self._runner = runner
        self._causes: dict[tuple[int, Violation], FormatError | None] = {}
        self._entries_left = 0
        self._passes = 0
        self._percent = 0

    @property
    def note(self) -> str:
        """The progress in words. How many passes a search needs is not known beforehand."""
        return f"checking the format (pass {self._passes or 1}, {self._percent} %)"

    def find_or_defer(self, suspect: Suspect) -> FormatError | None:
        """Return the result of a short search; else add `suspect` to `deferred` and return None."""
        self._entries_left = DIRECT_ENTRIES
        try:
            return format_error_behind(replace(suspect, reread=self._read_briefly))
        except _TooLong:
            self.deferred.append(suspect)
            return None

    def start(self, assumed: CheckedEntry, line: int) -> Future[CheckedEntry]:
        """Start the searches deferred at `line`; the result is `assumed` if they find nothing."""
        future: Future[CheckedEntry] = Future()
        suspects = self.deferred
        self.deferred = []

        def search() -> None:
            try:
                has_error = any(map(self._find, suspects))
                future.set_result(self._check_again(line) if has_error else assumed)
            except Exception as error:
                future.set_exception(error)

        self._runner.call("paxos-cause-search", search, 0)
        return future

    def _find(self, suspect: Suspect) -> FormatError | None:
        key = suspect.entry.seq, suspect.violation
        if key not in self._causes:
            lines = suspect.entry.seq + LOOKAHEAD
            watched = replace(suspect, reread=lambda: self._with_progress(self._read(), lines))
            self._causes[key] = format_error_behind(watched)
        return self._causes[key]

    def _check_again(self, line: int) -> CheckedEntry:
        checker = RecordingChecker(self._file.header, self._read)
        checker.find_cause = self._find
        checker.observe(self._file.start.entry)
        reader = self._read()
        for entry in self._with_progress(reader, line):
            checker.follow(reader)
            found = checker.observe(entry)
            if reader.line == line:
                break
        else:
            found = None
            checker.miss("the file has changed while it was read")
        checker.find_cause = self.find_or_defer
        return CheckedEntry(checker, found)

    def _read(self) -> EntryReader:
        """Read with another decoder, so that the checker gets no caveats from later lines."""
        file = copy(self._file)
        file.decoder = deepcopy(self._fresh_decoder)
        return file.read(file.start)

    def _read_briefly(self) -> Iterator[Entry]:
        for entry in self._read():
            if not self._entries_left:
                raise _TooLong
            self._entries_left -= 1
            yield entry

    def _with_progress(self, reader: EntryReader, lines: int) -> Iterator[Entry]:
        self._passes += 1
        for entry in reader:
            self._percent = unfinished_percent(reader.line, min(lines, self._file.lines))
            yield entry
