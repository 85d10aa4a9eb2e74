"""Every submitted command gets exactly one outcome, even if the cluster stops."""

import random
from concurrent.futures import CancelledError, wait

import pytest

from paxos_engine import ClusterFailed, NotSent, OutcomeUnknown
from paxos_engine.node.inputs import Call, dispatch_call
from paxos_engine.roles.clients.client import PaxosClient
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.events import Answered, Submitted
from paxos_engine.roles.messages import Reply
from paxos_engine.runtime.node import MAX_PER_TURN
from paxos_engine.runtime.submissions import Submissions


class SubmissionHarness:
    """`Submissions` for a client with an open session, with a count of wakeups."""

    def __init__(self) -> None:
        self.wakeups = 0
        self.client = PaxosClient("C1", ["L1"], random.Random(1), session=1)
        self.submissions = Submissions(self._wake)

    def _wake(self) -> None:
        self.wakeups += 1

    def call(self, call: Call, now: float) -> Effects:
        return dispatch_call(call, self.client, now)

    def ask(self) -> list[str | bytes]:
        """Pass the queued submissions to the client; return the values submitted."""
        events = self.submissions.flush(self.client.last_sequence, self.call, 1.0).events
        return [event.command.value for event in events if isinstance(event, Submitted)]


def answer(sequence: int, outcome: str = "chosen") -> Answered:
    return Answered("C1", sequence, sequence + 1, f"result {sequence}", outcome, 0.1)


def test_queued_submissions_wake_the_client_once_and_are_sent_in_order() -> None:
    harness = SubmissionHarness()
    for value in "abc":
        harness.submissions.submit(value)
    assert harness.wakeups == 1
    assert harness.ask() == ["a", "b", "c"]
    harness.submissions.submit("d")
    assert harness.wakeups == 2


def test_submissions_left_over_from_a_turn_wake_the_client_again() -> None:
    harness = SubmissionHarness()
    for n in range(MAX_PER_TURN + 1):
        harness.submissions.submit(str(n))
    assert len(harness.ask()) == MAX_PER_TURN
    assert harness.wakeups == 2
    assert harness.ask() == [str(MAX_PER_TURN)]
    assert harness.wakeups == 2


def test_each_command_gets_its_own_answer() -> None:
    harness = SubmissionHarness()
    futures = [harness.submissions.submit(value) for value in "ab"]
    harness.ask()
    harness.submissions.on_answered(answer(2))
    assert not futures[0].done()
    harness.submissions.on_answered(answer(1, "unknown"))
    assert futures[1].result().result == "result 2"
    with pytest.raises(OutcomeUnknown, match="result 1"):
        futures[0].result()


def test_duplicate_answer_is_ignored() -> None:
    harness = SubmissionHarness()
    future = harness.submissions.submit("a")
    harness.ask()
    for outcome in ("chosen", "unknown"):
        harness.submissions.on_answered(answer(1, outcome))
    assert future.result().instance == 2


def test_a_cancelled_command_is_never_sent_and_its_waiters_are_notified() -> None:
    harness = SubmissionHarness()
    future, other = (harness.submissions.submit(value) for value in "ab")
    assert future.cancel()
    assert harness.ask() == ["b"]
    assert wait([future], timeout=0).done == {future}
    with pytest.raises(CancelledError):
        future.result()
    harness.submissions.on_answered(answer(1))
    assert other.result(timeout=0).result == "result 1"


def test_a_command_that_the_client_has_taken_cannot_be_cancelled() -> None:
    harness = SubmissionHarness()
    future = harness.submissions.submit("a")
    harness.ask()
    assert not future.cancel()
    harness.submissions.on_answered(answer(1))
    assert future.result(timeout=0).result == "result 1"


def test_closing_makes_pending_outcomes_unknown_and_refuses_new_commands() -> None:
    harness = SubmissionHarness()
    asked = harness.submissions.submit("asked")
    harness.ask()
    not_seen = harness.submissions.submit("not seen by the client")
    harness.submissions.close()
    late = harness.submissions.submit("late")
    for future in (asked, not_seen, late):
        with pytest.raises(OutcomeUnknown):
            future.result(timeout=0)


def test_a_callback_gets_the_reply_exactly_once() -> None:
    harness = SubmissionHarness()
    outcomes: list[Reply | OutcomeUnknown] = []
    harness.submissions.submit_then("a", outcomes.append)
    harness.ask()
    assert outcomes == []
    for outcome in ("chosen", "unknown"):
        harness.submissions.on_answered(answer(1, outcome))
    assert outcomes == [Reply("C1", 1, 2, "result 1")]


def test_a_callback_also_gets_an_unknown_outcome() -> None:
    harness = SubmissionHarness()
    outcomes: list[Reply | OutcomeUnknown] = []
    harness.submissions.submit_then("asked", outcomes.append)
    harness.ask()
    harness.submissions.submit_then("not seen by the client", outcomes.append)
    harness.submissions.close()
    harness.submissions.submit_then("late", outcomes.append)
    harness.submissions.on_answered(answer(1))
    harness.submissions.close()
    assert [type(outcome) for outcome in outcomes] == [OutcomeUnknown, NotSent, NotSent]


def test_a_failed_cluster_tells_which_commands_it_never_sent() -> None:
    harness = SubmissionHarness()
    cause = OSError("disk")

    def failure() -> ClusterFailed:
        error = ClusterFailed("no leader is left")
        error.__cause__ = cause
        return error

    futures = [harness.submissions.submit("asked")]
    harness.ask()
    futures.append(harness.submissions.submit("queued"))
    harness.submissions.close(failure)
    futures.append(harness.submissions.submit("late"))
    errors = [future.exception(0) for future in futures]
    assert [isinstance(error, NotSent) for error in errors] == [False, True, True]
    for error in errors:
        assert isinstance(error, ClusterFailed)
        assert (str(error), error.__cause__) == ("no leader is left", cause)


def test_a_failing_callback_does_not_block_other_outcomes(
    caplog: pytest.LogCaptureFixture,
) -> None:
    def fails(_: Reply | OutcomeUnknown) -> None:
        raise RuntimeError("a defect of the caller")

    harness = SubmissionHarness()
    harness.submissions.submit_then("a", fails)
    other = harness.submissions.submit("b")
    harness.ask()
    for sequence in (1, 2):
        harness.submissions.on_answered(answer(sequence))
    assert other.result(timeout=0).result == "result 2"
    assert "a defect of the caller" in caplog.text


def test_a_value_that_fits_no_datagram_is_refused_at_once() -> None:
    harness = SubmissionHarness()
    with pytest.raises(ValueError, match="submit a shorter one"):
        harness.submissions.submit("x" * 70_000)
    assert harness.ask() == []


def test_giving_up_includes_submissions_still_queued() -> None:
    harness = SubmissionHarness()
    seen = [harness.submissions.submit(str(n)) for n in range(3)]
    harness.ask()
    not_seen = [harness.submissions.submit(str(n)) for n in range(MAX_PER_TURN + 1)]
    harness.submissions.request_give_up()
    assert harness.submissions.give_up()
    for event in harness.client.give_up(2.0).events:
        assert isinstance(event, Answered)
        harness.submissions.on_answered(event)
    assert {type(future.exception(0)) for future in seen} == {OutcomeUnknown}
    assert {type(future.exception(0)) for future in not_seen} == {NotSent}
    assert harness.ask() == []


def test_close_resolves_pending_commands_despite_a_cancelled_one() -> None:
    harness = SubmissionHarness()
    cancelled, other = (harness.submissions.submit(value) for value in "ab")
    assert cancelled.cancel()
    harness.submissions.close()
    with pytest.raises(OutcomeUnknown):
        other.result(timeout=0)


@pytest.mark.parametrize("value", [["x"], 7, None, bytearray(b"x")])
def test_submit_refuses_a_value_that_is_neither_text_nor_bytes(value: object) -> None:
    harness = SubmissionHarness()
    with pytest.raises(TypeError, match="a value must be text or bytes"):
        harness.submissions.submit(value)  # type: ignore[arg-type]
    assert harness.ask() == []
