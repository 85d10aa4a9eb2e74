"""What an explanation is made of: sentences as data, and the events that each rests on."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any, Final, NamedTuple

from paxos_engine.roles.events import Entry
from paxos_engine.roles.values import Batch, Command, NoOp, ProposalNumber, Value
from paxos_engine.trace.words import words
from paxos_engine.why.sentences import IN_SHORT, SENTENCES

VALUE_SHOWN: Final = 40
"""Characters of a value that a sentence names."""

IDENTIFIERS: Final = frozenset({"instance", "first", "last", "again", "earlier", "sequence"})
"""Fields whose numbers name something, as in #3774. Only counts get thousands separators."""


class Reason(NamedTuple):
    """A sentence.

    Args:
        kind: which of the `SENTENCES`.
        given: what it speaks of, by the names in its braces.
        events: the numbers of the entries that show it, in order.
    """

    kind: str
    given: Mapping[str, Any]
    events: tuple[int, ...] = ()

    @property
    def text(self) -> str:
        """The sentence in words."""
        return self._filled(SENTENCES)

    @property
    def in_short(self) -> str:
        """The same in a few words, for a line that goes on; only some kinds have them."""
        return self._filled(IN_SHORT)

    def _filled(self, table: Mapping[str, str]) -> str:
        return table[self.kind].format_map({k: _field(k, v) for k, v in self.given.items()})


class Explanation(NamedTuple):
    """What something is, and why it is so.

    Args:
        title: what it is, in one sentence.
        reasons: why, in the order of telling.
        remedy: what would help, as the name of an action and the nodes that it needs; empty where
            nothing has to be done.
    """

    title: Reason
    reasons: tuple[Reason, ...] = ()
    remedy: tuple[str, ...] = ()

    @property
    def lines(self) -> tuple[Reason, ...]:
        """All sentences, the title first."""
        return (self.title, *self.reasons)

    def to_plain(self) -> dict[str, Any]:
        """Return the explanation as plain data, for JSON."""
        return {
            "about": self.title.text,
            "because": [
                {"kind": each.kind, "text": each.text, "events": [*each.events]}
                for each in self.lines
            ],
            "remedy": [*self.remedy],
        }


def because(kind: str, events: Iterable[Entry | None] = (), /, **given: Any) -> Reason:
    """Return a sentence that rests on entries; those that are not there any more are left out."""
    numbers = sorted({entry.seq for entry in events if entry is not None})
    return Reason(kind, given, tuple(numbers))


class Outside(str):
    """Words that came from outside: a sentence has them in quotes."""

    __slots__ = ()


def short(value: Value) -> str:
    """Return what a value asks for, in one line that is not long; words from outside in quotes."""
    match value:
        case NoOp():
            return "a no-op"
        case Batch(commands):
            return f"a batch of {len(commands)} ({_some(commands)})"
        case Command() if value.opens_session:
            return f"the session of {value.client}"
    return quoted(words(value))


def quoted(said: str | bytes) -> str:
    """Return words from outside in one line that is not long, and in quotes."""
    text = said.decode("utf-8", "backslashreplace") if isinstance(said, bytes) else said
    text = " ".join(text.split()) or text
    text = text if len(text) <= VALUE_SHOWN else f"{text[: VALUE_SHOWN - 1]}…"
    mark = '"' if "'" in text else "'"
    return f"{mark}{text}{mark}"


def _some(commands: Iterable[Command]) -> str:
    """Return as many commands as have room."""
    shown = ""
    for command in commands:
        if len(shown) > VALUE_SHOWN // 2:
            return f"{shown}, …"
        shown += f"{', ' if shown else ''}{quoted(command.value)}"
    return shown


def listed(names: Iterable[str]) -> str:
    """Return names as a sentence has them: "A1, A2 and A4"."""
    *most, last = [*names] or ["nobody"]
    return f"{', '.join(most)} and {last}" if most else last


def _field(name: str, given: object) -> str:
    return str(given) if name in IDENTIFIERS and isinstance(given, int) else _said(given)


def _said(given: object) -> str:
    match given:
        case Outside():
            return quoted(given)
        case ProposalNumber() | str():
            return str(given)
        case Command() | Batch() | NoOp():
            return short(given)
        case tuple() | list():
            return listed(given)
        case float():
            return f"{given:.3f} s"
        case int():
            return f"{given:,}"
    return str(given)
