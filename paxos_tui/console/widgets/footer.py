"""The footer: clickable hints for the keys that currently apply."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from rich.cells import cell_len
from textual import events

from paxos_tui.console.actions import Action
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.lines import Line
from paxos_tui.picture.parts import Part


class KeyLine(Line):
    """Shows as many complete key hints as fit; help and the palette list all keys."""

    def __init__(self) -> None:
        super().__init__(id="footer")
        self._footer_actions: Sequence[Action] = ()

    def show(self, actions: Sequence[Action]) -> None:
        """Show `actions`, which are ordered by importance."""
        if actions != self._footer_actions:
            self._footer_actions = actions
            self._update_parts()

    def on_resize(self) -> None:
        """Recompute which hints fit."""
        self._update_parts()

    def on_click(self, event: events.Click) -> None:
        """Run the action that was clicked."""
        for action, start, end in self._fitting():
            if start <= event.x < end:
                self.post_message(Do(action.name, *action.args))

    def _update_parts(self) -> None:
        parts = [
            (Part(action.key_label, "key"), Part(f" {action.footer_label} ", "plain"))
            for action, _, _ in self._fitting()
        ]
        self.set_parts(part for pair in parts for part in pair)

    def _fitting(self) -> Iterator[tuple[Action, int, int]]:
        """Yield (action, start, end) for each hint that fits; `end` is exclusive."""
        start = 0
        for action in self._footer_actions:
            end = start + cell_len(f"{action.key_label} {action.footer_label}")
            if end > self.size.width:
                return
            yield action, start, end
            start = end + 1
