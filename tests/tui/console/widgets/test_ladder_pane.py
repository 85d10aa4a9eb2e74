"""The ladder pane: moving back, expanding, filtering, clearing, and the mouse."""

import re
from dataclasses import replace

import pytest
from textual import events

from paxos_engine.ladder.labels import row_label
from paxos_engine.scenarios import perform
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.tui.driving import ConsoleDriver, open_trace
from tests.tui.folding.runs import loaded_run

LATER = "── later "

ABOUT_4 = ("accept #2", "accepted #2", "replies #2", "accept #1", "accepted #1")
"""Labels of the multi-instance rows in the gap trace that include instance 4."""


def takeover() -> NarratedScenario:
    """Return the scenario in which the next leader finds a value that was chosen."""
    return NarratedScenario(played("S04"))


def rows(console: ConsoleDriver) -> tuple[list[str], list[str]]:
    """Return the rows up to the present moment, and those that come later."""
    shown = [line.rstrip() for line in console.ladder() if line.strip()]
    rule = next((at for at, line in enumerate(shown) if line.startswith(LATER)), len(shown))
    return shown[:rule], shown[rule + 1 :]


@pytest.mark.slow
async def test_the_cursor_moves_back_row_by_row_and_later_rows_are_dim() -> None:
    async with open_trace(takeover()) as console:
        whole, later = rows(console)
        assert not later
        assert console.cursor_row().rstrip() == whole[-1]
        await console.go_up_to("L2 tries to lead")
        before, later = rows(console)
        assert "L1 fails" in before[-2]
        assert "prepare 2.L2" in later[0]
        assert not console.view.primaries, "the whole screen shows that moment"
        shown = console.app.main.ladder._shown
        paints = {part.paint for line in shown[len(before) + 2 :] for part in line.parts}
        assert paints == {"dim"}
        await console.press("down")
        assert "prepare 2.L2" in console.cursor_row()
        await console.press("end")
        assert rows(console) == (whole, [])


@pytest.mark.slow
async def test_a_row_opens_into_its_messages_each_with_its_fate_by_then_and_closes() -> None:
    async with open_trace(takeover()) as console:
        await console.go_up_to("accepted #3 [CHOSEN]")
        closed = rows(console)
        await console.press("m")
        sent = [row.rpartition("    ")[2] for row in rows(console)[0][-4:]]
        assert sent == [
            f"{a} to {leader} in flight" for a in ("A1", "A3") for leader in ("L1", "L2")
        ]
        while "promise 2 of 3" not in console.cursor_row():
            await console.press("down")
        assert "A1 to L1  lost: it was dropped on purpose" in console.screen()
        await console.go_up_to("accepted #3 [CHOSEN]")
        await console.press("m")
        assert rows(console) == closed
        await console.go_up_to("L1 leads")
        await console.press("m")
        await console.wait_for_status("This row has no messages to expand.")


@pytest.mark.slow
async def test_however_many_messages_a_row_has_it_stays_in_sight_when_it_opens() -> None:
    async with open_trace("load", size=(80, 24)) as console:
        await console.go_up_to("#1 to #")
        await console.press("enter")
        while "request 126 commands" not in console.cursor_row():
            await console.press("down")
        await console.press("m")
        opened, _ = rows(console)
        at = opened.index(console.cursor_row().rstrip())
        assert "C1 to L2 " in opened[at + 1]
        assert re.search(r"  \d+ further messages", opened[-1])


@pytest.mark.slow
async def test_a_full_row_does_not_claim_to_know_how_many_messages_it_has(monkeypatch) -> None:
    for module in ("paxos_engine.ladder.rounds", "paxos_tui.console.widgets.ladder_lines"):
        monkeypatch.setattr(f"{module}.MAX_MESSAGES_PER_ROW", 20)
    async with open_trace("load", size=(80, 24)) as console:
        await console.go_up_to("#1 to #")
        await console.press("enter")
        while "request 126 commands" not in console.cursor_row():
            await console.press("down")
        await console.press("m")
        assert "at least" in rows(console)[0][-1]


@pytest.mark.slow
async def test_only_rows_about_a_node_a_kind_an_instance_or_with_words_are_shown() -> None:
    async with open_trace("gap") as console:
        everything = rows(console)
        for words, said in (
            ("A1 promise", ["promise 5 of 5", "#1 open session", "as reported"]),
            ("#4", [f"{said} to #7" for said in ABOUT_4]),
            ("Open Session request", ["request open session"]),
            ("fails", ["L2 fails"]),
        ):
            console.press_at_once(f"/{words}\r")
            await console.wait_for_text(f"only rows with: {words}  escape shows all")
            found, _ = rows(console)
            assert all(text in row for text, row in zip(said, found, strict=True)), found
            await console.press("escape")
            await console.until(lambda: rows(console) == everything)
        console.press_at_once("/zzz")
        await console.wait_for_text("No row has zzz. Press escape to show all.")
        await console.press("escape", "c")
        assert rows(console) == ([], [])
        assert "cleared  escape shows all" in console.screen()
        await console.press("m")
        await console.wait_for_status("This row has no messages to expand.")
        await console.press("enter")
        await console.wait_for_status("There is no row to explain.")
        await console.press("escape")
        await console.until(lambda: rows(console) == everything)


@pytest.mark.slow
async def test_the_filter_finds_a_value_in_rows_that_only_count_their_values() -> None:
    def value(number):
        return "set mine 1" if number == 50 else f"work-{number}"

    async with open_trace(loaded_run(1, rate=200, value=value)) as console:
        await console.send("/mine\r")
        request, accept = rows(console)[0]
        assert "request set mine 1" in request, "as the story shows it"
        assert "accept #51 set mine 1" in accept
        await console.press("escape")
        await console.send("/work-49\r")
        request, accept = rows(console)[0]
        assert "request 20 commands" in request
        assert "accept #42 to #61" in accept


@pytest.mark.slow
async def test_a_click_goes_to_a_row_a_second_one_explains_it_and_the_wheel_goes_through_time() -> (
    None
):
    async with open_trace(takeover()) as console:
        ladder = console.app.main.ladder
        await console.go_up_to("request Y")
        for words, clicks in (("L2 tries to lead", 1), ("accept #4 Y", 1), ("prepare 2.L2", 2)):
            lines = ["".join(part.text for part in line.parts) for line in ladder._shown]
            (y,) = (at for at, line in enumerate(lines) if words in line)
            await console.pilot.click("#ladder", offset=(20, y), times=clicks)
            await console.until(lambda words=words: words in console.cursor_row())
        await console.until(lambda: "L2 asks for promises under 2.L2" in console.app.main.why.text)
        for turn, words in (
            (events.MouseScrollUp, "accepted #3 [CHOSEN]"),
            (events.MouseScrollDown, "prepare 2.L2"),
        ):
            x, y = map(int, ladder.region.center)
            console.app.post_message(turn(ladder, x, y, 0, 1, 0, False, False, False, x, y))
            await console.until(lambda words=words: words in console.cursor_row())


@pytest.mark.slow
async def test_zooming_shows_more_rows_and_less_of_the_rest() -> None:
    async with open_trace("durable", size=(80, 24)) as console:
        few, _ = rows(console)
        await console.press("z")
        await console.until(lambda: len(rows(console)[0]) > len(few))
        assert rows(console)[0][-len(few) :] == few
        await console.wait_until_hidden(console.pane("instances"))
        await console.press("escape")
        await console.until(lambda: rows(console)[0] == few)


@pytest.mark.slow
async def test_of_a_large_cluster_those_who_take_part_have_columns_and_every_vote_counts() -> None:
    small = BUNDLED_SCENARIOS["S01"]
    large = replace(small, start=replace(small.start, leaders=9, acceptors=30))
    async with open_trace(NarratedScenario(perform(large)), size=(80, 24)) as console:
        names = console.screen().splitlines()[1].replace("▸", " ").split()
        assert names[:4] == ["C1", "L1★", "A1", "A2"], "the other leaders say nothing"
        assert "30 nodes not shown" in console.top()
        await console.go_up_to("reply #2")  # the answer leaves the log five rows
        assert any(
            "◀───●───●" in row and re.search(r"#2 to #\d \[CHOSEN]", row)
            for row in rows(console)[0]
        )
        votes = [row for row in console.app.timeline.log.ladder().rows if row.what == "accepted"]
        assert "by 30 of 30" in [part.text for part in row_label(votes[-1], 30)]
        await console.press("N")
        assert "▸A30" in console.screen()
