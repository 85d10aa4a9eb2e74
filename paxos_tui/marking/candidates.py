"""Suggests rows for a student who has none. A suggestion is only shown, and never gets a mark."""

import difflib
from collections import defaultdict
from collections.abc import Sequence

from paxos_tui.marking.names import loose_words
from paxos_tui.marking.rosters import Enrolled
from paxos_tui.marking.student import Student


class Candidates:
    """The rows of a gradebook, by anything that resembles one of their names, groups or ids."""

    def __init__(self, students: Sequence[Enrolled]) -> None:
        self._rows: dict[str, list[Enrolled]] = defaultdict(list)
        self._names: set[str] = set()
        for enrolled in students:
            logins = [alias.partition("@")[0] for alias in enrolled.aliases]
            names = [enrolled.name, f"{enrolled.family_name} {enrolled.given_name}"]
            self._names.add("".join(loose_words(enrolled.name)))
            for text in (
                *names,
                enrolled.id,
                *enrolled.aliases,
                *logins,
                *enrolled.groups.values(),
            ):
                for key in _keys(text):
                    self._rows[key].append(enrolled)

    def for_student(self, student: Student) -> list[Enrolled]:
        """Return the rows that differ only in accents, order or punctuation, or else by a typo."""
        keys = _keys(student.name)
        if student.system not in ("Canvas", "Moodle"):  # their numbers are nobody's alias
            keys |= _keys(student.id)
        if keys.isdisjoint(self._rows):
            name = "".join(loose_words(student.name))
            keys = set(difflib.get_close_matches(name, self._names, cutoff=0.8))
        rows: set[Enrolled] = set()
        for key in keys:
            rows.update(self._rows.get(key, []))
        return sorted(rows, key=lambda enrolled: enrolled.row)


def _keys(text: str) -> set[str]:
    """Return keys under which "Adams, Ada", "Ada Adams" and "adamsada" meet."""
    words = loose_words(text)
    return {"".join(words), "".join(sorted(words))} - {""}
