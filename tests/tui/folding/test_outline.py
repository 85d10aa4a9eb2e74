"""The rules of an outline and its pages, each on a few rows that are written out."""

from dataclasses import replace

import pytest

from paxos_engine import Entry
from paxos_engine.ladder.rows import NOW, FaultState, Row, RowMessage
from paxos_engine.ladder.totals import Totals
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Request
from paxos_engine.roles.values import Command
from paxos_engine.trace.view.incidents.incident import Incident
from paxos_engine.trace.view.incidents.kinds import Condition, IncidentKind
from paxos_tui.folding.command_rows import CommandFinder
from paxos_tui.folding.fold import Fold
from paxos_tui.folding.headlines import Headlines
from paxos_tui.folding.importance import Importance, importance_of
from paxos_tui.folding.layout import Layout
from paxos_tui.folding.lines import Line, shown
from paxos_tui.folding.notable_commands import CommandKey, NotableCommands
from paxos_tui.folding.outline import Outline
from paxos_tui.folding.page import Page, Price
from paxos_tui.folding.ranks import Rank, rank_rows
from paxos_tui.folding.sections import Sections
from paxos_tui.folding.thinning import thin
from paxos_tui.picture.folds import fold_text

KEY = CommandKey("C1", 1)


def row(seq, what="accept", chosen=0, **fields):
    """Return a row of a run that has one for each entry, after so many `chosen` instances."""
    totals = Totals(rows=seq)
    for instance in range(1, chosen + 1):
        totals.add_chosen(instance)
    return Row(seq, seq / 100, what, FaultState(), kind=what, totals=totals, **fields)


def message(seq, fate="delivered"):
    return RowMessage(seq, 0, "", "L1", "C1", Request(Command(*KEY, "x")), end=seq, fate=fate)


def typed(seq, what, key=KEY, **fields):
    its_row = row(seq, what, **fields)
    requests = {Command(*key, its_row.subject): seq} if what == "request" else {}
    return Line(its_row, Importance.REPEAT, commands=frozenset([key]), requests=requests)


def outline_of(*lines, **fields):
    outline = Outline(**fields)
    outline.extend(lines)
    return outline


def down(start, end):
    condition = Condition(IncidentKind.DOWN, ("A1",))
    return Incident(start, condition, start, start, 1, end_seq=end, end=end)


def page_of(outline, end, room=10):
    page = Page(outline, Sections(outline, Headlines([])), outline.lines[0].row, end, room)
    page.add_fold(0, Price.NOTHING)
    return page


def test_a_row_that_breaks_a_rule_is_never_folded():
    assert importance_of(row(1, wrong=True)) is Importance.VIOLATION


def test_a_fold_needs_both_rows_and_entries():
    first = row(1)
    assert shown([Line.folded(first)], replace(first, seq=5)) == []
    assert shown([Line.folded(first)], replace(row(5), seq=1)) == []


def test_a_fold_without_choices_names_no_instance():
    first = row(1, chosen=7)
    assert Fold(first, row(5, chosen=7), first).summary().chosen_up_to == 0


@pytest.mark.parametrize(("rows", "kind"), [(1, Row), (2, Fold)])
def test_only_a_fold_of_one_row_becomes_that_row(rows, kind):
    outline = outline_of(Line.folded(row(0)), unloaded_from=0)
    assert [type(line) for line in page_of(outline, row(rows)).lines()] == [kind]


@pytest.mark.parametrize(("chosen", "fits"), [(9, True), (10, False)])
def test_a_row_does_not_take_the_line_of_a_series(chosen, fits):
    lines = [Line.folded(row(0)), Line.unfolded(row(5, chosen=chosen))]
    outline = outline_of(*lines, Line.folded(row(6, chosen=chosen)))
    page = page_of(outline, row(9, chosen=50), room=2)
    assert page.add_rows([1], Price.REQUIRED_FOLDS) == fits


def test_a_fold_without_a_line_opens_with_its_neighbour():
    outline = outline_of(Line.folded(row(0)), Line.unfolded(row(5)), Line.folded(row(6)))
    page = page_of(outline, row(9))
    page.add_rows([1], Price.NOTHING)
    _, fold = page.lines()
    assert [omitted.seq for omitted in fold.omitted] == [0]


def test_two_folds_do_not_count_the_same_shared_row():
    shared = [Line(it, Importance.REPEAT, narrowed=it) for it in (row(0), row(1, chosen=20))]
    page = page_of(outline_of(*shared, Line.folded(row(2, chosen=20))), row(9, chosen=50))
    page.add_rows([1], Price.NOTHING)
    above, _, below = page.lines()
    assert (above.chosen, below.chosen) == (20, 30)


def test_an_incident_contains_only_the_commands_before_its_end():
    outline = outline_of(
        Line(row(1, "fails"), Importance.FAULT),
        typed(2, "request", subject="early"),
        Line(row(3, "is back"), Importance.FAULT),
        typed(4, "request", CommandKey("C1", 2), subject="late"),
    )
    fold = Sections(outline, Headlines([down(1, 3)])).sentence(row(1), row(9))
    assert fold_text(fold) == "A1 was down for 2.0 s; contains 'early'; then 'late'"


def test_earlier_incidents_get_their_lines_before_the_events_of_the_newest():
    starts = [4, 5, 6, 7]
    faults = [Line(row(seq, "fails"), Importance.FAULT) for seq in starts]
    events = [Line(row(seq, f"event {seq}"), Importance.EVENT) for seq in range(8, 20)]
    outline = outline_of(Line.folded(row(0)), *faults, *events)
    layout = Layout(outline, Headlines([down(seq, seq + 1) for seq in starts]))
    lines = layout.fit(row(0), row(20), room=8).lines()
    assert [line.seq for line in lines[:4]] == starts


def test_the_request_of_a_folded_command_is_not_drawn_among_the_rows_of_another():
    older = CommandKey("C1", 0)
    outline = outline_of(
        typed(0, "request", older),
        typed(1, "request", has_adversary=True),
        typed(2, "request", older, again=True),
        unloaded_from=0,
    )
    page = Layout(outline, Headlines([])).fit(row(1), row(3), room=8)
    assert [line.seq for line in page.lines() if isinstance(line, Row)] == [1]


def test_the_drawn_reply_is_one_of_which_any_copy_has_arrived():
    outline = outline_of(
        typed(1, "request"),
        typed(2, "reply", messages=[message(2, "lost"), message(3)]),
        typed(4, "reply", messages=[message(4, "lost")]),
    )
    assert CommandFinder(outline).find(KEY).steps == [0, 1]


def test_the_past_knows_no_later_request():
    outline = outline_of(typed(1, "request"), typed(2, "request", CommandKey("C1", 2)))
    assert outline.prefix(1).requests == {KEY: 0}


def test_a_gap_ranks_above_the_messages_that_fill_it():
    outline = outline_of(
        Line(row(1, "misses", event=ev.GapFound), Importance.EVENT),
        Line(row(2, "catch-up-request", messages=[message(2)]), Importance.DETAIL),
    )
    ranks = rank_rows(outline, range(2), max_each=2)
    assert (ranks[Rank.EXTRA], ranks[Rank.REPEAT]) == ([0], [1])


def test_a_thinned_outline_says_from_which_entry_it_has_every_fault():
    outline = outline_of(*(Line(row(seq, "fails"), Importance.FAULT) for seq in range(10)))
    thinned = thin(outline, 5)
    assert thinned.faults_from == min(line.seq for line in thinned.lines if not line.is_folded)


@pytest.mark.parametrize(("pause", "unloaded_from"), [(0.1, NOW), (1.0, 2)])
def test_a_typed_command_ends_a_load_only_after_a_pause(pause, unloaded_from):
    commands = NotableCommands()
    for seq, t, value in ((1, 0.0, "work-1"), (2, pause, "set x 1")):
        event = ev.Submitted("C1", seq, Command("C1", seq, value))
        commands.on_submitted(Entry(seq, t, "C1", event), event)
    assert commands.unloaded_from(2) == unloaded_from
