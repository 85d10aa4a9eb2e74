"""The message log under load, as the user sees it."""

import asyncio
import re

import pytest

from paxos_engine import ClusterConfig
from paxos_tui.console.handlers import seek
from paxos_tui.timeline.cursor import Cursor
from tests.tui.driving import open_console, open_run, painted
from tests.tui.folding.runs import fail_primary, loaded_run, six_faults

SMALL = (80, 24)
DEFAULTS = ClusterConfig(seed=3, past_bytes=1 << 24)
FOLD = "≈"


def log(console):
    return "\n".join(console.ladder())


def times(console):
    """Return the time of each line, which identifies it however it is drawn."""
    return [line[1:7] for line in console.ladder()]


async def fail_over(console, seconds):
    await console.press("w")
    await asyncio.sleep(1)
    await console.press("p")
    await asyncio.sleep(seconds)


@pytest.mark.slow
async def test_the_first_steps_show_a_takeover_and_every_folded_row_can_be_reached():
    async with open_console(SMALL, DEFAULTS) as console:
        await fail_over(console, 5)
        assert re.search(
            r"(?s)L2 fails.*commands had waited.*L1 tries.*L1 leads.*chosen", log(console)
        )
        assert "work-" in "".join(console.ladder()[-3:]), "the newest rows keep moving"

        assert "≈ folded  enter opens" in console.screen()

        outline = times(console)[:-3]
        await console.press("space")
        assert times(console)[:-3] == outline
        paused = times(console)
        for position in reversed(range(len(paused) - 1)):
            await console.press("up")
            assert console.ladder()[position].startswith(">")
            assert times(console)[: len(paused)] == paused

        fold = next(
            y for y, line in enumerate(console.ladder(), 1) if "commands had waited" in line
        )
        await console.pilot.click("#ladder", offset=(20, fold))
        await console.until(lambda: "request work-" in console.cursor_row())
        assert console.ladder()[fold].startswith("│"), "the rows of an opened fold are marked"
        assert "C1 " in await console.why("enter")
        await console.press("escape", "down", "escape")
        assert "commands wait" in console.cursor_row()
        assert times(console)[: len(paused)] == paused
        await console.press("enter")
        assert "request work-" in console.cursor_row()

        await console.press("end")
        assert times(console)[:-3] == outline
        await console.press("less_than_sign")
        assert "L1 leads" in console.cursor_row()


@pytest.mark.slow
async def test_a_typed_value_stays_amid_the_load_of_another_program():
    async with open_console(SMALL, DEFAULTS) as console:

        async def load():
            for number in range(80):
                console.cluster.submit(f"set key{number} 1")
                await asyncio.sleep(0.05)

        running = asyncio.create_task(load())
        await asyncio.sleep(1)
        await console.submit("incr mine")
        await running
        assert re.search(
            r"(?s)request incr mine.*\[CHOSEN].*reply #\d+ '1'.*chosen in", log(console)
        )


@pytest.mark.slow
async def test_a_burst_is_folded_but_a_filter_and_an_export_have_all_rows(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    async with open_console(SMALL, DEFAULTS) as console:
        await console.press("b")
        await console.type("600")
        await console.wait_for_answers(600)
        await console.wait_for_text("chosen in")
        assert "L2 leads" in log(console)

        await console.press("y")
        (export,) = tmp_path.glob("*.txt")
        assert "accept #1 open session" in export.read_text(encoding="utf-8")

        console.press_at_once("/session\r")
        await console.wait_for_text("accept #1 open session")
        await console.press("escape", "c")
        assert not log(console).strip()


@pytest.mark.slow
async def test_a_recording_is_folded_while_it_plays():
    entries = loaded_run(7, actions={1: fail_primary})
    async with open_run(entries, SMALL) as console:
        await console.press("space")
        await console.until(lambda: console.view.now > 6.2)
        assert re.search(r"(?s)L2 fails.*L1 leads.*chosen", log(console))
        newest = max(map(int, re.findall(r"#(\d+)", log(console))))
        assert newest <= console.view.highest_instance, "it shows nothing of the future"
        outline = console.ladder()[:-4]
        await console.press("space")
        assert console.ladder()[:-4] == outline


@pytest.mark.slow
@pytest.mark.usefixtures("few_rows")
async def test_a_fault_that_is_older_than_the_rows_in_memory_is_found_explained_and_exported(
    tmp_path, monkeypatch
):
    monkeypatch.chdir(tmp_path)
    async with open_run(loaded_run(9, actions={1: fail_primary}), SMALL) as console:
        await console.press("end", "y")
        (export,) = tmp_path.glob("*.txt")
        exported = export.read_text(encoding="utf-8")
        assert re.match(r"Incidents:\n.* L2 is down: L1 took over", exported)
        assert re.search(r"\n> Taken from the main events, and all rows from 3\.\d s on", exported)
        assert re.search(r"(?s)L2 fails.*L1 leads.*> Folded from .* chosen.*work-180", exported)

        await console.send("/fails\r")
        assert re.match(r" Searched the main events, and all rows from 3\.\d s on", log(console))
        assert "L2 fails" in console.cursor_row()
        assert "L2 failed" in await console.why("enter")

        await console.press("escape", "escape", "home")
        fold = next(y for y, line in enumerate(console.ladder(), 1) if FOLD in line)
        await console.pilot.click("#ladder", offset=(20, fold))
        await console.until(lambda: "request open session" in console.cursor_row())


@pytest.mark.slow
async def test_a_row_that_the_filter_found_in_a_fold_stays_selected():
    async with open_run(loaded_run(3), SMALL) as console:
        await console.press("end")
        await console.send("/work-17\r")
        await console.press("up", "escape")
        assert "work-17" in console.cursor_row()


@pytest.mark.slow
async def test_under_a_filter_the_marker_moves_with_the_time():
    async with open_run(loaded_run(3, actions={1: fail_primary}), SMALL) as console:
        await console.press("end")
        await console.send("/leads\r")
        assert "L1 leads" in console.cursor_row()
        await console.press("less_than_sign")
        assert "L2 leads" in console.cursor_row()
        await console.press("greater_than_sign")
        assert "L1 leads" in console.cursor_row()


@pytest.mark.slow
async def test_the_selection_moves_at_once_and_only_its_last_line_is_replayed(monkeypatch):
    async with open_run(loaded_run(7, actions={1: fail_primary}), SMALL) as console:
        await console.press("end")
        replays = []
        rewind = Cursor._rewind
        monkeypatch.setattr(Cursor, "_rewind", lambda *args: replays.append(rewind(*args)))
        monkeypatch.setattr(seek, "REST_SECONDS", 1_000)
        await console.send("<<<")
        assert "L2 fails" in console.cursor_row()
        assert "REPLAYING   the panes follow" in console.top()
        assert not replays
        assert "L2 failed" in await console.why("enter")
        assert len(replays) == 1
        assert "REPLAYING" not in console.top()


@pytest.mark.slow
async def test_the_queued_steps_of_a_swipe_are_one_move():
    async with open_run(loaded_run(3), SMALL) as console:
        await console.press("end")
        cursor = console.app.timeline.cursor
        moves = cursor.moves
        await console.send("\x1b[<64;50;18M" * 300)
        assert "L2" in console.cursor_row()
        assert cursor.moves == moves + 1


@pytest.mark.slow
async def test_the_load_after_clearing_the_log_is_one_fold():
    async with open_run(loaded_run(4), SMALL) as console:
        await console.send("#2s\r")
        await console.settle()
        await console.press("c", "end")
        assert re.search(r"≈ +#[34]\d to #\d+ chosen", console.ladder()[0])


@pytest.mark.slow
async def test_the_explanation_of_a_stretch_takes_the_place_of_the_log():
    async with open_run(loaded_run(2), SMALL) as console:
        await console.press("end", "tab", "pageup", "enter")
        assert "chosen" in await console.why("enter")
        assert "instance table" in painted(console)
        assert "message log" not in painted(console)
        await console.press("escape")
        assert "message log" in painted(console)


@pytest.mark.slow
async def test_enter_opens_one_level_at_a_time_and_escape_closes_it():
    async with open_run(six_faults(), (80, 22)) as console:
        await console.press("end", "pageup", "pageup")
        levels = [console.cursor_row()]
        for _ in range(2):
            await console.press("enter", "down")
            levels.append(console.cursor_row())
        assert re.search(
            r"▸ \d earlier incidents.*▸ L2 was down.*≈ +commands wait", "".join(levels)
        )
        await console.press("enter")
        assert "request" in console.cursor_row()
        for line in reversed(levels):
            await console.press("escape")
            assert console.cursor_row() == line


@pytest.mark.slow
async def test_the_rows_of_the_load_are_quieter_than_a_fault():
    async with open_console(SMALL, DEFAULTS) as console:
        await fail_over(console, 1)
        await console.until(lambda: "work-" in log(console))  # not every row names a value
        lines = [console.app.main.ladder.line(y, 80).parts for y in range(1, 12)]
        paints = {part.text: part.paint for parts in lines for part in parts}
        assert paints["L2 fails"] == "down"
        assert {paint for text, paint in paints.items() if "work-" in text} == {"dim"}
        assert "badge" not in paints.values()
