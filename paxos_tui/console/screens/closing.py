"""A guard against dismissing a modal screen twice, which would close the one below it."""

from typing import Any

from textual import on
from textual.app import ComposeResult
from textual.await_complete import AwaitComplete
from textual.command import CommandList, CommandPalette
from textual.message import Message
from textual.screen import Screen
from textual.widgets import Input, OptionList

from paxos_tui.console.textual_private.backdrop import TintsLines
from paxos_tui.console.textual_private.resizing import UsesLatestSize
from paxos_tui.console.widgets.options import FilterableOptionList
from paxos_tui.console.widgets.quoting import Quoting


class ClosesOnce(UsesLatestSize, TintsLines, Quoting):
    """A screen mixin that ignores `dismiss` unless the screen is on top. List it first.

    Close requests arrive as messages. A second one may already be queued when the first is handled,
    and would pop whichever screen is then on top. `Quoting` keeps the background, which is already
    rendered, from being converted to ASCII again.
    """

    @property
    def is_on_top(self) -> bool:
        """Whether this screen is on top of the stack."""
        assert isinstance(self, Screen)
        return self.app.screen_stack[-1:] == [self]

    def dismiss(self, result: Any = None) -> AwaitComplete:
        """Close with `result`; do nothing if this screen is already closed or is covered."""
        assert isinstance(self, Screen)
        return Screen.dismiss(self, result) if self.is_on_top else AwaitComplete()


class _CommandList(CommandList, FilterableOptionList, can_focus=False):
    pass


class OneCommandPalette(ClosesOnce, CommandPalette):
    """A command palette that runs the selected command only once."""

    def compose(self) -> ComposeResult:
        """Build Textual's palette, with a list that ignores clicks on outdated rows."""
        for widget in super().compose():
            yield _CommandList() if isinstance(widget, CommandList) else widget

    @on(Input.Submitted)
    @on(OptionList.OptionSelected)
    def _pick_once(self, event: Message) -> None:
        if not self.is_on_top:
            event.stop()
            event.prevent_default()
