"""Extreme inputs: thousands of undecided instances, implausible numbers, huge ranges."""

import json
from hashlib import blake2b

import pytest

from paxos_engine.roles.effects import CompactedRecord
from paxos_engine.roles.leader import LeaderState
from paxos_engine.roles.leading.gaps import GapTimer
from paxos_engine.roles.messages import (
    Accept,
    Accepted,
    CatchUpRequest,
    Heartbeat,
    HeartbeatReply,
    Message,
    Nack,
    Prepare,
    Promise,
    SnapshotChunk,
)
from paxos_engine.roles.messages import AcceptedReport as Report
from paxos_engine.roles.network.watermark import MAX_INSTANCE_JUMP, MAX_ROUND_JUMP, BoundedWatermark
from paxos_engine.roles.values import MAX_INSTANCE, MAX_ROUND, NOOP, Command, ProposalNumber
from tests.roles.stage import Stage

N = ProposalNumber(1, 1)


@pytest.mark.parametrize("count", [1_000, pytest.param(10_000, marks=pytest.mark.soak)])
def test_a_takeover_with_thousands_of_undecided_instances_decides_them_all(count: int) -> None:
    stage = Stage(acceptors=3, leaders=2, pipeline=count // 10)
    for instance in range(1, count + 1):
        for acceptor in ("A1", "A2"):
            accept = Accept(N, instance, Command("c", instance, f"v{instance}", instance), 0)
            stage.inject("L1", acceptor, accept)
    stage.in_flight.clear()
    stage.transcript.clear()
    stage.fail("L1")
    stage.lead("L2")
    stage.settle(rounds=2000)
    history = stage.history("L2")
    assert len(history) == count
    assert history[-1] == f"c#{count} 'v{count}'"
    pages = [line for line in stage.transcript if line.startswith("A1 -> L2 promise")]
    assert len(pages) > count // 1_000, "a promise of so many reports comes in pages"


def test_accept_far_beyond_the_instance_window_is_refused() -> None:
    stage = Stage()
    stage.inject("L1", "A1", Accept(N, 10**12, Command("c", 1, "x"), 0))
    assert [e.name for _, e in stage.events] == ["refused"]
    assert stage.acceptor("A1").votes == 0


def test_votes_for_a_huge_interval_use_bounded_memory() -> None:
    stage = Stage()
    stage.inject("A1", "L1", Accepted(N, ((1, MAX_INSTANCE - 1),)))
    assert len(stage.leader("L1").learner.records) <= 65_536


def test_promise_reporting_an_implausible_instance_causes_no_gap_filling() -> None:
    stage = Stage(acceptors=1, leaders=1)
    stage.lead("L1")
    number = stage.leader("L1").number
    far = (Report(10**12, N, Command("c", 1, "x")),)
    stage.inject("A1", "L1", Promise(number, 1, None, 1, None, True, 0, far))
    stage.submit("mine")
    stage.drop("prepare")
    stage.run(2.0)
    assert stage.history("L1") == ["C1#1 'mine'"]


def test_heartbeat_with_an_implausible_chosen_up_to_does_not_block_progress() -> None:
    stage = Stage(acceptors=3, leaders=2)
    stage.run(0.5)
    stage.inject("L2", "L1", Heartbeat(stage.leader("L2").number, 10**12))
    stage.fail("L2")
    stage.run(4.0)
    stage.submit("x")
    stage.run(3.0)
    assert stage.history("L1") == ["C1#1 'x'"]


def test_a_prepare_for_a_bounded_range_of_many_instances_is_refused() -> None:
    stage = Stage()
    stage.inject("L1", "A1", Prepare(N, 1, 10**12, 1))
    assert [e.name for _, e in stage.events] == ["refused"]


def test_leader_refuses_a_peers_accept_under_its_own_proposal_number() -> None:
    stage = Stage(acceptors=3, leaders=2)
    stage.run(2.0)
    leader = stage.leader("L2")
    stage.inject("L1", "L2", Accept(leader.number, leader.last_assigned + 1, NOOP, 0))
    assert [e.name for _, e in stage.events][-1] == "refused"
    stage.submit("x")
    stage.run(3.0)
    assert stage.history("L2") == ["C1#1 'x'"]


def test_incomplete_promise_does_not_count_in_classic_mode() -> None:
    stage = Stage(acceptors=3, leaders=1, classic=True)
    stage.run(2.0)
    stage.submit("x")
    stage.deliver("request")
    leader = stage.leader("L1")
    instance = leader.last_assigned
    half = Promise(leader.number, instance, instance, instance + 5, None, False, 0, ())
    for acceptor in ("A1", "A2"):
        stage.inject(acceptor, "L1", half)
    assert not any(e.instance == instance for e in stage.happened("proposed"))


def test_gap_timer_fires_at_its_deadline_despite_float_rounding() -> None:
    # Rounding made `now - since` smaller than the wait at the deadline itself: in virtual time
    # the leader then ticked at the same moment for ever.
    for step in range(2_000):
        watch = GapTimer(2.0)
        watch.due(1, 2, False, step * 0.00137)
        assert watch.deadline is not None
        assert watch.due(1, 2, False, watch.deadline)


# --- authentic, well-formed, and absurd ---------------------------------------------------------


def led_cluster(**options: int) -> Stage:
    """Return a cluster that L2 leads and that has one value chosen."""
    stage = Stage(acceptors=3, **options)
    stage.run(1.0)
    stage.submit("before")
    stage.run(0.5)
    assert len(stage.history("L2")) == 1
    return stage


def makes_progress(stage: Stage) -> bool:
    """Return whether a new command is still chosen and answered."""
    before = len(stage.answers())
    stage.submit("after")
    stage.run(5.0, step=0.05)
    return len(stage.answers()) == before + 1


def refusals(stage: Stage, node: str) -> list[str]:
    """Return why `node` refused messages."""
    return [event.reason for event in stage.happened("refused", node)]  # type: ignore[attr-defined]


@pytest.mark.parametrize(
    "beat",
    [
        Heartbeat(ProposalNumber(1, 2), 10**12, 10**12),
        Heartbeat(ProposalNumber(1, 2), MAX_INSTANCE - 1, MAX_INSTANCE_JUMP + 2),
        Heartbeat(ProposalNumber(1, 2), 5, 10**12),
        Heartbeat(ProposalNumber(1, 2), 0, 1),
    ],
)
def test_acceptor_does_not_compact_on_an_implausible_heartbeat(beat: Heartbeat) -> None:
    stage = led_cluster()
    for acceptor in stage.acceptors:
        stage.inject("L2", acceptor, beat)
        assert len(refusals(stage, acceptor)) == 1
        assert stage.acceptor(acceptor).votes == 1
        assert not any(isinstance(r, CompactedRecord) for r in stage.records[acceptor])
    assert makes_progress(stage)


def test_far_behind_acceptor_compacts_after_repeated_heartbeats() -> None:
    stage = Stage(acceptors=3)
    far = 3 * MAX_INSTANCE_JUMP
    for _ in range(2):
        stage.inject("L1", "A1", Heartbeat(N, far, far - 10))
    assert stage.acceptor("A1").compacted == 0
    stage.inject("L1", "A1", Heartbeat(N, far, far - 10))
    assert stage.acceptor("A1").compacted == far - 10
    stage.inject("L1", "A1", Accept(N, far + 1, NOOP, far))
    assert stage.acceptor("A1").votes == 1


def test_restarted_acceptor_restores_its_instance_window_from_its_votes() -> None:
    stage = Stage(acceptors=3)
    for claim in range(1, 4):
        stage.inject(
            "L1", "A1", Accept(N, claim * MAX_INSTANCE_JUMP, NOOP, claim * MAX_INSTANCE_JUMP - 1)
        )
    stage.restart("A1")
    stage.inject("L1", "A1", Accept(N, 4 * MAX_INSTANCE_JUMP, NOOP, 4 * MAX_INSTANCE_JUMP - 1))
    assert stage.acceptor("A1").votes == 4


@pytest.mark.parametrize(
    "message", [Prepare(N, 10**12, None, 10**12), Prepare(N, 10**12, 10**12, 10**12)]
)
def test_prepare_for_an_implausible_instance_is_refused_and_not_stored(message: Prepare) -> None:
    stage = Stage()
    stage.inject("L1", "A1", message)
    assert len(refusals(stage, "A1")) == 1
    assert stage.records["A1"] == []


def test_promise_with_an_implausible_compaction_point_is_refused() -> None:
    stage = Stage(acceptors=3)
    stage.lead("L2")
    number = stage.leader("L2").number
    stage.inject("A1", "L2", Promise(number, 1, None, 1, None, True, 10**12, ()))
    assert len(refusals(stage, "L2")) == 1
    stage.drop("prepare", to="A1")
    stage.settle()
    assert stage.leader("L2").state is LeaderState.PRIMARY
    assert makes_progress(stage)


ABSURD = ProposalNumber(MAX_ROUND - 1, 1)


@pytest.mark.parametrize(
    ("sender", "to", "message"),
    [
        ("A1", "L2", Nack(ProposalNumber(1, 2), 2, ABSURD)),
        ("A1", "L2", HeartbeatReply(ProposalNumber(1, 2), ABSURD)),
        ("L1", "L2", Heartbeat(ABSURD, 1)),
        ("L1", "L2", Accept(ABSURD, 2, NOOP, 1)),
        ("L1", "A1", Prepare(ABSURD, 2, None, 2)),
        ("L1", "A1", Accept(ABSURD, 2, NOOP, 1)),
    ],
)
def test_implausibly_high_round_is_refused(sender: str, to: str, message: Message) -> None:
    stage = led_cluster()
    stage.inject(sender, to, message)
    assert refusals(stage, to) == [
        f"round {MAX_ROUND - 1} is more than {MAX_ROUND_JUMP} above any heard of"
    ]
    stage.fail("L2")
    assert makes_progress(stage)
    assert stage.leader("L1").number.round <= 2 * MAX_ROUND_JUMP


def test_leader_overtakes_promises_raised_by_repeated_maximal_round_jumps() -> None:
    stage = led_cluster()
    for step in range(1, 5):
        for acceptor in stage.acceptors:
            stage.inject(
                "L9", acceptor, Prepare(ProposalNumber(step * MAX_ROUND_JUMP, 9), 1, None, 1)
            )
    stage.in_flight.clear()
    stage.run(10.0)
    assert makes_progress(stage)


def test_accept_for_an_instance_the_sender_claims_is_chosen_gets_no_vote() -> None:
    stage = Stage()
    stage.inject("L1", "A1", Accept(N, 5, NOOP, 10**12))
    assert stage.acceptor("A1").votes == 0


# --- snapshots that are none --------------------------------------------------------------------


def single_chunk(body: bytes, applied: int = 3) -> SnapshotChunk:
    """Return a complete snapshot as one chunk with a valid digest."""
    digest = blake2b(body, digest_size=16).digest()
    return SnapshotChunk(applied, "0" * 16, len(body), digest, 0, body)


BODIES = [
    b"",
    b"no JSON",
    b"[" * 30_000,
    b"[]",
    b"{}",
    b'{"machine": 1, "sessions": []}',
    b'{"machine": "e30=", "sessions": [[1]]}',
    b'{"machine": "e30=", "sessions": [["1", "c", 1, 1, []]]}',
    b'{"machine": "e30=", "sessions": [[1, "c", 1, 1, [[1, 2, 3]]]]}',
    b'{"machine": "W10=", "sessions": []}',
    b'{"machine": "eyJhIjogMX0=", "sessions": []}',
    b'{"machine": "!", "sessions": []}',
    b'{"machine": "/w==", "sessions": []}',
]


@pytest.mark.parametrize("body", BODIES, ids=lambda body: body[:40].decode())
def test_a_snapshot_that_cannot_be_read_is_refused_and_changes_nothing(body: bytes) -> None:
    stage = led_cluster()
    state = stage.leader("L2").log.state
    stage.inject("L1", "L2", single_chunk(body))
    assert refusals(stage, "L2") == ["the snapshot of 3 cannot be read"]
    assert stage.leader("L2").log.state == state
    assert makes_progress(stage)


def test_snapshot_at_an_implausible_instance_is_refused() -> None:
    stage = led_cluster()
    body = json.dumps({"machine": "e30=", "sessions": []}).encode()
    stage.inject("L1", "L2", single_chunk(body, applied=10**12))
    assert len(refusals(stage, "L2")) == 1
    assert makes_progress(stage)


@pytest.mark.parametrize(("size", "offset"), [(2, 0), (2**40, 0), (3, 1)])
def test_chunk_that_does_not_fit_the_snapshot_size_is_refused(size: int, offset: int) -> None:
    stage = led_cluster()
    stage.inject("L1", "L2", SnapshotChunk(3, "0" * 16, size, b"", offset, b"abc"))
    assert len(refusals(stage, "L2")) == 1


def test_duplicate_chunks_and_chunks_of_other_snapshots_trigger_no_requests() -> None:
    stage = led_cluster()
    first = SnapshotChunk(9, "1" * 16, 900, b"other", 0, b"x" * 300)
    stage.inject("L1", "L2", first)
    assert len(stage.waiting("snapshot-request")) == 1
    for applied, offset in ((5, 300), (5, 0), (20, 0)):
        stage.inject("L1", "L2", SnapshotChunk(applied, "0" * 16, 900, b"this", offset, b"x" * 300))
    stage.inject("L1", "L2", first)
    (request,) = stage.waiting("snapshot-request")
    assert request.message.describe() == "snapshot-request of 9 from byte 300"
    assert makes_progress(stage)


def test_catch_up_request_for_a_huge_range_gets_a_single_reply() -> None:
    stage = led_cluster()
    stage.inject("L1", "L2", CatchUpRequest(1, MAX_INSTANCE - 1))
    (reply,) = stage.waiting("catch-up-reply")
    assert reply.message.describe() == "catch-up-reply 1 of 1"


# --- who may say what ---------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("sender", "message"),
    [
        ("L1", Nack(ProposalNumber(1, 2), 2, ProposalNumber(5, 1))),
        ("C1", HeartbeatReply(ProposalNumber(1, 2), ProposalNumber(5, 1))),
        ("C1", Promise(ProposalNumber(1, 2), 1, None, 1, None, True, 0, ())),
        ("A1", Heartbeat(ProposalNumber(5, 1), 1)),
        ("L9", Heartbeat(ProposalNumber(5, 1), 1)),
        ("A1", Accept(ProposalNumber(5, 1), 2, NOOP, 1)),
        ("A2", CatchUpRequest(1, 1)),
        ("L1", Prepare(ProposalNumber(5, 1), 1, None, 1)),
    ],
)
def test_a_leader_accepts_each_message_kind_only_from_the_right_role(
    sender: str, message: Message
) -> None:
    stage = led_cluster()
    stage.inject(sender, "L2", message)
    assert len(refusals(stage, "L2")) == 1
    assert stage.leader("L2").state is LeaderState.PRIMARY


def test_a_low_number_does_not_lower_a_watermark() -> None:
    watermark = BoundedWatermark(step=10)
    watermark.raise_to(100)
    assert (watermark.advance(5), watermark.admit(110)) == (5, True)
