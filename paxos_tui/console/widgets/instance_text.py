"""The details of one instance: its values in full, and each node's state."""

from collections.abc import Collection, Iterator, Mapping
from types import MappingProxyType
from typing import Final, NamedTuple

from paxos_engine import Batch, Cell, CellState, ClusterView, Command, Value
from paxos_engine.trace.value_text import as_typed
from paxos_tui.picture.instances import NOT_SEEN, cell_glyph
from paxos_tui.picture.parts import GLYPHS, Glyphs, Part
from paxos_tui.text import counted, visible

_NONE: Final[Mapping[Command, int]] = MappingProxyType({})


class Holder(NamedTuple):
    """One node's state for the instance, its glyph, and whether it still awaits an fsync."""

    node: str
    is_leader: bool
    cell: Cell
    glyph: str
    paint: str
    is_unsynced: bool = False


class InstanceFacts(NamedTuple):
    """The details of one instance, extracted from a view.

    Args:
        state: a description of the instance's progress.
        values: all values that nodes hold, the chosen one or else the highest vote first.
        chosen: how many leading `values` are chosen; more than one is a safety violation.
        holders: the state of every node.
        duplicates: duplicate command -> the instance that applied it, or 0 if unknown.
        early: the commands that were skipped, because earlier ones were missing.
        has_store: whether the state machine is known to be the key-value store.
    """

    state: str
    values: tuple[Value, ...] = ()
    chosen: int = 0
    holders: tuple[Holder, ...] = ()
    duplicates: Mapping[Command, int] = _NONE
    early: Collection[Command] = ()
    has_store: bool = False


def facts_of(view: ClusterView, instance: int, glyphs: Glyphs = GLYPHS) -> InstanceFacts:
    """Collect the details of `instance` from `view`."""
    chosen = [value for _, value in view.chosen_values(instance)]
    if not chosen and instance <= view.before_trace:
        return InstanceFacts(NOT_SEEN)
    if not view.is_kept(instance):
        return InstanceFacts("no longer kept")
    holders = tuple(
        Holder(
            name,
            is_leader,
            view.cell(name, instance),
            *cell_glyph(view, name, instance, glyphs),
            not is_leader and view.is_unsynced(name, instance),
        )
        for is_leader, nodes in ((True, view.leaders), (False, view.acceptors))
        for name in (node.name for node in nodes)
    )
    first = view.candidate(instance)
    values = chosen if first is None else [first]
    for held in (holder.cell.value for holder in holders):
        if held is not None and held not in values:
            values.append(held)
    return InstanceFacts(
        _state(view, instance),
        tuple(values),
        len(view.chosen_values(instance)),
        holders,
        dict(view.done_before(instance)),
        frozenset(view.chosen_early(instance)),
        view.messages.results.has_store,
    )


def _state(view: ClusterView, instance: int) -> str:
    numbers = [str(number) for number, _ in view.chosen_values(instance)]
    if len(numbers) > 1:
        return f"{len(numbers)} values are chosen, under {' and '.join(numbers)}"
    if numbers:
        caveat = ", as far as seen" if view.is_incomplete(instance) else ""
        knows = f"{view.known_by(instance)} of {len(view.leaders)} leaders"
        return f"chosen under {numbers[0]}; {knows} learned it{caveat}"
    if view.is_incomplete(instance):
        return "outcome not seen"
    if view.candidate(instance) is not None:
        return "accepted by some acceptors, but not known to be chosen"
    return "no acceptor has voted yet"


def instance_details(facts: InstanceFacts) -> list[Part]:
    """Return state, nodes and values; each command of a value begins a line."""
    parts = _heading("state", facts.state)
    if facts.holders:
        parts += _heading("nodes")
    several = len(facts.values) > 1
    for holder in facts.holders:
        value = holder.cell.value
        label = f"value {facts.values.index(value) + 1}" if several and value else ""
        parts += _holder_line(holder, label)
    for count, value in enumerate(facts.values, 1):
        parts += _value_lines(value, count, facts)
    return parts


def _heading(words: str, more: str = "") -> list[Part]:
    return [Part("\n"), Part(words, "head"), Part(f"  {more}\n" if more else "\n")]


def _holder_line(holder: Holder, value: str) -> list[Part]:
    return [
        Part(f"  {holder.node:<4}", "strong"),
        Part(f"{holder.glyph} {_holder_label(holder):<26} ", holder.paint),
        Part(f"{holder.cell.number_text:<8} {value}".rstrip() + "\n"),
    ]


def _value_lines(value: Value, count: int, facts: InstanceFacts) -> Iterator[Part]:
    chosen = count <= facts.chosen
    name = f" {count}" if len(facts.values) > 1 else ""
    has_votes = any(not h.is_leader and h.cell.value == value for h in facts.holders)
    leads = count == 1 and has_votes
    status = "chosen" if chosen else "highest vote" if leads else "not chosen"
    yield from _heading(f"value{name}, {status}", _kind(value))
    for line in lines_of(value, facts.duplicates, facts.early, facts.has_store):
        yield Part(f"  {line}\n", "chosen" if chosen else "accepted")


def _holder_label(holder: Holder) -> str:
    """Describe a node's state; an acceptor only votes for the chosen value, never learns it."""
    state = holder.cell.state
    voted = not holder.is_leader and state in (CellState.CHOSEN, CellState.NOOP)
    text = "accepted what is chosen" if voted else _STATE_LABELS.get(state, state.value)
    return f"{text}, not on disk yet" if holder.is_unsynced else text


_STATE_LABELS = {
    CellState.CHOSEN: "learned",
    CellState.NOOP: "learned the no-op",
    CellState.EMPTY: "nothing",
}


def _kind(value: Value) -> str:
    if isinstance(value, Batch):
        return counted(len(value.commands), "command")
    return "1 command" if isinstance(value, Command) else "no-op"


def lines_of(
    value: Value,
    duplicates: Mapping[Command, int] = _NONE,
    early: Collection[Command] = (),
    has_store: bool = False,
) -> Iterator[str]:
    """Yield one line per command in `value`: client, sequence number and full operation.

    Args:
        value: a chosen or proposed value.
        duplicates: see `InstanceFacts`.
        early: likewise.
        has_store: likewise.
    """
    commands = value.commands if isinstance(value, Batch) else (value,)
    for command in commands:
        if isinstance(command, Command):
            text = as_typed(command.value, has_store)
            operation = "opens a session" if command.opens_session else visible(text, full=True)
            done = duplicates.get(command)
            where = f"instance {done}" if done else "an earlier instance"
            no_effect = "" if done is None else f"  (no effect: already applied in {where})"
            if command in early:
                no_effect = "  (no effect: an earlier command is missing)"
            yield f"{command.client}#{command.sequence}  {operation}{no_effect}"
        else:
            yield "no-op: it fills the instance, and does nothing"
