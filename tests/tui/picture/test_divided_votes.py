"""An open row whose squares look like a quorum says that their proposal numbers differ."""

import asyncio

import pytest
from rich.cells import cell_len

from paxos_engine import ClusterConfig, ClusterView
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import AcceptedReport
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_tui.picture.columns import lay_out_overview
from paxos_tui.picture.instances import NEARBY_INSTANCES, instance_row
from paxos_tui.picture.parts import text_of
from paxos_tui.picture.stretches import stretch_row
from tests.runtime.driving import new_cluster
from tests.tui.driving import ConsoleDriver, is_settled, lines_of, new_console
from tests.tui.folding.panes_oracle import Facts, unexplained_squares

LEADERS = ("L1", "L2")
ACCEPTORS = ("A1", "A2", "A3", "A4", "A5")
NUMBERS = {"1": ProposalNumber(1, 2), "2": ProposalNumber(2, 1)}


def emit(view, node, *events):
    for event in events:
        view.apply(ev.Entry(view.version, 0.0, node, event))


def voted(*rounds, value="incr z", older_value=None, quorum=(3, 3), mode="multi"):
    """Return a view with an instance for each text, which has each acceptor's round or a dot."""
    view = ClusterView()
    emit(view, "cluster", ev.Header(ACCEPTORS, LEADERS, quorum, mode, 0, {}))
    values = {"1": older_value or value, "2": value}
    for instance, text in enumerate(rounds, 1):
        for name, sign in zip(ACCEPTORS, text, strict=True):
            if sign in NUMBERS:
                command = Command("C1", instance, values[sign])
                vote = ev.AcceptedValue(instance, NUMBERS[sign], command, instance)
                emit(view, name, vote, ev.Synced(instance, 1, 0))
    return view


def columns(width):
    return lay_out_overview(["C1", *LEADERS, *ACCEPTORS], width)


def acceptors_and_label(parts):
    return " ".join(text_of(parts).split()[1 + len(LEADERS) :])


def row(view, width=80):
    return acceptors_and_label(instance_row(view, 1, columns(width)))


@pytest.mark.parametrize(
    ("value", "label"),
    [
        ("x" * 9, "open: numbers differ"),
        ("x" * 10, "numbers differ"),
        ("x" * 15, "numbers differ"),
    ],
)
def test_the_remark_is_the_longest_that_leaves_the_value_whole(value, label):
    assert row(voted("11.22", value=value)) == f"□ □ · □ □ {value}? {label}"


@pytest.mark.parametrize(
    ("value", "shown"),
    [
        ("x" * 16, "xxxxxxxx…xxxxxx?"),
        ("set greeting-number one", "set gree…er one?"),
        ("set greeting-number two", "set gree…er two?"),
        ("set 都市 東京と大阪と京都", "set 都市…と京都?"),
    ],
)
def test_a_long_value_gives_its_middle_to_the_remark(value, shown):
    assert row(voted("11.22", value=value)) == f"□ □ · □ □ {shown} numbers differ"


@pytest.mark.parametrize("width", range(60, 130, 7))
@pytest.mark.parametrize(
    "value", ["set a " + "x" * 80 + " end", "東" * 50 + "x end", "\x00" * 50 + "end"]
)
def test_the_remark_and_the_end_of_a_value_fit_every_width(value, width):
    text = text_of(instance_row(voted("11.22", value=value), 1, columns(width)))
    end = "…d" if width == 60 else "end"  # there, all eight columns leave the label 21 cells
    assert text.endswith(f"{end}?  numbers differ")
    assert cell_len(text) <= width


@pytest.mark.parametrize(
    ("first", "second", "label"),
    [
        ("set account-17 1000000", "set account-42 1000000", "set account-17 1000000? open"),
        ("set account-17 1000000", "set account-17 1000000", "set acco…000000? numbers differ"),
        ("set account-17 1000000", "set account-17 1000001", "set acco…000000? numbers differ"),
        ("x" * 40 + "1" + "y" * 9, "x" * 40 + "2" + "y" * 9, "xxxxxxxx…yyyyyy? numbers differ"),
    ],
    ids=["in the middle", "nowhere", "at the end", "beyond the row"],
)
@pytest.mark.parametrize("other", [2, 1 + NEARBY_INSTANCES])
def test_a_value_is_not_cut_where_it_differs_from_another(first, second, label, other):
    view = voted("11.22", value=first)
    emit(view, "A1", ev.AcceptedValue(other, NUMBERS["1"], Command("C1", 2, second), 2))
    assert row(view) == f"□ □ · □ □ {label}"


@pytest.mark.parametrize("width", [120, 200])
def test_wide_columns_give_each_square_its_number(width):
    text = "□1.L2 □1.L2 · □2.L1 □2.L1 incr z? open: proposal numbers differ"
    assert row(voted("11.22"), width) == text


@pytest.mark.parametrize("mode", ["multi", "classic"])
@pytest.mark.parametrize(
    ("quorum", "rounds", "is_divided"),
    [
        ((3, 3), "1..2.", False),
        ((3, 3), "11.2.", True),
        ((2, 4), "11.2.", False),
        ((2, 4), "111.2", True),
        ((4, 2), "1..2.", True),
    ],
)
def test_the_squares_are_compared_with_the_quorum_of_phase_two(mode, quorum, rounds, is_divided):
    text = row(voted(rounds, quorum=quorum, mode=mode), 120)
    assert text.endswith("numbers differ" if is_divided else "? open")
    assert ("□2.L1" in text) == is_divided


def test_votes_for_another_value_are_no_squares():
    view = voted("11.22", older_value="other")
    assert row(view) == "△ △ · □ □ incr z? open"
    assert row(view, 120) == "△1.L2 △1.L2 · □ □ incr z? open"


def test_a_vote_that_is_not_on_disk_is_no_square():
    view = voted("1..2.")
    emit(view, "A5", ev.AcceptedValue(1, NUMBERS["2"], Command("C1", 1, "incr z"), 1))
    assert row(view) == "□ · · □ ▫ incr z? open"


def test_a_chosen_row_numbers_only_its_older_votes():
    assert row(voted("11222"), 120).startswith("□1.L2 □1.L2 □ □ □ incr z")


def test_a_chosen_row_that_has_lost_a_vote_is_not_called_divided():
    view = voted("11222")
    emit(view, "A3", ev.Crashed("wipe", "its disk"))
    assert row(view, 120).startswith("□1.L2 □1.L2 · □ □ incr z")
    assert "differ" not in acceptors_and_label(stretch_row(view, range(1, 2), columns(80)))


def test_the_numbers_are_no_reason_if_a_quorum_from_old_disks_shares_one():
    view = voted("1....")
    vote = AcceptedReport(1, NUMBERS["2"], Command("C1", 1, "incr z"))
    for name in ACCEPTORS[2:]:
        view.matrix.restored(name, [vote], chosen=False)
    assert row(view) == "□ · □ □ □ incr z? open"


def test_the_numbers_are_no_reason_if_events_are_missing():
    view = voted("11.22")
    emit(view, "trace", ev.Skipped(5))
    assert row(view).endswith("outcome not seen")


@pytest.mark.parametrize(
    ("second", "text"),
    [("11.22", "□ □ · □ □ 2 open: numbers differ"), ("11...", "□ □ · 50% 50% 2 open")],
)
@pytest.mark.parametrize("older_value", [None, "other"])
def test_a_stretch_says_it_if_it_holds_for_each_instance(second, text, older_value):
    view = voted("11.22", second, older_value=older_value)
    assert acceptors_and_label(stretch_row(view, range(1, 3), columns(80))) == text


@pytest.mark.quick_one_in(2)
@pytest.mark.parametrize("size", [(80, 24), (120, 36)])
async def test_two_primaries_without_a_quorum_divide_the_votes(size):
    cluster = new_cluster(ClusterConfig(seed=1))
    reader = cluster.trace.reader(limit=1_000_000)
    app = new_console(cluster)
    async with app.run_test(size=size) as pilot:
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted and is_settled(console.view))
        await console.submit("set z 1")
        await console.wait_for_answers(1)
        await console.press("x")
        await console.until(lambda: len(console.view.primaries) == 2)
        await console.press("3")
        await console.submit("incr z")
        await console.wait_for_text("numbers differ")
        await asyncio.sleep(0.5)
        facts = Facts()
        for entry in reader.drain(1_000_000):
            facts.read(entry)
        assert len(facts.divided_numbers(3)) == 4
        assert not list(unexplained_squares(lines_of(app.main.picture.instances), facts))
