"""Finds each student's row in a gradebook, or none.

A wrong mark is worse than a missing one, since nobody notices it. So a row is taken only for an id
of the right kind, or for a name that is equal after the course system's own change of names, and
only if no other row fits. Separators count in the names of groups, but not in those of people.
Similar names are merely candidates, which the teacher gets to see. A name that is not Unicode
equals no other.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import chain
from typing import Final, NamedTuple

from paxos_tui.marking.canvas import may_be_group
from paxos_tui.marking.files import has_stray_bytes
from paxos_tui.marking.gradebook import Gradebook
from paxos_tui.marking.names import (
    Spelling,
    loose_words,
    moodle_group_name,
    moodle_zip_name,
    person_key,
    spelling_of,
)
from paxos_tui.marking.rosters import Enrolled
from paxos_tui.marking.student import Student

_OTHER_NAME: Final = "the row with that id has another name"


class Match(NamedTuple):
    """The rows that fit a student of the download: one, or the members of a group, or none.

    Args:
        doubt: why these rows are only candidates, which must get no mark.
        is_by_name: whether only a person's name has found the row, and no id.
    """

    rows: Sequence[Enrolled] = ()
    doubt: str = ""
    is_by_name: bool = False

    @property
    def certain_rows(self) -> list[int]:
        """The indexes of the rows that get the mark."""
        return [] if self.doubt else [enrolled.row for enrolled in self.rows]


def match_students(students: Sequence[Student], gradebook: Gradebook) -> list[Match]:
    """Return the match in a gradebook for each student of a download."""
    students = [
        student._replace(name="") if student.is_garbled else student for student in students
    ]
    return _without_shared_rows(_Matcher(gradebook).match_all(students))


def _without_shared_rows(matches: Sequence[Match]) -> list[Match]:
    """Put those matches in doubt that would write to the same row."""
    taken: set[int] = set()
    shared: set[int] = set()
    for match in matches:
        shared |= taken.intersection(match.certain_rows)
        taken.update(match.certain_rows)
    checked = []
    for match in matches:
        if shared.isdisjoint(match.certain_rows):
            checked.append(match)
        else:
            checked.append(Match(match.rows, "another submission fits the same row"))
    return checked


class _Index:
    """The rows of a gradebook by some keys."""

    def __init__(
        self, students: Sequence[Enrolled], keys_of: Callable[[Enrolled], Iterable[str]]
    ) -> None:
        self._rows: dict[str, list[Enrolled]] = defaultdict(list)
        for enrolled in students:
            for key in set(keys_of(enrolled)) - {""}:
                self._rows[key].append(enrolled)

    def __getitem__(self, key: str) -> list[Enrolled]:
        return self._rows.get(key, [])


class _Names:
    """The rows of a gradebook by their names, as one system writes them."""

    def __init__(self, students: Sequence[Enrolled], spelling: Spelling) -> None:
        self._spelling = spelling
        self._has_garbled_rows = any(row.is_garbled for row in students)
        self._given_first = self._index(students, _given_first)
        self._family_first = self._index(students, _family_first)

    def _index(self, students: Sequence[Enrolled], name_of: Callable[[Enrolled], str]) -> _Index:
        readable = [row for row in students if not row.is_garbled]
        return _Index(readable, lambda row: [person_key(self._spelling.expected(name_of(row)))])

    def _key(self, name: str) -> str:
        return person_key(self._spelling.found(name))

    def usual(self, name: str) -> list[Enrolled]:
        """Return the rows with a name in the system's order, or in the one that a comma shows."""
        if self._spelling.is_family_first:
            return self.family_first(name)
        as_written = self._given_first[self._key(name)]
        family_name, comma, given_name = name.partition(",")
        if not comma:
            return as_written
        # A worksheet does not say where a family name of several words begins.
        turned = self._given_first[self._key(f"{given_name} {family_name}")]
        with_suffix = [row for row in as_written if "," in _given_first(row)]  # "Al Roy, Jr."
        return _merged(self.family_first(name), turned, with_suffix)

    def family_first(self, name: str) -> list[Enrolled]:
        """Return the rows with a name that begins with the family name."""
        return self._family_first[self._key(name)]

    def find_all(self, names: Sequence[str]) -> list[list[Enrolled]]:
        """Return the rows for each name of a download.

        Li Wei is not Wei Li. So the family name comes first only if most of the class has it so.
        If that depends on names that cannot be compared, only a comma settles the order.
        """
        unclear = [name for name in names if "," not in name]
        usual_count = sum(bool(self.usual(name)) for name in unclear)
        family_first_count = sum(bool(self.family_first(name)) for name in unclear)
        unknown_count = sum(map(self._may_be_garbled, unclear))
        half = max(1, len(unclear) // 2)
        if self._spelling.is_family_first or (
            family_first_count + unknown_count <= max(half, usual_count)
        ):
            return [self.usual(name) for name in names]
        if family_first_count > max(half, usual_count + unknown_count):
            return [self.usual(name) if "," in name else self.family_first(name) for name in names]
        return [self.usual(name) if "," in name else [] for name in names]

    def _may_be_garbled(self, name: str) -> bool:
        """Return whether a name of the download is garbled, or may be that of a garbled row."""
        has_row = bool(self.usual(name) or self.family_first(name))
        return not name or (self._has_garbled_rows and not has_row)


class _Matcher:
    """Matches a download with a gradebook. A student whose name is garbled comes without one."""

    def __init__(self, gradebook: Gradebook) -> None:
        self._system = gradebook.system
        self._students = gradebook.students
        self._has_ids = any(row.id for row in self._students)
        self._ids = _Index(self._students, lambda row: [_id_key(row.id)])
        self._aliases = _Index(self._students, _alias_keys)
        self._groups = _Index(
            self._students, lambda row: map(moodle_group_name, row.groups.values())
        )
        self._names: dict[str, _Names] = {}

    def match_all(self, students: Sequence[Student]) -> list[Match]:
        """Return a match for each student. Those from one system are matched together."""
        matches: dict[Student, Match] = {}
        for system in {student.system for student in students}:
            download = [student for student in students if student.system == system]
            matches.update(zip(download, self._match_download(system, download), strict=True))
        return [matches[student] for student in students]

    def _match_download(self, system: str, students: Sequence[Student]) -> list[Match]:
        if system == self._system == "Canvas":
            return [self._match_canvas_user(student) for student in students]
        if system == self._system == "Moodle" and self._has_ids:
            return self._match_worksheet(students)
        if system in ("Canvas", "Moodle"):  # their ids mean nothing in this gradebook
            return self._match_names(system, students)
        return self._match_aliases(system, students)

    def _match_canvas_user(self, student: Student) -> Match:
        """Match by the user id, which a group's file has too: it is that of one member."""
        rows = self._rows_with_id(student)
        other = student.other_reading
        if other is None or self._has_id_and_name(student):
            return _single(rows)
        other_rows = self._rows_with_id(other)
        is_garbled = student.is_garbled or any(row.is_garbled for row in other_rows)
        fits_both = (student.is_guess or is_garbled) and bool(other_rows)
        if fits_both or may_be_group(student) or self._has_id_and_name(other):
            doubt = "it is unclear which number in the file name is the id"
            return Match(_merged(rows, other_rows), doubt)
        return _single(rows)

    def _match_worksheet(self, students: Sequence[Student]) -> list[Match]:
        """Match a Moodle download, whose ids are either all of participants or all of groups."""
        group_count = sum(bool(self._members(student)) for student in students)
        participant_count = sum(self._has_id_and_name(student) for student in students)
        if group_count > participant_count:
            return [self._match_group(student) for student in students]
        # A site may write names in another way for its downloads. But if most names are different,
        # the ids are those of groups, or the worksheet is that of another assignment.
        known = [student for student in students if self._rows_with_id(student)]
        are_participants = _is_most([self._has_similar_name(student) for student in known])
        if not are_participants and participant_count <= 1:  # a single one may be a coincidence
            doubt = "most ids of the download have other names in the gradebook"
            return [Match(self._rows_with_id(student), doubt) for student in students]
        return [self._match_participant(student, are_participants) for student in students]

    def _match_participant(self, student: Student, is_participant_id: bool) -> Match:
        rows = self._rows_with_id(student)
        if not rows or self._has_id_and_name(student):
            return _single(rows)
        namesakes = self._names_for("Moodle").usual(student.name)
        is_somebody_else = bool(namesakes) and set(rows).isdisjoint(namesakes)
        if is_participant_id and not is_somebody_else and not self._members(student):
            return _single(rows)
        return Match(rows, _OTHER_NAME)

    def _match_group(self, group: Student) -> Match:
        members = self._members(group)
        wanted = moodle_zip_name(group.name)
        fitting_cells = set()
        for member in members:
            for column, name in member.groups.items():
                if moodle_group_name(name) == wanted:
                    fitting_cells.add((column, name))
        if len(fitting_cells) > 1:
            return Match(members, f"{len(fitting_cells)} groups of the gradebook fit")
        return Match(members)

    def _match_aliases(self, system: str, students: Sequence[Student]) -> list[Match]:
        """Match by a login, a student number or an email address, or else by the name."""
        # Without a course system, the name of a file may be any of these.
        keys = [_id_key(student.id if system else student.name) for student in students]
        by_alias = [
            _merged(self._aliases[key], self._aliases[_id_key(student.email)])
            for student, key in zip(students, keys, strict=True)
        ]
        is_known = [bool(rows) for rows in by_alias]
        if system == "GitHub Classroom" and not _is_most(is_known):
            return [Match()] * len(students)  # names on GitHub, which anybody may have chosen
        matches = []
        by_name = self._match_names(system, students)
        shares_numbers = any(self._are_known(map(_number_of, students)))
        # Many use a private address, so a few equal ones say nothing about the rest.
        shares_emails = _is_most(self._are_known(student.email for student in students))
        for student, key, rows, name_match in zip(students, keys, by_alias, by_name, strict=True):
            if rows and not system:
                matches.append(_single(_merged(rows, self._ids[key], name_match.rows)))
            elif rows and name_match.rows and set(rows).isdisjoint(name_match.rows):
                matches.append(Match(_merged(rows, name_match.rows), _OTHER_NAME))
            elif rows:
                matches.append(_single(rows))
            elif (shares_numbers and _number_of(student)) or (shares_emails and student.email):
                matches.append(Match())  # both sides have such ids, so this is somebody else
            else:
                matches.append(name_match)
        return matches

    def _are_known(self, aliases: Iterable[str]) -> list[bool]:
        return [bool(self._aliases[_id_key(alias)]) for alias in aliases if alias]

    def _match_names(self, system: str, students: Sequence[Student]) -> list[Match]:
        found = self._names_for(system).find_all([student.name for student in students])
        return [_single(rows)._replace(is_by_name=True) for rows in found]

    def _rows_with_id(self, student: Student) -> list[Enrolled]:
        return self._ids[_id_key(student.id)]

    def _members(self, group: Student) -> list[Enrolled]:
        return self._groups[moodle_zip_name(group.name)] if group.system == "Moodle" else []

    def _has_id_and_name(self, student: Student) -> bool:
        spelling = spelling_of(student.system)
        names = [name for row in self._rows_with_id(student) for name in (row.name, row.pseudonym)]
        expected = [spelling.expected(name) for name in names if not has_stray_bytes(name)]
        return not student.is_garbled and spelling.found(student.name) in expected

    def _has_similar_name(self, student: Student) -> bool:
        """Return whether a student's name has all the words of the row with their id."""
        row, *_ = self._rows_with_id(student)
        if row in self._names_for(student.system).usual(student.name):
            return True
        words = set(loose_words(student.name))
        row_words = set() if row.is_garbled else set(loose_words(row.name))
        return self._has_id_and_name(student) or (bool(row_words) and row_words <= words)

    def _names_for(self, system: str) -> _Names:
        if system not in self._names:
            self._names[system] = _Names(self._students, spelling_of(system))
        return self._names[system]


def _given_first(row: Enrolled) -> str:
    return f"{row.given_name} {row.family_name}"


def _family_first(row: Enrolled) -> str:
    return f"{row.family_name} {row.given_name}"


def _number_of(student: Student) -> str:
    """Return a student's number or login, or "" if their email address stands in for it."""
    return "" if student.id == student.email else student.id


def _id_key(text: str) -> str:
    """Return an id without what a spreadsheet changes when it takes it for a number."""
    number = text.removesuffix(".0")
    return number.lstrip("0") if number.isdecimal() else text.casefold()


def _alias_keys(row: Enrolled) -> Iterator[str]:
    for alias in row.aliases:
        login, _, _ = alias.partition("@")
        yield _id_key(alias)
        yield _id_key(login)


def _single(rows: Sequence[Enrolled]) -> Match:
    """Return the match of one person, which is in doubt if several rows fit."""
    return Match(rows, f"{len(rows)} rows of the gradebook fit" if len(rows) > 1 else "")


def _merged(*lists: Sequence[Enrolled]) -> list[Enrolled]:
    """Return the rows of several lists, each once."""
    rows: dict[int, Enrolled] = {}
    for enrolled in chain(*lists):
        rows.setdefault(enrolled.row, enrolled)
    return list(rows.values())


def _is_most(facts: Sequence[bool]) -> bool:
    return 2 * sum(facts) > len(facts)
