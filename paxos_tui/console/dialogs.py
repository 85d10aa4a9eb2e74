"""Status messages, prompts and confirmations."""

import time
from collections.abc import Callable, Sequence
from typing import Final

from textual.app import App
from textual.screen import Screen

from paxos_tui.console.paint_hold import PaintHold
from paxos_tui.console.screens.prompt import ConfirmScreen, PromptScreen
from paxos_tui.console.textual_private.compositor import use_occlusion
from paxos_tui.picture.parts import Part

MESSAGE_SECONDS: Final = 3.0
"""How long a message stays in the status line, where it covers no pane."""

WARNING_SECONDS: Final = 5.0
"""How long a warning stays in the status line."""


def changes(read: Callable[[], object]) -> Callable[[], bool]:
    """Return an `until` for a message that is true while `read` returns what it does now."""
    before = read()
    return lambda: read() != before


def never() -> bool:
    """Serve as the `until` of a message that stays true whatever the cluster does."""
    return False


class Dialogs:
    """Shows status messages and opens dialogs.

    Args:
        app: the application whose screens the dialogs cover.
        redraw: repaints the status line.
        paint_hold: holds back the painting of dialogs too.
        situation: returns a value that changes with the state of the cluster.
        clock: a monotonic clock in seconds.
    """

    def __init__(
        self,
        app: App[None],
        redraw: Callable[[], None],
        paint_hold: PaintHold,
        situation: Callable[[], object],
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self._app = app
        self._redraw = redraw
        self._paint_hold = paint_hold
        self._situation = situation
        self._clock = clock
        self._message = Part("")
        self._expires_at = 0.0
        self._until: Callable[[], bool] = never
        self._guide: Callable[[], str] | None = None

    def show_status(
        self,
        text: str,
        *,
        warning: bool = False,
        background: bool = False,
        seconds: float = MESSAGE_SECONDS,
        until: Callable[[], bool] | None = None,
    ) -> None:
        """Replace the status message. It ends when it may have become untrue.

        Args:
            text: one line, never parsed as markup.
            warning: whether the message reports that an action failed.
            background: the message is no response to a key, such as a command's answer. It does
                not replace a warning, and stays whatever the cluster and the cursor do.
            seconds: how long the message stays, unless it is a warning.
            until: ends the message early, as soon as it returns True. By default, any change of
                the situation does.
        """
        if background and self.status_message.paint == "fault":
            return
        self._message = Part(text, "fault" if warning else "result" if background else "strong")
        self._expires_at = self._clock() + (WARNING_SECONDS if warning else seconds)
        self._until = until or (never if background else changes(self._situation))
        self._redraw()

    def warn(self, text: str, *, until: Callable[[], bool] | None = None) -> None:
        """Report in the status line that an action failed; see `show_status`."""
        self.show_status(text, warning=True, until=until)

    def remark(self, text: str, *, seconds: float = MESSAGE_SECONDS) -> None:
        """Show a message that stays true whatever the cluster does."""
        self.show_status(text, seconds=seconds, until=never)

    def refuse(self, text: str) -> None:
        """Warn of a failure whose reason stays true whatever the cluster does."""
        self.warn(text, until=never)

    def leave_moment(self) -> None:
        """End a key's message, because the user moves the cursor away from its moment."""
        if self._message.paint != "result":
            self.clear_status()

    @property
    def status_message(self) -> Part:
        """The current status message; once it has expired, the guide's text or nothing."""
        if self._clock() < self._expires_at and self._until():
            self.clear_status()
        if self._clock() < self._expires_at:
            return self._message
        if self._guide is not None and (text := self._guide()):
            return Part(text, "strong")
        self._guide = None
        return Part("")

    def show_guide(self, describe: Callable[[], str]) -> None:
        """Show the continually updated text of `describe` between messages, until it is empty."""
        self._guide = describe
        self.clear_status()
        self._redraw()

    def open[T](
        self, screen: Screen[T], callback: Callable[[T | None], None] | None = None
    ) -> None:
        """Cover the main screen with `screen`, and pass its result to `callback`."""

        # Textual evaluates the annotations of what it calls, which may name a type-only import.
        def dismissed(result: T | None) -> None:
            if callback is not None:
                callback(result)

        use_occlusion(screen, self._paint_hold.is_active)
        self._app.push_screen(screen, dismissed)

    def ask(
        self,
        question: str,
        callback: Callable[[str], None],
        *,
        history: Sequence[str] = (),
        initial: str = "",
        validate: Callable[[str], str] | None = None,
        example: str = "",
    ) -> None:
        """Prompt for one line and pass it to `callback`, unless the user cancels.

        Input that `validate` rejects stays in the prompt for correction. The empty prompt shows
        the `example`.
        """

        def answered(text: str | None) -> None:
            if text is not None:
                callback(text)

        self.clear_status()
        self.open(PromptScreen(question, list(history), initial, validate, example), answered)

    def confirm(
        self,
        describe: Callable[[], str],
        callback: Callable[[], None],
        screen: type[ConfirmScreen] = ConfirmScreen,
    ) -> None:
        """Show the continually updated text of `describe`; call `callback` if confirmed."""

        def answered(yes: bool | None) -> None:
            if yes:
                callback()

        self.clear_status()
        self.open(screen(describe), answered)

    def clear_status(self) -> None:
        """Clear the status message.

        A stale warning could hide the next reply, or refer to another run.
        """
        self._expires_at = 0.0
