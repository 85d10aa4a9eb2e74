"""The commands of an ordered session take effect in the order of their submission."""

from typing import Any

import pytest

from paxos_engine.roles.clients import sessions
from paxos_engine.roles.clients.held import HOLD_SECONDS, MAX_HELD_BYTES, HeldCommands
from paxos_engine.roles.clients.sessions import Sessions
from paxos_engine.roles.events import Applied
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.messages import Redirect, Request
from paxos_engine.roles.values import Batch, Command, ProposalNumber, Value
from tests.roles.stage import SESSION, Stage

OPENING = Command("C1", 0, "open session", oldest=1)


def command(sequence: int, oldest: int = 1, value: str = "") -> Command:
    return Command("C1", sequence, value or f"v{sequence}", oldest, SESSION)


def apply(log: ReplicatedLog, *values: Value) -> list[bool]:
    """Choose `values` in the next instances; return which of their commands were early."""
    for value in values:
        log.learn(log.chosen_up_to + 1, ProposalNumber(1, 1), value)
    return [event.early for event in log.apply_ready()]


def ordered_log() -> ReplicatedLog:
    log = ReplicatedLog()
    apply(log, OPENING)
    return log


def ordered_stage(**options: Any) -> Stage:
    """Return a cluster with an ordered client, led by L2."""
    stage = Stage(in_order=True, **options)
    stage.lead("L2")
    stage.run(0.5)
    return stage


def applied_by(stage: Stage, leader: str) -> list[Applied]:
    return [e for e in stage.happened("applied", leader) if isinstance(e, Applied) and e.command]


def effects_at(stage: Stage, leader: str) -> list[int]:
    """Return the sequence numbers of the commands that took effect, in order."""
    events = applied_by(stage, leader)
    return [e.command.sequence for e in events if e.command and e.took_effect]


def held_at(stage: Stage, leader: str) -> int:
    return len(stage.leader(leader)._request_handler.held)


def lose_first_request(stage: Stage, count: int, value: str = "x") -> None:
    """Submit `count` commands, of which all but the first arrive."""
    stage.submit(value)
    assert stage.drop("request") == 1
    for _ in range(count - 1):
        stage.submit(value)
    stage.settle()


def lose_first_accept(stage: Stage, count: int) -> None:
    """Let L2 fail after it has had all of `count` commands accepted but the first."""
    for _ in range(count):
        stage.submit("x")
    stage.deliver("request")
    assert stage.drop("accept", instance=1)
    stage.deliver("accept")
    stage.fail("L2")


# --- the log -------------------------------------------------------------------------------


def test_a_command_that_is_chosen_too_early_has_no_effect_until_it_is_chosen_again() -> None:
    log = ordered_log()
    second = command(2, value="incr n")
    assert apply(log, second) == [True]
    assert log.reply(second) is None
    assert apply(log, command(1, value="set n 5"), second) == [False, False]
    assert log.reply(second) == (4, "6")


def test_the_order_holds_within_a_batch() -> None:
    batch = Batch((command(1), command(3), command(2), command(4)))
    assert apply(ordered_log(), batch) == [False, True, False, True]


def test_no_command_waits_for_one_that_was_given_up_which_then_has_no_effect() -> None:
    log = ordered_log()
    assert apply(log, command(2, oldest=2), command(1)) == [False, False]
    assert log.reply(command(2)) is not None
    assert log.reply(command(1)) is None


def test_a_session_that_was_opened_as_by_version_1_takes_any_order() -> None:
    log = ReplicatedLog()
    assert apply(log, Command("C1", 0, "open session"), command(2), command(1)) == [False] * 3


def test_a_session_is_still_ordered_after_a_snapshot() -> None:
    log = ordered_log()
    apply(log, command(1))
    snapshot = log.take_snapshot()
    peer = ReplicatedLog()
    assert snapshot is not None
    assert peer.install(snapshot)
    for replica in (log, peer):
        assert apply(replica, command(3), command(2)) == [True, False]
    assert peer.state == log.state


@pytest.mark.parametrize("flags", [[False], ["yes"], [True, True]], ids=str)
def test_a_session_with_unknown_flags_is_refused(flags: list[object]) -> None:
    with pytest.raises(ValueError, match="ordered"):
        Sessions.from_plain([[1, "C1", 1, 0, [], *flags]])


# --- the primary ---------------------------------------------------------------------------


@pytest.mark.parametrize("options", [{}, {"batch": 4}, {"classic": True}], ids=str)
def test_commands_behind_a_lost_request_are_held_and_use_no_instance(options: Any) -> None:
    stage = ordered_stage(**options)
    lose_first_request(stage, 5)
    assert (held_at(stage, "L2"), stage.chosen) == (4, {})
    stage.run(1)
    assert effects_at(stage, "L2") == [1, 2, 3, 4, 5]
    assert len(applied_by(stage, "L2")) == len(stage.answers()) == 5
    assert held_at(stage, "L2") == 0


def test_commands_that_arrive_in_order_are_proposed_without_waiting() -> None:
    stage = ordered_stage()
    for _ in range(5):
        stage.submit("x")
    stage.deliver("request")
    assert len(stage.waiting("accept", to="A1")) == 5


def test_the_primary_says_that_it_holds_a_command() -> None:
    stage = ordered_stage()
    stage.inject("C1", "L2", Request(command(2)))
    assert [it.message for it in stage.waiting(to="C1")] == [Redirect("C1", 2, "L2", held=True)]


def test_a_follower_relays_that_a_forwarded_command_is_held() -> None:
    stage = ordered_stage()
    for _ in range(2):  # it forwards only a repeat
        stage.inject("C1", "L1", Request(command(2)))
    stage.drop("redirect")
    stage.deliver("request")
    stage.deliver("redirect", to="L1")
    assert [it.message for it in stage.waiting(to="C1")] == [Redirect("C1", 2, "L1", held=True)]


def test_a_client_that_only_probes_repeats_the_lost_request_once_a_later_one_is_held() -> None:
    stage = ordered_stage(leaders=2)
    stage.fail("L1")
    lose_first_request(stage, 20, "x" * 1_000)  # too many bytes to repeat them all
    stage.run(1)
    assert len(stage.answers()) == 20


def test_a_primary_that_steps_down_redirects_the_commands_that_it_held() -> None:
    stage = ordered_stage()
    lose_first_request(stage, 3)
    stage.lead("L1")
    while held_at(stage, "L2"):
        assert stage.deliver()
    redirects = [it.message for it in stage.waiting("redirect", "L2")]
    assert [it.sequence for it in redirects if isinstance(it, Redirect) and not it.held] == [2, 3]


def test_commands_that_a_takeover_makes_early_are_proposed_again() -> None:
    stage = ordered_stage()
    lose_first_accept(stage, 4)
    stage.run(3)
    assert sum(event.early for event in applied_by(stage, "L1")) == 3
    assert effects_at(stage, "L1") == [1, 2, 3, 4]
    assert len(stage.answers()) == 4


@pytest.mark.parametrize("delay", [0, 30])
def test_an_early_command_does_not_make_a_steady_stream_of_later_ones_early(delay: int) -> None:
    stage = ordered_stage()
    primary = stage.leader("L2")
    for _ in range(3):
        stage.submit("x")
    stage.drop("request")
    for sequence in (1, 2, 3):
        primary._request_handler.handle_as_primary("C1", command(sequence), 0, primary._effects())
    proposals = primary._proposals
    proposals._queue.reverse()  # as after a rival has taken their instances
    first, size = proposals._queue.pop()
    proposals._queued_bytes -= size
    for step in range(60):
        if step == delay:
            proposals.enqueue(first)
        stage.submit("x")
        stage.deliver()
    stage.settle()  # no time passes, so the client repeats nothing
    assert effects_at(stage, "L2") == list(range(1, 64))
    assert sum(event.early for event in applied_by(stage, "L2")) < 10


def test_a_held_command_is_answered_if_an_earlier_primary_has_had_it_chosen() -> None:
    stage = ordered_stage()
    stage.submit("x")
    stage.submit("y")
    stage.deliver("request")
    stage.deliver("accept", to="A1")
    stage.deliver("accept", to="A2")
    stage.fail("L2")
    stage.drop()
    stage.lead("L1")
    stage.deliver("prepare")
    stage.deliver("promise")
    stage.inject("C1", "L1", Request(command(2, value="y")))
    assert held_at(stage, "L1") == 1
    stage.in_flight.reverse()  # so that both instances are applied in one step
    stage.settle()
    assert (len(stage.answers()), len(stage.chosen), held_at(stage, "L1")) == (1, 2, 0)


# --- the memory of held commands -------------------------------------------------------------


def test_held_commands_are_freed_by_the_next_command_after_they_were_given_up() -> None:
    stage = ordered_stage()
    lose_first_request(stage, 5)
    stage.inject("C1", "L2", Request(command(6, oldest=6)))
    assert held_at(stage, "L2") == 0
    stage.settle()
    assert effects_at(stage, "L2") == [6]


def test_nothing_is_kept_for_a_client_that_has_died() -> None:
    stage = ordered_stage()
    stage.submit("x")
    stage.settle()
    lose_first_request(stage, 5)
    stage.fail("C1")
    stage.run(HOLD_SECONDS + 0.5, step=0.1)
    handler = stage.leader("L2")._request_handler
    assert (len(handler.held), len(handler._pending), handler._last_queued) == (0, 0, {})


def test_the_oldest_held_commands_make_room_for_a_new_one() -> None:
    held = HeldCommands()
    for sequence in range(100):
        held.add("C1", command(sequence, value="x" * 50_000), 0.0)
    assert MAX_HELD_BYTES // 2 < len(held) * 50_000 <= MAX_HELD_BYTES
    assert held.get("C1", 99) is not None


# --- the client ----------------------------------------------------------------------------


def test_a_new_session_waits_for_the_commands_of_the_expired_one(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    stage = ordered_stage(session=False)
    stage.submit("first")
    stage.settle()
    stage.submit("expired")
    stage.submit("expired, and its request is lost")
    stage.in_flight.pop()
    with monkeypatch.context() as patch:
        patch.setattr(sessions, "SESSION_TTL", 1)
        stage.settle()
    stage.submit("last")
    assert not stage.waiting("request")
    stage.run(1)
    assert effects_at(stage, "L2") == [0, 1, 0, 4]
    assert not any(event.early for event in applied_by(stage, "L2"))
