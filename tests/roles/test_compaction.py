"""Sessions, the state machine, snapshot transfer, and replies about compacted instances."""

import hashlib
from collections.abc import Callable

import pytest

from paxos_engine.roles.acceptor import MAX_INSTANCE_JUMP
from paxos_engine.roles.clients.sessions import EXPIRED, SESSION_TTL, Sessions
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.history.machine import KeyValueStore
from paxos_engine.roles.history.snapshot import Snapshot
from paxos_engine.roles.history.transfer import CHUNK_BYTES, SnapshotTransfer, make_chunk
from paxos_engine.roles.messages import (
    Accept,
    AcceptedReport,
    Compacted,
    Heartbeat,
    Prepare,
    Promise,
    SnapshotRequest,
)
from paxos_engine.roles.phase_one import PhaseOne
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import NOOP, Command, ProposalNumber
from tests.roles.stage import Stage

N1 = ProposalNumber(1, 1)
N2 = ProposalNumber(2, 2)


@pytest.mark.parametrize(
    ("commands", "results"),
    [
        (
            ["set k a b", "get k", "del k", "get k", "del k"],
            ["ok", "a b", "ok", "(none)", "(none)"],
        ),
        (["incr n", "incr n", "set n x", "incr n"], ["1", "2", "ok", None]),
        (["set k 1", "cas k 1 2", "cas k 1 3", "get k"], ["ok", "ok", "error: k is 2, not 1", "2"]),
        (["anything", "getting there", "delta 4", "", b"set k v"], ["ok"] * 5),
        (
            ["set k", "get", "del a b", "incr n by 2", "cas k 1", "get k"],
            [
                "error: write set KEY CONTENT",
                "error: write get KEY",
                "error: write del KEY",
                "error: write incr KEY",
                "error: write cas KEY OLD NEW",
                "(none)",
            ],
        ),
        ([f"set n {'9' * 19}", "incr n"], ["ok", None]),
        (
            ["\n set\u2003k\x1c a", "\tget  k ", "getk", "settle k b", "get k"],
            ["ok", "a", "ok", "ok", "a"],
        ),
    ],
)
def test_the_key_value_store_answers_each_command(
    commands: list[str | bytes], results: list[str | None]
) -> None:
    store = KeyValueStore()
    for command, expected in zip(commands, results, strict=True):
        result = store.apply(command).result
        assert result == expected if expected is not None else result.startswith("error")
    copy = KeyValueStore()
    copy.restore(store.snapshot())
    assert copy.items == store.items


def test_session_id_is_the_instance_that_opened_it() -> None:
    log = ReplicatedLog()
    log.learn(1, N1, NOOP)
    log.learn(2, N1, Command("C1", 0, "open session"))
    log.learn(3, N1, Command("C1", 1, "incr n", 1, 2))
    log.learn(4, N1, Command("C2", 1, "incr n", 1, 2))
    results = [row.result for row in log.apply_ready()]
    assert results == [None, "session 2", "1", EXPIRED]


def test_idle_session_expires_after_a_ttl_counted_in_instances() -> None:
    sessions = Sessions()
    sessions.open("C1", 1)
    sessions.open("C2", 2)
    command = Command("C1", 1, "x", 1, 1)
    sessions.use(command, 10)
    sessions.expire(2 + SESSION_TTL)
    assert sessions.find(command) is not None
    assert sessions.find(Command("C2", 1, "x", 1, 2)) is None
    sessions.expire(10 + SESSION_TTL)
    assert sessions.find(command) is None


def test_snapshot_restores_the_state_sessions_and_state_hash() -> None:
    original = ReplicatedLog()
    rest = ReplicatedLog()
    commands = [Command("C1", 0, "open")] + [Command("C1", n, "incr n", 1, 1) for n in (1, 2, 3)]
    for instance, command in enumerate(commands, 1):
        original.learn(instance, N1, command)
    list(original.apply_ready())
    assert rest.install(original.take_snapshot())
    for log in (original, rest):
        log.learn(5, N1, commands[2])  # a retry that was chosen again
        log.learn(6, N1, Command("C1", 4, "incr n", 1, 1))
        results = [row.result for row in log.apply_ready()]
        assert results == ["2", "4"]
    assert original.state == rest.state
    assert rest.compacted == 4


def test_snapshot_is_reassembled_from_chunks_despite_a_duplicate() -> None:
    snapshot = Snapshot(9, "0" * 16, bytes(range(256)) * 500)
    first = make_chunk(snapshot, SnapshotRequest(0, 0))
    transfer = SnapshotTransfer(first)
    assert transfer.add(first) is None
    assert transfer.add(first) is None
    pieces = 1
    while True:
        pieces += 1
        found = transfer.add(make_chunk(snapshot, transfer.request))
        if found is not None:
            break
    assert found == snapshot
    assert pieces == -(-len(snapshot.body) // CHUNK_BYTES)


def test_a_snapshot_that_does_not_match_its_digest_is_not_installed() -> None:
    snapshot = Snapshot(9, "0" * 16, b"right")
    piece = make_chunk(snapshot, SnapshotRequest(0, 0))
    bad = type(piece)(9, piece.state, piece.size, piece.digest, 0, b"wrong")
    transfer = SnapshotTransfer(bad)
    assert transfer.add(bad) is None
    assert transfer.request == SnapshotRequest(9, 0)
    assert transfer.add(piece) == snapshot


def test_acceptor_answers_compacted_for_instances_it_has_dropped() -> None:
    stage = Stage(acceptors=3)
    for instance in (1, 2, 3):
        stage.inject("L1", "A1", Accept(N1, instance, NOOP, 0))
    stage.inject("L1", "A1", Heartbeat(N1, 3, 2))
    stage.in_flight.clear()
    stage.inject("L2", "A1", Prepare(N2, 2, 2, 2))
    stage.inject("L2", "A1", Accept(N2, 1, NOOP, 0))
    sent = [envelope.message for envelope in stage.in_flight]
    assert sent == [Compacted(N2, 2, 2), Compacted(N2, 1, 2)]
    stage.inject("L2", "A1", Prepare(N2, 1, None, 1))
    promise = stage.waiting("promise")[0].message
    assert (promise.compacted, [r.instance for r in promise.reported]) == (2, [3])  # type: ignore[union-attr]


def test_an_acceptors_checkpoint_restores_its_promises_and_votes() -> None:
    stage = Stage(acceptors=3)
    stage.inject("L1", "A1", Prepare(N1, 1, None, 1))
    for instance in (1, 2, 3, 9):
        stage.inject("L1", "A1", Accept(N1, instance, Command("c", instance, "x"), 0))
    stage.inject("L2", "A1", Prepare(N2, 3, None, 3))
    stage.inject("L2", "A1", Prepare(ProposalNumber(5, 1), 7, 7, 7))
    stage.inject("L1", "A1", Heartbeat(N1, 3, 1))
    before = stage.acceptor("A1")
    stage.records["A1"] = before.checkpoint()
    stage.restart("A1")
    after = stage.acceptor("A1")
    assert after.checkpoint() == before.checkpoint()
    assert (after.compacted, after.votes, after.highest) == (1, 3, ProposalNumber(5, 1))


def test_leader_behind_the_compaction_point_catches_up_before_proposing() -> None:
    stage = Stage(acceptors=3, leaders=2, snapshot_every=5)
    stage.lead("L2")
    stage.settle()
    stage.fail("L1")
    for number in range(12):
        stage.submit(f"set k{number} v")
        stage.settle()
    for acceptor in stage.acceptors:  # as a majority of more leaders would let them
        stage.inject("L2", acceptor, Heartbeat(stage.leader("L2").number, 12, 10))
    stage.settle()
    stage.recover("L1")
    stage.lead("L1")
    stage.deliver("prepare")
    stage.deliver("promise", to="L1")
    assert stage.happened("primary", "L1") == []
    assert stage.happened("proposed", "L1") == []
    stage.run(3.0, step=0.05)
    assert stage.leader("L1").log.chosen_up_to >= 12
    assert stage.leader("L1").log.state == stage.leader("L2").log.state


def test_oversized_result_is_clipped_identically_on_every_leader() -> None:
    store = "x" * 50_000
    logs = [ReplicatedLog(), ReplicatedLog()]
    for log in logs:
        log.learn(1, N1, Command("C1", 0, "open"))
        log.learn(2, N1, Command("C1", 1, f"set k {store}", 1, 1))
        log.learn(3, N1, Command("C1", 2, f"cas k {'y' * 50_000} z", 1, 1))
        result = [row.result for row in log.apply_ready()][-1]
        assert result is not None
        assert len(result.encode()) <= 60_000
        assert result.endswith("(clipped)")
    assert logs[0].state == logs[1].state


def test_result_equal_to_the_expiry_text_does_not_expire_the_session() -> None:
    stage = Stage(acceptors=3)
    stage.run(1.0)
    stage.submit(f"set k {EXPIRED}")
    stage.submit("get k")
    stage.run(2.0)
    assert [e.outcome for e in stage.happened("answered")] == ["chosen", "chosen"]  # type: ignore[attr-defined]


def test_installing_a_snapshot_drops_the_entries_it_covers() -> None:
    """Or a subscriber would be told commands a second time that had no effect."""
    log = ReplicatedLog()
    fresh = ReplicatedLog()
    for instance, sequence in enumerate((0, 1, 1, 2), 1):  # the second copy does nothing
        for replica in (log, fresh):
            replica.learn(instance, N1, Command("C1", sequence, "incr n", 1, 1 if sequence else 0))
    list(log.apply_ready())
    assert log.tail.skipped == {(1, 0), (3, 0)}
    assert fresh.install(log.take_snapshot())
    assert (fresh.compacted, fresh.tail.rows, fresh.applied_up_to) == (4, [], 4)


def test_phase_1_measures_the_instance_limit_from_the_compaction_point() -> None:
    """An acceptor that has dropped up to n vouches for everything below: no jump is too wide."""
    phase = PhaseOne(N2, 1, Quorums.majorities(("A1",)), "takeover")
    far = MAX_INSTANCE_JUMP + 500
    report = AcceptedReport(far, N1, NOOP)
    promise = Promise(N2, 1, None, 1, None, True, far - 10, (report,))
    assert phase.on_promise("A1", promise, "A1.1")
    assert phase.highest_reported == far


def test_the_report_of_a_lagging_acceptor_does_not_hide_votes_after_the_compaction_point() -> None:
    phase = PhaseOne(N2, 1, Quorums.majorities(("A1", "A2")), "takeover")
    far = MAX_INSTANCE_JUMP + 500
    for acceptor, compacted in (("A1", far - 1), ("A2", 0)):
        report = AcceptedReport(compacted + 1, N1, NOOP)
        promise = Promise(N2, 1, None, 1, None, True, compacted, (report,))
        assert phase.on_promise(acceptor, promise, f"{acceptor}.1")
    assert phase.highest_reported == far


def test_proposal_cites_only_the_promise_pages_it_depends_on() -> None:
    phase = PhaseOne(N2, 1, Quorums.majorities(("A1",)), "takeover")
    for instance in range(1, 6):
        last = instance == 5
        report = AcceptedReport(instance, N1, NOOP)
        covers = None if last else instance
        page = Promise(N2, 1, None, instance, covers, last, 0, (report,))
        assert phase.on_promise("A1", page, f"A1.{instance}")
    named = [phase.promises_for(instance)[0].messages for instance in (1, 3, 5, 9)]
    assert named == [("A1.1", "A1.5"), ("A1.3", "A1.5"), ("A1.5",), ("A1.5",)]


def test_snapshot_digest_is_computed_once_for_all_chunks(monkeypatch: pytest.MonkeyPatch) -> None:
    hashes: list[object] = []

    def blake2b(digest_size: int) -> object:
        hashes.append(hashlib.blake2b(digest_size=digest_size))
        return hashes[-1]

    monkeypatch.setattr("paxos_engine.roles.history.snapshot.blake2b", blake2b)
    snapshot = Snapshot(9, "0" * 16, bytes(12 * CHUNK_BYTES))
    for piece in range(12):
        make_chunk(snapshot, SnapshotRequest(9, piece * CHUNK_BYTES))
    assert len(hashes) == 1


def late_leader(size: int) -> Stage:
    """Return a stage on which L1 is about to fetch a snapshot with `size` bytes of values."""
    stage = Stage(acceptors=3, leaders=2, snapshot_every=5)
    stage.lead("L2")
    stage.settle()
    stage.fail("L1")
    for number in range(20):
        stage.submit(f"set k{number} {'v' * (size // 20)}")
        stage.settle()
    stage.leader("L2").learner.log.compact(20)
    stage.recover("L1")
    return stage


def fetch(stage: Stage, inject_fault: Callable[[int], None]) -> list[int]:
    """Let L1 fetch the snapshot, calling `inject_fault` with each chunk's number before delivery.

    Returns:
        The offsets that were asked for, in order.
    """
    offsets: list[int] = []
    pieces = 0
    for _ in range(4000):
        for envelope in stage.waiting("snapshot-request"):
            assert isinstance(envelope.message, SnapshotRequest)
            offsets.append(envelope.message.offset)
        for _ in stage.waiting("snapshot-chunk"):
            pieces += 1
            inject_fault(pieces)
        stage.deliver()
        stage.wait(0.01)
        if stage.happened("snapshot", "L1"):
            return offsets
    raise AssertionError(f"never installed; asked for {offsets[:40]}")


def test_lost_chunks_are_requested_again_without_restarting_the_transfer() -> None:
    stage = late_leader(400_000)

    def lose_every_third(piece: int) -> None:
        if piece % 3 == 0:
            stage.drop("snapshot-chunk")

    offsets = fetch(stage, lose_every_third)
    assert len(set(offsets)) > 10
    assert [*dict.fromkeys(offsets)] == sorted(set(offsets))
    assert len(offsets) > len(set(offsets))
    assert offsets.count(0) == 1
    stage.run(1.0, step=0.05)
    assert stage.leader("L1").log.state == stage.leader("L2").log.state


def test_duplicated_chunks_cause_no_duplicate_requests() -> None:
    stage = late_leader(400_000)
    offsets = fetch(stage, lambda piece: stage.duplicate("snapshot-chunk") and None)
    assert len(offsets) == len(set(offsets)) > 10


def test_chunk_of_an_older_snapshot_triggers_no_request() -> None:
    stage = late_leader(1_000)
    leader = stage.leader("L1")
    newer = Snapshot(20, "0" * 16, bytes(40_000))
    older = Snapshot(15, "0" * 16, bytes(40_000))
    stage.in_flight.clear()
    stage.inject("L2", "L1", make_chunk(newer, SnapshotRequest(20, 0)))
    assert len(stage.waiting("snapshot-request")) == 1
    stage.inject("L2", "L1", make_chunk(older, SnapshotRequest(15, 0)))
    assert len(stage.waiting("snapshot-request")) == 1
    assert leader.log.applied_up_to == 0
