"""The scenario picker."""

from __future__ import annotations

from typing import ClassVar, Final

from rich.console import Group
from rich.padding import Padding
from rich.text import Text
from textual import on
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.screen import ModalScreen
from textual.widgets import OptionList
from textual.widgets.option_list import Option

from paxos_engine.scenarios import Scenario, shipped_scenarios
from paxos_tui.console.screens.closing import ClosesOnce
from paxos_tui.console.widgets.paint import Painter

INDENT: Final = 5
"""Cells for the id of a scenario."""


class ScenarioList(OptionList, Painter):
    """The list of built-in scenarios, each with its title and question.

    Args:
        playing: the id of the current scenario, which is highlighted first, or "".
    """

    def __init__(self, playing: str = "") -> None:
        super().__init__(markup=False)
        self.scenarios = shipped_scenarios()
        self._playing = playing

    def on_mount(self) -> None:
        """Add an option for each scenario."""
        for scenario in self.scenarios:
            title = Text(f"{scenario.id:{INDENT}}", self.paint("primary"))
            title.append(scenario.title, self.paint("strong"))
            question = Text(" ".join(scenario.question.split()), self.paint("dim"))
            lines = Group(title, Padding(question, (0, 0, 0, INDENT)))
            self.add_option(Option(lines, id=scenario.id))
        ids = [scenario.id for scenario in self.scenarios]
        self.highlighted = ids.index(self._playing) if self._playing in ids else 0


class ScenariosScreen(ClosesOnce, ModalScreen[Scenario | None]):
    """A dialog for choosing a scenario; escape returns None.

    Args:
        playing: see `ScenarioList`.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,o,q", "dismiss(None)", "Close"),
        Binding("j", "move(1)", show=False),
        Binding("k", "move(-1)", show=False),
    ]

    def __init__(self, playing: str = "") -> None:
        super().__init__()
        self._playing = playing

    def compose(self) -> ComposeResult:
        """Show the list."""
        with Vertical(id="scenarios") as frame:
            frame.border_title = "scenarios: situations that show why each rule matters"
            frame.border_subtitle = "enter: play   escape: back"
            yield ScenarioList(self._playing)

    def action_move(self, rows: int) -> None:
        """Move in the list."""
        found = self.query_one(ScenarioList)
        (found.action_cursor_down if rows > 0 else found.action_cursor_up)()

    @on(OptionList.OptionSelected)
    def _pick(self, event: OptionList.OptionSelected) -> None:
        self.dismiss(self.query_one(ScenarioList).scenarios[event.option_index])
