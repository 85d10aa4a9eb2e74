"""Selects the rows to export: those of some instances, or of a range of events."""

import re
from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from paxos_engine.ladder.rounds import requested_keys
from paxos_engine.ladder.rows import Row
from paxos_engine.roles.messages import Accept, Accepts, Prepare, Promise
from paxos_engine.roles.values import Batch, Command, Value

_NUMBER: Final = r"#?(\d{1,3}(?:,\d{3}){1,5}|\d{1,18})"
_SPAN: Final = re.compile(rf"{_NUMBER}(?:\s*(?:-|\u2013|\.\.|to)\s*{_NUMBER})?", re.IGNORECASE)


class Span(NamedTuple):
    """A range of instances or events, including both ends."""

    first: int
    last: int

    def __str__(self) -> str:
        return str(self.first) if self.first == self.last else f"{self.first}-{self.last}"

    def overlaps(self, first: int, last: int | None) -> bool:
        """Return whether another range, which may have no end, has a number in common with this."""
        return first <= self.last and (last is None or self.first <= last)


def parse_span(text: str) -> Span:
    """Parse `4`, `4-9` or `#4 to #9`; raise ValueError with advice for anything else."""
    found = _SPAN.fullmatch(text.strip())
    if found is None:
        raise ValueError("write a number or a range, such as 4 or 4-9")
    first, last = (int(number.replace(",", "")) for number in found.groups(found[1]))
    if first > last:
        raise ValueError(f"write the lower number first: {last}-{first}")
    return Span(first, last)


def select_events(rows: Iterable[Row], events: Span) -> Iterator[Row]:
    """Yield the rows that are in progress during these events."""
    for row in rows:
        if row.seq > events.last:
            return
        if row.end >= events.first:
            yield row


def select_instances(all_rows: Iterable[Row], instances: Span) -> list[Row]:
    """Return the rows about these instances, and the rows that explain them.

    Those are the requests for their commands, each phase 1 that led to a proposal or came in
    between, and what happened to nodes and network in between.
    """

    def is_about(row: Row) -> bool:
        return any(instances.overlaps(*span) for span in row.instances)

    def is_phase_one(row: Row) -> bool:
        body = row.messages[0].body if row.messages else None
        return isinstance(body, Prepare | Promise) and instances.overlaps(body.first, body.last)

    rows = [row for row in all_rows if not row.instances or is_about(row) or is_phase_one(row)]
    about = list(filter(is_about, rows))
    if not about:
        return []
    numbers = {row.number for row in about}
    commands = {key for row in about for key in _proposed_commands(row, instances)}
    first = about[0].seq
    last = about[-1].end

    def explains(row: Row) -> bool:
        if is_phase_one(row):
            return row.number in numbers or first <= row.seq <= last
        if not row.messages:
            return first <= row.seq <= last
        return any(commands.intersection(requested_keys(message.body)) for message in row.messages)

    return [row for row in rows if is_about(row) or explains(row)]


def _proposed_commands(row: Row, instances: Span) -> Iterator[tuple[str, int]]:
    """Yield client and sequence number of the commands that a row proposes for these instances."""
    values: dict[int, Value] = {}
    for message in row.messages:
        if isinstance(message.body, Accept):
            values[message.body.instance] = message.body.value
        elif isinstance(message.body, Accepts):
            values.update(enumerate(message.body.values, message.body.first))
    for instance, value in values.items():
        for command in value.commands if isinstance(value, Batch) else (value,):
            if isinstance(command, Command) and instances.overlaps(instance, instance):
                yield command.client, command.sequence
