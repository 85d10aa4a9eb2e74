"""The picture is readable from its glyphs and labels alone, at every width."""

from collections.abc import Sequence
from itertools import product
from pathlib import Path

import pytest

from paxos_engine import ClusterView, Entry, read_trace, write_trace
from paxos_engine.ladder.label_parts import LabelPart
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import ProposalNumber
from paxos_tui.console.screens.main import MIN_SIZE
from paxos_tui.console.widgets.instances import Instances, NodeTable
from paxos_tui.picture.columns import lay_out, ordered
from paxos_tui.picture.heads import heads
from paxos_tui.picture.instances import instance_row
from paxos_tui.picture.parts import ASCII, GLYPHS, Canvas, Glyphs, text_of
from paxos_tui.picture.plain import lines, rows_of
from paxos_tui.picture.rows import draw_time, fit_label
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import played
from tests.tui.command import call
from tests.tui.driving import open_run, open_trace, painted, recorded


def view_after(name: str, *, wrong: bool = False) -> ClusterView:
    """Return a cluster as it is at the end of a scenario."""
    view = ClusterView()
    view.apply_all(played(name, wrong).recording)
    return view


@pytest.mark.parametrize("signs", [GLYPHS, ASCII], ids=["drawn", "plain"])
def test_a_vote_for_another_value_has_its_own_glyph(signs: Glyphs) -> None:
    def votes(view: ClusterView, which: int = 0) -> str:
        columns = lay_out(["A1", "A2", "A3"], 80)
        _, *row = text_of(instance_row(view, 3, columns, signs, which)).split()
        return "".join(cell[0] for cell in row[:3])

    same = signs.accepted
    other = signs.differs
    assert votes(view_after("S18")) == other + same + same, "Y is chosen, and A1 has accepted X"
    broken = view_after("S04", wrong=True)
    assert votes(broken, 0) == other + other + same, "X was chosen, and then overwritten"
    assert votes(broken, 1) == same + same + other


@pytest.fixture(scope="module")
def zoe(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Return the recording of a run with a non-ASCII value."""
    path = tmp_path_factory.mktemp("zoe") / "zoe.jsonl"
    write_trace(path, played("S18").recording)
    shown = path.read_text(encoding="utf-8").replace('"X"', '"pay Zoë ★→●│"')
    path.write_text(shown, encoding="utf-8")
    return path


SUBMITTED = set("ë★→●│")


def non_ascii(text: str) -> set[str]:
    """Return the non-ASCII characters of `text`."""
    return {sign for sign in text if not sign.isascii()}


def test_a_plain_ladder_is_ascii_but_for_what_somebody_submitted(zoe: Path) -> None:
    for width in ("60", "120"):
        shown = call("replay", str(zoe), "--ladder", "--ascii", "--width", width).stdout
        assert "o---" in shown
        assert non_ascii(shown) == SUBMITTED
        assert max(map(len, shown.splitlines())) <= int(width)


@pytest.mark.slow
async def test_a_plain_console_is_ascii_on_every_screen_and_in_every_list(zoe: Path) -> None:
    async with open_trace([*read_trace(zoe)], size=(80, 24), glyphs=ASCII) as console:
        main = console.app.main
        seen = painted(console)
        for _ in range(9):
            await console.press("tab")
            await console.pilot.pause()
            seen += painted(console)
        for key in ("question_mark", "o", "i", "colon", "number_sign"):
            await console.press(key)
            await console.until(lambda: console.app.screen is not main)
            await console.pilot.pause()
            seen += painted(console)
            await console.close()
    assert non_ascii(seen) == SUBMITTED
    assert "Zoë *" not in seen, "what somebody wrote is no drawing of ours"
    assert "?" not in ASCII, "it stands behind a value that is not chosen yet"


def faulty_cluster(leaders: int, acceptors: int) -> ClusterView:
    """Return a cluster with every kind of node fault and long overdue heartbeats."""
    names = [*(f"L{n}" for n in range(1, leaders + 1)), *(f"A{n}" for n in range(1, acceptors + 1))]
    header = ev.Header(
        tuple(names[leaders:]),
        tuple(names[:leaders]),
        (2, 2),
        *("multi", 0, {}),
        ports={name: port for port, name in enumerate(("C1", *names), 1)},
    )
    first = ProposalNumber(100, 1)
    happened: list[tuple[str, ev.Event]] = [
        ("cluster", header),
        *((name, ev.HeartbeatHeard(first, "L1")) for name in names),
        *((name, ev.BecamePrimary(first, "nobody else does")) for name in ("L1", "L2")),
        *((f"A{n}", ev.Crashed(kind, "")) for n, kind in enumerate(("crash", "power cut"), 1)),
        *(("A3", ev.Crashed("wipe", "")), ("A4", ev.Crashed("disk", "")), ("A5", ev.Paused())),
        ("network", ev.FaultsChanged({"groups": [["L1", "A1", "A2"]]}, "by hand")),
    ]
    view = ClusterView()
    view.apply_all(Entry(seq, 0.0, node, event) for seq, (node, event) in enumerate(happened))
    return view


@pytest.mark.slow
@pytest.mark.parametrize("shape", [(2, 5), (3, 7), (5, 9)])
def test_the_words_under_the_names_never_run_together(shape: tuple[int, int]) -> None:
    view = faulty_cluster(*shape)
    assert view.header is not None
    nodes = ordered(view.header, [])
    for silent, width in product((1.25, 13.5, 700.0, 90_000.0), range(60, 201)):
        view.now = silent
        columns = lay_out(nodes, width)
        _, *below = [text_of(line) for line in heads(view, columns, rows=5)]
        for line in below:
            _, *words = line.replace(" ago", "").replace("cut off", "cut").split()
            shown = [word for word in words if word != "client"]
            assert len(shown) == len(columns.positions) - 1, f"{width}: {line}"


@pytest.mark.parametrize("acceptors", [5, 12, 120])
def test_every_column_has_the_whole_name_of_its_node(acceptors: int) -> None:
    view = faulty_cluster(2, acceptors)
    assert view.header is not None
    for width in range(60, 221, 20):
        columns = lay_out(ordered(view.header, []), width, [f"A{acceptors}"])
        names = text_of(heads(view, columns)[0]).partition(" and ")[0]
        assert names.replace("★", " ").split() == [*columns.positions]
        assert f"A{acceptors}" in names


def test_where_there_is_little_room_rows_say_less_and_do_not_end_in_the_middle() -> None:
    def rows(trace: Sequence[Entry]) -> str:
        header = trace[0].event
        assert isinstance(header, ev.Header)
        return "\n".join(lines(header, rows_of(trace), 80))

    broken = rows(played("S04", wrong=True).recording)
    assert "╎    ●────▶────▶───▷│    accept #3 no-op  WRONG: must be X …" in broken
    assert "L1 gives way to 2.L2 …\n" in rows(played("S21").recording)
    lossy = rows(recorded("adversarial"))
    assert "accepted #7… [ALL CHOSEN] …" in lossy
    assert "L1 is missing 6 instances" in lossy
    assert "asks for #1 to #12" in lossy


def test_the_sender_of_a_request_stays_marked_after_the_reply() -> None:
    trace = played("S21").recording
    header = trace[0]
    assert isinstance(header.event, ev.Header)
    (row,) = [row for row in lines(header.event, rows_of(trace), 80) if "request A" in row]
    assert "●────│────▶" in row


async def test_a_small_console_shows_who_is_cut_off_and_wastes_no_line() -> None:
    async with open_trace("two_primaries", size=(80, 24)) as console:
        _, standing, _ = console.app.main.picture.heads._lines
        assert text_of(standing).split() == ["state", "up", "cut", "cut", "cut", "up", "up", "up"]
        assert "reply #3 ok" in console.ladder()[-1]


@pytest.mark.slow
async def test_the_smallest_terminal_has_room_for_messages_beside_what_a_scenario_tells() -> None:
    async with open_run(NarratedScenario(played("S04")), size=MIN_SIZE) as console:
        await console.press("end")
        await console.settle()
        await console.pilot.pause()
        seen = painted(console)
    assert "accept #4 Y" in seen
    assert "accepted #4 [CHOSEN] 3/3" in seen
    assert "reply #4 ordered" in seen


def test_only_the_table_of_all_nodes_has_a_row_for_each_of_two_chosen_values() -> None:
    every = Instances("instances")
    one = NodeTable("node")
    every.load(view_after("S04", wrong=True))
    one.load(every.view)
    assert [every.instance_of_row(row) for row in range(every.row_count())][:2] == [3, 3]
    assert every.row(0, 80) != every.row(1, 80)
    assert [one.instance_of_row(row) for row in range(one.row_count())] == [3, 2, 1]


def test_two_reasons_never_run_together() -> None:
    label = [
        LabelPart("prepare", "word"),
        LabelPart("from #3 on", "why"),
        LabelPart("2 lost", "why"),
    ]
    assert {text_of(fit_label(label, width, "plain")) for width in range(20, 30)} == {
        "prepare  from #3 on…",
        "prepare  from #3 on …",
        "prepare  from #3 on  2 lost",
    }


@pytest.mark.parametrize("width", [60, 80, 120])
def test_a_command_that_is_chosen_twice_keeps_its_remark_at_every_width(width: int) -> None:
    view = view_after("S09")
    columns = lay_out(["C1", "L1", "L2", "A1", "A2", "A3", "A4", "A5"], width)
    [instance] = [at for at in range(1, view.highest_instance + 1) if view.done_before(at)]
    row = text_of(instance_row(view, instance, columns))
    assert "duplicate" in row
    assert len(row) <= width


@pytest.mark.parametrize(
    ("parts", "text"),
    [
        ([("reply", "what"), ("#3", "number"), ("2", "value")], "reply #3 '2'"),
        ([("set x 1", "value"), ("1.L2", "number"), ("1 lost", "why")], "set x 1 (1.L2)  1 lost"),
        ([("1.L2", "number"), ("2 lost", "why")], "1.L2 (2 lost)"),
        ([("from A12", "count"), ("+51 ms", "count")], "from A12 +51 ms"),
    ],
)
def test_two_numbers_never_stand_side_by_side(parts: list[tuple[str, str]], text: str) -> None:
    assert text_of(fit_label([LabelPart(*part) for part in parts], 80, "plain")) == text


@pytest.mark.parametrize(
    ("t", "text"),
    [(9.407, "9.407"), (9.807, "9.807"), (9.9996, "10.00"), (99.81, "99.81"), (99.996, "100.0")],
)
def test_a_time_has_as_many_decimals_as_fit(t: float, text: str) -> None:
    columns = lay_out(["L1", "A1"], 80)
    canvas = Canvas(columns.label_x)
    draw_time(canvas, t, columns)
    assert text_of(canvas.parts()).strip() == text
