"""Decodes the lines of one file: strictly for our recordings, leniently for other programs."""

from bisect import bisect_right
from contextlib import suppress
from typing import Any, Final, NamedTuple

from paxos_engine.roles import events as ev
from paxos_engine.trace.recording import loggers
from paxos_engine.trace.recording.caveats import Caveats
from paxos_engine.trace.recording.json_codec import (
    TIME_DECIMALS,
    TraceFormatError,
    UnknownEvent,
    UnknownMessage,
    from_json,
    from_line,
    parse_json,
    to_json,
)
from paxos_engine.trace.recording.json_schema import decode_usual

SHARED_FIELDS: Final = ("acceptors", "leaders", "quorum", "mode", "level")
"""The fields in which all headers of a run must agree. The others describe one process."""

MAX_START_SECONDS: Final = 10_000
"""If the clock of a log begins above this, its times are counted from its first line."""

_STATEFUL_EVENTS: Final = frozenset({
    ev.Prepared, ev.Promised, ev.Proposed, ev.AcceptedValue, ev.Applied, ev.Synced,
})  # fmt: skip
"""The events whose checks depend on what their node has kept in a restart."""

_RESERVED_EVENTS: Final = (
    "header", "sent", "delivered", "submitted", "prepared", "promised", "proposed", "accepted",
    "synced", "learned", "chosen", "applied", "answered", "crashed", "restarted", "skipped",
)  # fmt: skip
_RESERVED_KINDS: Final = ("prepare", "promise", "accept", "accepts", "accepted")
"""The verdict rests on these, so a header cannot declare them the program's own."""


class DecodedLine(NamedTuple):
    """What a line holds.

    Attributes:
        seq: None for other output of the program, which takes no number.
        entry: None for an event that is unknown, or the program's own.
        unknown: the error, if the event or the kind of message is unknown.
    """

    seq: int | None
    entry: ev.Entry | None = None
    unknown: UnknownEvent | None = None


class LineDecoder:
    """Decodes the lines of our own recordings.

    Args:
        own: the names that the header lists, in case someone has added lines.

    Attributes:
        file: the name of the file in messages, if the trace has several.
        origin: the time on the program's clock from which the entries' times are counted.
    """

    def __init__(self, own: tuple[str, ...] = ()) -> None:
        self.own = own
        self.caveats = Caveats()
        self.file = ""
        self.origin = 0.0

    def decode(self, line: bytes, number: int) -> DecodedLine:
        """Decode the line with this `number`; raise `TraceFormatError` if it is malformed."""
        try:
            entry = from_line(line)
        except UnknownEvent as error:
            return _decode_own(parse_json(line), self.own) or DecodedLine(error.seq, unknown=error)
        return DecodedLine(entry.seq, entry)


class _Offset(NamedTuple):
    """What is added to `seq` and `t` from a line on, so that both continue after a restart."""

    line: int
    seq: int
    t: float


class ForeignDecoder(LineDecoder):
    """Decodes the log of another program, which may have restarted and appended to it.

    Lines must first be decoded in order, from the header on. After that, any can be decoded again.
    """

    def __init__(self, header: ev.Header) -> None:
        super().__init__(header.own)
        self.header = header
        self._offsets = [_Offset(0, 0, 0.0)]
        self._last_line = 0
        self._last_seq: int | None = None
        self._last_t = 0.0
        self._has_events = False
        self._unannounced: set[str] = set()  # nodes without a `restarted` since the last restart

    def decode(self, line: bytes, number: int) -> DecodedLine:
        """Decode the line with this `number`; raise `TraceFormatError` if it is malformed."""
        entry = decode_usual(line)
        decoded = DecodedLine(entry.seq, entry) if entry else decode_foreign(line, self.own)
        seq, entry, unknown = decoded
        if seq is None:
            return decoded
        is_new = number > self._last_line
        if is_new and entry:
            self._track(entry, number)
        offset = self._offsets[bisect_right(self._offsets, number, key=lambda it: it.line) - 1]
        seq += offset.seq
        if entry:
            entry = ev.Entry(seq, self._time(entry, offset), entry.node, entry.event)
        if is_new:
            self._last_line = number
            self._last_seq = seq
            self._last_t = entry.t if entry else self._last_t
        return DecodedLine(seq, entry, unknown)

    def expect_restart(self) -> None:
        """Note that the process has restarted, so that its nodes should say what they have kept."""
        self._unannounced = {*self.header.acceptors, *self.header.leaders}

    def _time(self, entry: ev.Entry, offset: _Offset) -> float:
        if not (self.origin or offset.t):
            return entry.t
        since_origin = loggers.in_seconds(entry.t) - self.origin + offset.t
        return max(0.0, round(since_origin, TIME_DECIMALS))

    def _track(self, entry: ev.Entry, number: int) -> None:
        """Find the origin of the clock and the restarts, from an entry as it is written."""
        event = entry.event
        if not (self._has_events or self.origin) and entry.t > MAX_START_SECONDS:
            self.origin = loggers.in_seconds(entry.t)
        if type(event) is ev.Header:
            if difference := header_difference(event, self.header, "the first header"):
                raise TraceFormatError(f"{difference}: a restart should repeat the same header")
            if self._has_events:
                self.expect_restart()
        else:
            self._has_events = True
        if type(event) in (ev.Header, ev.Crashed, ev.Restarted):
            self._continue_count(entry, number)
        if type(event) is ev.Restarted:
            self._unannounced.discard(entry.node)
        elif entry.node in self._unannounced and type(event) in _STATEFUL_EVENTS:
            self.caveats.unclear_restart = self.caveats.unclear_restart or (
                f"{place_text(self.file, number)}: {entry.node} goes on after another header, so"
                ' what it remembers is unknown. After a restart, write "event": "restarted" first.'
                " Give one file for each process, and none of an earlier run"
            )

    def _continue_count(self, entry: ev.Entry, number: int) -> None:
        """Add an offset if `seq` begins again at this entry."""
        if self._last_seq is None or entry.seq + self._offsets[-1].seq > self._last_seq:
            return
        if entry.seq > 1:
            return  # a repeated line, which the reader refuses
        is_wall_clock = self.origin > 0
        lost_time = 0.0 if is_wall_clock else max(0.0, self._last_t - entry.t)
        self._offsets.append(_Offset(number, self._last_seq + 1 - entry.seq, lost_time))


def decode_foreign(line: bytes, own: tuple[str, ...] = ()) -> DecodedLine:
    """Decode a line of another program, with its `seq` and `t` as they are written.

    Args:
        line: the line, with its line end.
        own: the events and kinds of message that the header lists as the program's own.

    Raises:
        TraceFormatError: the line is a malformed entry.
    """
    try:
        raw = parse_json(line)
    except TraceFormatError:
        if loggers.is_other_output(line, None):
            return DecodedLine(None)
        raise
    if loggers.is_other_output(line, raw):
        return DecodedLine(None)
    try:
        entry = from_json(loggers.normalised(raw) if isinstance(raw, dict) else raw)
    except RecursionError as error:
        raise TraceFormatError("a value is nested too deeply") from error
    except TraceFormatError as error:
        if isinstance(raw, dict) and (decoded := _decode_own(raw, own)):
            return decoded
        if isinstance(error, UnknownMessage):
            return DecodedLine(error.seq, _own_message(raw), error)
        if isinstance(error, UnknownEvent):
            return DecodedLine(error.seq, unknown=error)
        raise
    return DecodedLine(entry.seq, entry)


def unlisted_name(line: bytes, own: tuple[str, ...]) -> str:
    """Return the name that `own` lacks for this line to be read; "" if none is needed or helps."""
    with suppress(TraceFormatError):
        unknown = None if decode_usual(line) else decode_foreign(line, own).unknown
        return unknown.name if unknown else ""
    with suppress(TraceFormatError):
        match parse_json(line):
            case {"event": "sent", "kind": str(name)} | {"event": str(name)}:
                decode_foreign(line, (name,))
                return name
    return ""


def _decode_own(raw: dict[str, Any], own: tuple[str, ...]) -> DecodedLine | None:
    """Decode a line that does not fit the format; return None unless `own` lists its name."""
    name = raw.get("event")
    if name == "sent" and raw.get("kind") in own and raw["kind"] not in _RESERVED_KINDS:
        entry = _own_message(raw)
        return DecodedLine(entry.seq, entry)
    if name in own and name not in _RESERVED_EVENTS and not loggers.is_decision(raw):
        return DecodedLine(raw["seq"] if type(raw.get("seq")) is int else None)
    return None


def _own_message(raw: dict[str, Any]) -> ev.Entry:
    return from_json(loggers.normalised(raw) | {"event": ev.SentOwn.name})


def header_difference(header: ev.Header, first: ev.Header, first_name: str) -> str:
    """Describe the first of `SHARED_FIELDS` in which two headers differ; return "" if none does."""
    expected = _shared_fields(first)
    for key, value in _shared_fields(header).items():
        if value != expected[key]:
            return f"{key!r} is {value!r:.80}, but in {first_name} it is {expected[key]!r:.80}"
    return ""


def _shared_fields(header: ev.Header) -> dict[str, object]:
    written = to_json(ev.Entry(0, 0.0, "", header))
    written["acceptors"] = sorted(header.acceptors)
    return {key: written[key] for key in SHARED_FIELDS}


def place_text(file: str, line: int) -> str:
    """Return a line in words; `file` is empty if there is only one."""
    return f"{file}, line {line:,}" if file else f"line {line:,}"
