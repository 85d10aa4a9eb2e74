"""A touch screen gets the buttons of the present view."""

import asyncio
import re
from contextlib import asynccontextmanager

import msgspec
import pytest

from paxos_engine import ClusterConfig
from paxos_tui.console.actions import ACTIONS
from paxos_tui.console.lab_actions import LAB_ACTIONS
from paxos_tui.console.screens.chart import ChartScreen
from paxos_tui.console.textual_private.key_parser import KeyParser
from paxos_tui.console.textual_private.web_driver import PointerReport
from paxos_tui.course.pages import pages_of
from paxos_tui.web.buttons import button_bar
from paxos_tui.web.console import VisitorApp
from paxos_tui.web.handlers import RemoteProgress
from paxos_tui.web.lesson_buttons import lesson_buttons
from paxos_tui.web.protocol import MAX_BUTTONS, ButtonBar, Start, TextField
from paxos_tui.web.server import FILES
from tests.tui.driving import ConsoleDriver, open_console
from tests.tui.lessons import COURSE, at_task
from tests.virtual_time import current_runner


class TouchConsole(ConsoleDriver):
    """A visitor's console, with the bars that it has sent."""

    def __init__(self, app, pilot, sent):
        super().__init__(app, pilot)
        self._sent = sent

    @property
    def bars(self):
        return [event for event in self._sent if isinstance(event, ButtonBar)]

    async def report_pointer(self, *, has_touch, shows_text=False):
        self.app.post_message(PointerReport(has_touch=has_touch, shows_text=shows_text))
        await asyncio.sleep(0.5)

    async def labels_after(self, *keys):
        await self.press(*keys)
        await asyncio.sleep(0.5)
        return {button.key: button.label for button in self.bars[-1].buttons}


@asynccontextmanager
async def visit(view, lesson="", *, has_touch=True):
    sent = []
    start = Start(".", view, {}, "", lesson)
    app = VisitorApp(start, RemoteProgress(COURSE, {}, sent.append), current_runner())
    async with app.run_test(size=(64, 48)) as pilot:
        console = TouchConsole(app, pilot, sent)
        await console.wait_for_text("L1")
        await console.report_pointer(has_touch=has_touch)
        yield console


async def test_buttons_replace_the_footer_only_on_a_touch_screen_and_a_new_page_gets_them():
    async with visit("lab", has_touch=False) as console:
        assert console.bars == []
        assert "? help" in console.screen()
        await console.report_pointer(has_touch=True)
        await console.report_pointer(has_touch=True)
        first, second = console.bars
        assert first == second
        assert "? help" not in console.screen()
    assert len(first.buttons) == MAX_BUTTONS
    keys = [button.key for button in (*first.buttons, *first.more)]
    assert len(keys) == len(set(keys))
    assert {action.key_label for action in LAB_ACTIONS} <= set(keys)


@pytest.mark.slow
async def test_a_lesson_has_its_answers_and_then_undo_and_a_hint():
    pages = list(pages_of(COURSE.find("highest")))
    assert any(page.asks for page in pages)
    async with visit("course", "highest") as console:
        labels = await console.labels_after()
        for page in pages:
            key = "1" if page.asks else "enter"
            assert labels[key] == ("answer 1" if page.asks else "continue")
            labels = await console.labels_after(key)
    assert labels.items() >= {"backspace": "undo", "H": "hint", ">": "deliver row"}.items()


@pytest.mark.slow
async def test_dialogs_can_be_closed_and_only_a_prompt_asks_for_the_keyboard():
    async with visit("lab") as console:
        assert (await console.labels_after("?"))["escape"] == "close"
        assert console.bars[-1].field is None
        assert await console.labels_after("escape", "o") == {"enter": "choose", "escape": "close"}
        assert console.bars[-1].field == TextField("", is_prompt=False)
        assert (await console.labels_after("escape", "s", "X"))["escape"] == "cancel"
        assert console.bars[-1].field == TextField("X", is_prompt=True)
        assert "end" in await console.labels_after("enter", ".", "up", "up", "up")
        assert console.bars[-1].field is None


@pytest.mark.slow
@pytest.mark.parametrize("keys", [["up"], ["tab", "up"]], ids=["log", "table"])
async def test_a_selected_line_has_buttons_to_open_it_and_to_follow_again(keys):
    async with open_console() as console:
        await console.submit("x")
        await console.press(*keys)
        assert {"enter", "end"} <= {button.key for button in button_bar(console.app).buttons}


async def test_the_buttons_of_a_cluster_keep_their_places_and_say_what_they_will_do():
    def buttons():
        bar = button_bar(console.app)
        return {button.key: button for button in (*bar.buttons, *bar.more)}

    async with open_console() as console:
        await console.submit("x")
        places = list(buttons())
        steps = [
            ("minus", "space", "stop", "end ."),
            ("space", "space", "go on", "end"),
            ("up", "space", "play", "L"),
            ("end", "-", "slower", "end"),
            ("plus", "-", "slow motion", "L end + ."),
            ("1", "1", "recover A1", "L end + ."),
            ("p", "p", "recover L2", "L end + ."),
        ]
        for pressed, key, label, disabled in steps:
            await console.press(pressed)
            assert list(buttons()) == places
            assert buttons()[key].label == label
            shown = places[:MAX_BUTTONS]
            assert [key for key in shown if buttons()[key].is_disabled] == disabled.split()


def more_labels(console):
    return {button.key: button.label for button in button_bar(console.app).more}


async def test_a_cluster_offers_only_its_own_keys_and_says_what_they_do_to_a_node():
    async with open_console() as console:
        await console.submit("x")
        await console.press("2")
        more = more_labels(console)
        labels = ["recover A2", "fail A3", "fail L1", "pause L1", "wipe L1"]
        assert [more[key] for key in "23fvD"] == labels
        assert {"H", "V", "J", "R", "!", "backspace"}.isdisjoint(more)
        console.app.cluster.wipe("L1")
        await asyncio.sleep(0.5)
        assert more_labels(console)["D"] == "new disk for L1"


@pytest.mark.slow
async def test_a_lab_names_its_nodes_too_and_a_scenario_offers_no_faults():
    async with open_console() as console:
        await console.submit("x")
        await console.press("O")
        await console.wait_for_text("time stands still")
        await console.press("f")
        await console.wait_for_text("move 1")
        more = more_labels(console)
        assert (more["["], more["]"], "H" in more) == ("recover L1", "fail L2", False)
        await console.press("escape")
        await asyncio.sleep(0.5)
        more = more_labels(console)
        assert (more["["], more["backspace"]) == ("fail L1", "return to the lab")
        await console.press("o", "enter")
        await console.wait_for_text("S01")
        await asyncio.sleep(0.5)
        assert "J" in more_labels(console)
        assert {"s", "1", "x", "H"}.isdisjoint(more_labels(console))


async def test_the_top_line_keeps_its_note_on_hidden_nodes_in_slow_motion():
    async with open_console((60, 24), ClusterConfig(acceptors=9)) as console:
        await console.press("minus")
        await console.wait_for_text("SLOW MOTION")
        assert "3 nodes hidden" in console.top()


def test_the_page_can_press_every_key_that_has_a_name():
    table = FILES["buttons.js"].read_text(encoding="utf-8").split("SEQUENCES = {")[1].split("}")[0]
    pressed = {}
    for name, escaped in re.findall(r'"?([\w+]+)"?: "(.+)",', table):
        (event,) = KeyParser().feed_from_browser(escaped.encode().decode("unicode_escape"))
        pressed[name] = event.key
    for action in (*ACTIONS, *LAB_ACTIONS):
        if len(action.key_label) > 1:
            assert pressed[action.key_label] == action.keys.split(",")[0]
    chart_keys = {binding.key.split(",")[0] for binding in ChartScreen.BINDINGS}
    assert {key for key in chart_keys if len(key) > 1} <= set(pressed.values())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "named"),
    [
        ("two-phases", "."),
        ("disk", "nKr"),
        ("duplicate", "*"),
        ("commands", "Ls"),
        ("gap", "pTL"),
        ("new-disk", "DTs"),
    ],
)
def test_the_buttons_of_a_task_have_its_keys_and_keep_their_places(name, named):
    session = at_task(name)

    def buttons():
        return {button.key: button for button in lesson_buttons(session, has_more_text=False)}

    places = list(buttons())
    assert {*named, "H", "V", "home", "end"} <= set(places)
    assert len(places) <= MAX_BUTTONS
    assert buttons()["home"].is_disabled
    for _, move in session.lesson.puzzle.solution:
        session.timeline.lab.do(move)
        session.timeline.sync()
        assert list(buttons()) == places
        assert buttons()["H"].is_refused == session.is_solved
        assert not buttons()["home"].is_disabled
        session.timeline.go_to_start()
        assert list(buttons()) == places
    session.timeline.go_to_now()
    assert [key for key, button in buttons().items() if button.turns_page] == places[-1:]


@pytest.mark.slow
def test_no_tap_during_a_replay_can_skip_the_page_that_it_ends_on():
    session = at_task("highest")
    for _, move in session.lesson.puzzle.solution:
        session.timeline.lab.do(move)
        session.timeline.sync()
    session.proceed()
    assert session.timeline.queued_moves
    assert lesson_buttons(session, has_more_text=False)[-1].is_disabled
    session.timeline.play_moves(())  # Escape stops a replay, and the student must get on
    assert not lesson_buttons(session, has_more_text=False)[-1].is_disabled


@pytest.mark.slow
async def test_a_phone_gets_the_text_of_a_lesson_in_place_of_the_console_until_it_is_turned():
    question = COURSE.find("majority").scenario.question
    async with visit("course", "majority") as console:
        assert (console.bars[-1].text, question in console.screen()) == (None, True)
        await console.report_pointer(has_touch=True, shows_text=True)
        sent = msgspec.json.decode(msgspec.json.encode(console.bars[-1]), type=ButtonBar)
        assert (sent.text.paragraphs[0].text, question in console.screen()) == (question, False)
        await console.labels_after("enter")
        answers = [line.answer for line in console.bars[-1].text.paragraphs]
        assert answers == [0, 1, 2, 3, 0]
        await console.labels_after("1", "enter")
        assert console.bars[-1].text.is_task
        assert {"v", "t", "d", "h"}.isdisjoint(button.key for button in console.bars[-1].more)
        await console.report_pointer(has_touch=True)
        assert (console.bars[-1].text, "Task:" in console.screen()) == (None, True)
