"""The data types of explanations: templated sentences with their supporting events."""

from collections.abc import Iterable, Mapping
from typing import Any, Final, NamedTuple

from paxos_engine.roles.events import Entry
from paxos_engine.roles.values import Batch, Command, NoOp, ProposalNumber, Value
from paxos_engine.trace.value_text import as_typed, text_of, words
from paxos_engine.trace.wording import listed
from paxos_engine.why.sentences import IN_SHORT, breaches
from paxos_engine.why.wording import Wording

MAX_VALUE_CHARS: Final = 40
"""Maximum length of a value quoted in a sentence."""

IDENTIFIERS: Final = frozenset({"instance", "first", "last", "again", "earlier", "sequence"})
"""Fields whose numbers name something, as in #3774. Only counts get thousands separators."""

_BREACHES: Final = {
    *breaches.SENTENCES,
    "two values", "leaders differ", "both are chosen", "rule broken",
}  # fmt: skip


class Reason(NamedTuple):
    """One sentence of an explanation.

    Args:
        kind: the key of the template in `SENTENCES`.
        given: the values for the template's placeholders, and the `wording` if it is unusual.
        events: the sequence numbers of the supporting entries, in order.
    """

    kind: str
    given: Mapping[str, Any]
    events: tuple[int, ...] = ()

    @property
    def wording(self) -> Wording:
        """What the words of the sentence allow for."""
        return self.given.get("wording") or Wording()

    @property
    def text(self) -> str:
        """The formatted sentence."""
        return self._format(self.wording.template(self.kind))

    @property
    def in_short(self) -> str:
        """The short form, for status lines; only the kinds in `IN_SHORT` have one."""
        return self._format(IN_SHORT[self.kind])

    def _format(self, template: str) -> str:
        is_typed = self.wording.is_typed
        fields = {k: _field(k, v, is_typed) for k, v in self.given.items() if k != "wording"}
        return template.format_map(fields)


class Explanation(NamedTuple):
    """A statement about a run, with its reasons.

    Args:
        title: the statement, in one sentence.
        reasons: the supporting sentences, in reading order.
        remedy: the name of a corrective action followed by its nodes, such as `("recover", "A1")`
            or `("heal",)`; empty if there is none.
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
                {"kind": line.kind, "text": line.text, "events": list(line.events)}
                for line in self.lines
            ],
            "remedy": list(self.remedy),
        }


def because(kind: str, events: Iterable[Entry | None] = (), /, **fields: Any) -> Reason:
    """Build a `Reason` from template `kind` that cites `events`, ignoring any None."""
    numbers = sorted({entry.seq for entry in events if entry is not None})
    return Reason(kind, fields, tuple(numbers))


def worded(explanation: Explanation, wording: Wording) -> Explanation:
    """Return `explanation` in `wording`. One that names a breach guarantees nothing."""
    if any(line.kind in _BREACHES for line in explanation.lines):
        wording = wording._replace(has_wrong_rule=True)
    if wording == Wording():
        return explanation
    title, *reasons = (r._replace(given={**r.given, "wording": wording}) for r in explanation.lines)
    return Explanation(title, tuple(reasons), explanation.remedy)


class UserText(str):
    """Marks user-supplied text, which a sentence puts in quotes."""

    __slots__ = ()


def value_label(value: Value, max_chars: int = MAX_VALUE_CHARS) -> str:
    """Return a short one-line label for `value`, with user-supplied text in quotes."""
    match value:
        case NoOp():
            return "a no-op"
        case Batch(commands):
            return f"a batch of {len(commands)} ({_batch_preview(commands)})"
        case Command() if value.opens_session:
            return f"the session of {value.client}"
    return quoted(words(value), max_chars)


def quoted(raw: str | bytes, max_chars: int = MAX_VALUE_CHARS) -> str:
    """Return user-supplied text on one line, truncated and in quotes."""
    text = text_of(raw)
    text = " ".join(text.split()) or text
    text = text if len(text) <= max_chars else f"{text[: max_chars - 1]}…"
    mark = '"' if "'" in text else "'"
    return f"{mark}{text}{mark}"


def _batch_preview(commands: Iterable[Command]) -> str:
    """Return the first few commands of a batch, quoted."""
    shown = ""
    for command in commands:
        if len(shown) > MAX_VALUE_CHARS // 2:
            return f"{shown}, …"
        shown += f"{', ' if shown else ''}{quoted(command.value)}"
    return shown


def _field(name: str, given: object, is_typed: bool) -> str:
    if isinstance(given, Value):
        return value_label(as_typed(given, is_typed))
    return str(given) if name in IDENTIFIERS and isinstance(given, int) else _format_field(given)


def _format_field(value: object) -> str:
    match value:
        case UserText():
            return quoted(value)
        case ProposalNumber() | str():
            return str(value)
        case tuple() | list():
            return listed(value)
        case float():
            return f"{value:.3f} s"
        case int():
            return f"{value:,}"
    return str(value)
