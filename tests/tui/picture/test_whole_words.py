"""No word of the column headers is cut at their right edge, where the labels begin."""

import random

import msgspec
import pytest

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import ProposalNumber
from paxos_tui.picture.activity_strip import strip_cells
from paxos_tui.picture.columns import NARROW_LABEL_WIDTH, lay_out_lab, lay_out_overview
from paxos_tui.picture.heads import heads
from paxos_tui.picture.parts import text_of
from tests.tui.scripted_views import HEADER, view_of


def cluster_view(leaders, acceptors, failed=(), level=HEADER.level, primaries=()):
    header = msgspec.structs.replace(
        HEADER,
        leaders=tuple(f"L{rank + 1}" for rank in range(leaders)),
        acceptors=tuple(f"A{rank + 1}" for rank in range(acceptors)),
        level=level,
    )
    takeovers = [
        (1, f"L{rank}", ev.BecamePrimary(ProposalNumber(1, rank), "")) for rank in primaries
    ]
    failures = [(1, name, ev.Failed("fail")) for name in failed]
    return view_of((0, "", header), *takeovers, *failures)


@pytest.mark.parametrize("lay_out", [lay_out_overview, lay_out_lab])
@pytest.mark.parametrize("leaders", [1, 2, 3, 5, 9])
def test_every_line_ends_before_the_labels(lay_out, leaders):
    rng = random.Random(leaders)
    for acceptors in range(1, 16):
        for width in (*range(60, 121, 4), 200):
            failed = [f"A{rank + 1}" for rank in range(acceptors) if rng.random() < 0.4]
            view = cluster_view(leaders, acceptors, failed, rng.choice(["protocol", "counters"]))
            view.acceptors[-1].number = ProposalNumber(rng.choice([1, 12, 123, 1234]), 1)
            names = ["C1", *view.nodes]
            columns = lay_out(names, width)
            for line in heads(view, columns, focus=rng.choice(names)):
                assert len(text_of(line)) <= columns.label_x, (acceptors, width)


@pytest.mark.parametrize(
    ("failed", "ending"), [(["A6", "A7"], ["up", "▼", "▼"]), (["A7"], ["up", "up", "DOWN"])]
)
def test_only_a_word_that_would_be_cut_is_shortened(failed, ending):
    view = cluster_view(3, 7, failed)
    _, states = heads(view, lay_out_overview(["C1", *view.nodes], 80), rows=2)
    assert text_of(states).split()[-3:] == ending


@pytest.mark.parametrize(
    ("level", "note"), [("protocol", "none so far"), ("counters", "not recorded")]
)
def test_the_note_on_heartbeats_fits_under_two_nodes(level, note):
    view = cluster_view(1, 1, level=level)
    columns = lay_out_overview(["C1", *view.nodes], 60)
    *_, heartbeats = heads(view, columns, rows=3)
    assert text_of(heartbeats)[: columns.label_x].strip() == f"heartbeats {note}"


@pytest.mark.parametrize("acceptors", range(3, 16))
def test_a_narrow_terminal_gives_up_its_chart_before_a_node(acceptors):
    nodes = ["C1", *cluster_view(2, acceptors).nodes]
    for width in range(60, 80):
        columns = lay_out_overview(nodes, width, nodes[-1:])
        assert nodes[-1] in columns.positions
        assert width - columns.label_x >= NARROW_LABEL_WIDTH
        if columns.hidden:
            assert acceptors > 5
            assert not strip_cells(width - columns.label_x - 1)


def test_stars_and_the_selection_do_not_push_a_name_over_the_edge():
    view = cluster_view(11, 1, primaries=(10, 11))
    columns = lay_out_overview(["C1", *view.nodes], 84)
    (names,) = heads(view, columns, focus="A1", rows=1)
    assert text_of(names).endswith(" L10★ L11★ ▸A1")
    assert len(text_of(names)) == columns.label_x
