"""Modal dialogs: a one-line prompt with history, and a confirmation."""

from collections.abc import Callable
from typing import ClassVar

from textual import events
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.screen import ModalScreen
from textual.widgets import Input, OptionList

from paxos_tui.console.screens.closing import ClosesOnce
from paxos_tui.console.textual_private.widgets import EscapesControlCharacters
from paxos_tui.console.widgets.options import FilterableOptionList
from paxos_tui.console.widgets.quoting import Field, QuotedText

REFRESH_SECONDS = 0.2
"""Interval at which a confirmation dialog recomputes its text."""


class ValueInput(EscapesControlCharacters, Field):
    """An input that keeps all pasted characters and displays control characters safely."""

    def on_paste(self, event: events.Paste) -> None:
        """Insert all of the text, of which Textual would keep only the first line."""
        event.stop()
        event.prevent_default()
        if self.selection.is_empty:
            self.insert_text_at_cursor(event.text)
        else:
            self.replace(event.text, *self.selection)


class DialogScreen[Answer](ClosesOnce, ModalScreen[Answer]):
    """The base of dialogs."""

    TAKES_TEXT: ClassVar = False
    """Whether characters are text here, even without an input field."""

    @property
    def holds_keys(self) -> bool:
        """Whether keys should wait, because they are meant for what comes after this dialog."""
        return False

    def takes_key(self, key: str) -> bool:
        """Return whether `key` is for this dialog. Any other waits until it has closed."""
        return True


class MenuScreen(DialogScreen[str | None]):
    """A list whose keys the screen handles. The result is an option's id, or None after escape."""

    def __init__(self, name: str, title: str) -> None:
        super().__init__()
        self._list = FilterableOptionList(id=name, markup=False)
        self._list.border_title = title
        self._list.can_focus = False

    def compose(self) -> ComposeResult:
        """Show the list."""
        yield self._list

    def on_option_list_option_selected(self, event: OptionList.OptionSelected) -> None:
        """Close with the option that was clicked."""
        self.dismiss(event.option.id)


class PromptScreen(DialogScreen[str | None]):
    """Prompts for one line of text. The result is None if the user cancels.

    Args:
        question: the text of the prompt.
        history: earlier answers, oldest first; up and down recall them.
        initial: the initial content of the field.
        validate: returns an error message, which keeps the prompt open, or "".
        example: an answer that the field shows while it is empty.
    """

    AUTO_FOCUS = None
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape", "dismiss(None)", "Cancel"),
        Binding("enter", "answer", "Submit"),
        Binding("up", "recall(-1)", "Earlier", priority=True),
        Binding("down", "recall(1)", "Later", priority=True),
    ]

    def __init__(
        self,
        question: str,
        history: list[str],
        initial: str = "",
        validate: Callable[[str], str] | None = None,
        example: str = "",
    ) -> None:
        super().__init__()
        self._validator = validate
        self._question = question
        self._placeholder = f"for example: {example}" if example else ""
        self._history = [*history, initial]
        self._history_index = len(history)

    def compose(self) -> ComposeResult:
        """Show the question over the input."""
        with Vertical(id="prompt"):
            yield QuotedText(self._question)
            yield ValueInput(self._history[-1], placeholder=self._placeholder)

    def on_mount(self) -> None:
        """Focus the field."""
        self.set_focus(self.query_one(Input))

    def on_input_submitted(self, event: Input.Submitted) -> None:
        """Close with the answer, or show the validation error."""
        answer = event.value.rstrip("\r\n")  # a pasted line often includes its newline
        reason = self._validator(answer) if self._validator is not None and self.is_on_top else ""
        if reason:
            self.query_one(QuotedText).update(f"{reason}\n{self._question}")
        else:
            self.dismiss(answer)

    async def action_answer(self) -> None:
        """Submit the field's content, even if the field is not focused."""
        await self.query_one(Input).action_submit()

    def action_recall(self, step: int) -> None:
        """Put an earlier or later answer into the input, and keep what was typed."""
        field = self.query_one(Input)
        if self._history_index == len(self._history) - 1:
            self._history[-1] = field.value
        self._history_index = max(0, min(len(self._history) - 1, self._history_index + step))
        field.value = self._history[self._history_index]
        field.cursor_position = len(field.value)


class ConfirmScreen(DialogScreen[bool]):
    """Asks for confirmation: enter confirms, escape cancels.

    Args:
        describe: returns the text to show; called periodically while the dialog is open.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("enter", "dismiss(True)", "Go on"),
        Binding("escape", "dismiss(False)", "Leave it"),
    ]

    def __init__(self, describe: Callable[[], str]) -> None:
        super().__init__()
        self._describe = describe

    def compose(self) -> ComposeResult:
        """Show the text and the two keys."""
        with Vertical(id="prompt"):
            yield QuotedText(self._describe())
            yield QuotedText("enter: continue    escape: cancel")

    def on_mount(self) -> None:
        """Keep the text current: a slow fsync may complete while the user reads."""
        self.set_interval(
            REFRESH_SECONDS, lambda: self.query(QuotedText).first().update(self._describe())
        )


class QuitScreen(ConfirmScreen):
    """A confirmation that a second q answers too."""

    BINDINGS: ClassVar[list[BindingType]] = [Binding("q", "dismiss(True)", "Quit")]
