"""The lines of instances in a pane: how they share their room, and what each says."""

import pytest

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import Command
from paxos_engine.trace.view.holdings import Holding, Run
from paxos_tui.picture.nodes.instances import (
    MAX_SINGLE_LINES,
    describe_run,
    fit_runs,
    instance_lines,
)
from paxos_tui.picture.parts import GLYPHS, text_of
from tests.tui.picture.pane_feeder import FIRST, SECOND, PaneFeeder, squeezed

CHOSEN, PROPOSED, VOTED, NOTHING, COMPACTED, UNSEEN = Holding

LETTERS = {
    "c": Run(0, 0, CHOSEN),
    "p": Run(0, 0, PROPOSED, FIRST, votes=1),
    "1": Run(0, 0, VOTED, FIRST),
    "2": Run(0, 0, VOTED, SECOND),
    "u": Run(0, 0, VOTED, FIRST, unsynced=1),
    "s": Run(0, 0, VOTED, FIRST, is_stale=True),
    ".": Run(0, 0, NOTHING),
    "x": Run(0, 0, COMPACTED),
    "?": Run(0, 0, UNSEEN),
}


@pytest.fixture
def feeder():
    return PaneFeeder()


def runs_from(text):
    """Return a run for each word of `text`, which has one of `LETTERS` for each instance."""
    runs = []
    first = 1
    for word in text.split():
        runs.append(LETTERS[word[0]].part(first, first + len(word) - 1))
        first += len(word)
    return runs


def drawn(feeder, name, runs, width=70):
    lines = instance_lines(feeder.view, feeder.view.nodes[name], runs, width, GLYPHS)
    return list(map(squeezed, lines))


def spans(text, rows, contested=()):
    return [(run.first, run.last) for run in fit_runs(runs_from(text), rows, contested)]


@pytest.mark.parametrize(
    ("name", "run", "text"),
    [
        ("L1", Run(1, 62, CHOSEN), "#1…62 ■ 62 chosen"),
        ("L1", Run(1, 2, CHOSEN), "#1…2 ■ 2 chosen"),
        ("L1", Run(4, 4, CHOSEN), "#4 ■ chosen"),
        ("L1", Run(1, 9, CHOSEN, lacking=2), "#1…9 ■ 7 chosen 2 open"),
        ("L1", Run(3, 4, PROPOSED, FIRST, votes=0), "#3…4 ◌ 2 proposed 0 of 4 votes"),
        ("L1", Run(3, 6, PROPOSED, FIRST, lacking=1), "#3…6 ◌ 3 proposed"),
        ("L1", Run(64, 64, NOTHING), "#64 ◇ open"),
        ("L1", Run(4, 6, NOTHING), "#4…6 ◇ 3 open"),
        ("L1", Run(4, 6, UNSEEN), "#4…6 ? not seen"),
        ("A1", Run(1, 62, VOTED, FIRST, lacking=2), "#1…62 □ 1.L2 60 votes of 62"),
        ("A1", Run(1, 3, VOTED), "#1…3 □ 3 votes"),
        ("A1", Run(1, 3, VOTED, FIRST, unsynced=3), "#1…3 ▫ 1.L2 3 votes not synced"),
        ("A1", Run(1, 3, VOTED, FIRST, unsynced=2), "#1…3 □ 1.L2 3 votes 2 not synced"),
        ("A1", Run(1, 2, VOTED, FIRST, is_stale=True), "#1…2 □ 1.L2 2 votes seen"),
        ("A1", Run(1, 1, VOTED, FIRST, is_stale=True), "#1 □ 1.L2 1 vote last seen"),
        ("A1", Run(1, 5, COMPACTED), "#1…5 ░ compacted"),
        ("A1", Run(4, 4, NOTHING), "#4 · no vote"),
        ("A1", Run(4, 5, NOTHING), "#4…5 · no votes"),
    ],
)
def test_a_line_says_what_the_manual_says(feeder, name, run, text):
    assert drawn(feeder, name, [run]) == [text]


def test_only_a_line_of_one_instance_has_its_value(feeder):
    feeder.vote("A1", 1, 2, 3)
    assert drawn(feeder, "A1", runs_from("11 1")) == ["#1…2 □ 1.L2 2 votes", "#3 □ 1.L2 v3"]


def test_an_open_instance_does_not_show_a_proposal_that_its_leader_has_given_up(feeder):
    feeder.lead()
    feeder.propose("L2", 1)
    feeder.emit("L2", ev.Yielded(SECOND, ""))
    feeder.learn("L2", 2)
    assert feeder.instances("L2") == ["#1 ◇ open", "#2 ■ v2"]


def test_a_value_cannot_control_the_terminal(feeder):
    feeder.emit("L1", ev.Learned(1, FIRST, Command("C1", 1, "a\x1bb"), "votes"))
    assert feeder.instances("L1") == ["#1 ■ a␛b"]


def test_a_pane_without_instances_says_so_only_if_nothing_was_missed(feeder):
    assert drawn(feeder, "A1", []) == ["no votes"]
    assert drawn(feeder, "L1", []) == ["knows of nothing chosen"]
    feeder.miss_events()
    assert drawn(feeder, "A1", []) == ["instances not seen"]
    feeder.emit("A1", ev.Crashed("wipe", ""))
    assert drawn(feeder, "A1", []) == ["no votes"]


def test_a_narrow_line_cuts_its_value_and_keeps_its_remark(feeder):
    feeder.emit("A1", ev.AcceptedValue(1, FIRST, Command("C1", 1, "set key " + "x" * 60), 1))
    (wide,) = feeder.instances("A1", width=40)
    (narrow,) = feeder.instances("A1", width=26)
    assert wide.startswith("#1 ▫ 1.L2 set key x")
    assert wide.endswith("… not synced")
    assert narrow.startswith("#1 ▫ 1.L2 set k")
    assert narrow.endswith("… ▫")
    (narrowest,) = feeder.instances("A1", width=22)
    assert narrowest.endswith("… ▫"), "its first word is not the value"


def test_a_narrow_line_gives_up_words_before_it_cuts_a_count(feeder):
    run = Run(1, 120, PROPOSED, FIRST, votes=2)
    ways = [
        "#1…120 ◌ 120 proposed 2 of 4 votes",
        "#1…120 ◌ 120 proposed 2 of 4",
        "#1…120 ◌ 120 2 of 4",
    ]
    seen = [drawn(feeder, "L1", [run], width)[0] for width in range(45, 23, -1)]
    assert list(dict.fromkeys(seen)) == ways


def test_the_signs_of_all_lines_stand_in_one_column(feeder):
    runs = [Run(1, 1000, CHOSEN), Run(1001, 2000, CHOSEN), Run(2001, 2001, CHOSEN)]
    for width in (24, 70):
        lines = instance_lines(feeder.view, feeder.view.nodes["L1"], runs, width, GLYPHS)
        assert len({text_of(list(line.parts)).index("■") for line in lines}) == 1
        assert [line.run for line in lines] == runs


def test_spare_lines_go_to_the_newest_instances():
    assert spans("ccccc", 1) == [(1, 5)]
    assert spans("ccccc", 3) == [(1, 3), (4, 4), (5, 5)]
    assert spans("ccc", 9) == [(1, 1), (2, 2), (3, 3)]
    assert spans("11 222", 4) == [(1, 2), (3, 3), (4, 4), (5, 5)]
    assert len(spans("c" * 40, 30)) == MAX_SINGLE_LINES + 1


def test_instances_without_a_record_get_no_spare_lines():
    assert spans("xx 11 .. 1 ??", 9, [1, 5]) == [(1, 2), (3, 3), (4, 4), (5, 6), (7, 7), (8, 9)]
    assert spans("xxx", 9) == [(1, 3)]


def test_contested_instances_get_spare_lines_first_and_the_oldest_before_the_others():
    assert spans("1" * 9, 3, [7, 4]) == [(1, 3), (4, 4), (5, 9)]
    assert spans("1" * 9, 5, [7, 4]) == [(1, 3), (4, 4), (5, 6), (7, 7), (8, 9)]
    assert spans("1" * 9, 2, [4]) == [(1, 8), (9, 9)]
    assert spans("1" * 9, 2, [1]) == [(1, 1), (2, 9)]
    assert spans("111 222", 3, [3]) == [(1, 2), (3, 3), (4, 6)]
    assert spans("111 222", 3, [4]) == [(1, 3), (4, 4), (5, 6)]


def test_a_lost_vote_and_the_first_open_proposal_are_contested(feeder):
    feeder.emit("A1", ev.AcceptedValue(2, FIRST, Command("C2", 1, "lost"), feeder.seq))
    feeder.choose(*range(1, 21))
    feeder.lead()
    feeder.propose("L2", 5, 6, 9)
    assert feeder.instances("A2", height=10)[:4] == [
        "#1 □ 1.L2 v1",
        "#2 □ 1.L2 v2",
        "#3…4 □ 1.L2 2 votes",
        "#5 □ 1.L2 v5",
    ]
    assert "#9 □ 1.L2 v9" not in feeder.instances("A2")


@pytest.mark.parametrize(
    ("runs", "rows", "texts"),
    [
        ("11 . 1", 3, ["#1…2 □ 1.L2 2 votes", "#3 · no vote", "#4 □ 1.L2 1 vote"]),
        ("11 . 11", 2, ["#1…2 □ 1.L2 2 votes", "#4…5 □ 1.L2 2 votes"]),
        ("11 . 11", 1, ["#1…5 □ 1.L2 4 votes of 5"]),
        ("1 . 22", 1, ["#1…4 □ 3 votes of 4"]),
        ("1 . 1 . 22", 3, ["#1…3 □ 1.L2 2 votes of 3", "#4 · no vote", "#5…6 □ 2.L1 2 votes"]),
        ("1 . 2 . 22", 3, ["#1 □ 1.L2 1 vote", "#2 · no vote", "#3…6 □ 2.L1 3 votes of 4"]),
        ("1 2 11 22", 3, ["#1…2 □ 2 votes", "#3…4 □ 1.L2 2 votes", "#5…6 □ 2.L1 2 votes"]),
        ("2 1 . uu", 2, ["#1…2 □ 2 votes", "#4…5 ▫ 1.L2 2 votes not synced"]),
        ("2 1 . 1", 2, ["#1 □ 2.L1 1 vote", "#2…4 □ 1.L2 2 votes of 3"]),
        ("xx 1 . 2", 3, ["#1…2 ░ compacted", "#3 □ 1.L2 1 vote", "#5 □ 2.L1 1 vote"]),
        ("u 1 uu", 1, ["#1…4 □ 1.L2 4 votes 3 not synced"]),
        ("xx 11", 1, ["#1…4 □ 1.L2 2 votes of 4"]),
        ("xx ??", 1, ["#1…4 ? not seen"]),
        ("?? 11", 1, ["#1…4 □ 1.L2 2 votes seen"]),
        ("1 ss", 1, ["#1…3 □ 1.L2 3 votes seen"]),
    ],
)
def test_an_acceptor_with_few_lines_counts_its_oldest_votes(feeder, runs, rows, texts):
    assert drawn(feeder, "A1", fit_runs(runs_from(runs), rows, ())) == texts


@pytest.mark.parametrize(
    ("runs", "rows", "texts"),
    [
        ("cc . c", 2, ["#1…4 ■ 3 chosen 1 open"]),
        ("c . c .. cc", 3, ["#1…3 ■ 2 chosen 1 open", "#4…5 ◇ 2 open", "#6…7 ■ 2 chosen"]),
        ("cc . pp", 2, ["#1…3 ■ 2 chosen 1 open", "#4…5 ◌ 2 proposed 1 of 4 votes"]),
        ("c . c . c", 2, ["#1…5 ■ 3 chosen 2 open"]),
        (". c . c", 2, ["#1 ◇ open", "#2…4 ■ 2 chosen 1 open"]),
        ("cc ppp", 1, ["#1…5 ■ 2 chosen 3 open"]),
        ("c pp cc", 2, ["#1…3 ■ 1 chosen 2 open", "#4…5 ■ 2 chosen"]),
        ("p . pp", 2, ["#1…2 ◌ 1 proposed", "#3…4 ◌ 2 proposed 1 of 4 votes"]),
    ],
)
def test_a_leader_with_few_lines_never_hides_that_instances_are_open(feeder, runs, rows, texts):
    assert drawn(feeder, "L1", fit_runs(runs_from(runs), rows, ())) == texts


@pytest.mark.parametrize(
    ("name", "run", "text"),
    [
        ("A1", Run(1, 5, VOTED, FIRST, lacking=2), "A1 has 3 votes in #1 to #5, under 1.L2. A "),
        ("A1", Run(1, 5, VOTED, is_stale=True), "A1 was seen to have 5 votes in #1 to #5. A "),
        ("A1", Run(1, 5, COMPACTED), "A1 keeps no votes in #1 to #5, because"),
        ("A1", Run(1, 5, NOTHING), "A1 has no vote in #1 to #5."),
        ("A1", Run(1, 5, UNSEEN), "The console has not seen what A1 has in #1 to #5."),
        ("L1", Run(1, 5, NOTHING), "L1 knows no chosen value in #1 to #5."),
        ("L1", Run(1, 5, CHOSEN, lacking=1), "L1 knows that 4 of the instances #1 to #5 are"),
        ("L1", Run(1, 5, PROPOSED, SECOND), "L1 has proposed 5 values in #1 to #5, under 2.L1."),
    ],
)
def test_the_explanation_of_a_line_has_its_facts(feeder, name, run, text):
    explanation = describe_run(feeder.view.nodes[name], run)
    assert explanation.startswith(text)
    assert "power cut" not in explanation


def test_the_explanation_counts_what_a_power_cut_would_take(feeder):
    explanation = describe_run(feeder.view.nodes["A1"], Run(1, 5, VOTED, unsynced=2))
    assert explanation.endswith(" A power cut would take 2 of them.")
