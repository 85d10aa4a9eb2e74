"""`ClusterView`: folding a trace into the state that the screen shows."""

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import (
    Accept,
    Heartbeat,
    Reply,
    Request,
    SnapshotChunk,
)
from paxos_engine.roles.values import NOOP, Command
from paxos_engine.trace.view.cluster import CellState, ClusterView
from tests.trace.view_feeder import N1, N2, ViewFeeder, X


def test_a_message_that_a_script_holds_is_said_to_be_held(feeder: ViewFeeder) -> None:
    feeder.emit("L2", ev.Sent("L2.1", "A1", Accept(N1, 1, X, 0), 0))
    feeder.emit("A1", ev.Delayed("L2.1", "L2", "hold", 0.0))
    (line,) = feeder.view.log
    assert line.fate == "held"


def test_nodes_come_from_the_header_leaders_first(feeder: ViewFeeder) -> None:
    assert list(feeder.view.nodes) == ["L1", "L2", "A1", "A2", "A3", "C1"]
    assert feeder.view.nodes["A2"].port == 2


def test_what_became_of_a_reply_to_a_client_is_told(feeder: ViewFeeder) -> None:
    feeder.emit("L2", ev.Sent("L2.1", "C1", Reply("C1", 1, 2, "ok"), 0))
    feeder.emit("C1", ev.Delivered("L2.1", "L2"))
    assert feeder.view.log[-1].fate == "delivered"


def test_a_leader_is_shown_as_written_off_until_it_returns(feeder: ViewFeeder) -> None:
    feeder.emit("cluster", ev.WrittenOff(("L2",), "L2 is gone for good"))
    assert feeder.view.written_off == ("L2",)
    feeder.emit("cluster", ev.WrittenOff((), "L2 comes back"))
    assert feeder.view.written_off == ()


def test_a_slot_is_chosen_at_the_second_vote_though_no_leader_knows(feeder: ViewFeeder) -> None:
    feeder.vote("A1", 1, N1, X)
    assert feeder.view.chosen_value(1) is None
    assert feeder.view.cell("A1", 1).state is CellState.ACCEPTED
    feeder.vote("A2", 1, N1, X)
    assert feeder.view.chosen_value(1) == X
    assert feeder.view.chosen_number(1) == N1
    assert feeder.view.known_by(1) == 0
    assert feeder.view.cell("A1", 1).state is CellState.CHOSEN


def test_a_vote_counts_only_from_its_sync_on(feeder: ViewFeeder) -> None:
    feeder.vote("A1", 1, N1, X)
    feeder.emit("A2", ev.AcceptedValue(1, N1, X, 99))
    assert feeder.view.chosen_value(1) is None
    feeder.emit("A2", ev.Synced(99, 1, 0))
    assert feeder.view.chosen_value(1) == X


def test_votes_under_two_numbers_do_not_add_up(feeder: ViewFeeder) -> None:
    feeder.vote("A1", 1, N1, X)
    feeder.vote("A2", 1, N2, X)
    assert feeder.view.chosen_value(1) is None


def test_only_equal_votes_share_a_cell(feeder: ViewFeeder) -> None:
    rows = feeder.view.matrix.rows
    feeder.emit("L2", ev.Learned(1, N1, X, "votes", ("A1", "A2")))
    feeder.vote("A2", 1, N1, X)
    feeder.vote("A1", 1, N1, X)
    assert rows("A1")[1] is rows("A2")[1]
    other = Command("C1", 2, "y")
    feeder.vote("A2", 1, N2, X)
    feeder.vote("A3", 1, N1, other)
    assert rows("A1")[1] == (CellState.ACCEPTED, N1, X)
    assert rows("A2")[1] == (CellState.ACCEPTED, N2, X)
    assert rows("A3")[1] == (CellState.ACCEPTED, N1, other)


def test_a_leader_that_learns_is_counted_once(feeder: ViewFeeder) -> None:
    for _ in range(2):
        feeder.emit("L1", ev.Learned(1, N1, X, "votes", ("A1", "A2")))
    assert feeder.view.known_by(1) == 1
    feeder.emit("L2", ev.Learned(2, N1, NOOP, "votes", ("A1", "A2")))
    assert feeder.view.cell("L2", 2).state is CellState.NOOP


def test_a_leader_that_took_another_value_for_chosen_does_not_know_the_chosen_one(
    feeder: ViewFeeder,
) -> None:
    feeder.vote("A1", 1, N1, X)
    feeder.vote("A2", 1, N1, X)
    feeder.emit("L1", ev.Learned(1, N1, X, "votes", ("A1", "A2")))
    feeder.emit("L2", ev.Learned(1, N2, NOOP, "votes", ()))
    assert feeder.view.known_by(1) == 1


def test_a_promise_without_end_shows_in_every_open_slot(feeder: ViewFeeder) -> None:
    feeder.emit("A1", ev.Promised(N2, 3, None, (), 0, 1))
    assert feeder.view.cell("A1", 2).state is CellState.EMPTY
    assert feeder.view.cell("A1", 1000).number == N2


def test_a_message_is_in_flight_until_its_fate_is_known(feeder: ViewFeeder) -> None:
    feeder.emit("L2", ev.Sent("L2.1", "A1", Accept(N1, 1, X, 0), 0))
    (line,) = feeder.view.log
    assert line.fate == "in flight"
    assert feeder.view.nodes["A1"].backlog == 1
    feeder.emit("A1", ev.Duplicated("L2.1", "L2", "duplicate"))
    feeder.emit("A1", ev.Delayed("L2.1", "L2", "delay", 0.04))
    feeder.emit("A1", ev.Delivered("L2.1", "L2"))
    assert line.fate == "delivered, duplicated, delayed 40 ms"
    feeder.emit("A1", ev.Lost("L2.1", "L2", "loss"))
    assert line.fate.startswith("lost: loss")
    assert feeder.view.nodes["A1"].backlog == 0


def test_the_log_and_its_index_stay_bounded(feeder: ViewFeeder) -> None:
    for number in range(6_000):
        feeder.emit("C1", ev.Sent(f"C1.{number}", "L1", Request(X), 0))
    assert len(feeder.view.log) == len(feeder.view.messages._by_id) == 5_000


def test_heartbeats_have_a_pane_of_their_own(feeder: ViewFeeder) -> None:
    feeder.emit("L2", ev.Sent("L2.1", "A1", Heartbeat(N1, 0), 0), t=3.0)
    feeder.emit("A1", ev.HeartbeatHeard(N1, "L2"), t=3.1)
    assert not feeder.view.log
    assert feeder.view.nodes["L2"].heartbeat_at == 3.0
    assert feeder.view.nodes["A1"].heartbeat_from == "L2"


def test_a_gap_is_open_until_it_says_what_came_out(feeder: ViewFeeder) -> None:
    feeder.emit("L1", ev.GapFound(3, "takeover"))
    assert [gap.instance for gap in feeder.view.open_gaps] == [3]
    assert feeder.view.cell("L1", 3).state is CellState.GAP
    feeder.emit("L1", ev.GapFilled(3, "takeover", "found", X, N1))
    assert feeder.view.open_gaps == []
    assert feeder.view.gaps[0].found_number == N1


def test_two_primaries_are_seen_as_two(feeder: ViewFeeder) -> None:
    feeder.emit("L2", ev.BecamePrimary(N1, "takeover"))
    feeder.emit("L1", ev.BecamePrimary(N2, "takeover"))
    assert feeder.view.primaries == ["L1", "L2"]
    feeder.emit("L2", ev.Yielded(N2, "a heartbeat"))
    assert feeder.view.primaries == ["L1"]


def test_skipped_entries_are_counted(feeder: ViewFeeder) -> None:
    feeder.emit("trace", ev.Skipped(12))
    assert feeder.view.skipped == 12


def test_after_a_skip_nothing_is_called_pending_that_may_be_answered(feeder: ViewFeeder) -> None:
    feeder.emit("C1", ev.Submitted("C1", 1, X))
    feeder.emit("C1", ev.Submitted("C1", 2, X))
    feeder.emit("L2", ev.Sent("L2.1", "A1", Accept(N1, 1, X, 0), 0))
    feeder.emit("trace", ev.Skipped(12))
    assert feeder.view.pending == {}
    assert feeder.view.nodes["A1"].backlog == 0
    feeder.emit("C1", ev.Retried("C1", 2, "L1", "no answer"))
    assert list(feeder.view.pending) == [("C1", 2)]


def test_every_event_can_be_folded() -> None:
    assert set(ev.ALL_EVENTS) == set(ClusterView()._handlers)


def applied(instance: int) -> ev.Applied:
    return ev.Applied(instance, X, "ok", "0" * 16)


def test_a_leader_that_is_far_behind_is_seen_to_catch_up(feeder: ViewFeeder) -> None:
    feeder.emit("L2", applied(5_000))
    feeder.emit("L1", applied(100))
    leader = feeder.view.nodes["L1"]
    assert feeder.view.behind(leader) == 5_000
    assert feeder.view.behind(feeder.view.nodes["L2"]) == 0
    chunk = SnapshotChunk(4_000, "0" * 16, 100, b"", 0, b"x" * 25)
    feeder.emit("L2", ev.Sent("L2.9", "L1", chunk, 0))
    assert leader.fetched == 0.25
    for offset, fetched in ((50, 0.75), (25, 0.75), (0, 0.25)):  # a repeat, then a new transfer
        later = SnapshotChunk(4_000, "0" * 16, 100, b"", offset, b"x" * 25)
        feeder.emit("L2", ev.Sent(f"L2.{10 + offset}", "L1", later, 0))
        assert leader.fetched == fetched
    feeder.emit("L1", ev.SnapshotMade("installed", 4_000, "0" * 16, 100))
    assert leader.fetched is None
    feeder.emit("L1", applied(5_000))
    assert feeder.view.behind(leader) == 0


class TestUnsyncedWrites:
    """Unsynced writes are shown differently, and a power cut removes them."""

    def test_a_vote_gives_way_to_the_durable_one_before_it(self, feeder: ViewFeeder) -> None:
        feeder.vote("A1", 1, N1, X)
        feeder.emit("A1", ev.AcceptedValue(1, N2, X, 99))
        assert feeder.view.is_unsynced("A1", 1)
        assert feeder.view.nodes["A1"].counters["accepted"] == 2
        feeder.emit("A1", ev.Crashed("power cut", "its memory"))
        assert feeder.view.cell("A1", 1).number == N1
        assert not feeder.view.is_unsynced("A1", 1)
        assert feeder.view.nodes["A1"].counters["accepted"] == 1
        assert feeder.view.nodes["A1"].unsynced == 0

    def test_a_promise_without_end_is_open_until_its_sync(self, feeder: ViewFeeder) -> None:
        feeder.emit("A1", ev.Promised(N1, 1, None, (), 0, 1))
        feeder.emit("A1", ev.Synced(1, 1, 0))
        feeder.emit("A1", ev.Promised(N2, 3, None, (), 0, 2))
        assert not feeder.view.is_unsynced("A1", 2)
        assert feeder.view.is_unsynced("A1", 3)
        assert feeder.view.cell("A1", 3).number == N2
        feeder.emit("A1", ev.Crashed("power cut", "its memory"))
        assert feeder.view.cell("A1", 3).number == N1

    def test_a_promise_for_one_instance_goes_too(self, feeder: ViewFeeder) -> None:
        feeder.emit("A1", ev.Promised(N1, 3, 3, (), 0, 1))
        assert feeder.view.is_unsynced("A1", 3)
        feeder.emit("A1", ev.Crashed("power cut", "its memory"))
        assert feeder.view.cell("A1", 3).state is CellState.EMPTY

    def test_a_promise_that_is_repeated_stays(self, feeder: ViewFeeder) -> None:
        feeder.emit("A1", ev.Promised(N1, 3, 3, (), 0, 1))
        feeder.emit("A1", ev.Synced(1, 1, 0))
        feeder.emit("A1", ev.Promised(N1, 3, 3, (), 0, 1))
        assert not feeder.view.is_unsynced("A1", 3)
        feeder.emit("A1", ev.Crashed("power cut", "its memory"))
        assert feeder.view.cell("A1", 3).number == N1

    def test_what_a_leader_learned_goes_too_and_is_no_fault_until_then(
        self, feeder: ViewFeeder
    ) -> None:
        feeder.emit("L1", ev.Learned(1, N1, X, "votes", ("A1", "A2"), mark=1))
        feeder.emit("L1", ev.Synced(1, 1, 0))
        feeder.emit("L1", ev.Learned(2, N1, X, "votes", ("A1", "A2"), mark=2))
        assert feeder.view.known_by(2) == 1
        assert not feeder.view.is_unsynced("L1", 2)
        feeder.emit("L1", ev.Crashed("power cut", "its memory"))
        assert feeder.view.known_by(2) == 0
        assert feeder.view.cell("L1", 1).state is CellState.CHOSEN

    def test_a_wipe_takes_everything(self, feeder: ViewFeeder) -> None:
        feeder.vote("A1", 1, N1, X)
        feeder.emit("A1", ev.Crashed("wipe", "its memory and its disk"))
        node = feeder.view.nodes["A1"]
        assert (node.written, node.synced, node.counters["accepted"]) == (0, 0, 0)
        assert node.standing == "wiped"
        assert feeder.view.cell("A1", 1).state is CellState.EMPTY


def test_what_is_written_and_not_synced_is_pending_on_a_leaders_disk_too(
    feeder: ViewFeeder,
) -> None:
    feeder.emit("L2", ev.Prepared(N1, 1, None, "takeover", 1))
    assert feeder.view.nodes["L2"].unsynced == 1
    feeder.emit("L2", ev.Learned(1, N1, X, "votes", mark=2))
    feeder.emit("L2", ev.SnapshotMade("taken", 1, "abc", 1, 3))
    assert feeder.view.nodes["L2"].unsynced == 3
    feeder.emit("L2", ev.Synced(3, 3, 0))
    assert feeder.view.nodes["L2"].unsynced == 0


def test_the_highest_vote_is_the_candidate_while_nothing_is_chosen(feeder: ViewFeeder) -> None:
    y = Command("C1", 2, "y")
    feeder.vote("A1", 1, N1, X)
    feeder.vote("A2", 1, N2, y)
    assert feeder.view.candidate(1) == y
    feeder.vote("A3", 1, N2, y)
    assert feeder.view.candidate(1) is None


def test_a_leader_has_a_gap_wherever_it_knows_nothing_below_what_is_chosen(
    feeder: ViewFeeder,
) -> None:
    for node in ("A1", "A2"):
        feeder.vote(node, 2, N1, X)
    assert feeder.view.cell("L1", 1).state is CellState.GAP
    assert feeder.view.cell("L1", 2).state is CellState.EMPTY
    feeder.emit("L2", ev.Failed())
    assert feeder.view.cell("L2", 1).state is CellState.EMPTY, "it knows of no later instance"
    feeder.emit("L1", ev.SnapshotMade("installed", 2, "abc", 1))
    assert feeder.view.cell("L1", 2).state is CellState.CHOSEN
    assert feeder.view.nodes["L1"].state_hash == "abc"


def test_a_leader_that_has_an_instance_by_a_snapshot_knows_it(feeder: ViewFeeder) -> None:
    for node in ("A1", "A2"):
        feeder.vote(node, 1, N1, X)
    feeder.emit("L1", ev.SnapshotMade("installed", 1, "abc", 1))
    assert feeder.view.known_by(1) == 1


class TestGapClosedWithoutFilling:
    """A gap closes when its leader stops trying to fill it."""

    def test_a_leader_that_is_not_primary_learns_the_instance(self, feeder: ViewFeeder) -> None:
        feeder.emit("L1", ev.GapFound(3, "missed"))
        feeder.emit("L1", ev.Learned(3, N1, X, "votes", ("A1", "A2")))
        assert feeder.view.open_gaps == []
        assert feeder.view.gaps[0].outcome == "learned"
        feeder.emit("L1", ev.GapFilled(3, "missed", "catch-up", X))
        assert [gap.outcome for gap in feeder.view.gaps] == ["catch-up"]

    def test_its_leader_crashes(self, feeder: ViewFeeder) -> None:
        feeder.emit("L1", ev.GapFound(3, "takeover"))
        feeder.emit("L1", ev.Crashed("crash", "its memory"))
        assert feeder.view.open_gaps == []
        assert feeder.view.gaps[0].outcome == "forgotten in a crash"

    def test_a_snapshot_covers_it(self, feeder: ViewFeeder) -> None:
        feeder.emit("L1", ev.GapFound(3, "missed"))
        feeder.emit("L1", ev.SnapshotMade("installed", 5, "abc", 1))
        assert feeder.view.open_gaps == []


def test_an_unknown_outcome_is_no_answer(feeder: ViewFeeder) -> None:
    feeder.emit("C1", ev.Submitted("C1", 1, X))
    feeder.emit("C1", ev.Answered("C1", 1, 0, "given up", "unknown", 1.0))
    assert (feeder.view.answered, feeder.view.unknown, feeder.view.pending) == (0, 1, {})
    assert not feeder.view.latencies
    assert feeder.view.answers[-1].value == "x"


def test_opening_a_session_is_no_command_of_the_person(feeder: ViewFeeder) -> None:
    opening = Command("C1", 0, "open session")
    feeder.emit("C1", ev.Submitted("C1", 1, X))
    feeder.emit("C1", ev.Submitted("C1", 0, opening))
    feeder.emit("C1", ev.Retried("C1", 0, "L1", "no answer"))
    assert list(feeder.view.pending) == [("C1", 1)]


def test_a_copy_shares_the_waiting_commands_and_sees_no_later_retry(feeder: ViewFeeder) -> None:
    feeder.emit("C1", ev.Submitted("C1", 1, X))
    copy = feeder.view.copy()
    assert copy.pending["C1", 1] is feeder.view.pending["C1", 1]
    feeder.emit("C1", ev.Retried("C1", 1, "L1", "no answer"))
    assert (copy.pending["C1", 1].retries, feeder.view.pending["C1", 1].retries) == (0, 1)


def test_a_broken_node_is_distinguished_from_an_injected_crash(feeder: ViewFeeder) -> None:
    feeder.emit("A1", ev.Crashed("disk: write failed", "everything in memory", disk_failed=True))
    node = feeder.view.nodes["A1"]
    assert (node.status, node.standing) == ("broken", "broken")
    assert node.status_reason == "disk: write failed"
    feeder.emit("A2", ev.Crashed("power cut", "its memory"))
    assert feeder.view.nodes["A2"].standing == "power cut"


def test_what_is_told_of_a_node_that_the_header_does_not_name_changes_nothing(
    feeder: ViewFeeder,
) -> None:
    feeder.vote("A9", 1, N1, X)
    feeder.emit("L9", ev.Learned(1, N1, X, "votes"))
    feeder.emit("C1", ev.Promised(N1, 1, None, (), 0, 1))
    assert "A9" not in feeder.view.nodes
    assert feeder.view.highest_instance == 0


def test_where_no_message_is_told_a_primary_beats_as_often_as_an_acceptor_hears_it() -> None:
    feeder = ViewFeeder()
    ports = {"A1": 1, "A2": 2, "A3": 3, "L1": 4, "L2": 5}
    shape = (("A1", "A2", "A3"), ("L1", "L2"), (2, 2), "multi", 0, {})
    feeder.emit("cluster", ev.Header(*shape, ports=ports, level="protocol"))
    assert not feeder.view.tells_messages
    for t in (1.0, 1.1):
        for node in ("A1", "A2", "A3", "L1"):
            feeder.emit(node, ev.HeartbeatHeard(N1, "L2"), t)
    assert list(feeder.view.nodes["L2"].heartbeats) == [1.0, 1.1]
    assert feeder.view.nodes["L2"].heartbeat_from == "L2"
