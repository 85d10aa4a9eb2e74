"""The judgement of a recording, and the evidence that it cites."""

import pytest

from paxos_engine.checks.explain import MAX_LINES, explain
from paxos_engine.checks.linearizability import LINEARIZABLE
from paxos_engine.checks.offline import (
    MAX_EVIDENCE_SHOWN,
    Judgement,
    find_evidence,
    judge_recording,
)
from paxos_engine.checks.recent import RecentEntries
from paxos_engine.roles.events import Crashed, Entry, Header, Violation
from paxos_engine.trace.recording.json_codec import to_line
from paxos_engine.trace.recording.reader import Recording
from tests.checks.histories import QUORUMS, History, cmd, n

HEADER = Header(QUORUMS.acceptors, ("L1",), (2, 2), "multi", 0, {}, level="protocol")
X = cmd("x")


def recording(entries: list[Entry]) -> Recording:
    return Recording(
        [to_line(entry) for entry in (Entry(0, 0.0, "cluster", HEADER), *entries)], "run"
    )


def judged(entries: list[Entry]) -> Judgement:
    return judge_recording(lambda: recording(entries))


def one_command(value: str, result: str) -> History:
    command = cmd(value)
    history = History().submit(command).propose("L1", n(1), 1, command).choose(1, command)
    return history.apply("L1", 1, command, result=result).answer(command, 1, result)


def syncs(count: int) -> list[Entry]:
    history = History()
    for _ in range(count):
        history.sync("A1")
    return history.entries


def test_a_right_run_is_safe_and_its_answers_are_checked_too() -> None:
    entries = one_command("get k", "(none)").entries
    judgement = judged(entries)
    assert (judgement.verdict, judgement.agreed, judgement.entries) == ("safe", 1, len(entries) + 1)
    assert (judgement.rules[-1], judgement.hole, judgement.reported) == (LINEARIZABLE, "", False)


def test_the_answers_of_another_state_machine_are_not_called_linearizable() -> None:
    judgement = judged(one_command("get k", "42").entries)
    assert (judgement.verdict, judgement.other_machine) == ("safe", "'get k' returned '42'")
    assert LINEARIZABLE not in judgement.rules


def test_a_read_that_misses_an_answered_write_is_a_violation() -> None:
    read = cmd("get k", 1)
    write = cmd("set k 1", 2)
    history = History().submit(write).propose("L1", n(1), 2, write).choose(2, write)
    history.restart("L1", None, applied=1).apply("L1", 2, write).answer(write, 2)
    history.submit(read).propose("L1", n(1), 3, read).choose(3, read)
    history.apply("L1", 3, read, result="(none)").answer(read, 3, "(none)")
    violations = judged(history.entries).violations
    assert [violation.rule for violation in violations] == [LINEARIZABLE.name]


@pytest.mark.parametrize("missing", [1, 2, 6])
def test_a_recording_that_lacks_an_entry_is_neither_safe_nor_violated(missing: int) -> None:
    entries = one_command("get k", "(none)").entries
    del entries[missing]
    assert judged(entries).verdict == "not checked"


def test_a_violation_that_only_the_run_itself_has_found_counts() -> None:
    claim = Violation("a rule", (1,), "it broke")
    judgement = judged(History().emit("cluster", claim).entries)
    assert (judgement.violations, judgement.reported) == ([claim], True)


def test_long_evidence_is_shown_by_its_beginning_and_its_end() -> None:
    entries = syncs(40)
    half = MAX_EVIDENCE_SHOWN // 2
    violation = Violation("a rule", tuple(range(3, 38)))
    proof = find_evidence(recording(entries), [violation])[violation]
    assert [step.seq for step in proof] == [*range(3, 3 + half), *range(38 - half, 38)]
    assert [step.line for step in proof] == [step.seq + 1 for step in proof]
    lines = explain(Violation("a rule", tuple(range(1, 41)), "it broke"), entries)
    assert (len(lines), lines[6]) == (MAX_LINES, "... and 31 more in between")


def test_an_explanation_says_what_is_missing() -> None:
    violation = Violation("a rule", tuple(range(1, 8)), "it broke")
    assert "event 7.)" in explain(violation, syncs(6))[2]
    assert "events 2, 3, 4, 5, 6 and 1 more.)" in explain(violation, syncs(1))[2]
    assert "a hole before that: 3 events" in explain(violation, syncs(7), "3 events")[2]


@pytest.mark.parametrize(
    "history",
    [
        History().prepare("L1", n(1)).prepare("L1", n(2)).prepare("L1", n(1)),
        History().propose("L1", n(1), 1, X).propose("L1", n(1), 2, X).propose("L1", n(1), 1, X),
        History().apply("L1", 1, None).apply("L1", 2, X).apply("L2", 1, None),
        History().apply("L1", 1, X).apply("L1", 2, None).apply("L1", 3, X),
        History().submit(X).submit(cmd("x", 2)).answer(X, 1),
        History()
        .vote("A1", n(2), 1, X, False)
        .vote("A2", n(2), 1, X, False)
        .vote("A1", n(1), 1, X, False),
        History()
        .promise("A1", n(2), 1, sync=False)
        .promise("A1", n(2), 2, sync=False)
        .vote("A1", n(1), 1, X, False),
        History()
        .emit("A1", Crashed("crash", ""))
        .emit("A2", Crashed("crash", ""))
        .restart("A1", None),
    ],
    ids=["prepare", "proposal", "instance", "command", "answer", "vote", "promise", "crash"],
)
def test_evidence_includes_the_earlier_event_about_the_same_thing_and_no_other(
    history: History,
) -> None:
    recent = RecentEntries()
    for entry in history.entries:
        recent.sink_for(type(entry.event))(entry)
    assert recent.with_related(Violation("a rule", (3,)), history.entries[-1]).evidence == (1, 3)
