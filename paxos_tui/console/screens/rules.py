"""The picker for the rules that the lab runs under."""

from collections.abc import Mapping
from typing import ClassVar

from rich.table import Table
from rich.text import Text
from textual import events
from textual.content import Content
from textual.widgets.option_list import Option

from paxos_tui.console.screens.prompt import MenuScreen


class RulesScreen(MenuScreen):
    """A list of rules that typing narrows down. The result is a name, or None after escape.

    Args:
        title: what the choice is for.
        rules: the description of each rule, by name.
        current: the name to highlight first.
    """

    TAKES_TEXT: ClassVar = True

    def __init__(self, title: str, rules: Mapping[str, str], current: str) -> None:
        super().__init__("rules", title)
        self._rules = rules
        self._current = current
        self._typed = ""

    def on_mount(self) -> None:
        """Fill the list."""
        self._fill()
        self.call_after_refresh(self._list.scroll_to_highlight)

    def on_key(self, event: events.Key) -> None:
        """Move, choose, cancel or narrow the list down."""
        options = self._list
        moves = {
            "up": options.action_cursor_up,
            "down": options.action_cursor_down,
            "pageup": options.action_page_up,
            "pagedown": options.action_page_down,
            "home": options.action_first,
            "end": options.action_last,
        }
        event.stop()
        if event.key in moves:
            moves[event.key]()
        elif event.key == "escape":
            self.dismiss(None)
        elif event.key == "enter" and options.highlighted_option is not None:
            self.dismiss(options.highlighted_option.id)
        elif event.key == "backspace" or event.is_printable:
            typed = f"{self._typed}{event.character}" if event.is_printable else self._typed[:-1]
            self._typed = typed.lower()
            self._fill()

    def _fill(self) -> None:
        typed = self._typed
        width = max(map(len, self._rules))
        names = [name for name, text in self._rules.items() if typed in f"{name} {text}".lower()]
        names.sort(key=lambda name: not name.startswith(typed))
        self._list.clear_options()
        for name in names:
            line = Table.grid(padding=(0, 2))
            line.add_column(width=width)
            line.add_row(Text(name, "bold"), Text(self._rules[name]))
            self._list.add_option(Option(line, id=name))
        if names:
            is_listed = self._current in names and not typed
            self._list.highlighted = names.index(self._current) if is_listed else 0
        search = f"{'rules' if names else 'no rule'} with: {typed}" if typed else "type to search"
        self._list.border_subtitle = Content(f"{search}   enter: choose   escape: back")
