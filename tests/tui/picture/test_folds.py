"""The line that stands for folded rows."""

import pytest

from paxos_engine.ladder.rows import FaultState, Row
from paxos_engine.ladder.totals import Totals
from paxos_engine.roles.events import Recovered
from paxos_engine.trace.view.incidents.incident import Effects, Incident, PrimaryChange
from paxos_engine.trace.view.incidents.kinds import Condition, IncidentKind
from paxos_tui.folding.fold import Contents, Fold, IncidentFold, Summary
from paxos_tui.picture.columns import lay_out_overview
from paxos_tui.picture.folds import draw_fold, fold_label
from paxos_tui.picture.incident_lines import incident_label
from paxos_tui.picture.parts import ASCII, GLYPHS, text_of

NODES = ["C1", "L1", "L2", "A1", "A2", "A3", "A4", "A5"]
CHOSEN = {"chosen": 133, "chosen_up_to": 222}


def line(width, glyphs=GLYPHS, **totals):
    setting = FaultState(down=frozenset({"L2"}), cut_off=frozenset({"A1"}))
    first = Row(1, 2.0, "request", setting)
    following = Row(900, 9.7, "request", setting, totals=Totals(300, 9.6, **totals))
    for instance in range(90, 223):
        following.totals.add_chosen(instance)
    fold = Fold(first, following, counted_from=first)
    return text_of(draw_fold(fold, lay_out_overview(NODES, width), glyphs))


def test_a_fold_has_the_columns_of_the_nodes():
    label = "#90 to #222 chosen in 7.6 s"
    assert line(80) == f" 2.000  ≈    ≈    ╎    ┊    ≈    ≈    ≈    ≈    {label}"
    assert line(80, ASCII) == f" 2.000  ~    ~    :    .    ~    ~    ~    ~    {label}"


@pytest.mark.parametrize(
    ("width", "totals", "label"),
    [
        (80, {}, "more messages"),
        (80, {"waiting_seconds": 5.0}, "commands wait, 5.0 s so far"),
        (80, {"waiting_seconds": 0.1}, "more messages"),
        (80, {"waiting_seconds": 0.1, "retries": 6}, "commands wait, 0.1 s so far"),
        (80, {**CHOSEN, "waiting_seconds": 5.0}, "133 chosen, wait 5.0 s so far"),
        (80, {"lost": 22}, "22 messages lost"),
        (80, {"late": 5, "duplicated": 1}, "5 messages late, 1 duplicate"),
        (80, {"lost": 22, "late": 5, "duplicated": 2}, "22 lost, 5 late, 2 doubled"),
        (80, {**CHOSEN, "lost": 310, "late": 520}, "133 chosen, 310 lost, 520 late"),
        (80, {"chosen": 130}, "130 instances chosen in 7.6 s"),
        (80, {**CHOSEN, "lost": 31, "retries": 5}, "133 chosen, 31 messages lost"),
        (80, {**CHOSEN, "lost": 31, "longest_wait": 2.0}, "133 chosen in 7.6 s, wait 2.0 s"),
        (80, {**CHOSEN, "longest_wait": 2.0, "waited_before": 1.9}, "#90 to #222 chosen in 7.6 s"),
        (80, {**CHOSEN, "idle_seconds": 21.0}, "133 chosen in 7.6 s, idle 21 s"),
        (80, {**CHOSEN, "failures": 2}, "133 chosen in 7.6 s, 2 failures"),
        (
            80,
            {**CHOSEN, "waiting_seconds": 0.3, "longest_wait": 4.0},
            "133 chosen in 7.6 s, wait 4.0 s",
        ),
        (
            200,
            {**CHOSEN, "lost": 1, "retries": 1},
            "#90 to #222 chosen in 7.6 s, 1 message lost",
        ),
        (200, {**CHOSEN, "longest_wait": 0.5}, "#90 to #222 chosen in 7.6 s, longest wait 0.5 s"),
    ],
)
def test_a_fold_says_as_much_as_fits(width, totals, label):
    room = width - lay_out_overview(NODES, width).label_x - 1
    summary = Summary(seconds=7.6, rows=300, **totals)
    assert text_of(fold_label(summary, room, still_waits=True)) == label


@pytest.mark.parametrize(
    ("totals", "contents", "label"),
    [
        ({"lost": 3}, Contents(votes=2, voted_instance=7), "2 votes for #7, 3 messages lost"),
        (
            {"lost": 13, "late": 12},
            Contents(votes=2, voted_instance=7),
            "2 votes, 13 lost, 12 late",
        ),
        ({**CHOSEN, "lost": 9}, Contents(votes=1, voted_instance=7), "1 vote for #7, 133 chosen"),
        ({"chosen": 1}, Contents(1, "set x 1"), "1 chosen, contains 'set x 1'"),
        ({"lost": 3}, Contents(new_primaries=("L1",)), "L1 elected, 3 messages lost"),
        ({}, Contents(new_primaries=("L1", "L2")), "2 elections"),
    ],
)
def test_a_fold_names_its_votes_commands_and_elections(totals, contents, label):
    assert text_of(fold_label(Summary(seconds=0, rows=9, **totals), 31, contents)) == label


def test_a_short_sentence_has_the_whole_cause_of_an_effect_or_neither():
    partners = (Condition(IncidentKind.DOWN, ("A1",)), Condition(IncidentKind.SLOW_DISK))
    texts = {text_of(sentence(width, 5.0, partners)) for width in range(30, 130)}
    for text in texts:
        assert ("with A1 down and every disk slow: " in text) == ("5.0" in text or "over" in text)
    assert "L2 was down for 6.0 s …" in texts


def test_a_wait_that_is_over_is_plain():
    label = fold_label(Summary(60, 300, **CHOSEN, lost=9, longest_wait=56.5), 100)
    assert [part for part in label if part.paint != "dim"] == [("longest wait 56.5 s", "plain")]


def test_a_long_wait_is_not_told_again_while_its_commands_are_answered():
    catching_up = Summary(0.3, 300, **CHOSEN, waited_before=5.7, waiting_seconds=6.0)
    answering = Summary(5.7, 300, **CHOSEN, waited_before=6.0, longest_wait=6.3)
    assert "wait" not in text_of([*fold_label(catching_up, 100), *fold_label(answering, 100)])
    still_stuck = Summary(5.0, 300, **CHOSEN, waited_before=60.0, waiting_seconds=65.0)
    assert "commands had waited 65.0 s" in text_of(fold_label(still_stuck, 100))


def sentence(width, seconds_waited, partners=()):
    row = Row(1, 2.0, "fails", FaultState())
    effects = Effects(partners, longest_wait=seconds_waited)
    effects = effects.with_takeover(PrimaryChange("L1", 5, 2.5, 0.5))
    incident = Incident(1, Condition(IncidentKind.DOWN, ("L2",)), 1, 2.0, 1, end_seq=9, end=8.0)
    incident = incident.with_effects(effects)
    fold = IncidentFold(
        row,
        row,
        row,
        incidents=[incident],
        incident_count=1,
        contents=Contents(1, "set colour blue"),
    )
    return incident_label(fold, width)


@pytest.mark.parametrize(
    ("width", "seconds_waited", "ending"),
    [
        (97, 0.5, "L1 took over in 0.5 s, commands waited 0.5 s; contains 'set colour blue'"),
        (85, 0.5, "L1 took over in 0.5 s, wait 0.5 s; contains 'set colour blue'"),
        (77, 0.5, "L1 took over in 0.5 s, wait 0.5 s; contains 1 command"),
        (67, 0.5, "L1 took over in 0.5 s; contains 1 command …"),
        (59, 5.0, "wait 5.0 s; contains 1 command …"),
    ],
)
def test_a_short_sentence_keeps_a_long_wait_and_a_typed_command(width, seconds_waited, ending):
    assert text_of(sentence(width, seconds_waited)) == f"L2 was down for 6.0 s: {ending}"


@pytest.mark.parametrize(
    ("lost_quorum", "width", "ending"),
    [
        (False, 44, "earlier with A1 down: wait 2.0 s"),
        (False, 43, "with A1 down: wait 2.0 s"),
        (True, 54, "earlier with A1 down: no quorum …"),
    ],
)
def test_only_an_outage_needs_the_word_earlier_more_than_a_fact(lost_quorum, width, ending):
    row = Row(1, 2.0, "fails", FaultState())
    partner, own = (Condition(IncidentKind.DOWN, (node,)) for node in ("A1", "A2"))
    effects = Effects((partner,), lost_quorum, longest_wait=2.0, has_ended=True)
    incident = Incident(1, own, 1, 2.0, 1, effects=(effects,))
    fold = IncidentFold(row, row, row, incidents=[incident], incident_count=1)
    assert text_of(incident_label(fold, width)) == f"A2 is down, {ending}"


def test_an_incident_that_is_over_is_plain():
    assert "fault" not in {part.paint for part in sentence(97, 5.0)}


def test_a_fold_over_missing_events_gives_no_figures():
    assert line(80, skips=1).endswith("   folded, events are missing")


@pytest.mark.parametrize("width", [60, 64, 80, 100])
def test_a_fold_fits_every_width(width):
    assert len(line(width, waiting_since=2.0, lost=10**7, retries=10**7)) < width


@pytest.mark.parametrize(("event", "down"), [(None, {"A2"}), (Recovered, {"A1", "A2"})])
def test_a_node_that_comes_back_within_a_fold_is_not_drawn_as_down(event, down):
    first = Row(1, 0.0, "accept", FaultState(frozenset({"A1", "A2"})))
    following = Row(9, 1.0, "", FaultState(frozenset({"A2"})), "A1", event=event)
    assert Fold(first, following, counted_from=first).setting.down == down
