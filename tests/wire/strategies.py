"""Hypothesis strategies for all messages, and builders for datagrams with arbitrary content."""

from collections.abc import Callable
from hashlib import blake2b, sha256
from typing import Any

import msgpack
import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from paxos_engine.roles.messages import (
    Accept,
    Accepted,
    AcceptedReport,
    Accepts,
    Admit,
    CatchUpReply,
    CatchUpRequest,
    Compacted,
    Decision,
    Heartbeat,
    HeartbeatReply,
    Message,
    Nack,
    Prepare,
    PreVote,
    PreVoteReply,
    Promise,
    Redirect,
    Rejoin,
    Replies,
    Reply,
    Request,
    Requests,
    SnapshotChunk,
    SnapshotRequest,
    TakeSnapshot,
)
from paxos_engine.roles.values import (
    MAX_INSTANCE,
    MAX_ROUND,
    NOOP,
    Batch,
    Command,
    ProposalNumber,
)
from paxos_engine.wire.codec import (
    MAC_BYTES,
    MAX_RECEIVERS,
    VERSION,
    Codec,
)

KEY = b"a key of this run"
CODEC = Codec("here", KEY)
HEAD = ("here", "L1", ["A1"])
LONGEST_RECEIVER_LIST = [f"A{n}" for n in range(99 - MAX_RECEIVERS, 99)]
NUMBER = ProposalNumber(3, 1)

names = st.from_regex(r"[LAC][1-9][0-9]?", fullmatch=True)
instances = st.integers(1, MAX_INSTANCE - 1)
counts = st.integers(0, MAX_INSTANCE - 1)
numbers = st.builds(ProposalNumber, st.integers(0, MAX_ROUND - 1), st.integers(0, 1000))
texts = st.text(st.characters(exclude_categories=()))  # lone surrogates too
sessions = st.sampled_from([0, 1, MAX_INSTANCE - 1])
commands = st.builds(Command, names, counts, texts | st.binary(), counts, sessions)
batches = st.lists(
    commands.filter(lambda command: not command.opens_session), min_size=2, max_size=6
).map(lambda several: Batch(tuple(several)))
replies = st.builds(Reply, names, counts, instances, texts)
disks = st.integers(2, 4)
tables = st.dictionaries(names, disks, max_size=2).map(lambda table: tuple(sorted(table.items())))
values = st.just(NOOP) | commands | batches


@st.composite
def ranges(draw: st.DrawFn, ends: int) -> list[int]:
    """Return `ends` instances in ascending order."""
    return sorted(draw(st.lists(instances, min_size=ends, max_size=ends)))


@st.composite
def prepares(draw: st.DrawFn) -> Prepare:
    first, cursor, last = draw(ranges(3))
    return Prepare(draw(numbers), first, draw(st.sampled_from([last, None])), cursor, draw(tables))


@st.composite
def promises(draw: st.DrawFn) -> Promise:
    first, cursor, covers_to, last = draw(ranges(4))
    slots = sorted(draw(st.sets(instances, max_size=5)))
    reports = tuple(AcceptedReport(slot, draw(numbers), draw(values)) for slot in slots)
    open_end = draw(st.booleans())
    return Promise(
        draw(numbers),
        first,
        None if open_end else last,
        cursor,
        None if open_end else covers_to,
        draw(st.booleans()),
        draw(counts),
        reports,
        draw(tables),
    )


@st.composite
def intervals(draw: st.DrawFn) -> tuple[tuple[int, int], ...]:
    ends = sorted(draw(st.sets(instances, max_size=10)))
    return tuple(zip(ends[::2], ends[1::2], strict=False))


STRATEGY_BY_TYPE: dict[type[Message], st.SearchStrategy[Any]] = {
    Prepare: prepares(),
    Promise: promises(),
    Accept: st.builds(Accept, numbers, instances, values, counts),
    Accepted: st.builds(Accepted, numbers, intervals()),
    Decision: st.builds(Decision, numbers, intervals()),
    Nack: st.builds(Nack, numbers, instances, numbers),
    Heartbeat: st.builds(Heartbeat, numbers, counts, counts, st.booleans()),
    HeartbeatReply: st.builds(HeartbeatReply, numbers, numbers, counts),
    Rejoin: st.builds(Rejoin, disks),
    Admit: st.builds(Admit, numbers, counts, tables),
    TakeSnapshot: st.builds(TakeSnapshot, instances),
    PreVote: st.builds(PreVote, numbers),
    PreVoteReply: st.builds(PreVoteReply, numbers, counts),
    CatchUpRequest: ranges(2).map(lambda ends: CatchUpRequest(*ends)),
    Compacted: st.builds(Compacted, numbers, instances, counts),
    SnapshotRequest: st.builds(SnapshotRequest, counts, counts),
    SnapshotChunk: st.builds(
        SnapshotChunk,
        instances,
        st.text("0123456789abcdef", min_size=16, max_size=16),
        counts,
        st.binary(),
        counts,
        st.binary(),
    ),
    CatchUpReply: st.builds(
        CatchUpReply, instances, st.lists(st.tuples(numbers, values)).map(tuple), counts, counts
    ),
    Request: st.builds(Request, commands),
    Redirect: st.builds(Redirect, names, counts, names | st.none(), st.booleans()),
    Reply: replies,
    Requests: st.builds(Requests, st.lists(commands, min_size=1, max_size=6).map(tuple)),
    Accepts: st.builds(
        Accepts,
        numbers,
        instances,
        st.lists(commands, min_size=1, max_size=6).map(tuple)
        | st.lists(values, min_size=1, max_size=4).map(tuple),
        counts,
    ),
    Replies: st.builds(Replies, st.lists(replies, min_size=1, max_size=4).map(tuple)),
}
messages = st.one_of(*STRATEGY_BY_TYPE.values())


def for_any(**examples: st.SearchStrategy[Any]) -> Callable[..., Any]:
    """Make a property test with 15 examples, and 1,000 under `make soak`."""

    def decorate(holds: Callable[..., None]) -> Callable[..., None]:
        @pytest.mark.parametrize("count", [15, pytest.param(1_000, marks=pytest.mark.soak)])
        def test(count: int) -> None:
            slow = [HealthCheck.too_slow]
            of_each = settings(max_examples=count, deadline=None, suppress_health_check=slow)
            of_each(given(**examples)(holds))()

        return test

    return decorate


def forge(head: Any = HEAD, content: Any = (), version: int = VERSION, key: bytes = KEY) -> bytes:
    """Return a datagram with a valid MAC and any head and content; bytes are not re-encoded."""
    pack = msgpack.Packer(unicode_errors="surrogatepass").pack
    header, payload = (x if isinstance(x, bytes) else pack(x) for x in (head, content))
    header = (1).to_bytes(6, "big") + len(header).to_bytes(2, "big") + header
    mac = blake2b(
        bytes([version]), digest_size=MAC_BYTES, key=key, person=_personalization(payload)
    )
    mac.update(header + (payload if len(payload) < 512 else sha256(payload).digest()))
    return bytes([version]) + mac.digest() + header + payload


def _personalization(content: bytes) -> bytes:
    return b"whole" if len(content) < 512 else b"digest"


def datagram_with(*items: Any) -> bytes:
    """Return a datagram from L1 with these messages in it."""
    return forge(content=items)


def batch(sequences: list[Any], values: list[Any] | None = None) -> bytes:
    """Return a datagram with an accept for a batch of C1's commands in it."""
    values = ["x"] * len(sequences) if values is None else values
    run = ["C1", 1, sequences, sequences, values]
    return datagram_with([2, [3, 1], 1, [run], 0])


def heartbeat() -> bytes:
    """Return a valid datagram."""
    return CODEC.encode("L1", 1, ["A1"], [Heartbeat(NUMBER, 7)])[0][0]
