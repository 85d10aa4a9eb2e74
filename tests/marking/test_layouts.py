"""In every layout, each student gets one row and each file is accounted for."""

import json
import random
from collections import Counter
from pathlib import Path

import pytest

from paxos_tui.marking.submissions import find_submissions
from tests.marking.downloads import ACCEPTOR, BOTH, PROPOSER, notebook, write, zipped

NAMES = ["Ada Adams", "Zoë O'Neil-Díaz", "王 伟", ". Sukarno", "Jo Ng Jr.", "No", "=Al (ext) 2"]

SYSTEMS = {
    "canvas": "Canvas",
    "moodle": "Moodle",
    "moodle-flat": "Moodle",
    "blackboard": "Blackboard",
    "gradescope": "Gradescope",
    "classroom": "GitHub Classroom",
    "plain": None,
}


def _work(rng, tag):
    """Return one student's files. Their solution, if they have one, contains the tag."""
    whole = f"{BOTH}# {tag}\n"
    needs = f"from acceptor import Acceptor\n{PROPOSER}# {tag}\n"
    solved = [
        {"mine.py": whole},
        {"mine.py": needs, "acceptor-1.py": ACCEPTOR},
        {"mine (1).py": whole, "skeleton.py": BOTH, "test_mine.py": "from skeleton import *"},
        {"mine.ipynb": notebook("!ls", whole)},
        {"mine.py.txt": whole.encode("utf-16")},
        {"p.zip": zipped({"p/mine.py": whole, "__MACOSX/p/._mine.py": b"\0", "p/.git/HEAD": ""})},
        {"p.ZIP": zipped({"in.zip": zipped({"mine.py": needs, "acceptor.py": ACCEPTOR})})},
    ]
    damaged = bytearray(zipped({"mine.py": BOTH, "b/c.ipynb": notebook(BOTH)}))
    for _ in range(3):
        damaged[rng.randrange(len(damaged))] = rng.randrange(256)
    unsolved = [{"p.pdf": ""}, {"p.ipynb": "{"}, {"p.zip": bytes(damaged)}, {".DS_Store": ""}]
    work = rng.choice(solved + unsolved)
    extras = rng.sample(["report_1_2_final.pdf", "data.json", "Thumbs.db"], rng.randrange(3))
    return work | dict.fromkeys(extras, "x"), work in solved


def _prefixes(layout, rng, name, number):
    """Return the student's id, and what precedes their file names in each of their attempts."""
    match layout:
        case "canvas":
            short = "".join(filter(str.isalpha, name)).lower()
            return str(number), [f"{short}_{rng.choice(['', 'LATE_'])}{number}_9{number}_"]
        case "moodle":
            return str(number), [f"{name}_{number}_assignsubmission_file{rng.choice(['', '_'])}/"]
        case "moodle-flat":
            return str(number), [f"{name}_{number}_assignsubmission_file_"]
        case "blackboard":
            user = f"{number}_smith"
            days = sorted(rng.sample(range(1, 29), rng.randint(1, 3)))
            return user, [f"Lab_2_{user}_attempt_2026-12-{day:02}-10-00-00_" for day in days]
        case "gradescope":
            folders = [number, number + 10_000][: rng.randint(1, 2)]
            return f"0{number}", [f"assignment_5_export/submission_{folder}/" for folder in folders]
        case "classroom":
            return f"x-{number}", [f"lab-2-submissions/lab-2-x-{number}/"]
    return "", [f"{name} {number}/"]


def _download(layout, rng):
    """Return the files of a random class, and whether each student has a solution."""
    files = {}
    students = {}
    for number in rng.sample(range(900, 1100), rng.randint(3, 6)):
        name = rng.choice(NAMES)
        key, prefixes = _prefixes(layout, rng, name, number)
        key = key or f"{name} {number}"
        for prefix in prefixes:
            work, students[key] = _work(rng, f"<{key}>" if prefix == prefixes[-1] else "old")
            files |= {prefix + file: content for file, content in work.items()}
            if layout == "blackboard":
                files[f"{prefix[:-1]}.txt"] = f"Name: {name} ({key})\r\nAssignment: Lab_2"
            if layout == "gradescope":
                root, folder, _ = prefix.split("/")
                entry = (
                    f"{folder}:\n  :submitters:\n  - :name: {json.dumps(name)}\n    :sid: {key}\n"
                )
                metadata = f"{root}/submission_metadata.yml"
                files[metadata] = files.get(metadata, "") + entry
    if not any(students.values()):
        return _download(layout, rng)
    wrapper = rng.choice(["", "download/", "a/b/"])
    files = {wrapper + name: content for name, content in files.items()}
    return files | {"__MACOSX/._x.py": b"\0", "grades.csv": "", ".DS_Store": ""}, students


def _paths(root, files):
    """Yield the path of every file, also of those in undamaged archives."""
    for name, content in files.items():
        yield root / name
        if name.endswith("p.ZIP"):
            yield from (
                root / name / "in.zip" / file_name for file_name in ("mine.py", "acceptor.py")
            )
        elif name.endswith("p.zip") and b"__MACOSX" in content:
            members = ("p/mine.py", "__MACOSX/p/._mine.py", "p/.git/HEAD")
            yield from (root / name / member for member in members)


@pytest.mark.quick_one_in(9)
@pytest.mark.parametrize("layout", SYSTEMS)
@pytest.mark.parametrize("seeds", [12, pytest.param(500, marks=pytest.mark.soak)])
def test_each_student_has_one_row_and_each_file_one_fate(tmp_path, layout, seeds):
    for seed in range(seeds):
        files, students = _download(layout, random.Random(f"{layout} {seed}"))
        root = tmp_path / f"{seed}{'.zip' if seed % 2 else ''}"
        write(tmp_path, {root.name: zipped(files)}) if seed % 2 else write(root, files)
        found = find_submissions([root])
        assert found.layouts == ([SYSTEMS[layout]] if SYSTEMS[layout] else []), seed
        rows = {row.student.id or row.student.name: row for row in found.graded}
        assert (sorted(rows), len(found.graded)) == (sorted(students), len(students)), seed
        for key, row in rows.items():
            code = [solution.main.read() for solution in row.solutions if not solution.problem]
            tags = [f"<{key}>".encode(encoding) for encoding in ("utf-8", "utf-16-le")]
            assert any(tag in text for text in code for tag in tags) == students[key], seed
        graded = [solution.main.path for row in found.graded for solution in row.solutions]
        fates = Counter([*graded, *found.helpers, *found.archives, *found.ignored])
        assert set(fates.values()) == {1}, seed
        for path in _paths(root, files):
            assert path in fates or not found.ignored.keys().isdisjoint(path.parents), (seed, path)


def _students(root, files):
    write(root, files)
    return [row.student[:2] for row in find_submissions([root]).graded]


@pytest.mark.parametrize(
    ("names", "students"),
    [
        (
            [
                "anon_x7Kq2_9_a.py",
                "LATE_anon_b1_8_a.py",
                "ng--jo_late_7_6_1_2_a.py",
                "o_5_link.html",
            ],
            [("anon_b1", "anon_b1"), ("anon_x7Kq2", "anon_x7Kq2"), ("ng--jo", "7"), ("o", "5")],
        ),
        (
            ["Jo Ng_1_assignsubmission_file/a.py", "Jo Ng_1_assignsubmission_onlinetext/o.html"],
            [("Jo Ng", "1")],
        ),
        (
            [f"A_b_{user}_attempt_2026-01-01-00-00-00_a.py" for user in ("a_ng", "al_ng")],
            [("a_ng", "a_ng"), ("al_ng", "al_ng")],
        ),
        (
            ["x/a_1_2_a.py", "x/b_3_4_a.py", "y/c_5_6_a.py", "y/d_7_8_a.py"],
            [("a", "1"), ("b", "3"), ("c", "5"), ("d", "7")],
        ),
        (["a_1_2_a.py", "b_3_4_a.py", "by mail.pdf"], [("a", "1"), ("b", "3"), ("by mail", "")]),
        (["a_2026_12_p.py", "b_2026_12_p.py"], [("a_2026_12_p", ""), ("b_2026_12_p", "")]),
        (["a/hw_1_2_p.py", "b/hw_1_2_p.py"], [("a", ""), ("b", "")]),
        (["a_1_2_p.py", "b.py", "c.py"], [("a_1_2_p", ""), ("b", ""), ("c", "")]),
    ],
)
def test_unusual_names_and_lookalikes(tmp_path, names, students):
    assert _students(tmp_path, dict.fromkeys(names, BOTH)) == students


def test_without_layouts_each_file_is_a_student(tmp_path):
    write(tmp_path, {"hw_3_1_ada.py": BOTH, "hw_3_2_ben.py": BOTH})
    assert len(find_submissions([tmp_path], layouts=()).graded) == 2


def test_gradescope_names_each_member_of_a_group_and_those_without_files(tmp_path):
    metadata = """---
submission_1:
  :submitters:
  - {":name": Ada, ":sid": 007}
  - {":name": Ben, ":sid": "", ":email": b@example.org}
  :created_at: !ruby/object:Time {}
submission_2: {":submitters": [":name": Jo]}
submission_3: {":submitters": [":name": Jo]}
"""
    files = {f"submission_{n}/p.py": BOTH for n in (1, 2, 4)}
    assert _students(tmp_path, files | {"submission_metadata.yml": metadata}) == [
        *(("Ada", "007"), ("Ben", "b@example.org"), ("Jo", ""), ("Jo", ""), ("submission_4", ""))
    ]
    ada, ben, *_ = find_submissions([tmp_path]).graded
    assert ada.solutions == ben.solutions


@pytest.mark.parametrize("metadata", ["", "[", "a: b", "a: {':submitters': [':name': []]}"])
def test_damaged_gradescope_metadata_costs_only_the_names(tmp_path: Path, metadata):
    write(tmp_path, {"submission_1/p.py": BOTH, "submission_metadata.yml": metadata})
    found = find_submissions([tmp_path])
    assert [row.student.name for row in found.graded] == ["submission_1"]
    assert "submission_metadata.yml cannot be read" in found.warnings[0]


def test_of_two_canvas_files_with_one_name_the_later_counts(tmp_path: Path) -> None:
    names = ["ada_101_999_mine.py", "ada_101_1000_mine.py", "ada_101_998_other.py"]
    write(tmp_path, dict.fromkeys(names, BOTH))
    found = find_submissions([tmp_path])
    assert {solution.main.path.name for solution in found.graded[0].solutions} == set(names[1:])
    assert found.ignored == {tmp_path / names[0]: "a later attempt counts"}
