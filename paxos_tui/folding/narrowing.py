"""Narrows a row to its notable commands, which under load share it with many others."""

from collections.abc import Container
from dataclasses import replace

from paxos_engine.ladder.label_parts import instance_count
from paxos_engine.ladder.rounds import instances_of
from paxos_engine.ladder.rows import Row, RowMessage, VoteTally
from paxos_engine.roles.messages import Replies, Reply, Request, Requests
from paxos_engine.roles.values import Command, Value, commands_of
from paxos_engine.trace.holes import Spans, merged
from paxos_engine.trace.value_text import as_typed, text_of, words
from paxos_tui.folding.importance import PHASE_ONE, is_classic_phase_one
from paxos_tui.folding.notable_commands import CommandKey, NotableCommands, NotableProposal


def narrow(row: Row, commands: NotableCommands, wanted: Container[CommandKey]) -> Row | None:
    """Return `row` with only the `wanted` commands: itself if it has no others, None if none.

    They must be among the notable `commands`.
    """
    if row.kind == "request":
        return _narrow_request(row, wanted)
    if row.kind == "reply":
        return _narrow_reply(row, wanted)
    if not _is_about_proposals(row):
        return None
    proposals = commands.proposals(row.number, row.instances)
    return _narrow_to_proposals(row, [it for it in proposals if _has_any(it.value, wanted)])


def commands_in(narrowed: Row, commands: NotableCommands) -> frozenset[CommandKey]:
    """Return the notable commands of a row that `narrow` has returned."""
    found: list[Command | Reply] = []
    if _is_about_proposals(narrowed):
        for proposal in commands.proposals(narrowed.number, narrowed.instances):
            found += commands_of(proposal.value)
    else:
        for message in narrowed.messages:
            body = message.body
            if isinstance(body, Request | Requests):
                found += body.commands
            elif isinstance(body, Reply | Replies):
                found += body.replies if isinstance(body, Replies) else [body]
    return frozenset(map(CommandKey.of, filter(commands.includes, found)))


def requests_in(row: Row, commands: NotableCommands, seq: int) -> tuple[Command, ...]:
    """Return the notable commands that a row requests up to `seq`, each once, oldest first."""
    found: list[Command] = []
    for message in row.until(seq):
        if isinstance(message.body, Request | Requests):
            found += filter(commands.includes, message.body.commands)
    return tuple(dict.fromkeys(found))


def _is_about_proposals(row: Row) -> bool:
    if row.kind in PHASE_ONE:
        return is_classic_phase_one(row)
    return row.kind in ("accept", "accepted") or row.what == "chosen"


def _has_any(value: Value, wanted: Container[CommandKey]) -> bool:
    return any(CommandKey.of(command) in wanted for command in commands_of(value))


def _narrow_request(row: Row, wanted: Container[CommandKey]) -> Row | None:
    found: dict[int, Command] = {}  # by sequence number, because retries repeat a command
    messages: list[RowMessage] = []
    for message in row.messages:
        body = message.body
        requested = body.commands if isinstance(body, Request | Requests) else ()
        notable = [command for command in requested if CommandKey.of(command) in wanted]
        found.update((command.sequence, command) for command in notable)
        if notable:
            messages.append(message)
    if not found:
        return None
    if len(found) == row.count:
        return row
    return replace(
        row,
        messages=messages,
        subject=_subject(row, *found.values()),
        count=len(found),
        only_commands=frozenset(map(CommandKey.of, found.values())),
    )


def _narrow_to_proposals(row: Row, proposals: list[NotableProposal]) -> Row | None:
    if not proposals:
        return None
    instances = merged((proposal.instance, proposal.instance) for proposal in proposals)
    if instances == row.instances:
        return row
    wanted = {proposal.instance for proposal in proposals}
    messages = [message for message in row.messages if _concerns(message, instances)]
    return replace(
        row,
        messages=messages or row.messages,  # a full row keeps only its first messages
        instances=instances,
        subject=_subject(row, *(proposal.value for proposal in proposals)),
        count=len(proposals),
        choices=[(vote, instance) for vote, instance in row.choices if instance in wanted],
        tallies=_tallies_of(row, wanted),
    )


def _tallies_of(row: Row, instances: Container[int]) -> tuple[VoteTally, ...]:
    """Return the tallies of some instances of a row; none unless it has one for each of its own."""
    if len(row.tallies) != instance_count(row):
        return ()
    every = (instance for low, high in row.instances for instance in range(low, high + 1))
    pairs = zip(every, row.tallies, strict=True)
    return tuple(tally for instance, tally in pairs if instance in instances)


def _narrow_reply(row: Row, wanted: Container[CommandKey]) -> Row | None:
    found: list[Reply] = []
    messages: list[RowMessage] = []
    for message in row.messages:
        body = message.body
        replies = body.replies if isinstance(body, Replies) else (body,)
        for reply in replies:
            if isinstance(reply, Reply) and CommandKey.of(reply) in wanted:
                found.append(reply)
                messages.append(message)
    if not found:
        return None
    instances = merged((reply.instance, reply.instance) for reply in found)
    count = len({reply.sequence for reply in found})
    if count == row.count:
        return row
    # The row knows only the longest wait, which may be that of another command.
    return replace(
        row,
        messages=messages,
        instances=instances,
        subject=found[0].result,
        count=count,
        seconds=0,
        only_commands=frozenset(map(CommandKey.of, found)),
    )


def _subject(row: Row, *values: Value) -> str:
    return ", ".join(text_of(words(as_typed(value, row.has_store))) for value in values)


def _concerns(message: RowMessage, instances: Spans) -> bool:
    """Return whether a message is about one of these instances."""
    for low, high in instances_of(message.body):
        if any(low <= last and first <= high for first, last in instances):
            return True
    return False
