"""Help begins with one small page, and explains every key, glyph and colour after it."""

import pytest

from paxos_engine.lab import Lab
from paxos_tui.console.actions import ACTIONS, NAVIGATION_KEYS
from paxos_tui.console.lab_actions import LAB_ACTIONS, SELECTION_ACTIONS
from paxos_tui.console.lesson_actions import LESSON_ACTIONS
from paxos_tui.console.screens.help_pages import MAIN_KEYS, help_pages
from paxos_tui.console.view_spec import Mode
from paxos_tui.console.widgets.paint import COLOURS, PAINTS
from paxos_tui.picture.activity_parts import mark_signs
from paxos_tui.picture.legend import HEADINGS, LEGEND, NOTATION, STATUS, activity_legend, status
from paxos_tui.picture.parts import ASCII, GLYPHS, Glyphs
from paxos_tui.timeline.lab import LabTimeline
from paxos_tui.timeline.timeline import RecordedTimeline, Timeline
from tests.tui.driving import open_run, timeline_of
from tests.tui.lessons import at_task


def rows(timeline: Timeline, page: str, glyphs: Glyphs = GLYPHS) -> list[tuple[str, str]]:
    sections = help_pages(timeline, glyphs)[page]
    return [(sign.text, text) for section in sections for sign, text in section.rows if sign.text]


@pytest.mark.slow
@pytest.mark.parametrize("is_live", [True, False])
async def test_the_first_page_fits_80x24_and_leads_to_the_others(is_live, monkeypatch) -> None:
    monkeypatch.setattr(RecordedTimeline, "is_live", is_live)
    async with open_run("fresh", (80, 24)) as console:
        keys = [key for key, _ in rows(console.app.timeline, "start")]
        assert len(keys) >= 12
        assert {":", "tab", "T", "r" if is_live else ">"} <= {*keys}
        await console.press("question_mark")
        await console.until(lambda: console.app.screen.query("#help"))
        box = console.app.screen.query_one("#help")
        await console.until(lambda: box.children[0].size.height > 12)
        await console.pilot.pause()
        assert box.children[0].size.height <= box.size.height < 24
        for key, page in (("space", "all keys"), ("tab", "signs"), ("right", "start")):
            await console.press(key)
            assert f"[{page}]" in str(box.border_title)


def test_the_first_page_names_only_keys_that_exist() -> None:
    keys = {action.key_label for action in (*ACTIONS, *LAB_ACTIONS)}
    of_widgets = {"up", "down", "arrows", "digits", "tab", "escape"}
    named = {key for mode in Mode for row in MAIN_KEYS[mode] for key in row.split()}
    assert named <= keys | of_widgets


def test_the_first_page_names_the_keys_of_slow_motion_and_loses_no_other(monkeypatch) -> None:
    monkeypatch.setattr(RecordedTimeline, "is_live", True)
    keys = " ".join(key for key, _ in rows(timeline_of("fresh"), "start"))
    assert keys == "s 1-5 p r a - . L % G up down @ T enter tab :"


def test_no_page_lists_a_key_twice_and_no_key_is_bound_twice() -> None:
    labs = [LabTimeline(Lab()), at_task("1").timeline, at_task("new-disk").timeline]
    for timeline in (timeline_of("fresh"), *labs):
        for page in help_pages(timeline, GLYPHS).keys() - {"signs"}:
            sections = help_pages(timeline, GLYPHS)[page]
            # A key means one thing on a lesson's page, and another in its task.
            for group in [[section] for section in sections] if page == "keys" else [sections]:
                keys = [
                    key
                    for section in group
                    for sign, _ in section.rows
                    for key in sign.text.split()
                ]
                assert len(keys) == len({*keys}), (page, keys)
    for table in (ACTIONS, (*LAB_ACTIONS, *SELECTION_ACTIONS), LESSON_ACTIONS):
        keys = [key for action in table for key in action.keys.split(",")]
        assert len(keys) == len({*keys})


def test_every_key_is_explained() -> None:
    found = rows(timeline_of("fresh"), "all keys")
    keys = [
        (action.key_label, action.help) for action in ACTIONS if not action.key_label.isdecimal()
    ]
    assert {*keys, *NAVIGATION_KEYS, ("1-5", "Fail or recover an acceptor")} == {*found}


@pytest.mark.parametrize("signs", [GLYPHS, ASCII], ids=["drawn", "plain"])
def test_every_sign_and_every_colour_is_explained(signs: Glyphs) -> None:
    found = rows(timeline_of("fresh"), "signs", signs)
    drawn = [(getattr(signs, name), meaning) for name, (_, meaning) in LEGEND.items()]
    states = [(word, status(word)) for word in STATUS]
    assert {*drawn, *NOTATION.items(), *HEADINGS["heads"].items(), *states} <= {*found}
    assert {*mark_signs(signs).values()} <= {sign for sign, _ in activity_legend(signs)}
    assert {(sign.text, meaning) for sign, meaning in activity_legend(signs)} <= {*found}
    assert {*COLOURS.values()} <= {meaning for _, meaning in found}


def test_the_answer_ordered_is_explained() -> None:
    assert "changes nothing" in dict(rows(timeline_of("fresh"), "signs"))["ordered"]


def test_the_help_of_a_lesson_has_only_the_keys_and_signs_that_are_introduced() -> None:
    first = at_task("1").timeline
    second = at_task("2").timeline
    assert [key for key, _ in rows(first, "keys")][:4] == [".", "home", "H", "V"]
    assert {sign for sign, _ in {*rows(second, "signs")} - {*rows(first, "signs")}} == {GLYPHS.lost}


def test_no_sign_and_no_colour_is_left_out() -> None:
    assert {*Glyphs._fields} - {*LEGEND} == {"flying_left", "line", "left"}, (
        "they are parts of an arrow"
    )
    backgrounds = {"on", "cursor", "title", "badge", "doubt", "alarm"}
    assert {*PAINTS} - {*COLOURS} == {"strong", "result", "head", "key", "changed", *backgrounds}
