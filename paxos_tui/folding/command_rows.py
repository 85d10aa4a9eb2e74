"""Finds the rows that show how a typed command was chosen."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, NamedTuple

from paxos_engine.ladder.rows import Row
from paxos_tui.folding.importance import Importance, is_pre_vote
from paxos_tui.folding.lines import Line

PHASE_ONE: Final = ("prepare", "promise")


class CommandRows(NamedTuple):
    """The rows of one command, as positions in a list of lines.

    Args:
        ends: its request, and the reply that reached the client.
        consensus: its accept, and the votes that chose it.
        examples: a retransmission and a late arrival, which show what the network did.
        others: the rows between request and reply, except pre-votes and those of other instances.
    """

    ends: list[int]
    consensus: list[int]
    examples: list[int]
    others: list[int]


def find_command_rows(lines: Sequence[Line], request: int) -> CommandRows:
    """Return the rows that exist so far of the command that `lines[request]` submits."""
    command = max(lines[request].commands)
    later = {at: lines[at] for at in range(request + 1, len(lines)) if not lines[at].is_folded}
    own = {at: line for at, line in later.items() if command in line.commands}

    choice = [at for at, line in own.items() if line.importance is Importance.CHOICE][:1]
    chosen_at = min(choice, default=len(lines))
    proposals = [at for at, line in own.items() if line.importance is Importance.PROPOSAL]
    proposal = [at for at in proposals if at < chosen_at][-1:]
    replies = [at for at, line in own.items() if line.row.what == "reply"]
    received = [at for at in replies if not _is_lost(lines[at].shown_row)][:1]
    answered_at = min(received, default=len(lines))

    retries = [at for at, line in own.items() if line.row.again and at < chosen_at]
    resent_accepts = [at for at in retries if lines[at].row.what == "accept"]
    instances = [lines[at].shown_row.instances for at in proposal]
    arrivals = [
        at
        for at, line in later.items()
        if line.row.what == "arrival" and line.row.instances in instances
    ]
    arrival = [at for at in arrivals if at < chosen_at][-1:] or arrivals[:1]
    related = [
        at
        for at, line in later.items()
        if at in own or line.row.instances in ((), *instances) or line.row.kind in PHASE_ONE
    ]
    return CommandRows(
        ends=[request, *(received or replies[:1])],
        consensus=[*proposal, *choice],
        examples=[*(resent_accepts or retries)[-1:], *arrival],
        others=[at for at in related if at < answered_at and not is_pre_vote(lines[at].row)],
    )


def _is_lost(row: Row) -> bool:
    return all(message.fate == "lost" for message in row.messages)
