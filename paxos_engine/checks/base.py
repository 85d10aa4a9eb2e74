"""Shared parts of the checks: the base class, fsync tracking, and compact integer sets."""

from bisect import bisect_right
from collections.abc import Iterable
from typing import Any, ClassVar, Final, NamedTuple

from msgspec.structs import replace

from paxos_engine.roles.events import Crashed, Entry, Failed, Restarted, Synced, Violation
from paxos_engine.roles.values import Command, Value, commands_of
from paxos_engine.trace.value_text import brief
from paxos_engine.trace.violation_text import sentence_parts

DURABILITY_EVENTS: Final = (Synced, Crashed, Failed, Restarted)
"""The events that affect durability; every user of `DurabilityTracker` must watch them."""

MAX_INTERVAL_LENGTH: Final = 65_536
"""Maximum instances checked or tracked per interval; a trace may claim one of 2^48."""

type WatchedTypes = tuple[type[Any], ...]
"""Event types and message types; a message type selects the `Sent` events that carry it."""


class Invariant(NamedTuple):
    """The description of one safety rule.

    Args:
        name: the name used in `Violation.rule`.
        source: the paper and section that state the rule.
        sentence: the rule in plain words, for the user.
    """

    name: str
    source: str
    sentence: str


class InvariantCheck:
    """Base class for a streaming check of one invariant, or of a few that share state.

    `watches` lists the event types that the check needs, and `rules` the invariants that it
    reports. A check with `needs_messages` is disabled for traces without message events, where it
    would report false violations.

    Frequent events are told apart with `type(event) is ...`: on a struct, a class pattern or an
    `isinstance` that fails takes five times as long.
    """

    watches: ClassVar[WatchedTypes] = ()
    rules: ClassVar[tuple[Invariant, ...]] = ()
    needs_messages: ClassVar[bool] = False

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        raise NotImplementedError


def new_violation(rule: str, kind: str, evidence: Iterable[int], **fields: object) -> Violation:
    """Return a violation with the text that `trace/violation_text.py` has for its kind."""
    texts = ((name, brief(it) if isinstance(it, Value) else str(it)) for name, it in fields.items())
    found = Violation(rule, tuple(evidence), kind=kind, fields=tuple(texts))
    return replace(found, text="".join(text for text, _ in sentence_parts(found)))


def violated(entry: Entry, rule: str, kind: str, *earlier: int, **fields: object) -> Violation:
    """Return a violation by `entry`, whose node and subject are added to the fields."""
    names = ("instance", "number", "value", "message", "client", "sequence")
    subject = {name: getattr(entry.event, name) for name in names if hasattr(entry.event, name)}
    return new_violation(rule, kind, (*earlier, entry.seq), node=entry.node, **subject | fields)


class DurabilityTracker[T]:
    """Buffers the items that nodes have written until they are synced.

    An item is durable once a `synced` event covers its mark. A crash loses unsynced items, unless
    the restart shows that they reached the disk anyway. A wipe loses them for certain.
    """

    def __init__(self) -> None:
        self.lost_writes = False  # whether the last entry lost unsynced items
        self._synced: dict[str, int] = {}
        self._pending: dict[str, list[tuple[int, T]]] = {}
        self._in_doubt: dict[str, list[tuple[int, T]]] = {}

    def add(self, node: str, mark: int, item: T) -> bool:
        """Buffer `item` until `mark` is synced; return True instead if it already is."""
        if mark <= self._synced.get(node, -1):
            return True
        self._pending.setdefault(node, []).append((mark, item))
        return False

    def observe(self, entry: Entry) -> list[T]:
        """Process one entry, and return the items that it makes durable."""
        self.lost_writes = False
        event = entry.event
        if type(event) is Synced:
            return self._sync(entry.node, event.mark)
        match event:
            case Crashed(kind="wipe"):  # the marks of a later disk say nothing about this one
                self._lose_unsynced(entry.node)
                self._in_doubt.pop(entry.node, None)
            case Crashed(kind=kind) if kind != "crash":  # a process crash keeps written data
                self._lose_unsynced(entry.node)
            case Failed(kind=kind) if kind != "fail":  # a plain failure keeps the memory
                self._lose_unsynced(entry.node)
            case Restarted(mark=mark):
                self._synced[entry.node] = mark
                return [
                    item
                    for item_mark, item in self._in_doubt.pop(entry.node, ())
                    if item_mark <= mark
                ]
        return []

    def _lose_unsynced(self, node: str) -> None:
        lost = self._pending.pop(node, None)
        self.lost_writes = bool(lost)
        if lost:
            self._in_doubt[node] = lost

    def _sync(self, node: str, mark: int) -> list[T]:
        self._synced[node] = mark
        pending = self._pending.get(node)
        if not pending:
            return []
        durable = [item for item_mark, item in pending if item_mark <= mark]
        is_all = len(durable) == len(pending)
        self._pending[node] = [] if is_all else [item for item in pending if item[0] > mark]
        return durable


class IntSet:
    """A set of integers, stored as sorted runs of consecutive members."""

    def __init__(self) -> None:
        self._lows: list[int] = []
        self._highs: list[int] = []

    def __contains__(self, number: int) -> bool:
        lows = self._lows
        if lows and number >= lows[-1]:  # fast path: most lookups hit the last run
            return number <= self._highs[-1]
        index = bisect_right(self._lows, number) - 1
        return index >= 0 and number <= self._highs[index]

    def __len__(self) -> int:
        return sum(high - low + 1 for low, high in zip(self._lows, self._highs, strict=True))

    @property
    def runs(self) -> int:
        """How many runs of consecutive members there are."""
        return len(self._lows)

    def has_at_least(self, number: int) -> bool:
        """Return whether any member is `number` or higher."""
        return bool(self._highs) and self._highs[-1] >= number

    def add(self, number: int) -> bool:
        """Add a number; return False if it was a member already."""
        lows = self._lows
        highs = self._highs
        if highs and number == highs[-1] + 1:  # fast path: most numbers extend the last run
            highs[-1] = number
            return True
        index = bisect_right(lows, number) - 1
        if index >= 0 and number <= highs[index]:
            return False
        joins_left = index >= 0 and highs[index] == number - 1
        joins_right = index + 1 < len(lows) and lows[index + 1] == number + 1
        if joins_left and joins_right:
            highs[index] = highs[index + 1]
            del lows[index + 1], highs[index + 1]
        elif joins_left:
            highs[index] = number
        elif joins_right:
            lows[index + 1] = number
        else:
            lows.insert(index + 1, number)
            highs.insert(index + 1, number)
        return True


def digest(value: Value) -> int:
    """Return a 64-bit hash of `value`, valid only within this process."""
    if type(value) is Command:
        # Python gives a text and the bytes of that text the same hash.
        return hash((value, type(value.value) is bytes))
    commands = commands_of(value)  # the no-op has none
    binary = [type(command.value) is bytes for command in commands]
    return hash((commands, bytes(binary)))
