"""Only the trouble that lasts at the moment shown is loud, and has a wait "so far"."""

import pytest

from paxos_engine import ClusterView, Entry, Ladder
from paxos_engine.roles import events as ev
from paxos_tui.console.widgets.ladder_lines import RowRenderer
from paxos_tui.picture.columns import lay_out_overview
from paxos_tui.picture.parts import GLYPHS
from paxos_tui.picture.stretches import stretch_row
from paxos_tui.picture.trouble import Trouble
from tests.tui.driving import open_console
from tests.tui.folding.runs import growing, loaded_run, page
from tests.tui.scripted_views import HEADER

COLUMNS = lay_out_overview(["C1", "L1", "L2", "A1", "A2", "A3"], 160)

CALM = {"profile": "calm"}
LOSSY = {"profile": "lossy"}
SPLIT = {"groups": [["A1"]]}


def loud(parts):
    """Return the words among `parts` that have the colour of a warning or a failure."""
    texts = (part.text for part in parts if part.paint in ("fault", "down"))
    return [text for text in texts if any(map(str.isalpha, text))]


def loud_in_log(lines, view, ladder):
    """Return the time and the text of each loud phrase in these lines."""
    end = ladder.end_marker()
    painter = RowRenderer(COLUMNS, 3, end.seq, GLYPHS, set(), 1)
    painter.trouble = Trouble.of(view, end.setting)
    return [(line.t, text) for line in lines for text in loud(next(painter.row(line)).parts)]


@pytest.mark.parametrize(
    ("plans", "loud_times"),
    [
        ({1: LOSSY}, [1]),
        ({1: LOSSY, 2: CALM}, []),
        ({1: SPLIT, 2: CALM, 3: SPLIT}, [3]),
        ({1: LOSSY, 2: LOSSY | SPLIT, 3: SPLIT}, [2]),
        ({1: LOSSY, 1.001: LOSSY | SPLIT, 2: LOSSY}, [1.001]),
        ({1: SPLIT, 2: CALM, 2.001: SPLIT}, [1]),
        ({1: {"cuts": [["L1", "A1"], ["L1", "A2"]]}, 2: {"cuts": [["L1", "A1"]]}}, [1]),
        ({1: {"disk_delay": 0.5}, 2: {"disk_delay": 0.5, "disk_delays": {"A1": 0}}}, [1]),
    ],
)
def test_a_change_of_the_network_is_loud_while_a_fault_that_it_began_is_on(plans, loud_times):
    ladder = Ladder()
    ladder.apply(Entry(0, 0, "", HEADER))
    for seq, (t, plan) in enumerate(plans.items(), 1):
        ladder = ladder.copy()
        ladder.apply(Entry(seq, t, "network", ev.FaultsChanged(reason="", plan=plan)))
    assert [t for t, _ in loud_in_log(ladder.rows, ClusterView(), ladder)] == loud_times


def after_outage(seconds):
    """Return the loud words of the log and the table. A1 and A2 are back after three seconds."""
    actions = {
        1: lambda cluster: cluster.fail("A1"),
        2: lambda cluster: cluster.fail("A2"),
        3: lambda cluster: [cluster.recover(name) for name in ("A1", "A2")],
    }
    *_, timeline = growing(loaded_run(seconds, 10, actions))
    view = timeline.view
    log = {
        text
        for height in (3, 30)
        for _, text in loud_in_log(page(timeline, height), view, timeline.latest_ladder)
    }
    return log, loud(stretch_row(view, range(23, 28), COLUMNS))


def test_an_outage_is_loud_while_it_lasts():
    log, table = after_outage(3)
    assert log >= {"A1 fails", "A2 fails", "A1 A2 are down"}
    assert any(text.endswith("so far") for text in log)
    assert table == ["no quorum"]


@pytest.mark.slow
def test_nothing_is_loud_after_an_outage():
    assert after_outage(5) == (set(), [])


@pytest.mark.slow
async def test_a_fault_is_loud_again_when_the_cursor_goes_back_to_it():
    async with open_console((80, 24)) as console:
        pane = console.app.main.ladder

        def loud_words():
            return loud(part for y in range(pane.size.height) for part in pane.line(y, 80).parts)

        await console.press("1")
        await console.wait_for_text("A1 fails")
        assert loud_words() == ["A1 fails"]
        await console.press("1")
        await console.wait_for_text("A1 is back")
        assert loud_words() == []
        await console.go_up_to("A1 fails")
        await console.until(lambda: loud_words() == ["A1 fails"])
