"""Explanations fit the rules in force, the textbook case, and what each leader has heard."""

from collections.abc import Iterable, Iterator, Sequence

import pytest

from paxos_engine import ClusterView, Evidence, Lab, explain_event, explain_instance, explain_node
from paxos_engine.lessons.catalog import read_course
from paxos_engine.lessons.lesson import Lesson
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Nack
from paxos_engine.scenarios import Scenario, shipped_scenarios
from paxos_engine.why.event import without_opening
from paxos_engine.why.glossary import GLOSSARY
from paxos_engine.why.reason import Explanation, because, worded
from paxos_engine.why.sentences import SENTENCES, textbook, wrong_rule
from paxos_engine.why.wording import Wording
from tests.why.oracle import is_confirmed
from tests.why.sweep import Moment, explanations, lesson_moments, scenario_moments, texts
from tests.why.trace_prefix import TracePrefix
from tests.why.vocabulary import GUARANTEE, is_out_of_place
from tests.work_budget import one_in

LESSONS = read_course().lessons


def attempts(entries: Sequence[ev.Entry]) -> Iterator[TracePrefix]:
    """Yield the run, and if a number is used twice, also the run without its first use.

    The oracle finds an attempt by its number, and a sentence may be about either.
    """
    yield TracePrefix(entries)
    prepared = set()
    for at, entry in enumerate(entries):
        if isinstance(entry.event, ev.Prepared):
            if (number := entry.event.number) in prepared:
                kinds = ev.Proposed | ev.BecamePrimary
                first = [
                    e
                    for e in entries[:at]
                    if isinstance(e.event, kinds) and e.event.number == number
                ]
                yield TracePrefix([entry for entry in entries if entry not in first])
            prepared.add(number)


def faults(moments: Iterable[Moment]) -> set[str]:
    """Return the sentences that are false, or do not fit their run."""
    found = set()
    for moment in moments:
        prefixes = [*attempts(moment.entries)]
        for explanation in explanations(moment):
            assert explanation.title.wording.is_textbook is moment.is_single
            if explanation.title.kind != "rule broken":  # the oracle has no checker
                found |= {
                    line.text
                    for line in explanation.lines
                    if not any(is_confirmed(prefix, explanation, line) for prefix in prefixes)
                }
            found |= {
                text
                for text in texts(explanation)
                if is_out_of_place(text, moment.is_single, bool(moment.wrong_rule))
            }
    return found


@pytest.mark.slow
@pytest.mark.parametrize("lesson", one_in(3, LESSONS), ids=lambda lesson: lesson.scenario.id)
def test_every_explanation_of_a_lesson_fits_it(lesson: Lesson) -> None:
    assert faults(lesson_moments(lesson, detours=0)) == set()


@pytest.mark.soak
@pytest.mark.parametrize("lesson", LESSONS, ids=lambda lesson: lesson.scenario.id)
def test_every_explanation_on_a_detour_fits_its_lesson(lesson: Lesson) -> None:
    assert faults(lesson_moments(lesson, detours=12)) == set()


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    "scenario", one_in(8, [s for s in shipped_scenarios() if s.wrong_rule]), ids=lambda s: s.id
)
def test_no_explanation_under_a_wrong_rule_states_a_guarantee(scenario: Scenario) -> None:
    assert faults(scenario_moments(scenario)) == set()


def test_no_template_states_a_guarantee_under_a_wrong_rule() -> None:
    for wording in (Wording(has_wrong_rule=True), Wording(is_textbook=True, has_wrong_rule=True)):
        said = [*map(wording.template, SENTENCES), *map(wording.definition, GLOSSARY)]
        assert [text for text in said if GUARANTEE.search(text) and "right rules" not in text] == []


def test_a_breach_is_known_by_its_kind_whatever_its_words(monkeypatch) -> None:
    monkeypatch.setitem(SENTENCES, "went back", "{acceptor} slipped[ a moment ago], $under_rules.")
    found = Explanation(because("went back", acceptor="A1"))
    ours = worded(found, Wording()).title
    theirs = worded(found, Wording(is_textbook=True, has_user_code=True)).title
    assert ours.text == "WRONG: A1 slipped a moment ago, under the right rules."
    assert theirs.text == "Unlike in the built-in Paxos, A1 slipped, in the built-in Paxos."
    assert ours.wording.has_wrong_rule
    assert [it.wording.calls_wrong(it.kind) for it in (ours, theirs)] == [True, False]


@pytest.mark.parametrize("is_textbook", [False, True])
def test_no_template_calls_the_users_code_wrong_or_shows_its_markup(is_textbook: bool) -> None:
    wording = Wording(is_textbook, has_wrong_rule=True, has_user_code=True)
    said = [*map(wording.template, SENTENCES), *map(wording.definition, GLOSSARY)]
    unfit = ("WRONG", "right rules", "[", "]", "$")
    assert [text for text in said if any(mark in text for mark in unfit)] == []


def test_a_kind_with_two_other_wordings_has_one_for_both() -> None:
    both = {*textbook.SENTENCES} & {*wrong_rule.SENTENCES}
    assert both - {"gives way"} <= {*textbook.UNDER_A_WRONG_RULE}  # that one fits as it is
    assert {*textbook.SENTENCES, *wrong_rule.SENTENCES} <= {*SENTENCES}


def played(*moves: str, rule: str = "", acceptors: int = 3) -> tuple[Lab, Evidence]:
    lab = Lab.single(rule, acceptors=acceptors)
    view = ClusterView()
    lab.do(*moves)
    entries = [*lab.history(), *lab.entries]
    view.apply_all(entries)
    return lab, Evidence(view, entries)


def last_takeover(lab: Lab, evidence: Evidence) -> list[str]:
    *_, prepared = (entry for entry in lab.entries if isinstance(entry.event, ev.Prepared))
    return [reason.text for reason in without_opening(explain_event(evidence, prepared)).lines]


X_AT_A1 = ("claim L1", "deliver prepare L1->*", "deliver promise *->L1", "deliver accept L1->A1")
L2_ASKS = ("claim L2", "deliver prepare L2->*")


@pytest.mark.parametrize(
    ("move", "fate"),
    [
        ("lose promise A1->L2", "A1 promised, but that was lost: L2 heard nothing of it."),
        ("deliver accepted A1->L1", "A1 promised, but that has not reached L2 yet."),
        (
            "deliver promise A1->L2",
            "A1 promised, but that reached L2 after it had moved on: it plays no part.",
        ),
    ],
)
def test_a_report_that_the_leader_has_not_heard_binds_it_to_nothing(move: str, fate: str) -> None:
    heard = ("deliver promise A2->L2", "deliver promise A3->L2")
    said = last_takeover(*played(*X_AT_A1, *L2_ASKS, *heard, move))
    assert said[2:] == [
        "L2 heard promises from A2 and A3: a quorum.",
        "They had accepted nothing. So nothing can be chosen under a lower number,"
        " and L2 may propose its own value.",
        fate,
    ]


def test_without_messages_a_promise_after_the_leaders_crash_is_not_denied() -> None:
    lab, _ = played("claim L2", "deliver prepare L2->A1", "crash L2", "deliver prepare L2->A2")
    messages = ev.Sent | ev.Delivered | ev.Lost
    entries = [it for it in (*lab.history(), *lab.entries) if not isinstance(it.event, messages)]
    view = ClusterView()
    view.apply_all(entries)
    in_time = "Only A1 promised before this attempt was over: 1 of the 2 that it needs."
    assert in_time in last_takeover(lab, Evidence(view, entries))


def test_promises_under_way_are_no_quorum() -> None:
    lab, evidence = played(*X_AT_A1, *L2_ASKS, "deliver promise A2->L2")
    so_far = [
        "L2 heard promises from only A2: 1 of the 2 that it needs.",
        "A1 and A3 promised, but that has not reached L2 yet.",
    ]
    assert last_takeover(lab, evidence)[2:] == so_far
    assert [reason.text for reason in explain_node(evidence, "L2").reasons[:2]] == so_far


def test_a_lost_nack_stops_nobody() -> None:
    moves = ("claim L1", *L2_ASKS, "deliver prepare L1->A1", "lose nack A1->L1")
    lab, evidence = played(*moves)
    (nack,) = (e for e in lab.entries if isinstance(getattr(e.event, "body", None), Nack))
    (rejection,) = (e for e in lab.entries if isinstance(e.event, ev.Rejected))
    assert [reason.text for reason in explain_event(evidence, rejection).reasons[1:]] == [
        "L1 gives up 1.L1 once a nack reaches it.",
        "This nack was lost, so L1 hears nothing of it.",
    ]
    assert explain_event(evidence, nack).reasons[0].text == "It was lost."


def test_a_leader_does_not_rely_on_a_promise_that_was_lost() -> None:
    first = ("claim L1", "deliver prepare L1->*", "deliver promise *->L1")
    second = (*L2_ASKS, "lose promise A1->L2", "deliver promise *->L2", "deliver accept L2->*")
    _, evidence = played(*first, *second, "deliver accept L1->*", rule="accept-below")
    kinds = [reason.kind for reason in explain_instance(evidence, 1).lines]
    assert kinds[:2] == ["two values", "broke promise"]
    assert "relied on" not in kinds


@pytest.mark.parametrize("acceptors", [3, 5])
def test_under_small_quorum_every_promise_that_arrived_is_counted(acceptors: int) -> None:
    moves = ("claim L1", "deliver prepare L1->*", "deliver promise *->L1")
    lab, evidence = played(*moves, rule="small-quorum", acceptors=acceptors)
    said = [*last_takeover(lab, evidence), *(r.text for r in explain_instance(evidence, 1).lines)]
    assert lab.violations == []
    assert [text for text in said if "WRONG" in text] == []


def test_under_small_quorum_a_report_that_arrived_binds_the_leader() -> None:
    heard = ("deliver promise A2->L2", "deliver promise A1->L2")
    lab, evidence = played(*X_AT_A1, *L2_ASKS, *heard, rule="small-quorum")
    assert "although its promises report 1.L1" in lab.violations[0].text
    assert explain_instance(evidence, 1).reasons[0].kind == "ignored"


def test_one_promise_is_counted_in_the_singular() -> None:
    moves = ("claim L1", "deliver prepare L1->*", "deliver promise A1->L1")
    lab, _ = played(*moves, rule="half-is-enough")
    assert lab.violations[0].text.endswith("after only 1 promise, 2 needed")


def test_votes_for_one_value_under_two_numbers_do_not_add_up() -> None:
    again = (*L2_ASKS, "deliver promise *->L2", "deliver accept L2->A2")
    _, evidence = played(*X_AT_A1, *again)
    title, *_, last = explain_instance(evidence, 1).lines
    assert (
        title.text == "Nothing is chosen yet: under 1.L2, 'X' has 1 of the 2 votes that it needs."
    )
    assert (
        last.text == "A1 accepted 'X' too, but not under 1.L2. Votes add up only under one number."
    )
