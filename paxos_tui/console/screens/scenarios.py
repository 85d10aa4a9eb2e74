"""The scenario picker: grouped by topic, and filtered as the user types."""

from collections.abc import Sequence
from typing import ClassVar, Final

from rich.console import Group
from rich.padding import Padding
from rich.text import Text
from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.widgets import Input, OptionList
from textual.widgets.option_list import Option

from paxos_engine.scenarios import Scenario
from paxos_engine.scenarios.shipped import scenarios_by_topic, shipped_scenario
from paxos_tui.console.screens.prompt import DialogScreen, ValueInput
from paxos_tui.console.widgets.options import FilterableOptionList
from paxos_tui.console.widgets.paint import Painter

INDENT: Final = 5
"""Cells for the id of a scenario."""


class ScenarioList(FilterableOptionList, Painter, can_focus=False):
    """The list of built-in scenarios, each with its title and question.

    Args:
        playing: the id of the current scenario, which is highlighted first, or "".
        further: the ids of the scenarios that a lesson has named; if empty, all are listed.
    """

    def __init__(self, playing: str = "", further: Sequence[str] = ()) -> None:
        super().__init__(markup=False)
        named = list(filter(None, map(shipped_scenario, dict.fromkeys(map(str.lower, further)))))
        self._topics = {"After this lesson": named} if named else scenarios_by_topic()
        self._playing = playing
        self._words: list[str] | None = None

    def on_mount(self) -> None:
        """List all scenarios."""
        self.filter("")

    def filter(self, text: str) -> None:
        """List the scenarios that contain every word of `text`, below their topics."""
        words = text.lower().split()
        if words == self._words:
            return
        self._words = words
        options: list[Option] = []
        for topic, scenarios in self._topics.items():
            if found := [scenario for scenario in scenarios if _matches(scenario, topic, words)]:
                heading = Text(("\n" if options else "") + topic.upper(), self.paint("key"))
                options += [Option(heading, disabled=True), *map(self._option, found)]
        self.replace_options(options or [Option("No scenario has these words.", disabled=True)])
        if ids := [option.id for option in options]:
            self.highlighted = ids.index(self._playing) if self._playing in ids and not words else 1

    def _option(self, scenario: Scenario) -> Option:
        title = Text(f"{scenario.id:{INDENT}}{scenario.title}", self.paint("strong"))
        question = Text(scenario.question)  # the stylesheet dims it, unless it is selected
        return Option(Group(title, Padding(question, (0, 0, 0, INDENT))), id=scenario.id)


def _matches(scenario: Scenario, topic: str, words: list[str]) -> bool:
    text = f"{topic} {scenario.id} {scenario.title} {scenario.question} {scenario.wrong_rule}"
    return all(word in text.lower() for word in words)


class ScenariosScreen(DialogScreen[Scenario | None]):
    """A dialog for choosing a scenario; escape returns None.

    Args:
        playing: see `ScenarioList`.
        further: see `ScenarioList`.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "dismiss(None)", "Close"),
        Binding("down", "move('cursor_down')", priority=True),
        Binding("up", "move('cursor_up')", priority=True),
        Binding("pagedown", "move('page_down')", priority=True),
        Binding("pageup", "move('page_up')", priority=True),
    ]

    def __init__(self, playing: str = "", further: Sequence[str] = ()) -> None:
        super().__init__()
        self._list = ScenarioList(playing, further)
        self._examples = "" if further else ": highest, no-op, disk, S04"

    def compose(self) -> ComposeResult:
        """Show the filter and the list."""
        with Vertical(id="scenarios") as frame:
            frame.border_title = "scenarios: situations that show why each rule matters"
            frame.border_subtitle = "up down: choose   enter: play   escape: back"
            yield ValueInput(placeholder=f"Type to filter{self._examples}", compact=True)
            yield self._list

    def on_mount(self) -> None:
        """Focus the filter."""
        self.set_focus(self.query_one(Input))

    async def action_move(self, action: str) -> None:
        """Move in the list, while the filter keeps the focus."""
        await self._list.run_action(action)

    @on(Input.Changed)
    def _filter(self, event: Input.Changed) -> None:
        self._list.filter(event.value)

    @on(Input.Submitted)
    def _pick_highlighted(self) -> None:
        self._pick(self._list.highlighted_option)

    @on(OptionList.OptionSelected)
    def _pick_clicked(self, event: OptionList.OptionSelected) -> None:
        self._pick(event.option)

    def _pick(self, option: Option | None) -> None:
        if option is not None and option.id is not None:
            self.dismiss(shipped_scenario(option.id))
