"""Marks reach the right cells of a gradebook, or the student is listed."""

import contextlib
import csv
import io
import random
from dataclasses import replace
from decimal import Decimal

import pytest

from paxos_tui.commands.reports.gradebook import GradebookReport
from paxos_tui.marking.exercise import Exercise
from paxos_tui.marking.files import has_stray_bytes
from paxos_tui.marking.gradebook import GradebookError, read_gradebook
from paxos_tui.marking.mark import Mark
from paxos_tui.marking.result import best_result
from paxos_tui.marking.student import Student
from paxos_tui.marking.submissions import find_submissions
from paxos_tui.marking.transfer import transfer_marks
from tests.marking.downloads import BOTH, report_of, write

CANVAS = """\
Student,ID,SIS User ID,SIS Login ID,Section,Paxos (55),Paxos 2 (56),Current Score
,,,,,Manual Posting,,
    Points Possible,,,,,10.00,5.00,(read only)
"Díaz, Zoë",101,007,zd1@example.org,"A; B",,4.50,90.00
"Ng, Jo",102,008,jn2,A,1.00,,
"Ng, Jo",103,009,jn3,A,,,
"O'Neil, Al",104,,ao4,A,EX,,
"""

WORKSHEET = """\
Identifier,Full name,Email address,Status,Group,Grade,Maximum Grade,Grade can be changed,\
Last modified (submission),Last modified (grade),Feedback comments
Participant 11,Zoë Díaz,zd1@example.org,Submitted,Red,,100.00,Yes,-,-,"=Good,
thanks"
Participant 12,Jo Ng,jn2@example.org,Submitted,Blue,,100.00,Yes,-,-,
Participant 13,Jo Ng,jn3@example.org,No submission,Blue,,100.00,Yes,-,-,
"""

MOODLE = """\
First name,Last name,ID number,Email address,Assignment: Paxos (Real),Course total (Real)
Zoë,Díaz,12,zd1@example.org,-,-
Jo,Ng,11,jn2@example.org,-,-
"""


def _cells(text, delimiter=","):
    return list(csv.reader(io.StringIO(text, newline=""), delimiter=delimiter))


def _read(tmp_path, data, *options):
    path = tmp_path / "grades.csv"
    path.write_bytes(data.encode() if isinstance(data, str) else data)
    return read_gradebook(path, *options)


def _fill(gradebook, students, mark=None, **options):
    """Give the students levels 1, 2 and so on. Return the column, the report and the file."""
    marks = [mark or Mark("unsafe", level=n + 1, missed=n + 2) for n in range(len(students))]
    results = [
        row._replace(submission=replace(row.submission, student=Student(*student)))
        for row, student in zip(report_of(*marks).rows, students, strict=True)
    ]
    transfer = transfer_marks(results, gradebook, **options)
    source = gradebook.table.source
    data = gradebook.filled(transfer.scores)
    text = data.decode("cp1252" if has_stray_bytes(source.text) else source.encoding, "replace")
    rows = _cells(text, ";" if gradebook.table.delimiter == ";" else ",")
    column = [rows[student.row][gradebook.column] for student in gradebook.students]
    return column, GradebookReport("copy", transfer).as_data(), rows


def _names(students):
    return [student["student"] for student in students]


def test_canvas_matches_by_id_and_lists_the_rest(tmp_path):
    ids = ["102", "999", "104", "101"]
    students = [("ngjo", number, "Canvas") for number in ids]
    column, data, _ = _fill(_read(tmp_path, CANVAS, "paxos"), students, replace_marks=True)
    assert column == ["6.67", "1.67", "", "EX"]
    (unknown,) = data["only_in_download"]
    assert unknown["student_id"] == "999"
    assert [row["student_id"] for row in unknown["candidates"]] == ["102", "103"]
    assert data["only_in_gradebook"] == [{"student": "Ng, Jo", "student_id": "103"}]
    assert (_names(data["left_out"]), _names(data["replaced"])) == (["O'Neil, Al"], ["Ng, Jo"])


@pytest.mark.parametrize(
    ("text", "students", "column"),
    [
        (WORKSHEET, [("Jo Ng", "13", "Moodle")], ["", "", "16.67"]),
        (WORKSHEET, [("Zoë Díaz", "99", "Moodle")], ["", "", ""]),
        (WORKSHEET, [("Blue", "11", "Moodle")], ["", "16.67", "16.67"]),
        (WORKSHEET, [("zd1",), ("Jo Ng",)], ["16.67", "", ""]),
        (WORKSHEET, [("diaz_zoe",), ("Zoe Diaz",)], ["", "", ""]),
        (WORKSHEET, [("díazzoë", "12", "Canvas")], ["16.67", "", ""]),
        (MOODLE.replace(",12,", ",12.0,"), [("Z", "12", "Gradescope")], ["16.67", "-"]),
        (MOODLE, [("Zoë Díaz", "11", "Moodle")], ["16.67", "-"]),
        (MOODLE, [("Zoë Díaz", "11", "Gradescope")], ["-", "-"]),
        (MOODLE, [("J. Ng", "011", "Gradescope"), ("Zoë Díaz", "5", "Gradescope")], ["-", "16.67"]),
    ],
)
def test_a_mark_goes_only_to_a_row_that_is_certain(tmp_path, text, students, column):
    assert _fill(_read(tmp_path, text, "", Decimal(100)), students)[0] == column


def test_a_level_that_may_be_higher_is_not_entered(tmp_path):
    column, data, _ = _fill(_read(tmp_path, WORKSHEET), [("zd1",)], Mark("incomplete", level=2))
    assert (column[0], data["left_out"][0]["reason"]) == ("", "grading did not finish")


@pytest.mark.parametrize(("level", "scores"), [(1, {}), (6, {1: "100.00"})])
def test_a_skeleton_does_not_stand_in_for_work_that_was_refused(tmp_path, level, scores):
    write(tmp_path, {"class/zd1/skeleton.py": BOTH, "class/zd1/paxos.7z": ""})
    (row,) = find_submissions([tmp_path / "class"]).graded
    marks = [Mark("stuck", level=level, missed=level + 1), Mark("invalid", missed=1)]
    result = best_result(row, dict(zip(row.solutions, marks, strict=True)), Exercise())
    assert transfer_marks([result], _read(tmp_path, WORKSHEET)).scores == scores


def test_a_worksheet_in_another_language_with_decimal_commas(tmp_path):
    header = "ID,Name,E-Mail,Status,Gruppe,Bewertung,Bestwertung,Änderbar,Abgabe,Bewertet,Feedback"
    body = WORKSHEET.partition("\n")[2].replace("Participant ", "Teilnehmer/in")
    gradebook = _read(tmp_path, f"{header}\n{body}".replace("100.00", '"7,50"'))
    assert _fill(gradebook, [("Jo Ng", "12", "Moodle")])[0] == ["", "1,25", ""]


ENGLISH = "Identifier,Full name,Status,Grade,Maximum grade,Grade can be changed,Last modified"
GERMAN = "ID,Name,Status,Bewertung,Bestwertung,Änderbar,Bewertet"


def _worksheet(header, ada, ben=""):
    """Return a worksheet with these cells from the grade on."""
    return f"{header}\nT11,Ada Adams,-,{ada}\nT12,Ben Bell,-,{ben or ada}\n"


@pytest.mark.parametrize(
    ("header", "cells"),
    [
        (GERMAN, ",12,Ja,-"),
        (GERMAN, "5,12,Ja,-"),
        (f"{GERMAN},Text,Bewertet,Feedback", ',12,Ja,-,42,"Montag, 4. Januar 2027",'),
        (f"{GERMAN},Text,Bewertet,Feedback", ',12,Ja,-,"two\nlines",-,"two\nlines"'),
    ],
    ids=["two columns follow", "all have one mark", "all have typed a number", "or two lines"],
)
def test_the_maximum_is_found_in_another_language(tmp_path, header, cells):
    gradebook = _read(tmp_path, _worksheet(header, cells))
    assert (gradebook.title, gradebook.points) == ("Bewertung", 12)


def test_an_export_with_colons_is_read_and_keeps_them(tmp_path):
    text = '"First name":"Last name":"Assignment: Paxos, part 1 (Real)"\nAda:Adams:-\n'
    gradebook = _read(tmp_path, text, "", Decimal(12))
    assert [student.name for student in gradebook.students] == ["Ada Adams"]
    assert gradebook.filled({1: "2.00"}).decode() == text.replace(":-", ":2.00")


@pytest.mark.parametrize(
    ("header", "yes", "no", "encoding"),
    [
        (ENGLISH, "Yes", "No", "utf-8"),
        (ENGLISH, "", "NO", "utf-8"),
        (GERMAN, "Ja", "Nein", "utf-8"),
        (f"{GERMAN},Feedback", "In Bewertung,Ja", "Freigegeben,Nein", "utf-8"),
        (GERMAN, "是", "否", "utf-8"),
        (GERMAN, "Sim", "Não", "cp1252"),
        (GERMAN, "Sí", "No", "cp1252"),
    ],
)
def test_a_locked_grade_is_left_out(tmp_path, header, yes, no, encoding):
    text = _worksheet(header, f",12,{yes},-", f",12,{no},-")
    students = [("Ada Adams",), ("Ben Bell",)]
    column, data, _ = _fill(_read(tmp_path, text.encode(encoding)), students)
    assert (column, data["filled"]) == (["2.00", ""], 1)
    assert data["left_out"] == [
        {"student": "Ben Bell", "student_id": "12", "reason": "the grade is locked in Moodle"}
    ]


@pytest.mark.parametrize(("word", "warnings"), [("Ja", 0), ("Ndiyo", 1)])
def test_locks_in_an_unknown_language_get_a_warning(tmp_path, word, warnings):
    _, data, _ = _fill(_read(tmp_path, _worksheet(GERMAN, f",12,{word},-")), [("Ada Adams",)])
    assert (data["filled"], len(data["warnings"])) == (1, warnings)


@pytest.mark.parametrize(
    ("header", "cells", "words"),
    [
        (ENGLISH.replace("Maximum grade", "Scale"), ",Done,Yes,-", "has a scale"),
        (GERMAN, ',"Nicht bestanden\nBestanden",Ja,-', "has a scale"),
        (GERMAN, '2,"1\n2\n3",Ja,-', "has a scale"),
        (ENGLISH, ",0.00,Yes,-", "has no grade"),
        (ENGLISH.replace("Maximum grade,", ""), ",Yes,-", "has no grade"),
        (ENGLISH.replace("Maximum grade", "Marking workflow state"), ",,Yes,-", "has no grade"),
        (GERMAN.replace("Bestwertung,", ""), ",Ja,-", "no Moodle .* with a maximum grade"),
        (ENGLISH, ",10.00,Yes,-", "above the maximum of 10.00: lower --points"),
        (GERMAN, ',"11,99",Ja,-', "above the maximum of 11,99"),
    ],
)
def test_marks_that_moodle_would_skip_are_refused(tmp_path, header, cells, words):
    with pytest.raises(GradebookError, match=words):
        _read(tmp_path, _worksheet(header, cells), "", Decimal(12))


@pytest.mark.parametrize("maximum", [{}, {"Bestwertung": '"0,00"'}], ids=["present", "older"])
@pytest.mark.parametrize(
    "details",
    [
        {"Status": "Zur Bewertung abgegeben", "Gruppe": "1"},
        {"E-Mail-Adresse": "ada7@uni.example", "Abteilung": "12", "Status": "Keine Abgabe"},
        {"Anmeldename": "ada7", "ID-Nummer": "4711", "E-Mail-Adresse": "ada@uni.example"},
    ],
    ids=["group", "department", "student number"],
)
def test_no_other_number_is_the_maximum_of_a_worksheet_without_a_grade(tmp_path, details, maximum):
    cells = {"ID": "T11", "Name": "Ada Adams", **details, "Bewertung": "", **maximum}
    cells |= {"Änderbar": "Ja", "Abgegeben": "-", "Bewertet": "-", "Feedback": ""}
    with pytest.raises(GradebookError, match="with a maximum grade"):
        _read(tmp_path, f"{','.join(cells)}\n{','.join(cells.values())}\n")
    cells = {"ID": "T11", "Name": "Ada Adams", **details, "Bewertung": "", "Bestwertung": "20"}
    cells |= {"Änderbar": "Ja", "Abgegeben": "-"}
    gradebook = _read(tmp_path, f"{','.join(cells)}\n{','.join(cells.values())}\n")
    assert (gradebook.title, gradebook.points) == ("Bewertung", 20)


@pytest.mark.parametrize(
    ("header", "cells"),
    [
        (ENGLISH.replace("Maximum grade", "Note maximale"), ',"20,00",Yes,-'),
        ("Identifier,Full name,Status,Grade,Last modified (grade)", ",-"),
    ],
    ids=["only some headings are translated", "columns were deleted"],
)
def test_a_worksheet_without_the_heading_of_its_maximum_takes_points(tmp_path, header, cells):
    assert _read(tmp_path, _worksheet(header, cells), "", Decimal(12)).points == 12


def test_canvas_takes_more_than_its_points(tmp_path):
    assert _read(tmp_path, CANVAS, "paxos", Decimal(12)).points == 12


@pytest.mark.parametrize(
    ("text", "name", "cell", "score"),
    [(CANVAS, "Paxos 2", (3, 6), "0.83"), (WORKSHEET, "", (1, 5), "16.67")],
)
def test_only_the_mark_changes_however_the_file_was_saved(tmp_path, text, name, cell, score):
    expected = _cells(text)
    expected[cell[0]][cell[1]] = score
    for seed in range(60):
        rng = random.Random(seed)
        rows = _cells(text)
        saved = io.StringIO()
        rows.insert(rng.randrange(5), rng.choice([[], [""] * 8]))
        title = rng.choice([[], [["Autumn, week 3"]], [["sep=;"]]])
        quoting = rng.choice([csv.QUOTE_ALL, csv.QUOTE_MINIMAL])
        csv.writer(saved, delimiter=rng.choice(",;\t"), quoting=quoting).writerows(title + rows)
        data = saved.getvalue().encode(rng.choice(["utf-8", "utf-8-sig", "utf-16", "cp1252"]))
        gradebook = _read(tmp_path, data, name)
        assert _fill(gradebook, [("zd1",)], replace_marks=True)[2] == expected, seed


@pytest.mark.parametrize("text", [CANVAS, WORKSHEET, MOODLE])
def test_a_damaged_gradebook_is_read_or_refused(tmp_path, text):
    for seed in range(100):
        rng = random.Random(seed)
        start = seed * len(text) // 100
        damaged = text[:start] + rng.choice('",;\n\0') + text[start + rng.choice([0, 9, 999]) :]
        with contextlib.suppress(GradebookError):
            _fill(_read(tmp_path, damaged, "(55)" if text == CANVAS else ""), [("zd1",)])


@pytest.mark.parametrize(
    ("text", "column", "words"),
    [
        (CANVAS, "", r'--column; it has "Paxos \(55\)" and "Paxos 2 \(56\)"'),
        (CANVAS, "Raft", 'no assignment is called "Raft"'),
        (CANVAS.replace("10.00", "0.00"), "55", "has 0.00 points: give them with --points"),
        (CANVAS.replace("10.00", '"1,000"'), "55", "has 1,000 points"),
        (CANVAS.replace('Al"', "Al"), "55", "quotation marks"),
        (MOODLE, "", "does not say how many points"),
        (MOODLE.partition("\n")[0], "", "lists no students"),
        ("name,level\nada,6", "", "no CSV export"),
    ],
)
def test_an_unclear_gradebook_is_refused_with_the_cause(tmp_path, text, column, words):
    with pytest.raises(GradebookError, match=words):
        _read(tmp_path, text, column)


def test_an_earlier_mark_that_stays_is_named(tmp_path):
    sheet = _read(tmp_path, _read(tmp_path, WORKSHEET).filled({1: "12.00"}))
    column, data, _ = _fill(sheet, [("zd1",)], Mark("incomplete", level=2))
    assert column[0] == "12.00"
    assert data["left_out"][0]["reason"] == "grading did not finish, so 12.00 stays"


@pytest.mark.parametrize(
    ("encoding", "note"),
    [
        ("cp1250", "Świetnie, ale spóźnione"),
        ("gbk", "很好 但是迟交了亐"),
        ("cp932", "表示 ①"),
        ("utf-16", "Świetnie 很好"),
        ("utf-16-be", "Świetnie 很好"),
        ("utf-32", "Świetnie 很好"),
        ("utf-8", "stray \udcff byte, é"),
        ("utf-8-sig", "stray \udcff byte, é"),
    ],
)
@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_every_other_cell_keeps_its_bytes(tmp_path, encoding, note, newline):
    def saved(text):
        text = text.replace("=Good", f'""{note}""').replace("Zoë Díaz", '"Zoe Diaz"')
        return text.replace("\n", newline).encode(encoding, "surrogateescape")

    gradebook = _read(tmp_path, saved(WORKSHEET))
    assert gradebook.filled({1: "5.00"}) == saved(WORKSHEET.replace("Red,,", "Red,5.00,"))
    warnings = _fill(gradebook, [("zd1",)])[1]["warnings"]
    assert len(warnings) == (encoding != "utf-8-sig")


def test_a_column_whose_name_is_not_unicode_is_refused_with_the_remedy(tmp_path):
    text = CANVAS.replace("Paxos 2", "作业").replace("Díaz, Zoë", "Diaz, Zoe")
    with pytest.raises(GradebookError, match='save it as "CSV UTF-8"'):
        _read(tmp_path, text.encode("gbk"), "作业")
    assert _read(tmp_path, text, "作业").title == "作业 (56)"


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16-le", "utf-16-be", "utf-32-be"])
def test_a_byte_order_mark_is_read_and_written(tmp_path, encoding):
    gradebook = _read(tmp_path, f"\ufeff{WORKSHEET}".encode(encoding))
    column, _, rows = _fill(gradebook, [("Zoë Díaz",)])
    assert (column[0], rows[0][0], rows[1][1]) == ("16.67", "Identifier", "Zoë Díaz")


@pytest.mark.parametrize(
    ("options", "listed", "column"),
    [
        ({"replace_marks": True}, "replaced", ["3.33", "1.67", "", "EX"]),
        ({}, "kept", ["3.33", "1.00", "", "EX"]),
    ],
)
def test_an_earlier_mark_is_listed_with_the_new_one(tmp_path, options, listed, column):
    gradebook = _read(tmp_path, CANVAS, "paxos")
    cells, data, _ = _fill(gradebook, [("jn2",), ("zd1",)], **options)
    assert cells == column
    assert data[listed] == [
        {"student": "Ng, Jo", "student_id": "102", "old": "1.00", "new": "1.67"}
    ]


@pytest.mark.parametrize(
    ("levels", "reasons"),
    [
        ([], ["No numpy."]),
        ([1], ["a.py may be better, but does not load. No numpy."]),
        ([6], []),
    ],
)
def test_a_mark_that_may_be_too_low_through_our_fault_is_listed(tmp_path, levels, reasons):
    marks = [Mark("invalid", "No numpy.", missed=1)]
    marks += [Mark("stuck", level=level, missed=level + 1) for level in levels]
    _, data, _ = _fill(_read(tmp_path, WORKSHEET), [("zd1",)], marks)
    assert [notice["reason"] for notice in data["to_check"]] == reasons


@pytest.mark.parametrize("doubts", [(), ("It breaks a rule.",)])
def test_a_pass_that_breaks_a_rule_gets_its_mark_and_is_listed(tmp_path, doubts):
    (row,) = report_of(Mark("passed", level=6, doubts=doubts)).rows
    row = row._replace(submission=replace(row.submission, student=Student("zd1")))
    report = GradebookReport("copy", transfer_marks([row], _read(tmp_path, WORKSHEET)))
    data = report.as_data()
    assert data["filled"] == 1
    assert [notice["reason"] for notice in data["to_check"]] == list(doubts)
    title = "Check before the import, since the mark may be too high:"
    assert (title in report.lines()) == bool(doubts)


def test_headings_may_have_spaces_that_do_not_break(tmp_path):
    text = CANVAS.replace("Points Possible", "Points\xa0Possible").replace("SIS ", "SIS\xa0")
    assert _fill(_read(tmp_path, text, "paxos"), [("zd1",)])[0][0] == "1.67"
