"""The outline of a run: all its rows but those of the load, with an index of the important ones."""

from bisect import bisect_left
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from paxos_engine.ladder.rows import NOW, Row
from paxos_engine.roles.events import BecamePrimary
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.value_text import as_typed
from paxos_tui.folding.fold import Contents
from paxos_tui.folding.importance import INDEXED_IMPORTANCES, Importance, is_election_message
from paxos_tui.folding.lines import Line, row_at
from paxos_tui.folding.narrowing import commands_in, narrow
from paxos_tui.folding.notable_commands import CommandKey, NotableCommands

NOTABLE_IMPORTANCES: Final = (
    Importance.CHOICE,
    Importance.OUTCOME,
    Importance.COMMAND,
    Importance.FAULT,
)
"""The rows that never vanish: each is drawn, or lies in a fold that has a line."""


@dataclass
class Outline:
    """Lines in order, with indexes, so that no query reads them all.

    Args:
        commands: says which commands are typed ones.
        lines: the lines.
        key_positions: where in `lines` those of each of the `INDEXED_IMPORTANCES` are.
        command_positions: where those are that concern a typed command.
        election_positions: where the prepares and promises of elections are.
        requests: where each typed command is first requested, oldest first.
        faults_from: the entry before which faults were folded for good.
        commands_from: the entry before which steps of typed commands were folded for good.
        requests_from: the entry before which even their requests were, so that no fold counts them.
        unloaded_from: the entry since which no load has run; `NOW` while one is running.
        seq: the entry as of which the rows are read. They may have grown since.
    """

    commands: NotableCommands = field(default_factory=NotableCommands)
    lines: list[Line] = field(default_factory=list)
    key_positions: dict[Importance, list[int]] = field(
        default_factory=lambda: {importance: [] for importance in INDEXED_IMPORTANCES}
    )
    command_positions: list[int] = field(default_factory=list)
    election_positions: list[int] = field(default_factory=list)
    requests: dict[CommandKey, int] = field(default_factory=dict)
    faults_from: int = 0
    commands_from: int = 0
    requests_from: int = 0
    unloaded_from: int = NOW
    seq: int = NOW

    def shows_network(self, row: Row) -> bool:
        """Return whether the log is about the adversary at this row: it is on, and no load runs."""
        return row.has_adversary and row.seq >= self.unloaded_from

    def extend(self, later: Iterable[Line]) -> None:
        """Append lines. A fold becomes part of a fold before it, except after a silence."""
        lines = self.lines
        for line in later:
            if line.is_folded:
                if not (lines and lines[-1].is_folded) or line.ends_silence:
                    lines.append(line)
            else:
                self._append_row(line)

    def _append_row(self, line: Line) -> None:
        at = len(self.lines)
        if line.commands:
            self.command_positions.append(at)
            if line.row.what == "request" and (new := line.commands.difference(self.requests)):
                self.requests.update(dict.fromkeys(sorted(new), at))
                # A first request may share its datagram with the retries of other commands.
                line = line._replace(importance=max(line.importance, Importance.COMMAND))
        elif is_election_message(line.row):
            self.election_positions.append(at)
        if line.importance in self.key_positions:
            self.key_positions[line.importance].append(at)
        self.lines.append(line)

    def prefix(self, count: int) -> Outline:
        """Return a copy with the first `count` lines."""
        span = range(count)
        requests = self.requests.copy()
        while requests and next(reversed(requests.values())) >= count:
            requests.popitem()
        return replace(
            self,
            lines=self.lines[:count],
            key_positions={key: self.positions(key, span) for key in INDEXED_IMPORTANCES},
            command_positions=within(self.command_positions, span),
            election_positions=within(self.election_positions, span),
            requests=requests,
        )

    def position_of(self, seq: int) -> int:
        """Return the position of the first line that begins at or after entry `seq`."""
        return row_at(self.lines, seq - 1) + 1

    def span(self, first: Row, following: Row) -> range:
        """Return the positions of the lines from `first` up to, but not including, `following`."""
        return range(self.position_of(first.seq), self.position_of(following.seq))

    def positions(self, importance: Importance, span: range) -> list[int]:
        """Return the positions within `span` of the lines with one of the `INDEXED_IMPORTANCES`."""
        return within(self.key_positions[importance], span)

    def phase_one(self, number: ProposalNumber | None, span: range) -> list[int]:
        """Return the positions of the first prepare and promises under `number` within `span`."""
        first_of_kind: dict[str, int] = {}
        for at in within(self.election_positions, span):
            row = self.lines[at].row
            if row.number == number:
                first_of_kind.setdefault(row.kind, at)
        return list(first_of_kind.values())

    def has_notable(self, span: range) -> bool:
        """Return whether `span` has a line with one of the `NOTABLE_IMPORTANCES`."""
        return any(self.positions(importance, span) for importance in NOTABLE_IMPORTANCES)

    def contents(self, span: range) -> Contents:
        """Return what a fold says about the typed commands and the takeovers in `span`."""
        commands = [
            as_typed(command, self.lines[at].row.has_store)
            for at in self.positions(Importance.COMMAND, span)
            for command in self.lines[at].requests
            if self.requests[CommandKey.of(command)] == at
        ]
        outcomes = (self.lines[at].row for at in self.positions(Importance.OUTCOME, span))
        return Contents(
            command_count=len(commands),
            command=commands[0].value if commands else "",
            new_primaries=tuple(row.node for row in outcomes if row.event is BecamePrimary),
            has_uncounted=bool(span) and self.lines[span.start].seq < self.requests_from,
        )

    def sharers(self, accept: Row) -> frozenset[CommandKey]:
        """Return the typed commands in the instances of a row."""
        return commands_in(accept, self.commands)

    def row_for(self, at: int, commands: Collection[CommandKey]) -> Row:
        """Return the row at a position, with no commands but these, which must be among its own."""
        line = self.lines[at]
        if len(commands) == len(line.commands) or line.importance is Importance.VIOLATION:
            return line.shown_row
        return narrow(line.row, self.commands, commands) or line.shown_row


def within(positions: Sequence[int], span: range) -> list[int]:
    """Return those of the ascending `positions` that lie in `span`."""
    return list(positions[bisect_left(positions, span.start) : bisect_left(positions, span.stop)])
