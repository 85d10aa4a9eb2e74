"""Validation of the messages that a leader receives: their senders, rounds and instances.

The codec has already checked format and authenticity, and votes are counted by acceptor name. This
module checks the fields that a leader would act on immediately. Rounds and instances far above all
earlier ones are detected by `watermark.py`.
"""

from __future__ import annotations

from typing import Final

from paxos_engine.roles.election import Election
from paxos_engine.roles.learner import Learner
from paxos_engine.roles.messages import (
    KINDS,
    Accept,
    Accepted,
    Accepts,
    CatchUpReply,
    CatchUpRequest,
    Compacted,
    Decision,
    Envelope,
    Heartbeat,
    HeartbeatReply,
    Message,
    Nack,
    PreVoteReply,
    Promise,
    Request,
    Requests,
    SnapshotChunk,
    SnapshotRequest,
)
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.roles.watermark import MAX_INSTANCE_JUMP, MAX_ROUND_JUMP

FROM_CLIENTS: Final = (Request, Requests)
FROM_ACCEPTORS: Final = (Promise, Accepted, Nack, Compacted, PreVoteReply)
FROM_LEADERS: Final = (
    Accept,
    Accepts,
    Decision,
    Heartbeat,
    CatchUpRequest,
    CatchUpReply,
    SnapshotRequest,
    SnapshotChunk,
)

MAX_SNAPSHOT_BYTES: Final = 2**30
"""The size limit of a received snapshot, which is assembled in memory."""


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
    message = envelope.message
    if isinstance(message, FROM_CLIENTS):
        return ""  # any node may send a request, and it has no numbers to check
    reason = _check_sender(envelope, peers, quorums)
    if reason or isinstance(message, Accepted):
        return reason  # votes count only towards a value that was proposed
    if isinstance(message, Accept | Accepts | Decision) and message.number.rank == election.rank:
        return f"{message.number} is a number that only {election.name} proposes under"
    if isinstance(message, Decision) and message.number.leader != envelope.sender:
        return f"{message.number} is a number whose votes {envelope.sender} does not hear"
    if isinstance(message, SnapshotChunk) and not _chunk_in_bounds(message):
        return f"a piece of {len(message.data)} bytes in a snapshot of {message.size}"
    number = _number_in_use(message)
    if number is not None and not election.observe_number(number):
        return f"round {number.round} is more than {MAX_ROUND_JUMP} above any heard of"
    instance = _compacted_instance(message)
    if not learner.admit_instance(instance):
        return f"instance {instance} is more than {MAX_INSTANCE_JUMP} beyond any heard of"
    return ""


def _check_sender(envelope: Envelope, peers: tuple[str, ...], quorums: Quorums) -> str:
    sender, message = envelope.sender, envelope.message
    kind = KINDS[type(message)]
    if isinstance(message, FROM_ACCEPTORS):
        return "" if sender in quorums.acceptors else f"a {kind} comes from acceptors only"
    if isinstance(message, FROM_LEADERS):
        return "" if sender in peers else f"a {kind} comes from other leaders only"
    if isinstance(message, HeartbeatReply):
        known = sender in (*quorums.acceptors, *peers)
        return "" if known else f"a {kind} comes from other nodes of the cluster only"
    return f"a leader takes no {kind}"


def _chunk_in_bounds(chunk: SnapshotChunk) -> bool:
    end = chunk.offset + len(chunk.data)
    return end <= chunk.size <= MAX_SNAPSHOT_BYTES


def _number_in_use(message: Message) -> ProposalNumber | None:
    """Return the proposal number in `message` that the leader's next number must exceed."""
    match message:
        case Nack(promised=number) | HeartbeatReply(promised=number):
            return number
        case Heartbeat(number=number) | Accept(number=number) | Accepts(number=number):
            return number
        case Decision(number=number) | PreVoteReply(number=number):
            return number
        case _:
            return None


def _compacted_instance(message: Message) -> int:
    """Return the instance up to which `message` forces the leader to catch up, or 0."""
    match message:
        case Promise(compacted=instance) | SnapshotChunk(applied=instance):
            return instance
        case Compacted(up_to=instance):
            return instance
        case _:
            return 0
