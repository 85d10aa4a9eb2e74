"""A violation is explained in a dozen plain lines, with its evidence."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from paxos_engine.checks import recent
from paxos_engine.checks.explain import MAX_LINES, explain
from paxos_engine.checks.recent import KINDS_KEPT, RecentEntries
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Heartbeat, Promise
from paxos_engine.trace.event_text import tell
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.checks.histories import History, check_all, cmd, n, report
from tests.trace.entries import entries_of
from tests.work_budget import examples

X = cmd("x", 1)
Y = cmd("y", 2)


def test_a_vote_below_a_promise_is_told_with_the_promise() -> None:
    history = History().submit(X).lead(n(1)).propose("L1", n(1), 7, X)
    history.promise("A1", n(2, 2)).vote("A1", n(1), 7, X)
    assert check_all(history).explanation == [
        'Violated: nothing is accepted below a promise ("Paxos Made Simple", 2.2, P1a).',
        "An acceptor accepts a proposal only if it has promised no higher number for that"
        " instance, crashes or not.",
        "Here, A1 accepted 1.L1 for #7, although it had promised 2.L2.",
        "Event 12, 0.012 s: A1 promises 2.L2 for every instance from 1 on, and reports nothing",
        "Event 14, 0.014 s: A1 accepts C1#1 'x' for instance 7 under 1.L1",
    ]


def test_a_value_that_the_promises_forbid_is_told_with_what_they_report() -> None:
    history = History().submit(X).submit(Y)
    history.lead(n(1)).propose("L1", n(1), 1, X).vote("A1", n(1), 1, X)
    reported = report(1, n(1), X)
    history.promise("A1", n(2, 2), reported=(reported,)).page("A1", n(2, 2), reported)
    history.promise("A3", n(2, 2)).page("A3", n(2, 2)).propose("L2", n(2, 2), 1, Y)
    assert check_all(history).explanation[2:] == [
        "Here, L2 proposes C1#2 'y' for #1 under 2.L2, although its promises report 1.L1 C1#1 'x'"
        " there.",
        "Event 17, 0.017 s: A1 sends L2 a promise of 2.L2 for every instance from 1 on, and"
        " reports C1#1 'x' for #1 under 1.L1",
        "Event 21, 0.021 s: A3 sends L2 a promise of 2.L2 for every instance from 1 on, and"
        " reports nothing",
        "Event 23, 0.023 s: L2 proposes C1#2 'y' for instance 1 under 2.L2, with promises from"
        " A1 and A3",
    ]


def test_evidence_kept_as_a_sequence_number_is_shown_as_its_entry() -> None:
    history = History().submit(X).lead(n(1)).propose("L1", n(1), 1, X).propose("L1", n(1), 1, X)
    checker = check_all(history)
    assert checker.violation is not None
    assert checker.violation.evidence == (11, 12)
    assert len(checker.explanation) == 5


def test_much_evidence_is_clipped_in_the_middle() -> None:
    history = History()
    for _ in range(40):
        history.vote("A1", n(1), 1, X)
    violation = ev.Violation("at most one value is chosen", tuple(range(1, 81, 2)), "two values")
    lines = explain(violation, history.entries)
    assert len(lines) == MAX_LINES
    assert lines[3].startswith("Event 1, ")
    assert lines[7] == "... and 32 more in between"
    assert lines[-1].startswith("Event 79, ")


def test_evidence_that_is_gone_is_said_to_be_gone() -> None:
    violation = ev.Violation("at most one value is chosen", (1, 2, 3, 4, 5, 6, 7), "two values")
    lines = explain(violation, ())
    assert lines[-1] == ("(Too long ago to be shown here: events 1, 2, 3, 4, 5 and 2 more.)")


def test_an_unknown_rule_is_explained_as_far_as_possible() -> None:
    assert explain(ev.Violation("a rule of somebody else", (), "something"), ()) == [
        "Violated: a rule of somebody else.",
        "Here, something.",
    ]


def test_of_a_long_report_only_what_is_asked_about_is_told() -> None:
    reported = tuple(report(i, n(1), cmd("x", i)) for i in range(1, 9))
    event = ev.Promised(n(2), 1, None, reported, 0, 1)
    assert tell(event).endswith("C1#3 'x' for #3 under 1.L1 and 5 more")
    assert tell(event, 7).endswith("reports C1#7 'x' for #7 under 1.L1")
    assert tell(event, 99).endswith("reports nothing for #99")


@pytest.mark.slow
@settings(max_examples=examples(5))  # each has one event of every kind
@given(st.tuples(*map(entries_of, ev.ALL_EVENTS)))
def test_every_event_can_be_told_in_one_line(entries: tuple[ev.Entry, ...]) -> None:
    for entry in entries:
        text = tell(entry.event)
        assert text
        assert len(text.splitlines()) == 1


def test_of_each_kind_the_last_entries_are_kept(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(recent, "KEPT", 3)
    kept = RecentEntries()
    history = History()
    for number in range(1, 8):
        history.prepare("L1", n(number))
    history.submit(X)
    for entry in history.entries:
        kept.sink_for(type(entry.event))(entry)
    assert [entry.seq for entry in kept] == [5, 6, 7, 8]
    assert [entry.seq for entry in kept.find([1, 6, 8])] == [6, 8]


def test_messages_are_not_kept_but_for_promises() -> None:
    assert Promise in KINDS_KEPT
    assert not {Heartbeat, ev.Sent, ev.Delivered} & set(KINDS_KEPT)


def test_an_explanation_of_a_violation_in_a_message_shows_that_message() -> None:
    history = History().send("L1", "A1", Heartbeat(n(1), 0), after=3)
    [*_, last] = check_all(history).explanation
    assert last == "Event 1, 0.001 s: L1 sends A1 a heartbeat"


def test_a_header_is_no_obstacle_to_an_explanation() -> None:
    """Its faults are a table, which cannot be hashed."""
    header = ev.Header(("A1", "A2"), ("L1",), (1, 1), "multi", 0, {"links": {}})
    checker = check_all(History().emit("cluster", header))
    assert len(checker.explanation) == 4


def test_two_chosen_values_are_traced_back_to_the_forgotten_promise() -> None:
    text = " ".join(played("S10b", True).explanation)
    assert "promised to refuse every number below 2.L2. A2 had forgotten that" in text


@pytest.mark.parametrize(
    "name", [s.id for s in BUNDLED_SCENARIOS.values() if s.wrong and s.wrong.violates]
)
def test_the_violation_of_a_scenario_names_the_wrong_step(name: str) -> None:
    lines = played(name, True).explanation
    assert lines[3].startswith("WRONG: ")
    assert len(lines) <= MAX_LINES
