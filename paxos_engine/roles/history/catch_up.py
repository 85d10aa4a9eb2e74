"""Splits a catch-up into requests that can be in flight together, if the log's values are large.

A reply holds one page. With small values that is hundreds of entries, and applying them takes
longer than the round trip. With large values it is one or two, and the round trips take the time.
"""

from collections.abc import Iterator
from typing import Final

from paxos_engine.roles.acceptor import PAGE_BYTES
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.history.window import RequestWindow
from paxos_engine.roles.messages import CatchUpReply
from paxos_engine.roles.values import Value, value_size

MAX_INSTANCES_AHEAD: Final = 512
"""How far the requests reach beyond the chosen prefix. Heartbeats wait behind that many entries."""

MAX_PAGE_LENGTH: Final = MAX_INSTANCES_AHEAD // 2
"""The most entries per page with which several pages can be in flight."""


def entry_size(value: Value) -> int:
    """Return the bytes that an entry takes in a page."""
    return value_size(value) + 16


def page_size(reply: CatchUpReply) -> int:
    """Return the bytes of the entries in `reply`."""
    return sum(entry_size(value) for _, value in reply.entries)


def page_length(reply: CatchUpReply) -> int:
    """Return how many entries of the average size in `reply` fit a page; `reply` is not empty."""
    return max(1, PAGE_BYTES * len(reply.entries) // page_size(reply))


def last_worth_asking(log: ReplicatedLog, last: int, eager_bytes: int) -> int:
    """Return `last`, or an earlier end for a request that would mostly fetch known values.

    Up to `eager_bytes` of them cost less than another round trip. Small values do not count: no
    window fetches them, so each hole among them would take a round trip.
    """
    first = log.chosen_up_to + 1
    last_missing = first
    known_count = 0
    known_bytes = 0
    for instance in range(first, min(last, log.highest_chosen) + 1):
        chosen = log.chosen(instance)
        if chosen is None:
            last_missing = instance
        elif (size := entry_size(chosen.value)) * MAX_PAGE_LENGTH >= PAGE_BYTES:
            known_count += 1
            known_bytes += size
            is_mostly_known = 2 * known_count > instance - first
            if is_mostly_known and known_bytes > eager_bytes:
                return last_missing
    return last


def missing_pages(
    log: ReplicatedLog, window: RequestWindow, last: int, length: int
) -> Iterator[range]:
    """Yield the ranges of instances up to `last` that are neither known nor already requested.

    Each range has at most `length` instances.
    """
    start = log.chosen_up_to + 1
    end = min(last + 1, start + MAX_INSTANCES_AHEAD)
    while start < end:
        requested_until = window.end_of(start)
        if requested_until is not None:
            start = requested_until
        elif log.knows(start):
            start += 1
        else:
            limit = min(start + length, last + 1)
            stop = start + 1
            while stop < limit and not log.knows(stop) and window.end_of(stop) is None:
                stop += 1
            yield range(start, stop)
            start = stop
