"""Hypothesis strategies for any protocol message that the codec accepts."""

from hashlib import blake2b
from typing import Any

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
from paxos_engine.roles.values import MAX_INSTANCE, MAX_ROUND, NOOP, Command, ProposalNumber

NEAR = 12
FAR = 10**9
"""The tests use instances up to NEAR; instances from FAR on are implausible.

A forged instance in between would be believed, and filling the gaps below it would only be slow.
"""

names = st.sampled_from(["L1", "L2", "L9", "A1", "A2", "A3", "A9", "C1", "C9", "x"])
near = st.integers(1, NEAR)
far = st.integers(FAR, MAX_INSTANCE - 1)
instances = near | far
counts = st.just(0) | instances
rounds = st.integers(0, 4) | st.integers(2**20, MAX_ROUND - 1)
numbers = st.builds(ProposalNumber, rounds, st.sampled_from([0, 1, 2, 3, 1000]))
commands = st.builds(
    Command, names, counts, st.sampled_from(["x", "incr k", b"\xff", ""]), counts, counts
)
disks = st.integers(2, 4)
tables = st.dictionaries(names, disks, max_size=2).map(lambda table: tuple(sorted(table.items())))
values = st.just(NOOP) | commands
replies = st.builds(
    Reply, names, counts, instances, st.just("ok"), st.sampled_from(["chosen", "unknown", "x"])
)
BODIES = (
    b"",
    b"no JSON",
    b"[" * 3_000,
    b"{}",
    b'{"machine": "e30=", "sessions": []}',
    b'{"machine": "W10=", "sessions": []}',
    b'{"machine": "e30=", "sessions": [[1, "c", 1, 1, [[1, 2, 3]]]]}',
)


@st.composite
def prepares(draw: st.DrawFn) -> Prepare:
    first, cursor, last = sorted(draw(st.tuples(instances, instances, instances)))
    return Prepare(
        draw(numbers), first, draw(st.sampled_from([first, last, None])), cursor, draw(tables)
    )


@st.composite
def promises(draw: st.DrawFn) -> Promise:
    first, cursor, covers, last = sorted(draw(st.tuples(instances, instances, instances, counts)))
    slots = sorted(draw(st.sets(instances, max_size=4)))
    reports = tuple(AcceptedReport(slot, draw(numbers), draw(values)) for slot in slots)
    return Promise(
        draw(numbers),
        max(first, 1),
        draw(st.sampled_from([last, None])),
        max(cursor, 1),
        draw(st.sampled_from([covers, None])),
        draw(st.booleans()),
        draw(counts),
        reports,
        draw(tables),
    )


@st.composite
def intervals(draw: st.DrawFn) -> tuple[tuple[int, int], ...]:
    ends = sorted(draw(st.sets(instances, max_size=6)))
    return tuple(zip(ends[::2], ends[1::2], strict=False))


@st.composite
def chunks(draw: st.DrawFn) -> SnapshotChunk:
    body = draw(st.sampled_from(BODIES))
    right = blake2b(body, digest_size=16).digest()
    return SnapshotChunk(
        draw(instances),
        draw(st.sampled_from(["0" * 16, "f" * 16])),
        draw(st.sampled_from([len(body), 0, 10**12])),
        draw(st.sampled_from([right, b""])),
        draw(st.sampled_from([0, 1, 10**12])),
        body,
    )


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
    CatchUpRequest: st.tuples(instances, instances).map(lambda e: CatchUpRequest(*sorted(e))),
    CatchUpReply: st.builds(
        CatchUpReply,
        instances,
        st.lists(st.tuples(numbers, values), max_size=3).map(tuple),
        counts,
        counts,
    ),
    Compacted: st.builds(Compacted, numbers, instances, counts),
    SnapshotRequest: st.builds(SnapshotRequest, counts, counts),
    SnapshotChunk: chunks(),
    Request: st.builds(Request, commands),
    Redirect: st.builds(Redirect, names, counts, names | st.none(), st.booleans()),
    Reply: replies,
    Accepts: st.builds(
        Accepts, numbers, instances, st.lists(values, min_size=1, max_size=4).map(tuple), counts
    ),
    Requests: st.builds(Requests, st.lists(commands, min_size=1, max_size=4).map(tuple)),
    Replies: st.builds(Replies, st.lists(replies, min_size=1, max_size=4).map(tuple)),
}
any_message: st.SearchStrategy[Message] = st.one_of(*STRATEGY_BY_TYPE.values())


def is_plausible_lie(message: Message) -> bool:
    """Return whether `message` is a credible forgery, which Paxos does not claim to tolerate.

    A node that falsely reports "chosen", "compacted" or "voted" is Byzantine. Only progress is
    tested here, and it ends once acceptors compact, or leaders adopt, instances that were never
    chosen.
    """
    match message:
        case Heartbeat(chosen_up_to=chosen, compacted=compacted):
            return 0 < compacted <= min(chosen, NEAR)
        case Promise(compacted=compacted) | Compacted(up_to=compacted):
            return 0 < compacted <= NEAR
        case SnapshotChunk(applied=applied):
            return applied <= NEAR
        case _:
            return False
