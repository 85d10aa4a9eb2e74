"""Linearizability of client histories against a key-value store."""

import random
from collections.abc import Iterator
from itertools import permutations
from typing import NamedTuple

import pytest
from hypothesis import assume, given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from paxos_engine.checks import linearizability
from paxos_engine.checks.explain import MAX_LINES, explain
from paxos_engine.checks.linearizability import LINEARIZABLE, check_linearizable
from paxos_engine.checks.linearization_search import NotDecided, Operation, initial_states
from paxos_engine.roles.clients.sessions import EXPIRED
from paxos_engine.roles.events import Answered, Applied, Entry, Header, Skipped
from paxos_engine.roles.history.log import clipped
from paxos_engine.roles.history.machine import USAGE, KeyValueStore
from paxos_engine.roles.history.store_commands import pack
from paxos_engine.roles.values import Command
from paxos_engine.trace.recording.json_codec import to_line
from paxos_engine.trace.recording.reader import Recording
from tests.checks.histories import History, cmd

HEADER = Entry(0, 0.0, "cluster", Header((), (), (0, 0), "", 0, {}, ports={}))


class ClientHistory(History):
    """A history of client operations, identified by sequence number."""

    def invoke(self, sequence: int, value: str | bytes) -> ClientHistory:
        """Submit a command."""
        self.submit(cmd(value, sequence))
        return self

    def respond(self, sequence: int, result: str, outcome: str = "chosen") -> ClientHistory:
        """Record the reply to a command."""
        self.emit("C1", Answered("C1", sequence, sequence, result, outcome, 0.1))
        return self

    def do(self, sequence: int, value: str, result: str) -> ClientHistory:
        """Submit a command and get the answer before anything else happens."""
        return self.invoke(sequence, value).respond(sequence, result)

    @property
    def linearizable(self) -> bool:
        """Whether the history is linearizable."""
        return check_linearizable(self.entries) is None


def test_commands_one_after_the_other_answer_as_the_machine_does() -> None:
    history = ClientHistory().do(1, "set k a", "ok").do(2, "get k", "a").do(3, "del k", "ok")
    assert (
        history.do(4, "get k", "(none)").do(5, "incr k", "1").do(6, "cas k 1 2", "ok").linearizable
    )
    assert not history.do(7, "get k", "1").linearizable


def test_reading_the_old_content_after_a_write_was_answered_is_caught() -> None:
    """The stale read of a leader that was paused (S26)."""
    history = ClientHistory().do(1, "set k 1", "ok").do(2, "set k 2", "ok").do(3, "get k", "1")
    violation = check_linearizable(history.entries)
    assert violation is not None
    assert violation.rule == LINEARIZABLE.name
    assert violation.text == (
        "no order of the commands on k explains that C1#3, 'get k', was answered '1'"
    )
    assert violation.evidence == (1, 2, 3, 4, 5, 6)
    lines = explain(violation, history.entries)
    assert len(lines) <= MAX_LINES
    assert lines[-1] == "Event 6, 0.006 s: C1 gets the answer '1' to command 3, from instance 3"


def test_reading_the_old_content_while_a_write_is_under_way_is_right() -> None:
    history = ClientHistory().do(1, "set k 1", "ok").invoke(2, "set k 2").do(3, "get k", "1")
    assert history.do(4, "get k", "2").respond(2, "ok").linearizable


def test_the_new_content_once_seen_stays() -> None:
    history = ClientHistory().do(1, "set k 1", "ok").invoke(2, "set k 2").do(3, "get k", "2")
    assert not history.do(4, "get k", "1").respond(2, "ok").linearizable


def test_two_counters_that_were_told_the_same_number_are_caught() -> None:
    history = ClientHistory().invoke(1, "incr k").invoke(2, "incr k").respond(1, "1")
    assert not history.respond(2, "1").linearizable
    again = ClientHistory().invoke(1, "incr k").invoke(2, "incr k").respond(1, "2")
    assert again.respond(2, "1").linearizable


def test_an_update_that_was_answered_and_lost_is_caught() -> None:
    assert not ClientHistory().do(1, "incr k", "1").do(2, "get k", "(none)").linearizable


def test_an_unknown_outcome_may_be_an_effect_now_later_or_never() -> None:
    def asked() -> ClientHistory:
        return (
            ClientHistory()
            .do(1, "set k 1", "ok")
            .invoke(2, "set k 2")
            .respond(2, "given up", "unknown")
        )

    assert asked().do(3, "get k", "1").linearizable
    assert asked().do(3, "get k", "2").linearizable
    assert asked().do(3, "get k", "1").do(4, "get k", "2").linearizable
    assert not asked().do(3, "get k", "2").do(4, "get k", "1").linearizable
    assert not asked().do(3, "get k", "3").linearizable


def test_a_command_has_its_effect_once_even_if_nobody_knows_when() -> None:
    history = (
        ClientHistory().invoke(1, "incr k").respond(1, EXPIRED, "unknown").do(2, "incr k", "2")
    )
    assert history.linearizable
    assert not history.do(3, "incr k", "4").linearizable


def test_an_answer_cannot_rest_on_what_was_submitted_later() -> None:
    assert not ClientHistory().do(1, "get k", "x").do(2, "set k x", "ok").linearizable
    assert ClientHistory().invoke(1, "get k").do(2, "set k x", "ok").respond(1, "x").linearizable


def test_keys_are_independent_and_other_values_touch_none() -> None:
    history = ClientHistory().do(1, "set a 1", "ok").do(2, "set b 2", "ok").do(3, "hello", "ok")
    assert history.do(4, "get a", "1").do(5, "get b", "2").invoke(6, b"set a 3").linearizable


def test_a_compare_and_swap_tells_what_it_found() -> None:
    history = ClientHistory().do(1, "set k 1", "ok")
    assert history.do(2, "cas k 2 3", "error: k is 1, not 2").linearizable
    assert not history.do(3, "cas k 2 3", "error: k is 7, not 2").linearizable


def test_the_initial_value_of_a_key_is_inferred() -> None:
    def begin() -> ClientHistory:
        history = ClientHistory()
        history.restart("L1", None, applied=50, mark=60)
        return history

    assert begin().do(1, "get k", "old").do(2, "set k new", "ok").do(3, "get k", "new").linearizable
    assert begin().do(1, "incr k", "8").do(2, "incr k", "9").linearizable
    assert begin().do(1, "del k", "ok").do(2, "get k", "(none)").linearizable
    assert (
        begin().do(1, "incr k", "error: k holds no whole number of at most 18 digits").linearizable
    )
    assert not begin().do(1, "get k", "old").do(2, "get k", "other").linearizable
    assert not ClientHistory().do(1, "get k", "old").linearizable


def test_a_command_from_before_the_trace_may_have_its_effect_in_it() -> None:
    history = ClientHistory()
    history.restart("L1", None, applied=50, mark=60)
    history.do(1, "get k", "a")
    old = Command("C1", 7, "set k b", session=3)
    history.emit("L1", Applied(52, old, "ok", "s52"))
    assert history.do(2, "get k", "b").linearizable


def test_a_trace_with_a_hole_is_not_decided() -> None:
    history = ClientHistory().do(1, "set k 1", "ok")
    history.emit("trace", Skipped(5))
    with pytest.raises(NotDecided, match="5 entries of the trace were missed"):
        check_linearizable(history.entries)


def recorded(*entries: Entry) -> Recording:
    """Return a recording of these entries."""
    return Recording([to_line(entry) for entry in (HEADER, *entries)])


def test_a_recording_with_a_hole_or_damage_is_not_decided() -> None:
    """What is missing may explain an answer, or refute one."""
    history = ClientHistory().do(1, "set k 1", "ok").do(2, "set k 2", "ok").do(3, "get k", "2")
    first, *_, last = history.entries
    assert check_linearizable(recorded(first)) is None
    with pytest.raises(NotDecided, match="4 entries are missing before line 3"):
        check_linearizable(recorded(first, last))
    damaged = Recording([to_line(HEADER), to_line(first), b"{}\n"])
    with pytest.raises(NotDecided, match="damaged at line 3"):
        check_linearizable(damaged)


def test_an_outcome_that_nobody_knows_is_not_decided() -> None:
    history = ClientHistory().do(1, "set k 1", "ok").invoke(2, "get k").respond(2, "(none)", "ok")
    with pytest.raises(NotDecided, match="the outcome of C1#2 is 'ok' instead of chosen"):
        check_linearizable(history.entries)


def test_an_answer_without_an_open_submission_is_not_decided() -> None:
    for history in (
        ClientHistory().respond(1, "7"),
        ClientHistory().do(1, "incr k", "1").respond(1, "2"),
    ):
        with pytest.raises(NotDecided, match="C1#1 was answered without an open submission"):
            check_linearizable(history.entries)


def test_commands_of_another_machine_are_not_decided() -> None:
    """Nobody here knows what they do, in capitals neither."""
    for history in (
        ClientHistory().do(1, "SET k 1", "ok").do(2, "get k", "1"),
        ClientHistory().do(1, "PUT k 1", "done").do(2, "get k", "1"),
    ):
        with pytest.raises(NotDecided, match=r"'SET k 1' is written in|'PUT k 1' was answered"):
            check_linearizable(history.entries)


def test_applied_events_reveal_a_custom_state_machine() -> None:
    def applied(result: str) -> ClientHistory:
        history = ClientHistory().invoke(1, "SET k 1").invoke(2, "get k")
        history.apply("L1", 1, cmd("SET k 1", 1)).apply("L2", 1, cmd("SET k 1", 1))
        history.apply("L1", 2, cmd("get k", 2), result=result)
        return history.respond(1, "ok").respond(2, result)

    assert applied("(none)").linearizable, "here that is a text like any other"
    with pytest.raises(NotDecided, match="'get k' returned '1'"):
        check_linearizable(applied("1").entries)


def test_a_result_too_long_for_an_answer_is_compared_as_it_was_sent() -> None:
    long = "x" * 40_000
    history = ClientHistory().do(1, f"set k {long}", "ok")
    sent_result = clipped(f"error: k is {long}, not {long}y")
    assert sent_result.endswith("(clipped)")
    assert history.do(2, f"cas k {long}y z", sent_result).linearizable


def test_a_recording_that_begins_in_the_middle_accuses_nobody_of_what_was_before() -> None:
    late = [
        replace(entry, seq=entry.seq + 90) for entry in ClientHistory().do(1, "get k", "7").entries
    ]
    assert check_linearizable(recorded(*late)) is None
    assert check_linearizable(recorded(*ClientHistory().do(1, "get k", "7").entries)) is not None


def hard() -> ClientHistory:
    """Return twenty concurrent writes, and a read of a value that none of them wrote."""
    history = ClientHistory()
    for sequence in range(1, 21):
        history.invoke(sequence, f"set k {sequence}")
    history.invoke(21, "get k")
    for sequence in range(1, 21):
        history.respond(sequence, "ok")
    return history.respond(21, "none of them")


def test_a_history_that_is_too_hard_is_not_decided_rather_than_called_right_or_wrong() -> None:
    with pytest.raises(NotDecided, match="not decided within 5,000 steps"):
        check_linearizable(hard().entries, steps=5_000)


def test_progress_goes_on_while_the_search_backtracks() -> None:
    history = linearizability.ClientHistory()
    for entry in hard().entries:
        history.observe(entry)
    shares = []
    with pytest.raises(NotDecided):
        history.check(5_000, lambda done, total: shares.append(done / total))
    assert len(shares) > 20
    assert shares == sorted(shares)


def test_progress_goes_on_while_the_wrong_reply_is_looked_for() -> None:
    written = ClientHistory()
    for sequence in range(1, 100):
        written.do(sequence, "get k", "never set")
    history = linearizability.ClientHistory()
    for entry in written.entries:
        history.observe(entry)
    shares = []
    assert history.check(progress=lambda done, total: shares.append(done / total))
    assert len(set(shares)) > 1
    assert shares == sorted(shares)


def test_the_same_history_with_a_possible_answer_is_decided_at_once() -> None:
    history = hard()
    history.entries.pop()
    assert check_linearizable(history.respond(21, "13").entries, steps=500) is None


def test_a_long_history_with_many_commands_at_once_takes_a_step_for_each() -> None:
    history = ClientHistory()
    count = 2_000
    for sequence in range(1, count + 100):
        if sequence <= count:
            history.invoke(sequence, f"incr k{sequence % 3}")
        if sequence >= 100:
            done = sequence - 99
            history.respond(done, str((done + 2) // 3))
    assert check_linearizable(history.entries, steps=2 * count) is None


# --- against a slow twin -------------------------------------------------------------------------


class ClientOperation(NamedTuple):
    """One command with its invocation time, response time and result."""

    command: str
    called: int
    answered: int | None
    result: str


def brute_force_linearizable(history: list[ClientOperation]) -> bool:
    """Try every order of every subset that has all answered commands: obviously right, and slow."""
    known = [operation for operation in history if operation.answered is not None]
    unknown = [operation for operation in history if operation.answered is None]
    return any(
        _is_valid_order(order)
        for part in _subsets(unknown)
        for order in permutations([*known, *part])
    )


def _subsets(items: list[ClientOperation]) -> Iterator[list[ClientOperation]]:
    for mask in range(1 << len(items)):
        yield [item for at, item in enumerate(items) if mask >> at & 1]


def _is_valid_order(order: tuple[ClientOperation, ...]) -> bool:
    machine = KeyValueStore()
    for at, operation in enumerate(order):
        # Nobody that comes later may have been answered before this one was submitted.
        if any(o.answered is not None and o.answered < operation.called for o in order[at + 1 :]):
            return False
        result = machine.apply(operation.command).result
        if operation.answered is not None and result != operation.result:
            return False
    return True


COMMANDS = ["set k 1", "set k 2", "get k", "del k", "incr k", "cas k 1 2"]
RESULTS = ["ok", "1", "2", "3", "(none)", "error: k is 2, not 1", "error: k is (none), not 1"]


@st.composite
def small_histories(draw: st.DrawFn) -> list[ClientOperation]:
    """Draw up to five commands with results; many such histories are not linearizable."""
    count = draw(st.integers(1, 5))
    times = draw(st.permutations(range(2 * count)))
    history = []
    for at in range(count):
        called, answered = sorted(times[2 * at : 2 * at + 2])
        lost = draw(st.integers(0, 3)) == 0
        command = draw(st.sampled_from(COMMANDS))
        history.append(ClientOperation(command, called, None if lost else answered, ""))
    # Results come from some order, so that many are right, and are then sometimes spoilt.
    machine = KeyValueStore()
    order = draw(st.permutations(range(count)))
    for at in sorted(
        order,
        key=lambda at: history[at].called + history[at].answered if history[at].answered else 0,
    ):
        result = machine.apply(history[at].command).result
        if draw(st.integers(0, 5)) == 0:
            result = draw(st.sampled_from(RESULTS))
        history[at] = history[at]._replace(result=result)
    return history


def as_trace(history: list[ClientOperation]) -> ClientHistory:
    """Convert a list of operations to a trace."""
    trace = ClientHistory()
    moments = [(operation.called, at, True) for at, operation in enumerate(history)]
    moments += [
        (operation.answered, at, False)
        for at, operation in enumerate(history)
        if operation.answered is not None
    ]
    for _, at, begins in sorted(moments):
        operation = history[at]
        if begins:
            trace.invoke(at + 1, operation.command)
        else:
            trace.respond(at + 1, operation.result)
    return trace


@given(small_histories())
def test_the_search_agrees_with_trying_every_order(history: list[ClientOperation]) -> None:
    assert as_trace(history).linearizable == brute_force_linearizable(history)


@given(small_histories(), st.data())
def test_the_first_answer_that_cannot_be_explained_is_the_one_that_is_named(history, data) -> None:
    answered = [it for it in history if it.answered is not None]
    assume(answered)
    spoilt = data.draw(st.sampled_from(answered))
    trace = as_trace([it._replace(result="never set") if it is spoilt else it for it in history])
    violation = check_linearizable(trace.entries)
    assert violation is not None
    last = violation.evidence[-1]
    assert check_linearizable(trace.entries[: last - 1]) is None
    assert check_linearizable(trace.entries[:last]) is not None


@pytest.mark.slow
def test_the_generated_histories_often_give_each_verdict() -> None:
    seen = {True: 0, False: 0}

    @settings(max_examples=200)
    @given(small_histories())
    def count(history: list[ClientOperation]) -> None:
        seen[as_trace(history).linearizable] += 1

    count()
    assert min(seen.values()) >= 30


def test_the_initial_value_of_a_key_follows_from_dependent_results() -> None:
    asked = [
        ("get a", "1"),
        ("incr a", "8"),
        ("cas a 3 4", "ok"),
        ("cas a 3 4", "error: a is 5, not 3"),
        ('del: "a" "2" (1,1)', "ok"),
        ('del: "a" "2" (1,1)', "error: a is 9, not 2"),
        ("set a 6", "ok"),
    ]
    operations = [
        Operation("C1", n, command, n, n + 1, result, n)
        for n, (command, result) in enumerate(asked)
    ]
    assert initial_states("a", operations) == [None, "(something)", "1", "7", "3", "5", "2", "9"]


@pytest.mark.parametrize("earlier", [0, 6], ids=["from the start", "after unrecorded commands"])
def test_every_command_of_the_store_is_linearizable_as_the_store_answers_it(earlier: int) -> None:
    """A new command fails here until `apply`, `initial_states` and `is_read_only` fit it."""
    for seed in range(900):
        rng = random.Random(seed)
        store = KeyValueStore()
        history = ClientHistory()
        for sequence in range(-earlier, 8):
            verb = rng.choice([*USAGE, "keys"])
            arguments = rng.choices(["1", "2", "a", "error", "(none)"], k=rng.randrange(4))
            command = " ".join([verb, "k", *arguments])
            if seed % 2 and rng.random() < 0.8:
                texts = rng.choices(["1", "", "error", "(none)", None], k=rng.randrange(3))
                command = pack(f"{verb}:", ["k", *texts])
            result = store.apply(command).result
            if sequence >= 0:
                history.do(sequence + 1, command, result)
        entries = [replace(entry, seq=entry.seq + earlier) for entry in history.entries]
        assert check_linearizable([HEADER, *entries]) is None, seed


@pytest.mark.parametrize(
    ("command", "right", "wrong"),
    [
        ('get: "a b" (3)', '"(none)"', "(none)"),
        ('get: "c" (1)', '"1"', '"2"'),
        ('cas: "a b" (none) "x" (3,-,1)', "error: a b is the text (none), not (none)", "ok"),
        ('del: "a b" (3)', "ok", "(none)"),
        ('del: "c" "1" (1,1)', "ok", "error: c is 2, not 1"),
        ('del: "c" "2" (1,1)', "error: c is 1, not 2", "ok"),
        ('keys: "" "" (0,0)', 'keys: "a b" "c" (3,1)', 'keys: "a b" (3)'),
        ('keys: "" "" (0,0)', 'more: "a b" (3)', 'more: "c" (1)'),
        ('keys: "a" "" (1,0)', 'keys: "a b" (3)', 'keys: "a" "a b" (1,3)'),
        ('keys: "" "b" (0,1)', 'keys: "c" (1)', 'keys: "a b" "c" (3,1)'),
    ],
)
def test_a_wrong_answer_to_an_exact_command_is_found(command: str, right: str, wrong: str) -> None:
    for result in (right, wrong):
        history = ClientHistory().do(1, 'set: "a b" "(none)" (3,6)', "ok").do(2, "set c 1", "ok")
        violation = check_linearizable([HEADER, *history.do(3, command, result).entries])
        assert (violation is None) is (result == right)


def test_an_own_machine_is_blamed_only_if_all_its_results_were_those_of_the_store() -> None:
    header = replace(HEADER, event=replace(HEADER.event, has_own_machine=True))
    history = ClientHistory().do(1, "set k 1", "ok").do(2, "get k", "(none)")
    with pytest.raises(NotDecided, match="the header says so"):
        check_linearizable([header, *history.entries])
    history.emit("L1", Applied(1, cmd("set k 1", 1), "ok", "state"))
    assert check_linearizable([header, *history.entries]) is not None
