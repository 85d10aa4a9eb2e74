"""Status messages, prompts and confirmations."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Final

from paxos_tui.console.screens.prompt import ConfirmScreen, PromptScreen
from paxos_tui.picture.parts import Part

if TYPE_CHECKING:
    from paxos_tui.console.app import PaxosApp

SECONDS: Final = 3.0
"""How long a message stays in the status line, where it covers no pane."""

WARNING_SECONDS: Final = 5.0
"""How long a warning stays in the status line."""


class Talk:
    """Shows status messages and opens dialogs.

    Args:
        app: the console.
        clock: a monotonic clock in seconds.
    """

    def __init__(self, app: PaxosApp, clock: Callable[[], float] = time.monotonic) -> None:
        self._app = app
        self._clock = clock
        self._said = Part("")
        self._until = 0.0

    def say(self, text: str, *, wrong: bool = False, news: bool = False) -> None:
        """Replace the status message.

        Args:
            text: one line, never parsed as markup.
            warning: whether the message reports that an action failed.
            background: the message is no response to a key, so it must not replace a warning.
        """
        if news and self.saying.paint == "fault":
            return
        self._said = Part(text, "fault" if wrong else "strong")
        self._until = self._clock() + (WARNING_SECONDS if wrong else SECONDS)
        self._app.main.show_again()

    @property
    def saying(self) -> Part:
        """The current status message; empty once it has expired."""
        return self._said if self._clock() < self._until else Part("")

    def ask(
        self,
        question: str,
        then: Callable[[str], None],
        *,
        history: Sequence[str] = (),
        initial: str = "",
        refuse: Callable[[str], str] | None = None,
    ) -> None:
        """Prompt for one line and pass it to `callback`, unless the user cancels.

        Input that `validate` rejects stays in the prompt for correction.
        """

        def answered(text: str | None) -> None:
            if text is not None:
                then(text)
            self._app.call_later(self._app.keyboard.hand_on)

        self.hush()
        self._app.push_screen(PromptScreen(question, list(history), initial, refuse), answered)

    def confirm(self, tell: Callable[[], str], then: Callable[[], None]) -> None:
        """Show the continually updated text of `describe`; call `callback` if confirmed."""

        def answered(yes: bool | None) -> None:
            if yes:
                then()
            self._app.call_later(self._app.keyboard.hand_on)

        self.hush()
        self._app.push_screen(ConfirmScreen(tell), answered)

    def hush(self) -> None:
        """Clear the status message.

        A stale warning could hide the next reply, or refer to another run.
        """
        self._until = 0.0
