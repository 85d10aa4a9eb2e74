"""How course systems change the name of a student or a group for a download.

The changes lose information. So they are applied to the gradebook's names, and never undone.
"""

import re
import unicodedata
from collections.abc import Callable
from typing import NamedTuple

from paxos_tui.marking.files import composed, folded


class Spelling(NamedTuple):
    """How to compare the names in one system's downloads with those in a gradebook.

    Args:
        expected: returns what the system makes of a name in the gradebook.
        found: returns a name in the download in the same form.
        is_family_first: whether the family name always comes first.
    """

    expected: Callable[[str], str]
    found: Callable[[str], str]
    is_family_first: bool = False


def spelling_of(system: str) -> Spelling:
    """Return the spelling of a course system, or that of names which people have typed."""
    if system == "Canvas":
        return Spelling(canvas_name, canvas_name, is_family_first=True)
    if system == "Moodle":
        return Spelling(moodle_name, moodle_zip_name)
    return Spelling(typed_name, typed_name)


def canvas_name(name: str) -> str:
    """Return a name as Canvas writes it: "Díaz, Zoë" becomes "díazzoë"."""
    name = re.sub(r"_(\d+)_", r"\1", composed(name))  # or it would look like an id
    # Unlike \w, Ruby's word characters include vowel signs. Its lower case has no final sigma.
    return "".join(letter.lower() for letter in name if _is_word_character(letter))


def _is_word_character(letter: str) -> bool:
    return letter.isalnum() or letter == "_" or unicodedata.category(letter).startswith("M")


def moodle_name(name: str) -> str:
    """Return a name as Moodle writes it: "Al O'Neil" becomes "Al ONeil"."""
    name = re.sub(r"[\x00-\x1f\x7f&<>\"`|':\\/]", "", composed(name))
    return moodle_zip_name(name.replace("_", " "))


def moodle_zip_name(name: str) -> str:
    """Return a name after Moodle's last change, which older versions do not make."""
    return re.sub(r"[*?]", "_", name).strip()


def moodle_group_name(name: str) -> str:
    """Return a group's name, which Moodle first turns into HTML: "A & B" becomes "A amp; B"."""
    html = re.sub(r"&(?![a-zA-Z0-9#]{1,8};)", "&amp;", name)
    html = re.sub(r"<(?!\s)[^>]*>?", "", html)  # whatever begins like a tag
    return moodle_name(html.replace("<", "&lt;").replace(">", "&gt;"))


def typed_name(name: str) -> str:
    """Return a name that no system has changed, without regard to case and to _ for a space."""
    return " ".join(composed(name).casefold().replace("_", " ").split())


def person_key(name: str) -> str:
    """Return a person's name without case and separators. Accents stay, and 1-11 is not 11-1."""
    spaced = "".join(" " if _is_separator(letter) else letter for letter in typed_name(name))
    return re.sub(r"(?<!\d) | (?!\d)", "", " ".join(spaced.split()))


def _is_separator(letter: str) -> bool:
    return letter in ",.'\u2019" or unicodedata.category(letter) == "Pd"  # any dash


def loose_words(name: str) -> list[str]:
    """Return the words of a name without accents. Different people can have the same ones."""
    without_apostrophes = re.sub(r"['\u2019]", "", folded(name))
    return re.findall(r"[^\W_]+", without_apostrophes)
