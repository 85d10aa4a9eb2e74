"""Keys that come right after an Escape. A terminal sends Alt and a key in the same way."""

from typing import Final

from textual.events import Key
from textual.widgets import Input

from paxos_tui.console.actions import CHANGING_GROUPS, resolve

EDITING_ACTIONS: Final = {
    "b": "cursor_left_word",
    "left": "cursor_left_word",
    "f": "cursor_right_word",
    "right": "cursor_right_word",
    "d": "delete_right_word",
    "delete": "delete_right_word",
    "backspace": "delete_left_word",
}
"""What Alt and a key do in a text field."""

PROMPT_ACTIONS: Final = ("submit.one", "submit.burst", "submit.rate", "network.partition")
"""These only open a prompt. If they were ignored, the text after them would act as keys."""


class AmbiguousKey(Key):
    """A key that was typed either after Escape or with Alt."""

    @classmethod
    def of(cls, key: Key) -> AmbiguousKey:
        """Return `key`, marked as ambiguous."""
        return cls(key.key, key.character)


class EscapePrefix(Key):
    """The Escape before an `AmbiguousKey`."""

    def __init__(self, next_key: Key) -> None:
        super().__init__("escape", "\x1b")
        self.next_key = next_key.key


class AltKeyFilter:
    """Lets Alt edit text, and remembers whether the key that is being handled is ambiguous."""

    def __init__(self) -> None:
        self._ambiguous_key = ""
        self._is_editing = False  # the last key was an `EscapePrefix` that stands for Alt

    def filter(self, event: Key, field: Input | None) -> Key | None:
        """Return the plain key to press, or None if it was one for editing `field`."""
        has_alt = self._is_editing or event.key.startswith("alt+")
        self._is_editing = False
        self._ambiguous_key = ""
        if field is not None:
            if isinstance(event, EscapePrefix) and event.next_key in EDITING_ACTIONS:
                self._is_editing = True
                return None
            if has_alt and (action := EDITING_ACTIONS.get(event.key.removeprefix("alt+"))):
                getattr(field, f"action_{action}")()
                return None
        if isinstance(event, AmbiguousKey):
            self._ambiguous_key = event.character or "" if event.is_printable else event.key
        if isinstance(event, AmbiguousKey | EscapePrefix):
            return Key(event.key, event.character)  # Textual finds handlers by the class's name
        return event

    def forget_key(self) -> None:
        """Note that what follows does not come from a key."""
        self._ambiguous_key = ""

    def refusal(self, action: str) -> str:
        """Return why the last key must not perform `action`; empty if it may."""
        changes_cluster = resolve(action)[0] in CHANGING_GROUPS and action not in PROMPT_ACTIONS
        if self._ambiguous_key and (changes_cluster or action == "look.quit"):
            return f"Ignored {self._ambiguous_key}: it came with Alt or Escape. Press it alone."
        return ""
