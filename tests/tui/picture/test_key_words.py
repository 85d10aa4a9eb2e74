"""However narrow a row is, it keeps its instance, CHOSEN and "reports"."""

import re
from dataclasses import replace
from functools import cache
from itertools import product

import pytest

from paxos_engine import ClusterConfig
from paxos_tui.picture.columns import Columns, lay_out_lab
from paxos_tui.picture.parts import text_of
from paxos_tui.picture.plain import rows_of
from paxos_tui.picture.rows import MARGIN, draw
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.runtime.driving import new_cluster, until

NODES = ["C1", "L1", "L2", "A1", "A2", "A3", "A4", "A5"]
LABEL_X = 20
WIDTHS = range(11, 42)


def label_of(row, width):
    positions = {name: 8 + x for x, name in enumerate(NODES)}
    columns = Columns(positions, 1, LABEL_X, LABEL_X + width + MARGIN)
    return text_of(draw(row, columns, 5))[LABEL_X:]


@cache
def lost_votes(instance):
    """Return the last row of each kind, after a value is chosen unheard and its leader fails."""
    with new_cluster(ClusterConfig()) as cluster:
        view = cluster.new_view()
        reader = cluster.trace.reader()
        entries = []

        def seen():
            entries.extend(new := list(reader.drain()))
            view.apply_all(new)
            return view

        while cluster.submit("v").result().instance < instance - 1:
            seen()
        (primary,) = seen().primaries
        for acceptor, leader in product(cluster.acceptors, cluster.leaders):
            cluster.faults.cut(acceptor, leader)
        answer = cluster.submit("work-x")
        until(lambda: instance in seen().matrix.chosen)
        cluster.fail(primary)
        cluster.faults.heal()
        answer.result()
        seen()
    return {"chosen" if row.chosen else row.what: row for row in rows_of(entries)}


@pytest.mark.parametrize("instance", [10, pytest.param(999, marks=pytest.mark.slow)])
@pytest.mark.parametrize("has_adversary", [False, True])
def test_lost_votes_keep_their_words_at_every_width(instance, has_adversary):
    rows = lost_votes(instance)
    expected = {
        "accept": f"^accept.* #{instance}",
        "promise": f"reports ?#{instance}|had accepted #{instance}",
        "chosen": rf"#{instance} .*CHOSEN",
        "reply": f"^reply.* #{instance}",
    }
    for what, pattern in expected.items():
        for width in WIDTHS:
            label = label_of(replace(rows[what], has_adversary=has_adversary), width)
            assert re.search(pattern, label), (width, label)
            assert len(label) <= width


def test_no_lab_has_narrower_labels_than_these():
    nodes = [*NODES, "A6", "A7", "A8", "A9"]
    widths = (width - lay_out_lab(nodes, width).label_x - MARGIN for width in range(60, 100))
    assert min(widths) == WIDTHS[0]


def test_the_other_words_give_way_one_by_one():
    rows = lost_votes(10)
    assert [label_of(rows["chosen"], width) for width in (22, 20, 19, 16, 11)] == [
        "accepted #10 [CHOSEN]…",
        "accepted #10 CHOSEN…",
        "accepted #10 CHOSEN",
        "#10 [CHOSEN] …",
        "#10 CHOSEN…",
    ]
    assert [label_of(rows["promise"], width) for width in (19, 11)] == [
        "reports #10 work-x…",
        "reports #10",
    ]


@pytest.mark.slow
def test_no_row_of_a_scenario_loses_a_key_word():
    for name, scenario in BUNDLED_SCENARIOS.items():
        for row in rows_of(played(name, bool(scenario.wrong_rule)).entries):
            if row.kind not in ("accept", "accepted", "promise"):
                continue
            full = label_of(row, 200)
            for width in (19, 24, 30):
                label = label_of(row, width)
                if "had accepted" in full and "dropped" not in full:
                    assert re.search("reports|had accepted", label), label
                assert ("CHOSEN]" in full) == bool(re.search("CHOSEN|VALUE", label)), label
                if re.search(r"instances? CHOSEN", full):
                    assert re.search(r"(SOME|instances?) CHOSEN", label), label


@pytest.mark.parametrize(
    ("name", "width", "label"),
    [("S05", 30, "reports #3 Y beats X (2 votes)"), ("S18", 24, "accepted #3 again …")],
)
def test_a_scenario_keeps_its_point_beside_the_instance(name, width, label):
    assert label in [label_of(row, width) for row in rows_of(played(name, False).entries)]
