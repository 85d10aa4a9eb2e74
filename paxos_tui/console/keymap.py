"""The keys that a user adds in the settings.

An added key stands for its action's built-in key. So it follows that key into the lab, a lesson or
a dialog, and every hint stays true for it.
"""

import difflib
import re
import unicodedata
from collections.abc import Collection, Mapping
from functools import cache
from typing import Final

from textual import events
from textual.binding import Binding
from textual.keys import key_to_character
from textual.widgets import Input

from paxos_tui.console.actions import ACTIONS, PALETTE_ACTIONS, Action
from paxos_tui.console.lab_actions import LAB_ACTIONS
from paxos_tui.console.lesson_actions import LESSON_ACTIONS

_WIDGET_ACTIONS: Final = (
    Action("", "up,k", "up", ""),
    Action("", "down,j", "down", ""),
    Action("", "left", "left", ""),
    Action("", "right", "right", ""),
    Action("", "pageup", "page up", ""),
    Action("", "pagedown", "page down", ""),
    Action("", "tab", "next list", ""),
    Action("", "shift+tab", "previous list", ""),
    Action("", "escape", "close", ""),
    Action("", "ctrl+z", "suspend", ""),
)
"""The keys that need no handler, because Textual or a widget acts on them."""

_FURTHER_KEYS: Final = {
    "ctrl+c": "quit",
    "ctrl+q": "quit",
    "ctrl+l": "redraw",
    "ctrl+p": "commands",
}

_YIELDING_KEYS: Final = ("%",)
"""Built-in keys that stored settings may have given to another action. The settings win."""

_SYNONYMS: Final = {
    " ": "space",
    "esc": "escape",
    "return": "enter",
    "pgup": "pageup",
    "pgdn": "pagedown",
    "del": "delete",
    "ins": "insert",
    # A terminal sends the same byte for both.
    "ctrl+h": "backspace",
    "ctrl+i": "tab",
    "ctrl+m": "enter",
}

_NAMED_KEY: Final = (
    r"ctrl\+[a-z]|enter|escape|space|backspace|(shift\+)?tab|(ctrl\+)?(shift\+)?"
    r"(f([1-9]|1\d|2[0-4])|up|down|left|right|home|end|pageup|pagedown|insert|delete)"
)

_FIRST_GREEK: Final = "\u0370"
"""Before it, Unicode has only what Latin keyboards type, such as accents and the micro sign."""


class Keymap:
    """The added keys. A key is a character, or a name such as "f5" or "ctrl+g"."""

    def __init__(self) -> None:
        self._actions: dict[str, Action] = {}

    def add(self, name: str, spelling: str) -> None:
        """Give the action `name` a further key, or raise ValueError with the reason."""
        action = find_action(name)
        key = _parse_key(spelling)
        if key in _built_in_keys(action):
            return
        owner = action_name(self._actions[key]) if key in self._actions else _owners().get(key)
        if owner not in (None, action_name(action)):
            raise ValueError(f"{spelling!r} is taken by {owner}")
        self._actions[key] = action

    def has_taken(self, key: str) -> bool:
        """Return whether a built-in key was given to another action."""
        return key in _YIELDING_KEYS and key in self._actions

    def keys_of(self, action: Action) -> list[str]:
        """Return the keys that were added to `action`."""
        return [key for key, bound in self._actions.items() if bound.title == action.title]

    def keys_for(self, labels: Collection[str]) -> list[str]:
        """Return the added keys that stand for the built-in keys with these labels."""
        return [key for key, action in self._actions.items() if action.key_label in labels]

    def action_for(self, event: events.Key, *, is_typing: bool) -> Action | None:
        """Return the action to which a key was added. While the user types, text stays text."""
        action = self._actions.get(event.character or "" if event.is_printable else event.key)
        if action is None or not is_typing:
            return action
        edits = any(binding.key == event.key for binding in Binding.make_bindings(Input.BINDINGS))
        if event.is_printable or edits or not action.keys or key_event(action).is_printable:
            return None
        return action


def is_non_latin_letter(event: events.Key) -> bool:
    """Return whether a key is a letter or a vowel sign of a script that has no built-in keys."""
    character = event.character or ""
    if len(character) != 1 or character < _FIRST_GREEK:
        return False
    is_letter = unicodedata.category(character).startswith(("L", "M"))
    return is_letter and not unicodedata.name(character, "").startswith("LATIN")


def key_event(action: Action) -> events.Key:
    """Return a press of the built-in key of `action`."""
    label = " " if action.key_label == "space" else action.key_label
    return events.Key(action.keys.split(",")[0], label if len(label) == 1 else None)


def action_name(action: Action) -> str:
    """Return an action's name in the settings: its title in the palette, with hyphens."""
    return _hyphenated(action.title)


@cache
def named_actions() -> Mapping[str, Action]:
    """Return all actions by name. Of two with one name, the lab's has the key that always works."""
    actions = (*ACTIONS, *PALETTE_ACTIONS, *LAB_ACTIONS, *LESSON_ACTIONS, *_WIDGET_ACTIONS)
    return {action_name(action): action for action in actions if action.title}


def find_action(name: str) -> Action:
    """Return the action called `name`, in any letter case; raise ValueError if there is none."""
    wanted = _hyphenated(name)
    for known, action in named_actions().items():
        if known.lower() == wanted.lower():
            return action
    close = difflib.get_close_matches(wanted, named_actions(), 1)
    advice = f"did you mean {close[0]!r}?" if close else "the help (?) lists their names"
    raise ValueError(f"no such action: {advice}")


def _hyphenated(words: str) -> str:
    return re.sub(r"[\W_]+", "-", words)


def _parse_key(spelling: str) -> str:
    key = unicodedata.normalize("NFC", spelling)
    if len(key) > 1:
        key = re.sub(r"\s*[-+]\s*", "+", key.lower())
        key = re.sub(r"^(c\+|control\+|\^)", "ctrl+", key)
    key = _SYNONYMS.get(key, key)
    if (len(key) == 1 and key.isprintable()) or re.fullmatch(_NAMED_KEY, key):
        return key
    raise ValueError(f"{spelling!r:.30} is no usable key: write one like 'é', 'f5' or 'ctrl+g'")


def _built_in_keys(action: Action) -> list[str]:
    first, *others = action.keys.split(",")
    label = action.key_label if len(action.key_label) == 1 else first
    return [label, *(("_" in key and key_to_character(key)) or key for key in others)]


@cache
def _owners() -> Mapping[str, str]:
    """Return the name of the first action that has each built-in key."""
    owners = dict(_FURTHER_KEYS)
    for action in (*ACTIONS, *LAB_ACTIONS, *_WIDGET_ACTIONS):
        for key in _built_in_keys(action):
            if key not in _YIELDING_KEYS:
                owners.setdefault(key, action_name(action))
    return owners
