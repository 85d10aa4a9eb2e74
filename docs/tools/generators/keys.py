"""The tables of reference/keys.md, from the tables that also bind the keys."""

from collections.abc import Iterable
from typing import Final

from textual.keys import key_to_character

from docs.tools.markdown import table
from paxos_tui.console.actions import ACTIONS, NAVIGATION_KEYS, SECTIONS, Action
from paxos_tui.console.lab_actions import LAB_ACTIONS, LAB_NAVIGATION_KEYS

SPELLINGS: Final = {
    "up": "↑",
    "down": "↓",
    "left": "←",
    "right": "→",
    "pgup": "PgUp",
    "pageup": "PgUp",
    "pgdn": "PgDn",
    "pagedown": "PgDn",
    "space": "space",
}
"""How the manual writes a key, where capitals are not enough."""

NOT_KEYS: Final = ("mouse", "drag", "fault keys")


def console() -> str:
    """Return the console's keys, in the sections of its help screen."""
    parts = ["### Move", _key_table((_label(keys), text) for keys, text in NAVIGATION_KEYS)]
    for group, title in SECTIONS.items():
        actions = [action for action in ACTIONS if action.group is group]
        parts += [f"### {title.capitalize()}", _key_table(_rows(actions))]
    return "\n\n".join(parts)


def lab() -> str:
    """Return the keys that the lab adds or changes."""
    navigation = ((_label(keys), text) for keys, text in LAB_NAVIGATION_KEYS)
    return _key_table([*_rows(LAB_ACTIONS), *navigation])


def _key_table(rows: Iterable[tuple[str, str]]) -> str:
    return table(("key", "what it does"), rows)


def _rows(actions: Iterable[Action]) -> Iterable[tuple[str, str]]:
    """Yield the keys and the help of each action. The acceptors share a row."""
    for action in actions:
        if action.keys == "1":
            yield _label("1 to 9"), action.help.replace("acceptor A1", "that acceptor")
        elif not action.keys.isdigit():
            _, *others = action.keys.split(",")
            yield _spell_all([action.key_label, *others]), action.help


def _label(label: str) -> str:
    """Return a label of the help screen, such as "up down", as Markdown."""
    if label in NOT_KEYS:
        return label
    return " to ".join(_spell_all(part.split()) for part in label.split(" to "))


def _spell_all(names: Iterable[str]) -> str:
    return ", ".join(f"`{_spell(name)}`" for name in names)


def _spell(name: str) -> str:
    """Return Textual's name of a key as the manual writes it."""
    if name in SPELLINGS:
        return SPELLINGS[name]
    character = name if len(name) == 1 else key_to_character(name)
    if character and character.isprintable():
        return character
    return name.title().replace("+", "-")
