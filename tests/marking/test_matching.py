"""A mark goes to the right student, or to nobody."""

import csv
import io
import random
import re
import unicodedata
from collections import Counter
from dataclasses import dataclass
from decimal import Decimal

import pytest

from paxos_tui.commands.reports.gradebook import GradebookReport
from paxos_tui.marking.exercise import Exercise
from paxos_tui.marking.gradebook import read_gradebook
from paxos_tui.marking.mark import Mark
from paxos_tui.marking.matching import match_students
from paxos_tui.marking.result import best_result
from paxos_tui.marking.submissions import find_submissions
from paxos_tui.marking.transfer import transfer_marks
from tests.marking.downloads import BOTH, zipped, zipped_on_windows

SIMILAR_NAMES = [
    [("Hùng", "Nguyễn"), ("Hưng", "Nguyễn"), ("Hung", "Nguyen")],
    [("Wei", "Li"), ("Li", "Wei"), ("Wei", "Li"), ("Weili", "Li")],
    [("Al", "O'Neil"), ("Al", "ONeil"), ("Al", "O Neil")],
    [("Ann-Marie", "Roy"), ("Ann Marie", "Roy"), ("Ann", "Marie Roy"), ("Marie Ann", "Roy")],
    [("रीना", "राय"), ("राना", "राय")],
    [("Zoë", "Díaz"), ("Zoe", "Diaz")],
    [("Ada", "Adams"), ("Ben", "Brown"), ("Cleo", "Cruz"), ("Dan", "Dunn")],
]

SIMILAR_GROUPS = [
    ["Group 1-11", "Group 11-1", "Group 111", "Group 1/11"],
    ["Team 🚀", "Team 🔥", "Team", "Team?", "Team <3"],
    ["Ada & Ben", "Ada Ben", "Ben & Ada", "Ada Adams"],
    ["Team_1", "Team_2", "Team 2", "Team_2_a"],
    ["1", "2", "1_2", "2_3"],
]


@dataclass(frozen=True)
class Person:
    """A student, whose id is of the kind that the download has."""

    given: str
    family: str
    id: int
    group: str = ""

    @property
    def name(self):
        return f"{self.given} {self.family}"


def _in_canvas(name):
    name = re.sub(r"_(\d+)_", r"\1", name).lower()
    return "".join(c for c in name if c == "_" or unicodedata.category(c)[0] in "LMN")


def _in_moodle(name):
    name = name.replace(" <3", " ").replace("&", "&amp;").replace("_", " ")
    return "".join(c for c in name if c not in "&':/").replace("?", "_")


def _canvas_gradebook(people):
    header = [["Student", "ID", "SIS Login ID", "Paxos (5)"], ["Points Possible", "", "", "6"]]
    return header + [[f"{p.family}, {p.given}", p.id, f"u{p.id}", ""] for p in people]


def _worksheet(people):
    header = ["Identifier", "Full name", "Group", "Grade", "Maximum grade"]
    return [header] + [[f"Participant {p.id}", p.name, p.group, "", "6"] for p in people]


def _worksheet_without_groups(people):
    return [[*row[:2], *row[3:]] for row in _worksheet(people)]


def _german_worksheet(people):
    header = ["ID", "Name", "Status", "Gruppe", "Bewertung", "Bestwertung", "A", "B", "C"]
    rows = [[f"Teilnehmer/in{p.id}", p.name, "-", p.group, "", "6", "", "", ""] for p in people]
    return [header, *rows]


def _moodle_export(people):
    header = ["First name", "Last name", "ID number", "Assignment: Paxos (Real)"]
    return [header] + [[p.given, p.family, p.id + 1, "-"] for p in people]


def _open(tmp_path, download, rows, encoding="utf-8"):
    """Return the submissions in an archive, and the gradebook with some rows."""
    text = io.StringIO()
    csv.writer(text).writerows(rows)
    (tmp_path / "grades.csv").write_bytes(text.getvalue().encode(encoding))
    (tmp_path / "download.zip").write_bytes(download)
    gradebook = read_gradebook(tmp_path / "grades.csv", points=Decimal(6))
    return find_submissions([tmp_path / "download.zip"]).graded, gradebook


def _random_class(rng, has_groups):
    names = [name for similar in rng.sample(SIMILAR_NAMES, 4) for name in similar]
    groups = [name for similar in rng.sample(SIMILAR_GROUPS, 2) for name in similar]
    ids = rng.sample(range(1, len(names) + 3), len(names))
    return [
        Person(*name, number, rng.choice(groups) if has_groups else "")
        for name, number in zip(names, ids, strict=True)
    ]


def _written_name(system, person):
    if system == "Canvas":
        return _in_canvas(person.group or f"{person.family}, {person.given}")
    return _in_moodle(person.group or person.name) if system == "Moodle" else person.name


def _random_download(rng, system, people):
    """Return files that each name their owners' ids. Ids of all kinds are equally small."""
    teams = {}
    for person in people:
        teams.setdefault(person.group or person, []).append(person)
    file_ids = iter(rng.sample(range(15, 45), 30))
    group_ids = iter(rng.sample(range(1, len(people) + 1), len(people)))
    files = {}
    for members in rng.sample(list(teams.values()), max(2, len(teams) * 2 // 3)):
        first = members[0]
        name = _written_name(system, first)
        code = f"{BOTH}# {' '.join(str(member.id) for member in members)}"
        if system == "Canvas":
            late = rng.choice(["", "", "LATE_"])
            file_name = rng.choice(["mine.py", "mine.py", f"{rng.randrange(1, 20)}_mine.py"])
            files[f"{name}_{late}{first.id}_{next(file_ids)}_{file_name}"] = code
        elif system == "Moodle":
            number = next(group_ids) if first.group else first.id
            files[f"{name}_{number}_assignsubmission_file/mine.py"] = code
        else:
            files[f"{name}.py"] = code
    return files


def _compared_name(system, person):
    name = _written_name(system, person).strip()
    return name if person.group else re.sub("[-' ]", "", name).lower()


def _random_export(rng, system, people):
    """Return a tutor's part of a class. Equal names stay together: nothing tells them apart."""
    names = sorted({_compared_name(system, person) for person in people})
    absent = rng.sample(names, len(names) // 4)
    return [person for person in people if _compared_name(system, person) not in absent]


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    ("system", "has_groups", "rows_of", "min_share"),
    [
        ("Canvas", False, _canvas_gradebook, 0.7),
        ("Canvas", True, _canvas_gradebook, 0.5),
        ("Canvas", False, _moodle_export, 0.4),
        ("Moodle", False, _worksheet_without_groups, 0.7),
        ("Moodle", False, _german_worksheet, 0.7),
        ("Moodle", False, _moodle_export, 0.4),
        ("Moodle", False, _canvas_gradebook, 0.4),
        ("Moodle", True, _worksheet, 0.5),
        ("Moodle", True, _german_worksheet, 0.5),
        ("Moodle", True, _worksheet_without_groups, 0),
        ("", False, _canvas_gradebook, 0.4),
    ],
)
@pytest.mark.parametrize(
    "seeds",
    [12, pytest.param(60, marks=pytest.mark.slow), pytest.param(1000, marks=pytest.mark.soak)],
)
@pytest.mark.parametrize("is_unicode", [True, False])
def test_no_mark_reaches_another_row(
    tmp_path, system, has_groups, rows_of, min_share, seeds, is_unicode
):
    mixed = [("gb18030", "utf-8"), ("utf-8", "gb18030"), ("gb18030", "gb18030")]
    outcomes = Counter()
    for seed in range(seeds):
        rng = random.Random(seed)
        people = _random_class(rng, has_groups)
        exported = _random_export(rng, system, people)
        files = _random_download(rng, system, people)
        zip_page, excel_page = rng.choice(mixed)
        download = zipped(files) if is_unicode else zipped_on_windows(files, zip_page)
        encoding = "utf-8" if is_unicode else excel_page
        submissions, gradebook = _open(tmp_path, download, rows_of(exported), encoding)
        person_in = {row.row: p for row, p in zip(gradebook.students, exported, strict=True)}
        matches = match_students([submission.student for submission in submissions], gradebook)
        for submission, match in zip(submissions, matches, strict=True):
            marked = {str(person_in[row].id) for row in match.certain_rows}
            for solution in submission.solutions:
                owners = solution.main.read().decode().partition("#")[2].split()
                assert marked <= set(owners), (seed, submission.student)
            outcomes[bool(marked)] += 1
    assert outcomes[True] >= (min_share if is_unicode else 0) * outcomes.total()


ORDINARY_NAMES = [
    *SIMILAR_NAMES[0],
    *SIMILAR_NAMES[-1],
    ("Wei", "Li"),
    ("Li", "Wei"),
    ("Al", "O'Neil"),
    ("Ann-Marie", "Roy"),
    ("Eva", "van der Berg"),
    ("John F.", "Díaz"),
    ("रीना", "राय"),
]
"""No two differ only in their separators."""


def _code_of(person):
    return f"{BOTH}# {person.id}"


def _moodle_download(rng, people):
    form = rng.choice(["{0.given} {0.family}", "{0.family}, {0.given}", "{0.given}{0.family}"])
    prefixes = [f"{_in_moodle(form.format(person))}_{person.id}" for person in people]
    return dict(zip(_moodle_files(*prefixes), map(_code_of, people), strict=True))


def _typed_download(rng, people):
    files = {}
    for person in people:
        name = rng.choice([person.name, f"{person.family}, {person.given}"])
        name = re.sub("[-' ]", rng.choice(["", " ", "_", "-", "."]), name)
        files[f"{rng.choice([name, name.lower()])}.py"] = _code_of(person)
    return files


def _gradescope_files(submitters):
    """Return an export. Each submitter is a person, their student number and their address."""
    files = {"export/submission_metadata.yml": ""}
    for person, number, email in submitters:
        files[f"export/submission_{person.id}/mine.py"] = _code_of(person)
        files["export/submission_metadata.yml"] += (
            f"submission_{person.id}:\n  :submitters:\n  - :name: {person.name}\n"
            f"    :sid: '{number}'\n    :email: {email}\n"
        )
    return files


def _gradescope_download(rng, people):
    return _gradescope_files((p, rng.choice(["", p.id + 1]), f"s{p.id}@x.edu") for p in people)


def _export_with_emails(people):
    header = ["First name", "Last name", "Email address", "Assignment: Paxos (Real)"]
    return [header] + [[p.given, p.family, f"s{p.id}@x.edu", "-"] for p in people]


def _worksheet_with_commas(people):
    header = ["Identifier", "Full name", "Grade", "Maximum grade"]
    return [header] + [[f"Participant {p.id}", f"{p.family}, {p.given}", "", "6"] for p in people]


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize("download_of", [_moodle_download, _typed_download, _gradescope_download])
@pytest.mark.parametrize(
    "rows_of",
    [_canvas_gradebook, _moodle_export, _export_with_emails, _worksheet, _worksheet_with_commas],
)
@pytest.mark.parametrize("seeds", [6, pytest.param(200, marks=pytest.mark.soak)])
def test_in_an_ordinary_class_everybody_gets_their_own_mark(tmp_path, download_of, rows_of, seeds):
    for seed in range(seeds):
        rng = random.Random(seed)
        names = rng.sample(ORDINARY_NAMES, 10)
        people = [Person(*name, number) for number, name in enumerate(names, 1)]
        submitters = people[:-1]
        exported = people[1:]
        download = zipped(download_of(rng, submitters))
        submissions, gradebook = _open(tmp_path, download, rows_of(exported))
        id_in = {row.row: p.id for row, p in zip(gradebook.students, exported, strict=True)}
        matches = match_students([submission.student for submission in submissions], gradebook)
        owners = {}
        for submission, match in zip(submissions, matches, strict=True):
            owner = int(submission.solutions[0].main.read().decode().partition("#")[2])
            owners.update({id_in[row]: owner for row in match.certain_rows})
        assert owners == {person.id: person.id for person in people[1:-1]}, seed


def _transfer(tmp_path, download, rows, encoding="utf-8"):
    """Return the names of those who get a mark, and the report."""
    if not isinstance(download, bytes):
        download = zipped(dict.fromkeys(download, BOTH))
    submissions, gradebook = _open(tmp_path, download, rows, encoding)
    results = []
    for submission in submissions:
        marks = dict.fromkeys(submission.solutions, Mark("passed", level=6))
        results.append(best_result(submission, marks, Exercise()))
    transfer = transfer_marks(results, gradebook)
    marked = [row.given_name for row in transfer.gradebook.students if row.row in transfer.scores]
    return marked, " ".join(" ".join(GradebookReport("copy", transfer).lines()).split())


def _moodle_files(*prefixes):
    return [f"{prefix}_assignsubmission_file/mine.py" for prefix in prefixes]


TEAMS = [
    Person("Ada", "Adams", 1, "Ada & Ben"),
    Person("Ben", "Brown", 2, "Ada & Ben"),
    Person("Cleo", "Cruz", 3, "Group 11-1"),
    Person("Dan", "Dunn", 103, "Why?"),
    Person("Eve", "Early", 104, "A_B"),
    Person("Fay", "Ford", 105, "A B"),
    Person("Gus", "Gray", 4711, "Red"),
]


@pytest.mark.parametrize(
    ("prefixes", "marked", "words"),
    [
        (["Ada amp; Ben_3", "Why__1"], ["Ada", "Ben", "Dan"], ""),
        (["Group 1-11_3"], [], "Group 1-11 (3), who may be: Cleo Cruz (3)"),
        (["Why__1", "Group 1-11_2"], ["Dan"], "Group 1-11 (2), who may be: Cleo Cruz (3)"),
        (["A B_7"], [], "2 groups of the gradebook fit: A B (7), who may be: Eve Early (104); Fay"),
        (["Participant_1", "Participant_3"], ["Ada", "Cleo"], ""),
        (["aa1 Adams Ada_1", "bb2 Brown Ben_2", "Cleo Married_3"], ["Ada", "Ben", "Cleo"], ""),
        (["Ada Adams_2", "Ben Brown_3"], [], "have other names in the gradebook"),
        (["Ada Adams_1", "Green_2", "Blue_3"], [], "have other names in the gradebook"),
        (["Ada Adams_1", "Ben Brown_2", "Dan Dunn_3"], ["Ada", "Ben"], "that id has another name"),
    ],
)
def test_a_worksheet_tells_groups_from_participants(tmp_path, prefixes, marked, words):
    found, report = _transfer(tmp_path, _moodle_files(*prefixes), _worksheet(TEAMS))
    assert found == marked
    assert words in report


@pytest.mark.parametrize(
    ("files", "marked"),
    [
        (["team_1_104_9001_a.py", "team_2_103_9002_a.py"], ["Dan", "Eve"]),
        (["team_2_103_9001_a.py", "team_2_103_9002_b.py"], ["Dan"]),
        (["team_2_LATE_103_9002_a.py"], ["Dan"]),
        (["2_103_9002_a.py"], ["Dan"]),
        (["team_2_103_9002_a.py"], []),
        (["team_2_110_a.py", "team_2_103_111_a.py"], []),
        (["brownben_2_103_9002_a.py"], ["Ben"]),
        (["red_4711_9001_1_a.py"], ["Gus"]),
        (["red_LATE_2_103_1_a.py"], ["Ben"]),
    ],
)
def test_the_number_of_a_canvas_group_is_no_user_id(tmp_path, files, marked):
    found, report = _transfer(tmp_path, files, _canvas_gradebook(TEAMS))
    assert found == marked
    assert ("who may be: Brown, Ben (2); Dunn, Dan (103)" in report) == (not marked)


def test_a_similar_name_is_only_a_candidate(tmp_path):
    people = [Person("Hưng", "Nguyễn", 1), Person("Al", "O'Neil", 2), Person("Wei", "Li", 3)]
    files = _moodle_files("Hùng Nguyễn_1", "Al ONeil_2", "Li Wei_3")
    marked, report = _transfer(tmp_path, files, _moodle_export(people))
    assert marked == ["Al"]
    assert "Hùng Nguyễn (1), who may be: Hưng Nguyễn (2)" in report
    assert "Li Wei (3), who may be: Wei Li (4)" in report


@pytest.mark.parametrize(
    ("name", "marked"),
    [("AnnMarieRoy", []), ("Wei, Li", []), ("Al Roy, Jr", ["Al"]), ("Seat 11-1", [])],
)
def test_a_name_without_its_separators_must_still_be_one_persons(tmp_path, name, marked):
    names = [*SIMILAR_NAMES[3], ("Wei", "Li"), ("Al", "Roy, Jr."), ("Seat", "1-11")]
    rows = _moodle_export([Person(*parts, number) for number, parts in enumerate(names)])
    assert _transfer(tmp_path, [f"{name}.py"], rows)[0] == marked


@pytest.mark.parametrize("rows_of", [_moodle_export, _export_with_emails])
def test_a_namesake_with_other_ids_gets_no_mark(tmp_path, rows_of):
    ada, ben, cleo = TEAMS[:3]
    files = _gradescope_files([(ada, 2, "s1@x.edu"), (ben, 3, "s2@x.edu"), (cleo, 9, "s9@x.edu")])
    assert _transfer(tmp_path, zipped(files), rows_of(TEAMS))[0] == ["Ada", "Ben"]


def test_a_site_may_put_all_family_names_first(tmp_path):
    files = _moodle_files("Adams Ada_7", "Brown Ben_8")
    assert _transfer(tmp_path, files, _moodle_export(TEAMS))[0] == ["Ada", "Ben"]


@pytest.mark.parametrize(
    ("handles", "marked"), [(["u1", "u2", "x"], ["Ada", "Ben"]), (["u1", "x", "y"], [])]
)
def test_names_on_github_are_logins_only_if_most_of_them_are(tmp_path, handles, marked):
    files = [f"lab-submissions/lab-{handle}/mine.py" for handle in handles]
    assert _transfer(tmp_path, files, _canvas_gradebook(TEAMS))[0] == marked


@pytest.mark.parametrize(
    ("given", "family", "zip_page", "excel_page"),
    [
        ("Łucja", "Wałęsa", "cp852", "cp1250"),
        ("Иван", "Петров", "cp866", "cp1251"),
        ("伟", "王", "gbk", "gbk"),
        ("十和", "能登", "cp932", "cp932"),  # the second byte of two letters is a backslash
        ("Søren", "Ørsted", "cp850", "cp1252"),
    ],
)
@pytest.mark.parametrize("ending", [".py", "_7_assignsubmission_file/mine.py"])
def test_names_that_are_not_unicode_get_no_mark_and_a_remedy(
    tmp_path, given, family, zip_page, excel_page, ending
):
    files = {f"{given} {family}{ending}": BOTH, f"Ada Adams{ending}".replace("7", "8"): BOTH}
    rows = _moodle_export([Person(given, family, 1), Person("Ada", "Adams", 2)])
    assert _transfer(tmp_path, zipped(files), rows)[0] == [given, "Ada"]
    marked, report = _transfer(tmp_path, zipped_on_windows(files, zip_page), rows)
    assert (marked, report.count("Save it with names in UTF-8")) == (["Ada"], 1)
    marked, report = _transfer(tmp_path, zipped(files), rows, excel_page)
    assert (marked, report.count("CSV UTF-8"), "may not match" in report) == (["Ada"], 1, True)


@pytest.mark.parametrize(
    ("file", "zip_page", "other", "excel_page"),
    [
        ("Sıla Li.py", "cp857", Person("Sìla", "Li", 1), "utf-8"),  # noqa: RUF001
        ("lirene_7_9_a.py", "utf-8", Person("Renée", "Li", 1), "cp1252"),
        ("ア Li.py", "cp932", Person("ヂ", "Li", 1), "cp932"),  # they end in "A" and "a"
    ],
)
def test_a_name_that_is_misread_as_another_gets_no_mark(
    tmp_path, file, zip_page, other, excel_page
):
    download = zipped_on_windows({file: BOTH}, zip_page)
    assert _transfer(tmp_path, download, _moodle_export([other]), excel_page)[0] == []


def test_the_order_of_names_is_not_guessed_from_the_few_that_are_unicode(tmp_path):
    people = [Person("Zoë", "Díaz", 1), Person("José", "Ruiz", 2), Person("Li", "Wei", 3)]
    files = dict.fromkeys(["Díaz Zoë.py", "Ruiz José.py", "Li Wei.py"], BOTH)
    rows = _moodle_export([*people, Person("Wei", "Li", 4)])
    assert _transfer(tmp_path, zipped(files), rows)[0] == ["Zoë", "José", "Wei"]
    assert _transfer(tmp_path, zipped(files), rows, "cp1252")[0] == []
    assert _transfer(tmp_path, zipped_on_windows(files, "cp850"), rows)[0] == []


@pytest.mark.parametrize(
    ("files", "rows_of"),
    [
        (["díazzoë_1_7_a.py", "adamsada_2_8_a.py", "brownben_3_9_a.py"], _canvas_gradebook),
        (_moodle_files("Zoë Díaz_1", "Ada Adams_2", "Ben Brown_3"), _worksheet),
    ],
)
def test_an_id_still_matches_if_the_name_is_not_unicode(tmp_path, files, rows_of):
    people = [Person("Zoë", "Díaz", 1), Person("Ada", "Adams", 2), Person("Ben", "Brown", 3)]
    download = zipped_on_windows(dict.fromkeys(files, BOTH), "cp850")
    marked, report = _transfer(tmp_path, download, rows_of(people), "cp1252")
    assert (len(marked), "match" in report) == (3, False)


def test_a_name_in_unicode_is_never_read_in_a_code_page(tmp_path):
    rows = _moodle_export([Person("Łucja", "Li", 1)])
    assert _transfer(tmp_path, ["¥ucja Li.py"], rows)[0] == []


def test_two_submissions_for_one_row_get_no_mark(tmp_path):
    files = _moodle_files("Ada Adams_7", "Ada Adams_8", "Ben Brown_9")
    marked, report = _transfer(tmp_path, files, _moodle_export(TEAMS))
    assert (marked, "another submission fits the same row" in report) == (["Ben"], True)
