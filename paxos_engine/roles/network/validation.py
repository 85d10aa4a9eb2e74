"""Validation of the messages that a leader receives: their senders, rounds and instances.

The codec has already checked format and authenticity, and votes are counted by acceptor name. This
module checks the fields that a leader would act on immediately. Rounds and instances far above all
earlier ones are detected by `watermark.py`.
"""

from typing import Any, Final

from paxos_engine.roles.history.snapshot import MAX_SNAPSHOT_BYTES
from paxos_engine.roles.leading.election import Election
from paxos_engine.roles.learner import Learner
from paxos_engine.roles.messages import (
    KINDS,
    Accept,
    Accepted,
    Accepts,
    Admit,
    CatchUpReply,
    CatchUpRequest,
    Compacted,
    Decision,
    Envelope,
    Heartbeat,
    HeartbeatReply,
    Nack,
    PreVoteReply,
    Promise,
    Redirect,
    Rejoin,
    Request,
    Requests,
    SnapshotChunk,
    SnapshotRequest,
    TakeSnapshot,
)
from paxos_engine.roles.network.watermark import MAX_INSTANCE_JUMP, MAX_ROUND_JUMP
from paxos_engine.roles.quorum import Quorums

FROM_CLIENTS: Final = {Request, Requests}
FROM_ACCEPTORS: Final = {Promise, Accepted, Nack, Compacted, PreVoteReply}
FROM_LEADERS: Final = {
    Accept,
    Accepts,
    Decision,
    Heartbeat,
    CatchUpRequest,
    CatchUpReply,
    Redirect,
    SnapshotRequest,
    SnapshotChunk,
    Admit,
    TakeSnapshot,
}

NUMBER_FIELDS: Final[dict[type[Any], str]] = {
    **dict.fromkeys((Nack, HeartbeatReply), "promised"),
    **dict.fromkeys((Heartbeat, Accept, Accepts, Decision, PreVoteReply, Admit), "number"),
}
"""The field with a proposal number that the leader's next number must exceed."""

COMPACTED_FIELDS: Final[dict[type[Any], str]] = {
    Promise: "compacted",
    SnapshotChunk: "applied",
    Compacted: "up_to",
}
"""The field with the instance up to which a message forces the leader to catch up."""


def refusal_reason(
    envelope: Envelope,
    peers: tuple[str, ...],
    quorums: Quorums,
    election: Election,
    learner: Learner,
) -> str:
    """Return why a leader must refuse a message, or "" if the message is valid.

    As a side effect, the message's round and instance advance the watermarks of `election` and
    `learner`.
    """
    message: Any = envelope.message
    kind = type(message)
    if kind in FROM_CLIENTS:
        return ""  # any node may send a request, and it has no numbers to check
    reason = _check_sender(envelope, peers, quorums)
    if reason or kind is Accepted:
        return reason  # votes count only towards a value that was proposed
    if kind in (Accept, Accepts, Decision) and message.number.rank == election.rank:
        return f"{message.number} is a number that only {election.name} proposes under"
    if kind is Decision and message.number.leader != envelope.sender:
        return f"{message.number} is a number whose votes {envelope.sender} does not hear"
    if kind is SnapshotChunk and not _chunk_in_bounds(message):
        return f"a piece of {len(message.data)} bytes in a snapshot of {message.size}"
    if kind in NUMBER_FIELDS:
        number = getattr(message, NUMBER_FIELDS[kind])
        if not election.observe_number(number):
            return f"round {number.round} is more than {MAX_ROUND_JUMP} above any heard of"
    if kind in COMPACTED_FIELDS:
        instance = getattr(message, COMPACTED_FIELDS[kind])
        if not learner.admit_instance(instance):
            return f"instance {instance} is more than {MAX_INSTANCE_JUMP} beyond any heard of"
    return ""


def _check_sender(envelope: Envelope, peers: tuple[str, ...], quorums: Quorums) -> str:
    sender = envelope.sender
    kind = type(envelope.message)
    name = KINDS[kind]
    if kind in FROM_ACCEPTORS:
        return "" if sender in quorums.acceptors else f"a {name} comes from acceptors only"
    if kind in FROM_LEADERS:
        return "" if sender in peers else f"a {name} comes from other leaders only"
    if kind is HeartbeatReply or kind is Rejoin:
        known = sender in quorums.acceptors or sender in peers
        return "" if known else f"a {name} comes from other nodes of the cluster only"
    return f"a leader takes no {name}"


def _chunk_in_bounds(chunk: SnapshotChunk) -> bool:
    end = chunk.offset + len(chunk.data)
    return end <= chunk.size <= MAX_SNAPSHOT_BYTES
