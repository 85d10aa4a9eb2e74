"""Display actions and layout, tested on recorded traces without a cluster."""

import asyncio
from pathlib import Path

import pytest
from textual import events
from textual.widget import Widget
from textual.widgets import OptionList

from paxos_engine import Cluster, Entry
from paxos_engine.roles.events import Crashed
from paxos_tui.console.actions import ACTIONS
from paxos_tui.console.dialogs import MESSAGE_SECONDS, WARNING_SECONDS
from paxos_tui.console.handlers.course import CourseHandler
from paxos_tui.console.handlers.display import DisplayHandler
from paxos_tui.console.handlers.explain import ExplainHandler
from paxos_tui.console.handlers.lab.entry import EntryHandler
from paxos_tui.console.handlers.network import NetworkHandler
from paxos_tui.console.handlers.nodes import NodeHandler
from paxos_tui.console.handlers.seek import SeekHandler
from paxos_tui.console.handlers.submit import SubmitHandler
from paxos_tui.console.screens.help import HelpScreen
from paxos_tui.console.view_spec import SIDE, ViewSpec
from paxos_tui.timeline.live import LiveTimeline
from paxos_tui.timeline.timeline import RecordedTimeline
from tests.tui.driving import lines_of, open_run, open_trace, recorded


def wheel(widget: Widget, kind: type[events.MouseEvent]) -> events.MouseEvent:
    """Return a mouse wheel event over the middle of `widget`."""
    x, y = map(int, widget.region.center)
    return kind(widget, x, y, 0, 1, 0, False, False, False, x, y)


# --- keys ------------------------------------------------------------------------------------


def test_each_action_is_a_method_of_a_part_of_the_console() -> None:
    parts = {
        "submit": SubmitHandler,
        "nodes": NodeHandler,
        "network": NetworkHandler,
        "time": SeekHandler,
        "course": CourseHandler,
    }
    parts |= {"look": DisplayHandler, "why": ExplainHandler, "enter": EntryHandler}
    for action in ACTIONS:
        part, _, method = action.name.partition(".")
        assert callable(getattr(parts[part], method)), action.name


@pytest.mark.slow
async def test_tab_goes_through_every_list_and_escape_returns_to_the_messages() -> None:
    async with open_trace("durable", size=(80, 24)) as console:
        main = console.app.main
        panes = [name for name in ViewSpec().panes if name != "nodes"]  # `@` opens those
        for name in (*panes[1:], *panes[:2]):
            await console.press("tab")
            assert main.active == name
            used = main.ladder if name == "ladder" else console.pane(name)
            await console.until(lambda used=used: used.has_focus and used.size.height >= 4)
            if name in SIDE:
                await console.wait_until_hidden(main.ladder)  # the list stands in its place
        await console.press("shift+tab", "shift+tab")
        assert main.active == "hearts"
        await console.press("z")
        await console.until(lambda: console.pane("hearts").size.height > 15)
        await console.wait_until_hidden(console.pane("instances"))
        await console.press("escape")
        assert (main.zoomed, main.active) == (False, "hearts")
        await console.press("escape")
        assert main.ladder.has_focus


@pytest.mark.slow
async def test_single_messages_are_filtered_by_the_same_words() -> None:
    async with open_trace("durable") as console:
        log = console.pane("log")
        await console.press("tab", "tab", "tab")
        total_rows = len(console.rows("log"))
        console.press_at_once("/promise")
        await console.until(lambda: 0 < len(console.rows("log")) < total_rows)
        assert all("promise" in row for row in console.rows("log"))
        console.press_at_once("zzz")
        await console.until(
            lambda: f"nothing matches: {total_rows} messages hidden" in lines_of(log)[1]
        )
        await console.press("enter")
        assert log.has_focus
        assert "fate  → it arrived" in await console.why("enter"), "an empty list has headings"
        await console.press("escape", "escape")
        await console.until(lambda: len(console.rows("log")) == total_rows)


@pytest.mark.slow
async def test_a_node_is_put_into_focus_and_told_about_in_its_list() -> None:
    async with open_trace("gap", size=(160, 48)) as console:
        for key, node in (("n", "L2"), ("n", "A1"), ("N", "L2"), ("N", "L1"), ("N", "A5")):
            await console.press(key)
            assert f"▸{node}" in console.screen()
            assert str(console.pane("node").border_title).startswith(f" {node}  port ")
        await console.press("l", "n")
        assert "accepted 14" in str(console.pane("node").border_subtitle)
        assert "□ accepted   2.L1      left open 5" in console.rows("node")[0]


@pytest.mark.slow
async def test_what_is_seen_is_saved_as_text_as_a_diagram_and_as_a_picture(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with open_trace("gap") as console:
        await console.press("y")
        await console.wait_for_status(f"Saved {tmp_path}/paxos-tui-ladder-")
        (text,) = tmp_path.glob("*.txt")
        (diagram,) = tmp_path.glob("*.mmd")
        assert "accepted #2 to #7 by 5 of 5 [CHOSEN]" in text.read_text(encoding="utf-8")
        assert diagram.read_text(encoding="utf-8").startswith("sequenceDiagram\n")
        assert console.app.clipboard == text.read_text(encoding="utf-8")
        assert console.last_message().endswith("asked your terminal to copy the text.")
        await console.press("m", "y")
        text = text.with_stem(f"{text.stem}_2")
        await console.wait_for_status(f"Saved {text}")
        await console.until(lambda: " arrived after " in text.read_text(encoding="utf-8"))
        await console.press("P")
        await console.until(lambda: list(tmp_path.glob("*.svg")))
        (tmp_path / "file").touch()
        monkeypatch.setenv("PAXOS_TUI_SCREENSHOTS", str(tmp_path / "file"))
        for key, what in (("y", "rows"), ("P", "screenshot")):
            await console.press(key)
            await console.wait_for_status(f"The {what} cannot be saved: ")


@pytest.mark.slow
async def test_the_next_theme_is_worn_at_once() -> None:
    async with open_trace("fresh") as console:
        heads = console.app.main.picture.heads

        def colours() -> set[str]:
            return {str(segment.style) for y in range(4) for segment in heads.render_line(y)}

        before = colours()
        seen = {console.app.theme}
        await console.press("t")
        await console.until(lambda: not colours() & before)
        for _ in range(3):
            seen.add(console.app.theme)
            await console.press("t")
        assert len(seen) == 4


@pytest.mark.slow
async def test_the_palette_offers_every_action_on_what_there_is_once_and_does_it() -> None:
    async with open_trace("fresh") as console:
        titles = [c.title for c in console.app.get_system_commands(console.app.screen)]
        of_clusters = {
            a.title for a in ACTIONS if a.name.startswith(("submit", "nodes", "network"))
        }
        assert {action.title for action in ACTIONS} - {*titles} == of_clusters
        assert len(titles) == len({*titles})
        assert not {"keys", "maximize", "change theme"} & {*titles}
        await console.press("colon")
        await console.until(lambda: console.app.screen is not console.app.main)
        console.press_at_once("previous node")
        await console.until(lambda: console.app.screen.query("CommandList").first().option_count)
        await console.press("enter")
        await console.wait_for_text("▸A5")
        await console.press("colon")
        await console.until(lambda: console.app.screen is not console.app.main)
        console.press_at_once("mermaid")
        found = console.app.screen.query("CommandList").first(OptionList)
        await console.until(lambda: found.option_count == 1)
        assert "save as text" in str(found.get_option_at_index(0).prompt)


async def test_the_status_line_says_that_this_is_the_past_where_there_is_room(monkeypatch):
    monkeypatch.setattr(RecordedTimeline, "is_live", True)
    async with open_trace("fresh") as console:
        await console.press("up")
        assert "This is the past; the cluster keeps running." in console.status()


async def test_a_narrow_top_line_leaves_out_its_hint_before_a_fault(monkeypatch):
    monkeypatch.setattr(RecordedTimeline, "is_live", True)
    async with open_trace("two_primaries", (80, 24)) as console:
        await console.press("up")
        assert " SPLIT: " in console.top()
        assert " s AGO " in console.top()


@pytest.mark.slow
async def test_one_message_is_shown_at_a_time_and_a_refusal_stays_longer() -> None:
    async with open_trace("fresh", notice="4 acceptors: 3 make a quorum") as console:
        talk = console.app.dialogs
        assert console.last_message() == "4 acceptors: 3 make a quorum"
        for text, how, said in (
            ("done", {}, "done"),
            ("refused", {"warning": True}, "refused"),
            ("x -> ok", {"background": True}, "refused"),
            ("another key", {}, "another key"),
            ("x -> ok", {"background": True}, "x -> ok"),
        ):
            talk.show_status(text, **how)
            assert console.status().startswith(f" {said}  ")
        for wrong, seconds in ((False, MESSAGE_SECONDS), (True, WARNING_SECONDS)):
            talk.show_status("[/", warning=wrong)
            await asyncio.sleep(seconds - 0.1)
            assert console.status().startswith(" [/  ")
            await asyncio.sleep(0.25)
            assert "L2 is primary. No command is waiting." in console.status()


@pytest.mark.slow
async def test_a_question_tells_what_would_happen_by_then() -> None:
    async with open_trace("fresh") as console:
        loses = ["1 accepted value not yet on disk"]
        done = []
        console.app.dialogs.confirm(lambda: f"It loses {loses[-1]}.", lambda: done.append("done"))
        await console.wait_for_question("It loses 1 accepted value not yet on disk.")
        loses.append("nothing else")
        await console.wait_for_question("It loses nothing else.")
        await console.press("enter")
        await console.until(lambda: done)


async def test_a_fault_is_shown_in_the_status_line_and_over_the_column() -> None:
    entries = recorded("fresh")
    broken = Crashed("disk: write failed", "everything", disk_failed=True)
    entries.append(Entry(entries[-1].seq + 1, entries[-1].t, "A1", broken))
    async with open_trace(entries) as console:
        assert "A1 is down." in console.status()
        assert "A1 is broken: disk: write failed." in console.status()
        assert "BROKEN" in console.screen()


def test_a_screen_that_is_behind_says_by_how_much() -> None:
    cluster = Cluster()
    timeline = LiveTimeline(cluster)
    assert not timeline.notes
    timeline.index.lag = 2.34
    assert timeline.notes == ["screen 2.3 s behind"]
    cluster.stop()


@pytest.mark.quick_one_in(2)
@pytest.mark.parametrize(
    ("opening", "key"), [("number_sign", "ctrl+c"), ("question_mark", "ctrl+q")]
)
async def test_ctrl_q_and_ctrl_c_leave_whatever_is_open(opening: str, key: str) -> None:
    async with open_run("fresh") as console:
        await console.press(opening)
        await console.until(lambda: console.app.screen is not console.app.main)
        await console.press(key)
        await console.until(lambda: not console.app.is_running)


# --- the mouse -------------------------------------------------------------------------------


@pytest.mark.slow
async def test_the_mouse_picks_a_node_a_row_and_a_list_and_opens_an_instance(monkeypatch) -> None:
    # Without a load, each instance has a row and the table scrolls.
    monkeypatch.setattr("paxos_tui.folding.notable_commands.BY_HAND_SECONDS", 0)
    async with open_trace(size=(160, 48)) as console:
        main = console.app.main
        instances = console.pane("instances")
        heads = main.picture.heads
        await console.pilot.click("#heads", offset=(main.picture.columns.positions["A3"], 1))
        await console.until(lambda: main.selected_node == "A3")
        assert "▸A3" in lines_of(heads)[0]
        tabs = main.side.tabs.text
        await console.pilot.click("#tabs", offset=(2 + tabs.index("disks"), 0))
        await console.until(lambda: console.pane("disks").has_focus)
        await console.wait_until_hidden(console.pane("node"))
        await console.pilot.click("#instances", offset=(20, 2))
        await console.until(lambda: instances.has_focus and instances.cursor > 0)
        picked = instances.instance_at_cursor
        assert lines_of(instances)[2].split()[0] == f"#{picked}"
        top = instances.scroll_offset.y
        console.app.post_message(wheel(instances, events.MouseScrollUp))
        await console.until(lambda: instances.scroll_offset.y < top)
        assert instances.instance_at_cursor == picked
        await console.pilot.click("#instances", offset=(20, 3), times=2)
        await console.until(lambda: main.why.text.startswith(f"#{instances.instance_at_cursor} "))
        assert instances.instance_at_cursor != picked


async def test_a_click_on_a_word_of_the_footer_does_what_its_key_does() -> None:
    async with open_trace("fresh") as console:
        footer = console.app.main.footer
        await console.pilot.click(footer, offset=(footer.text.index("help"), 0))
        await console.until(lambda: isinstance(console.app.screen, HelpScreen))


# --- sizes -----------------------------------------------------------------------------------


@pytest.mark.slow
async def test_the_layout_follows_the_size_and_no_key_acts_where_nothing_can_be_read() -> None:
    async with open_trace("gap", size=(160, 48)) as console:
        main = console.app.main
        log = console.pane("log")
        main.activate("log")
        await console.until(lambda: log.has_focus and main.ladder.size.height > 20)
        await console.resize(80, 24)
        await console.wait_until_hidden(main.ladder)
        await console.until(lambda: log.size.height > 5)
        await console.until(lambda: "[single messages]" in main.side.tabs.text)
        for size in ((60, 15), (59, 16)):
            await console.resize(*size)
            await console.until(lambda: main.is_too_small)
            assert not main.show_vertical_scrollbar
            await console.press("tab", "question_mark", "escape")
            assert (console.app.screen, main.active) == (main, "log")
            await console.resize(80, 24)
            await console.until(lambda: log.has_focus)
        await console.press("up")
        assert log.cursor == 1
        await console.press("escape")
        for size in ((60, 16), (200, 50)):
            await console.resize(*size)
            await console.until(lambda size=size: main._top.size.width == size[0])
            for line in (main._top, main.playback.progress, main._status, main.footer):
                assert line.region.height == 1
            await console.until(lambda: main.ladder.size.height >= 4)
            await console.until(lambda: console.pane("instances").size.height >= 4)


# --- screens ---------------------------------------------------------------------------------


@pytest.mark.slow
async def test_help_scrolls_by_keys_and_by_the_wheel() -> None:
    async with open_run("fresh", size=(60, 16)) as console:
        await console.press("f1")
        await console.until(lambda: console.app.screen.query("#help"))
        box = console.app.screen.query_one("#help")
        await console.until(lambda: box.max_scroll_y > 0)
        for key, there in (
            ("down", 1),
            ("up", 0),
            ("j", 1),
            ("k", 0),
            ("end", box.max_scroll_y),
            ("home", 0),
        ):
            await console.press(key)
            await console.until(lambda there=there: box.scroll_y == there)
        await console.press("pagedown")
        await console.until(lambda: box.scroll_y > 1)
        await console.press("home")
        await console.until(lambda: box.scroll_y == 0)
        console.app.post_message(wheel(box, events.MouseScrollDown))
        await console.until(lambda: box.scroll_y > 0)
        assert "scroll" in str(box.border_subtitle)
        await console.press("escape")
        assert not isinstance(console.app.screen, HelpScreen)


@pytest.mark.slow
async def test_saved_rows_have_the_words_that_a_small_screen_leaves_out(tmp_path):
    async with open_trace("gap", (80, 24)) as console:
        await console.press("c", "y")
        assert console.last_message() == "There are no rows to save."
        assert not [*tmp_path.glob("*.txt")]
        await console.press("escape", "y")
        assert "asks what was accepted from #1 on" in console.app.clipboard
