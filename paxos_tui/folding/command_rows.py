"""Finds the rows of typed commands, so that the layout can treat each command as one unit."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from typing import NamedTuple

from paxos_engine.ladder.rounds import requested_keys
from paxos_engine.ladder.rows import NOW, Row
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.holes import Spans
from paxos_tui.folding.importance import PHASE_ONE, shows_choice
from paxos_tui.folding.notable_commands import CommandKey
from paxos_tui.folding.outline import Outline

type _Rows = Mapping[int, Row]
"""Rows by their position in an outline, in order."""

type _Receipt = tuple[str, ProposalNumber | None, Spans]
"""An acceptor, and the number and the instance of a proposal."""


class CommandRows(NamedTuple):
    """The rows of one typed command, as ascending positions in an outline.

    Args:
        key: the command.
        steps: its first request, the rows that brought it to the proposer, and its accept,
            `[CHOSEN]` and reply, as far as they exist.
        quorum: the rows with the rest of the quorum of that `[CHOSEN]`, and the votes in each.
        votes: the rows before its choice in which an acceptor votes for the first time.
        phase_one: in classic mode, its prepare and the first row of promises.
        examples: the retransmissions and late arrivals that best show what the network did.
        choices: its rows with `[CHOSEN]`. There are two if it is chosen in two instances.
        others: the rest of its rows.
        batch: the typed commands that share its request's row or its instance, and itself.
        rows: all its rows, narrowed to it.
        receipts: the row in which each acceptor first receives each of its proposals.
    """

    key: CommandKey
    steps: list[int]
    quorum: dict[int, int]
    votes: list[int]
    phase_one: list[int]
    examples: list[int]
    choices: list[int]
    others: list[int]
    batch: frozenset[CommandKey]
    rows: _Rows
    receipts: Mapping[_Receipt, int]

    def causes(self, positions: Iterable[int]) -> set[int]:
        """Return the earlier rows in which the acceptors of these rows have received the accept.

        Without them, an acceptor would seem to vote for an accept that was lost or is still late.
        """
        found: set[int] = set()
        unread = list(positions)
        while unread:
            at = unread.pop()
            row = self.rows[at]
            for node in row.active:
                cause = self.receipts.get((node, row.number, row.instances), at)
                if cause < at and cause not in found:
                    found.add(cause)
                    unread.append(cause)
        return found

    @property
    def is_answered(self) -> bool:
        """Whether its steps end with a reply."""
        return self.rows[self.steps[-1]].what == "reply"

    def accept_overtaken_by(self, later: CommandRows) -> int | None:
        """Return its accept that left a gap: it chose nothing, but its leader's `later` did."""
        numbers = {later.rows[at].number for at in later.choices}
        numbers -= {self.rows[at].number for at in self.choices}
        chosen_at = min(self.choices, default=NOW)  # a later accept only repeats the choice
        accepts = [at for at in _of_kind(self.rows, "accept") if at < chosen_at]
        return next((at for at in accepts if self.rows[at].number in numbers), None)

    def last_dependent_row(self) -> int:
        """Return its last row that is a step, or would mislead if only its steps were above it."""
        caused = (at for at in self.others if self.causes([at]).difference(self.steps))
        return max([*self.steps, *self.quorum, *self.choices, *caused])


class CommandFinder:
    """Finds commands in an outline. It reads back only as far as the oldest one asked for."""

    def __init__(self, outline: Outline) -> None:
        self._outline = outline
        self._unread = len(outline.command_positions)
        self._positions: defaultdict[CommandKey, list[int]] = defaultdict(list)  # newest first

    def newest_first(self, span: range) -> Iterator[CommandRows]:
        """Yield the commands that are requested in `span`, and still have all their steps."""
        outline = self._outline
        for key, at in reversed(outline.requests.items()):
            if at < span.start or outline.lines[at].seq < outline.commands_from:
                return
            if at in span:
                yield self.find(key)

    def with_batch(self, command: CommandRows) -> list[CommandRows]:
        """Return a command, followed by those that cannot be left out if it is drawn."""
        found = {command.key: command}
        unread = [command]
        while unread:
            for key in sorted(unread.pop().batch - found.keys()):
                if key in self._outline.requests:
                    found[key] = self.find(key)
                    unread.append(found[key])
        return list(found.values())

    def find(self, key: CommandKey) -> CommandRows:
        """Return the rows that a command has so far. The outline must have its request."""
        outline = self._outline
        request = outline.requests[key]
        while self._unread and outline.command_positions[self._unread - 1] >= request:
            self._unread -= 1
            at = outline.command_positions[self._unread]
            for command in outline.lines[at].commands:
                self._positions[command].append(at)
        rows = {at: outline.row_for(at, [key]) for at in reversed(self._positions[key])}
        return _command_rows(key, rows, outline)


def _command_rows(key: CommandKey, rows: _Rows, outline: Outline) -> CommandRows:
    seq = outline.seq
    reply = _reply(rows, seq)
    choices = [at for at, row in rows.items() if shows_choice(row, seq)]
    # A command that is chosen twice is applied, and answered, in only one of the instances.
    answered = [rows[at].instances for at in reply]
    choice = ([at for at in choices if rows[at].instances in answered] or choices)[:1]
    proposal = _same_proposal(rows, choice or _of_kind(rows, "accept")[-1:])
    accept = _of_kind(proposal, "accept")[:1]
    chosen_at = min(choice, default=NOW)
    votes = _first_votes(proposal, set(), seq)
    route = [step for at in accept for step in _route(key, rows, at, seq)]
    return CommandRows(
        key,
        steps=sorted({min(rows), *route, *accept, *choice, *reply}),
        quorum=_rest_of_quorum(proposal, chosen_at, seq) if choice else {},
        votes=[at for at in votes if at < chosen_at],
        phase_one=[at for kind in PHASE_ONE for at in _of_kind(proposal, kind)[:1]],
        examples=_examples(rows, proposal, min(accept, default=NOW), chosen_at, reply),
        choices=choices,
        others=[at for at in rows if at not in choices],
        batch=outline.lines[min(rows)].commands.union(
            *(outline.sharers(rows[at]) for at in accept)
        ),
        rows=rows,
        receipts=_receipts(rows, seq),
    )


def _of_kind(rows: _Rows, what: str) -> list[int]:
    return [at for at, row in rows.items() if row.what == what]


def _same_proposal(rows: _Rows, positions: Iterable[int]) -> _Rows:
    """Return the rows with the proposal number and the instance of those at `positions`."""
    proposals = [(rows[at].number, rows[at].instances) for at in positions]
    return {at: row for at, row in rows.items() if (row.number, row.instances) in proposals}


def _route(key: CommandKey, rows: _Rows, accepted_at: int, seq: int) -> list[int]:
    """Return the request, and any forwards, by which a command reached the sender of an accept.

    The first request is preferred, because it is drawn anyway, and then the latest. There is no
    route to a leader that knows the command only from a promise.
    """
    first, *later = (at for at, row in rows.items() if row.kind == "request" and at < accepted_at)
    route = []
    receiver = rows[accepted_at].node
    before = accepted_at
    while receiver.startswith("L"):
        candidates = (at for at in (first, *reversed(later)) if at < before)
        found = next((at for at in candidates if _brings(rows[at], key, receiver, seq)), None)
        if found is None:
            break
        route.append(found)
        receiver = rows[found].node
        before = found
    return route


def _brings(row: Row, key: CommandKey, receiver: str, seq: int) -> bool:
    """Return whether a row of requests shows a command arrive at `receiver`, and no duplicate."""
    if row.what == "arrival" and row.again:
        return False
    return any(
        message.to == receiver
        and message.fate_in_row(seq) == "delivered"
        and key in requested_keys(message.body)
        for message in row.messages
    )


def _receipts(rows: _Rows, seq: int) -> dict[_Receipt, int]:
    receipts: dict[_Receipt, int] = {}
    for at, row in rows.items():
        for message in row.messages if row.kind == "accept" else ():
            if message.to.startswith("A") and message.fate_in_row(seq) == "delivered":
                receipts.setdefault((message.to, row.number, row.instances), at)
    return receipts


def _reply(rows: _Rows, seq: int) -> list[int]:
    """Return the reply that reached the client first, or else the last one sent, if any."""
    replies = _of_kind(rows, "reply")
    arrivals = [
        (message.end, at)
        for at in replies
        for message in rows[at].until(seq)
        if message.fate_at(seq) == "delivered"
    ]
    return [min(arrivals)[1]] if arrivals else replies[-1:]


def _voters(row: Row, seq: int) -> set[str]:
    return {message.sender for message in row.until(seq)} if row.is_round else {row.node}


def _first_votes(proposal: _Rows, known: set[str], seq: int) -> dict[int, int]:
    """Return the rows with voters that are not `known` or in an earlier row, and their number."""
    voters = set(known)
    counts = {}
    for at in _of_kind(proposal, "accepted"):
        if new := _voters(proposal[at], seq) - voters:
            voters |= new
            counts[at] = len(new)
    return counts


def _rest_of_quorum(proposal: _Rows, chosen_at: int, seq: int) -> dict[int, int]:
    """Return as many of the first votes as the deciding row lacks for a quorum."""
    voters = _voters(proposal[chosen_at], seq)
    missing = proposal[chosen_at].quorum - len(voters)
    needed = {}
    for at, count in _first_votes(proposal, voters, seq).items():
        if missing <= 0:
            break
        needed[at] = count
        missing -= count
    return needed


def _examples(
    rows: _Rows, proposal: _Rows, accepted_at: int, chosen_at: int, reply: list[int]
) -> list[int]:
    """Return the rows that led to a step, where the step before it did not, the best first."""
    requests = [at for at in _of_kind(rows, "request")[1:] if at < accepted_at]
    accepts = [at for at in _of_kind(proposal, "accept")[1:] if at < chosen_at]
    arrivals = _of_kind(proposal, "arrival")
    before_choice = [at for at in arrivals if at < chosen_at]
    replies = [at for at in _of_kind(rows, "arrival") if rows[at].kind == "reply"]
    is_reply_late = any(message.late for at in reply for message in rows[at].messages)
    late_reply = replies[:1] if is_reply_late else []
    return [*requests[-1:], *accepts[-1:], *late_reply, *(before_choice[-1:] or arrivals[:1])]
