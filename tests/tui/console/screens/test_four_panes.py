"""The main screen: four panes that keep their places, and lines whose words keep their distance."""

import re
from itertools import product

import pytest

from paxos_engine import ClusterView, NoOp, ProposalNumber, SafetyChecker, Violation
from paxos_engine.roles import events as ev
from paxos_tui.console.screens.lists import ENTRIES
from paxos_tui.console.view_spec import CODE_SIDE, ViewSpec
from paxos_tui.console.widgets.lines import title_and_verdict
from paxos_tui.picture.columns import NARROW, TIGHT_LABEL_WIDTH, lay_out_overview
from paxos_tui.picture.gaps import gap_lines
from paxos_tui.picture.heads import heads
from paxos_tui.picture.instances import instance_row
from paxos_tui.picture.parts import Part, clipped, text_of, width_of
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from paxos_tui.timeline.verdict import SafetyVerdict
from tests.bundled_scenarios import played
from tests.tui.driving import ConsoleDriver, lines_of, open_run, open_trace, painted
from tests.tui.scripted_views import HEADER, view_of

TITLES = ("heartbeats", "instance table", "gap filling", "message log")
SIZES = ((80, 24), (120, 36), (200, 50))


def title_rows(console: ConsoleDriver) -> list[int]:
    lines = painted(console).splitlines()
    return [next(y for y, line in enumerate(lines) if title in line[:20]) for title in TITLES]


def scenario_view(name: str, *, wrong: bool = False) -> ClusterView:
    view = ClusterView()
    view.apply_all(played(name, wrong).recording)
    return view


@pytest.mark.slow
@pytest.mark.parametrize("trace", ["gap", "two_primaries"])
async def test_the_four_panes_keep_their_places_from_start_to_end(trace: str) -> None:
    async with open_run(trace, SIZES[0]) as console:
        for size in SIZES if trace == "gap" else SIZES[:1]:
            await console.resize(*size)
            await console.press("home")
            before = title_rows(console)
            await console.press("end")
            await console.settle()
            assert title_rows(console) == before
            assert len(console.ladder()) >= 10


@pytest.mark.slow
@pytest.mark.parametrize(("name", "rows"), [("S16", 10), ("S08", 8)], ids=["time", "votes"])
async def test_a_scenario_leaves_the_message_log_its_rows_and_still_shows_messages(
    name: str, rows: int
) -> None:
    async with open_run(NarratedScenario(played(name)), SIZES[0]) as console:
        await console.press("greater_than_sign")
        await console.settle()
        before = console.app.main.ladder.region
        assert len(console.ladder()) == rows
        console.app.dialogs.show_status("Done.")
        await console.until(lambda: "Done." in painted(console))
        assert console.app.main.ladder.region == before


@pytest.mark.slow
async def test_tab_always_changes_the_text_and_two_keys_open_every_list() -> None:
    assert {*ENTRIES} == {*ViewSpec(side=CODE_SIDE).panes}
    async with open_trace("fresh", SIZES[0]) as console:
        for _ in ViewSpec().panes:
            before = console.screen()
            await console.press("tab")
            await console.until(lambda before=before: console.screen() != before)
            await console.settle()
        console.press_at_once("".join(f"l{ENTRIES[name][0]}" for name in ("disks", "hearts")))
        await console.until(lambda: console.pane("hearts").has_focus)


async def test_a_result_is_followed_by_who_leads_and_who_is_down() -> None:
    async with open_trace("gap", SIZES[0]) as console:
        for result, expected in (
            ("set x 2 -> ok", ["set x 2 -> ok  L1 is primary. L2 is down."]),
            ("x" * 56, [f"{'x' * 56}  L1 primary. L2 down."]),
            ("x" * 70, ["x" * 70, "L1 is primary. L2 is down."]),
        ):
            console.app.dialogs.show_status(result, background=True)
            await console.settle()
            assert [line.strip() for line in lines_of(console.app.main._status)] == expected


@pytest.mark.parametrize(("acceptors", "width"), [*product((3, 5, 9), (80, 120, 133))])
def test_every_node_has_a_column_and_the_words_of_the_heads_keep_apart(
    acceptors: int, width: int
) -> None:
    names = tuple(f"A{number + 1}" for number in range(acceptors))
    header = ev.Header(names, ("L1", "L2"), (acceptors // 2 + 1,) * 2, "multi", 0, {})
    view = view_of((0.0, "cluster", header), (0.0, "A1", ev.Failed()), (0.0, "A2", ev.Failed()))
    columns = lay_out_overview(["C1", "L1", "L2", *names], width)
    assert not columns.hidden
    assert width - columns.label_x >= TIGHT_LABEL_WIDTH
    phases = ("primary", "preparing", "following")
    for *phase, elections in product(phases, phases, (True, False)):
        for leader, leader.phase in zip(view.leaders, phase, strict=True):
            leader.is_primary = leader.phase == "primary"
        lines = [text_of(line) for line in heads(view, columns, "L1", elections=elections)]
        assert max(map(len, lines)) < columns.label_x
        assert len(lines[0].split()) == len(columns.positions)
        states = re.sub(r"(phase|ph\.) ", "p", lines[1].replace("state", ""))
        apart = " {2,}" if columns.step > NARROW else " +"
        assert len(re.split(apart, states.strip())) == 2 + acceptors, lines[1]


def test_a_cell_that_differs_shows_its_number_where_there_is_room() -> None:
    view = scenario_view("S05")
    assert view.header is not None
    nodes = [*view.header.leaders, *view.header.acceptors]
    wide, narrow = (text_of(instance_row(view, 3, lay_out_overview(nodes, w))) for w in (120, 80))
    assert "◌1.L1 " in wide
    assert "1.L1" not in narrow
    assert ".L" not in text_of(instance_row(view, 1, lay_out_overview(nodes, 120)))


def test_the_gap_pane_names_the_key_then_the_actions_and_with_more_rows_the_reasons() -> None:
    events = [(0.0, "cluster", HEADER)]
    assert "none so far: press G to make one" in text_of(gap_lines(view_of(*events), 80, 1, "G")[0])
    assert "press" not in text_of(gap_lines(view_of(*events), 80, 1)[0])
    view = view_of(
        *events,
        *((1.0, "L1", ev.GapFound(instance, "takeover")) for instance in (3, 4, 5)),
        (1.1, "L1", ev.GapFilled(3, "takeover", "found", NoOp(), ProposalNumber(1, 2))),
        (1.1, "L1", ev.GapFilled(4, "takeover", "no-op", NoOp())),
    )
    fetched = view_of(*events, (1.0, "L2", ev.GapFilled(3, "missed", "catch-up", NoOp())))
    assert text_of(gap_lines(fetched, 80, 2)[0]).endswith("─ 1 filled ──")
    (line,) = gap_lines(view, 80, 1, "G")
    assert width_of(line) == 80
    assert "#3 found no-op  #4 no-op  #5 open ─" in text_of(line)
    assert text_of(line).endswith(" 1 open  2 filled ──")
    _, found, filled, _ = map(text_of, gap_lines(view, 120, 4))
    assert found.endswith("a promise reported it under 1.L2, so L1 proposed it again")
    assert "#4  filled with a no-op  no promise reported a value" in filled
    assert all(width_of(row) < 60 for row in gap_lines(view, 60, 4)[1:])


@pytest.mark.parametrize("length", [20, 60, 200])
def test_not_safe_keeps_its_point_at_80_columns(length: int) -> None:
    for invariant in SafetyChecker.INVARIANTS:
        verdict = SafetyVerdict(violation=Violation(invariant.name, (1,), "x" * length))
        title, badge = title_and_verdict("paxos-tui play S04 --wrong", verdict, 80)
        assert width_of([title, badge]) <= 80
        assert "x" * length in badge.text or f"breaks '{invariant.name}'" in badge.text


@pytest.mark.parametrize(("width", "text"), [(6, "abcdef"), (5, "abcd…"), (3, "ab…"), (0, "")])
def test_a_line_shows_that_it_was_cut(width: int, text: str) -> None:
    assert text_of(clipped([Part("abc"), Part("def")], width)) == text
