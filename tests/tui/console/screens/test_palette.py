"""The command palette begins with what is useful now, and reaches every list by name."""

import pytest
from textual.widgets import OptionList

from paxos_engine.lab import Lab
from paxos_tui.console.actions import SECTIONS
from paxos_tui.console.screens.commands import palette_actions
from paxos_tui.console.view_spec import LAB_SIDE, ViewSpec
from paxos_tui.timeline.lab import LabTimeline
from paxos_tui.timeline.timeline import RecordedTimeline
from tests.tui.driving import open_trace, timeline_of


@pytest.mark.parametrize(
    ("trace", "first"),
    [
        ("fresh", ["submit", "fail or recover A1"]),
        ("gap", ["recover all", "fill gaps"]),
        ("two_primaries", ["heal", "submit"]),
        ("adversarial", ["adversary"]),
    ],
)
def test_what_ends_a_fault_comes_first(trace: str, first: list[str], monkeypatch) -> None:
    monkeypatch.setattr(RecordedTimeline, "is_live", True)
    timeline = timeline_of(trace)
    while timeline.work_once():
        pass
    timeline.cursor.follow()
    assert [action.title for action in palette_actions(timeline, SECTIONS)[: len(first)]] == first


def test_every_pane_has_an_entry_with_a_description() -> None:
    for timeline, panes in (
        (timeline_of("fresh"), ViewSpec().panes),
        (LabTimeline(Lab()), ViewSpec(side=LAB_SIDE).panes),
    ):
        entries = [a for a in palette_actions(timeline, SECTIONS) if a.name == "look.show_pane"]
        assert {entry.args[0] for entry in entries if entry.help} == {*panes}


async def test_the_palette_keeps_its_order_and_opens_a_list_by_name() -> None:
    async with open_trace("fresh", (80, 24)) as console:
        await console.press("colon")
        await console.until(lambda: console.app.screen.query("CommandList"))
        found = console.app.screen.query("CommandList").first(OptionList)

        def first() -> str:
            return str(found.get_option_at_index(0).prompt) if found.option_count else ""

        await console.until(lambda: first().startswith("next\n"))
        console.press_at_once("heartbeats")
        await console.until(lambda: first().startswith("show heartbeats"))
        await console.press("enter")
        await console.until(lambda: console.app.main.active == "hearts")
