"""Coalesces the messages that a node sends to one peer in one turn.

Votes for neighbouring instances become one acknowledgement. Many requests of a client, many
answers, and the proposals of a primary for many instances share a message, because most of the cost
of a command is that of its messages. Each is still handled, voted on and answered separately.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import groupby, starmap
from typing import Any, Final

from paxos_engine.roles.effects import Outgoing
from paxos_engine.roles.messages import (
    MAX_INTERVALS,
    Accept,
    Accepted,
    Accepts,
    Decision,
    Message,
    Replies,
    Reply,
    Request,
    Requests,
)
from paxos_engine.roles.values import (
    MAX_BATCH,
    ZERO,
    ProposalNumber,
    command_size,
    utf8_size,
    value_size,
)

type VoteRange = tuple[ProposalNumber, int, int]
"""A proposal number, and the first and last instance of a run of votes for it."""

MIN_COALESCED: Final = 8
"""The minimum run of accepts, requests or replies to merge; fewer are easier to follow singly."""

MAX_COALESCED_BYTES: Final = 32_000
"""The approximate size limit of a merged message, all of which is lost with its datagram."""


def coalesce_outbox(outbox: Mapping[str, Sequence[Outgoing]]) -> dict[str, Sequence[Outgoing]]:
    """Coalesce the messages for each peer; identical batches are coalesced only once.

    Those peers then share the message objects, which are also encoded and decoded only once.
    """
    cache: dict[tuple[tuple[int, int], ...], list[Outgoing]] = {}
    by_peer: dict[str, Sequence[Outgoing]] = {}
    for to, batch in outbox.items():
        if len(batch) == 1:
            by_peer[to] = batch
            continue
        if len(outbox) == 1:
            by_peer[to] = coalesce(batch)
            continue
        key = tuple([(id(outgoing.message), outgoing.after) for outgoing in batch])
        found = cache.get(key)
        if found is None:
            cache[key] = coalesce(batch)
            by_peer[to] = cache[key]
        else:
            by_peer[to] = [
                Outgoing(to, merged.message, merged.after, merged.cause) for merged in found
            ]
    return by_peer


def coalesce(batch: Sequence[Outgoing]) -> list[Outgoing]:
    """Merge consecutive messages of the same type in a batch for one peer.

    A merged message depends on every record that its parts depend on.
    """
    messages: list[Outgoing] = []
    for kind, run in groupby(batch, key=lambda outgoing: type(outgoing.message)):
        group = list(run)
        if len(group) == 1 or kind not in _MERGERS:
            messages += group
        else:
            messages += _MERGERS[kind](group)
    return messages


def _merge_votes(group: Sequence[Outgoing]) -> Iterator[Outgoing]:
    last = group[-1]
    for accepted in acknowledgements(_vote_ranges(group)):
        yield Outgoing(last.to, accepted, last.after, last.cause)


def _vote_ranges(group: Sequence[Outgoing]) -> Iterator[VoteRange]:
    for outgoing in group:
        accepted = outgoing.message
        if isinstance(accepted, Accepted):
            for low, high in accepted.intervals:
                yield accepted.number, low, high


def acknowledgements(votes: Iterable[VoteRange]) -> Iterator[Accepted]:
    """Pack `votes`, in order, into as few `Accepted` messages as possible."""
    return starmap(Accepted, _in_intervals(votes))


def decisions(number: ProposalNumber, instances: Iterable[int]) -> Iterator[Decision]:
    """Pack the ascending `instances` chosen under `number` into few `Decision` messages.

    As with votes, instances between two intervals are not included.
    """
    ranges = ((number, instance, instance) for instance in instances)
    return starmap(Decision, _in_intervals(ranges))


def _in_intervals(
    votes: Iterable[VoteRange],
) -> Iterator[tuple[ProposalNumber, tuple[tuple[int, int], ...]]]:
    """Yield (number, intervals), merging only adjacent ranges so that no vote is invented."""
    intervals: list[tuple[int, int]] = []
    number = ZERO
    end = 0
    for voted, low, high in votes:
        if low == end + 1 and voted == number and intervals:
            start, _ = intervals[-1]
            intervals[-1] = (start, high)
        elif low > end and voted == number and len(intervals) < MAX_INTERVALS:
            intervals.append((low, high))
        else:
            if intervals:
                yield number, tuple(intervals)
            number = voted
            intervals = [(low, high)]
        end = high
    if intervals:
        yield number, tuple(intervals)


def _merge_accepts(group: Sequence[Outgoing]) -> Iterator[Outgoing]:
    for part in _split_by_size(group, lambda accept: value_size(accept.value)):
        for run in _consecutive(part):
            yield from _merge_if_many(run, _as_accepts)


def _as_accepts(accepts: Sequence[Accept]) -> Accepts:
    first = accepts[0]
    values = tuple([accept.value for accept in accepts])
    return Accepts(first.number, first.instance, values, first.chosen_up_to)


def _consecutive(group: Sequence[Outgoing]) -> Iterator[list[Outgoing]]:
    """Split accepts into runs of consecutive instances with equal number and chosen prefix."""
    run: list[Outgoing] = []
    expected: tuple[Any, ...] = ()
    for outgoing in group:
        accept: Any = outgoing.message
        if run and expected != (accept.instance, accept.number, accept.chosen_up_to):
            yield run
            run = []
        run.append(outgoing)
        expected = (accept.instance + 1, accept.number, accept.chosen_up_to)
    yield run


def _merge_requests(group: Sequence[Outgoing]) -> Iterator[Outgoing]:
    for part in _split_by_size(group, lambda request: command_size(request.command)):
        yield from _merge_if_many(part, _as_requests)


def _as_requests(requests: Sequence[Request]) -> Requests:
    return Requests(tuple([request.command for request in requests]))


def _merge_replies(group: Sequence[Outgoing]) -> Iterator[Outgoing]:
    for part in _split_by_size(group, _reply_size):
        yield from _merge_if_many(part, lambda replies: Replies(tuple(replies)))


def _reply_size(reply: Reply) -> int:
    # Count bytes, not characters: a message too large for a datagram would never arrive, however
    # often the client retries.
    return utf8_size(reply.result) + utf8_size(reply.client) + 64


def _merge_if_many(
    part: list[Outgoing], join: Callable[[Sequence[Any]], Message]
) -> list[Outgoing]:
    if len(part) < MIN_COALESCED:
        return part
    last = part[-1]
    message = join([outgoing.message for outgoing in part])
    return [Outgoing(last.to, message, last.after, last.cause)]


def _split_by_size(
    group: Sequence[Outgoing], size_of: Callable[[Any], int]
) -> Iterator[list[Outgoing]]:
    """Split `group` into parts that each fit one merged message."""
    sizes = [size_of(outgoing.message) for outgoing in group]
    if sum(sizes) <= MAX_COALESCED_BYTES and len(group) <= MAX_BATCH:
        yield list(group)
        return
    part: list[Outgoing] = []
    size = 0
    for outgoing, cost in zip(group, sizes, strict=True):
        if part and (size + cost > MAX_COALESCED_BYTES or len(part) >= MAX_BATCH):
            yield part
            part = []
            size = 0
        part.append(outgoing)
        size += cost
    yield part


_MERGERS: Final[dict[type[Message], Callable[[Sequence[Outgoing]], Iterator[Outgoing]]]] = {
    Accept: _merge_accepts,
    Accepted: _merge_votes,
    Request: _merge_requests,
    Reply: _merge_replies,
}
