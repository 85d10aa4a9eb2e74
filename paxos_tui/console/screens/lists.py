"""The menu of lists, in which one letter opens each."""

from collections.abc import Iterable
from typing import Final

from rich.text import Text
from textual import events
from textual.widgets.option_list import Option

from paxos_tui.console.screens.prompt import MenuScreen

ENTRIES: Final = {
    "instances": ("i", "instance table", "what each node has of each instance"),
    "hearts": ("h", "heartbeats", "whom each node hears, and when"),
    "gaps": ("g", "gap filling", "every gap, and what filled it"),
    "ladder": ("l", "message log", "one row for each round of messages"),
    "log": ("m", "single messages", "each message, and what became of it"),
    "nodes": ("a", "all nodes", "what each node knows, side by side"),
    "node": ("n", "node", "the instances of the selected node"),
    "disks": ("d", "disks", "what is written, and what is synced"),
    "clients": ("c", "clients", "commands, retries and latency"),
    "state": ("s", "state", "the keys and values of the store"),
    "code": ("y", "your code", "the lines that just ran, and all attributes"),
    "branches": ("b", "branches", "the runs that you have tried"),
}
"""Pane -> its letter, title and description."""

TITLES: Final = {name: title for name, (_, title, _) in ENTRIES.items()}


class ListsScreen(MenuScreen):
    """Offers `panes`. The result is the name of one, or None after escape."""

    def __init__(self, panes: Iterable[str]) -> None:
        super().__init__("lists", "lists")
        offered = set(panes)
        self._entries = {name: entry for name, entry in ENTRIES.items() if name in offered}
        self._by_letter = {entry[0]: name for name, entry in self._entries.items()}
        self._list.border_subtitle = "a letter opens its list   escape: back"

    def on_mount(self) -> None:
        """Fill the menu."""
        self._list.replace_options(
            Option(Text.assemble((f"{letter}  {title:<17}", "bold"), text), id=name)
            for name, (letter, title, text) in self._entries.items()
        )
        self._list.highlighted = 0

    def on_key(self, event: events.Key) -> None:
        """Open a list, move, or cancel."""
        event.stop()
        if event.key in self._by_letter:
            self.dismiss(self._by_letter[event.key])
        elif event.key in ("up", "k"):
            self._list.action_cursor_up()
        elif event.key in ("down", "j"):
            self._list.action_cursor_down()
        elif event.key == "enter":
            self.dismiss(list(self._entries)[self._list.highlighted or 0])
        elif event.key == "escape":
            self.dismiss(None)
