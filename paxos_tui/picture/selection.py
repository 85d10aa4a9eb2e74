"""Selects the rows to export: those of some instances, or of a range of events."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from paxos_engine import Rung
from paxos_engine.ladder.rounds import asked_by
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
        """Say whether another range, which may have no end, has a number in common with this."""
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


def select_events(rungs: Iterable[Rung], events: Span) -> Iterator[Rung]:
    """Yield the rows that are in progress during these events."""
    for rung in rungs:
        if rung.seq > events.last:
            return
        if rung.end >= events.first:
            yield rung


def select_instances(rungs: Iterable[Rung], instances: Span) -> list[Rung]:
    """Return the rows about these instances, and the rows that explain them.

    Those are the requests for their commands, each phase 1 that led to a proposal or came in
    between, and what happened to nodes and network in between.
    """

    def is_about(rung: Rung) -> bool:
        return any(instances.overlaps(*span) for span in rung.instances)

    def is_phase_one(rung: Rung) -> bool:
        body = rung.letters[0].body if rung.letters else None
        return isinstance(body, Prepare | Promise) and instances.overlaps(body.first, body.last)

    rows = [rung for rung in rungs if not rung.instances or is_about(rung) or is_phase_one(rung)]
    about = [*filter(is_about, rows)]
    if not about:
        return []
    numbers = {rung.number for rung in about}
    commands = {key for rung in about for key in _proposed_commands(rung, instances)}
    first, last = about[0].seq, about[-1].end

    def explains(rung: Rung) -> bool:
        if is_phase_one(rung):
            return rung.number in numbers or first <= rung.seq <= last
        if not rung.letters:
            return first <= rung.seq <= last
        return any(commands.intersection(asked_by(letter.body)) for letter in rung.letters)

    return [rung for rung in rows if is_about(rung) or explains(rung)]


def _proposed_commands(rung: Rung, instances: Span) -> Iterator[tuple[str, int]]:
    """Yield client and sequence number of the commands that a row proposes for these instances."""
    values: dict[int, Value] = {}
    for letter in rung.letters:
        if isinstance(letter.body, Accept):
            values[letter.body.instance] = letter.body.value
        elif isinstance(letter.body, Accepts):
            values.update(enumerate(letter.body.values, letter.body.first))
    for instance, value in values.items():
        for command in value.commands if isinstance(value, Batch) else (value,):
            if isinstance(command, Command) and instances.overlaps(instance, instance):
                yield command.client, command.sequence
