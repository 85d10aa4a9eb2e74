"""What the checks remember about an acceptor and its disk, against plain sets and dicts."""

import random
from itertools import permutations

import pytest

from paxos_engine.checks import acceptor_state
from paxos_engine.checks.acceptor_state import AcceptorTracker, TrackedAcceptor
from paxos_engine.checks.base import DurabilityTracker, IntSet
from paxos_engine.checks.promises import PromiseCheck
from paxos_engine.roles.events import (
    AcceptedValue,
    Crashed,
    Dropped,
    Entry,
    Failed,
    Restarted,
    Synced,
)
from paxos_engine.roles.values import ZERO
from tests.checks.histories import History, cmd, find_violations, n, report

X = cmd("x")


def test_a_set_of_runs_has_the_members_of_a_set_in_any_order_of_adding() -> None:
    for order in permutations((1, 2, 3, 5, 6)):
        runs = IntSet()
        plain = set()
        for number in order:
            assert (runs.add(number), runs.add(number)) == (True, False)
            plain.add(number)
            assert {instance for instance in range(8) if instance in runs} == plain
            assert (runs.has_at_least(max(plain)), runs.has_at_least(max(plain) + 1)) == (
                True,
                False,
            )
        assert (len(runs), runs.runs) == (5, 2)


def test_the_promise_check_objects_to_exactly_the_numbers_below_a_promise() -> None:
    for seed in range(150):
        rng = random.Random(seed)
        history = History()
        promised = dict.fromkeys(range(1, 6), ZERO)
        compacted = 0
        is_below = False
        for step in range(12):
            number = n(rng.randint(1, 3) + step // 2)
            at = rng.randint(compacted + 1, 4)
            kind = rng.choice(["vote", "vote", "one", "range", "range", "restart", "drop"])
            if kind == "restart":
                history.restart("A1", None, mark=history.entries[-1].event.mark if step else 0)
            elif kind == "drop":
                compacted = at - 1
                history.emit("A1", Dropped(compacted)).sync("A1")
            else:
                first = rng.randint(1, at) if kind == "range" else at
                last = 5 if kind == "range" else at
                asked = range(max(first, compacted + 1), last + 1)
                if kind == "vote":
                    history.vote("A1", number, at, X)
                else:
                    history.promise("A1", number, first, at if kind == "one" else None)
                if is_below := any(promised[i] > number for i in asked):
                    break
                promised |= dict.fromkeys(asked, number)
        found = find_violations([PromiseCheck()], history)
        last_step = history.entries[-1].seq - 1
        assert [violation.evidence[-1] for violation in found] == [last_step] * is_below, seed


def observe(tracker: DurabilityTracker, *events) -> list[int]:
    return [item for event in events for item in tracker.observe(Entry(0, 0.0, "A1", event))]


def with_unsynced(*marks: int) -> DurabilityTracker:
    tracker = DurabilityTracker()
    assert not any(tracker.add("A1", mark, mark) for mark in marks)
    return tracker


def test_a_sync_makes_the_writes_up_to_its_mark_durable_each_once() -> None:
    tracker = with_unsynced(1, 2, 3, 4)
    assert [observe(tracker, Synced(mark, 1, 0)) for mark in (2, 4, 4)] == [[1, 2], [3, 4], []]
    assert [tracker.add("A1", mark, mark) for mark in (4, 5)] == [True, False]


@pytest.mark.parametrize(
    ("fault", "after_restart", "after_sync"),
    [
        (Crashed("crash", ""), [], [1, 2, 3]),
        (Failed("fail"), [], [1, 2, 3]),
        (Crashed("power cut", ""), [1, 2], []),
        (Failed("disk"), [1, 2], []),
        (Crashed("wipe", ""), [], []),
    ],
    ids=lambda violation: getattr(violation, "kind", ""),
)
def test_a_fault_leaves_unsynced_writes_pending_in_doubt_or_lost(
    fault, after_restart, after_sync
) -> None:
    tracker = with_unsynced(1, 2, 3)
    assert observe(tracker, fault, Restarted(None, 0, 0, 2)) == after_restart
    assert tracker.add("A1", 2, 2), "what the restart has found is durable"
    assert observe(tracker, Synced(3, 1, 0)) == after_sync


def voted_under(*rounds: int) -> TrackedAcceptor:
    """Return an acceptor that has voted in instance 1; each round is the mark of its vote."""
    state = TrackedAcceptor()
    for round_ in rounds:
        state.add_vote(AcceptedValue(1, n(round_), X, round_), round_)
        state.sync(round_)
    return state


def test_every_earlier_vote_of_an_instance_stays_known() -> None:
    state = voted_under(1, 2, 3)
    assert [getattr(state.vote(1, n(r)), "mark", 0) for r in (1, 2, 3, 4)] == [1, 2, 3, 0]
    assert [getattr(state.highest_below(1, n(r)), "mark", 0) for r in (1, 2, 3, 4)] == [0, 1, 2, 3]
    assert [state.highest_up_to(mark) for mark in (0, 2, 3)] == [ZERO, n(2), n(3)]
    assert [state.votes_up_to(mark) for mark in (0, 1)] == [0, 1]
    assert (state.highest_below(2, n(4)), state.may_have_voted(1)) == (None, False)


@pytest.mark.parametrize("mark", range(4))
def test_a_restart_takes_back_exactly_the_votes_and_promises_above_its_mark(mark: int) -> None:
    state = voted_under(1, 2, 3)
    for round_ in (1, 2, 3):
        state.add_promise((n(round_), 5, None), round_, 0)
    state.restart(mark, None)
    kept = [round_ <= mark for round_ in (1, 2, 3)]
    assert [state.vote(1, n(r)) is not None for r in (1, 2, 3)] == kept
    assert [state.promise(n(r), 6, 6) is not None for r in (1, 2, 3)] == kept
    assert state.highest_up_to(9) == state.binding_up_to(9) == (n(mark) if mark else ZERO)


def test_a_promise_rests_on_the_earliest_record_that_covers_all_of_its_range() -> None:
    state = voted_under(1)
    for mark in (2, 3):
        state.add_promise((n(1), 3, None), mark, 0)
    ranges = [(1, 1), (1, None), (2, 2), (3, 3), (3, None), (4, None)]
    assert [getattr(state.promise(n(1), *bounds), "mark", 0) for bounds in ranges] == [
        1,
        0,
        0,
        2,
        2,
        2,
    ]
    assert (state.written, state.may_have_promised) == (3, False)


def test_what_is_evicted_is_the_oldest_and_is_no_longer_ruled_out(monkeypatch) -> None:
    monkeypatch.setattr(acceptor_state, "PROMISES_KEPT", 2)
    monkeypatch.setattr(acceptor_state, "MAX_SUPERSEDED_VOTES", 1)
    state = voted_under(1, 2, 3)
    for instance in (5, 6, 7):
        state.add_promise((n(3), instance, instance), instance, 0)
    assert [state.vote(1, n(r)) is not None for r in (1, 2, 3)] == [False, True, True]
    assert [state.promise(n(3), i, i) is not None for i in (5, 6, 7)] == [False, True, True]
    assert (state.may_have_voted(1), state.may_have_promised) == (True, True)


def test_a_compaction_is_never_taken_back_and_frees_the_promises_below_it() -> None:
    state = voted_under(1)
    state.add_promise((n(2), 3, 3), 2, 0)
    for up_to in (3, 1):
        state.drop(up_to)
    assert [state.may_have_voted(instance) for instance in (3, 4)] == [True, False]
    assert ([*state.latest_votes()], state.binding_up_to(9)) == ([], ZERO)


def test_votes_from_before_the_trace_are_taken_from_their_first_report() -> None:
    history = History().restart("A1", n(2), accepted=2, mark=5)
    history.promise("A1", n(3), 4, reported=(report(4, n(1), X),))
    history.promise("A1", n(4), reported=(report(2, n(1), X), report(4, n(2), cmd("y"))))
    tracker = AcceptorTracker()
    find_violations([tracker], history)
    assert (tracker.inherited_up_to, tracker.is_inherited(X), tracker.is_inherited(cmd("y"))) == (
        4,
        True,
        False,
    )
    assert tracker.state_of("A1").highest_up_to(5) == n(2)
