"""Which files of a class are graded."""

import os
import stat
import zipfile
from pathlib import Path

import pytest

from paxos_tui.marking.submissions import FolderError, find_submissions
from tests.marking.downloads import (
    ACCEPTOR,
    BOTH,
    JOINS,
    PROPOSER,
    notebook,
    write,
    zipped,
)


def _rows(*paths: Path) -> list[str]:
    """Return the solutions of each student, with the reason for any that cannot be graded."""
    found = find_submissions(paths)
    return [
        " + ".join(
            found.name_of(solution.main.path)
            + (f": {solution.problem}" if solution.problem else "")
            for solution in row.solutions
        )
        for row in found.graded
    ]


@pytest.mark.parametrize(
    ("files", "graded"),
    [
        pytest.param(
            {"s10.py": BOTH, "s2.PY": BOTH, "E\u0301mile Z.py": BOTH, "Finn.py": "", "a.pdf": ""},
            [
                "a.pdf: there is no Python file, only a.pdf",
                "\u00c9mile Z.py",
                "Finn.py",
                "s2.PY",
                "s10.py",
            ],
            id="a file for each student, in the usual order",
        ),
        pytest.param(
            {
                "a.py": f"import util, lib.x, enum\n{BOTH}",
                "util.py": "",
                "lib/x.py": "",
                "enum.py": "",
            },
            ["a.py", "enum.py"],
            id="helpers, and a student who is named like a standard module",
        ),
        pytest.param(
            {"a/p.py": f"import b\n{BOTH}", "a/b.py": "", "a/scratch.py": "", "b.py": "def ("},
            ["a/p.py", "b.py"],
            id="one student's helper has the name of another's file",
        ),
        pytest.param(
            {"a/main.py": JOINS, "a/test_it.py": JOINS, "a/acceptor.py": ACCEPTOR}
            | {"a/proposer.py": PROPOSER, "b/src/p.py": BOTH, "b/run.py": "from src.p import *"},
            ["a/main.py", "b/src/p.py"],
            id="classes in two files, a test and a script",
        ),
        pytest.param(
            {"a/p.py": f"import h\n{BOTH}def (", "a/h.py": "", "b/x.py": "", "c/v1.py": BOTH}
            | {"c/v2.py": BOTH, "d": None, "e/paxos.rar": ""},
            [
                "a/p.py",
                "b/x.py",
                "c/v1.py + c/v2.py",
                "d: there is no Python file",
                "e/paxos.rar: only zip archives can be opened",
            ],
            id="every student gets a row",
        ),
        pytest.param(
            {
                "hw/a/p.py": BOTH,
                "hw/b": None,
                "hw/c.py": BOTH,
                "__MACOSX/hw/c.py": "",
                "hw/._c.py": "",
            }
            | {"hw/__pycache__/c.pyc": "", "hw/a/env/pyvenv.cfg": "", "hw/a/env/lib/x.py": BOTH},
            ["hw/a/p.py", "hw/b: there is no Python file", "hw/c.py"],
            id="an unpacked archive with what tools have left",
        ),
        pytest.param(
            {"a/main.py": JOINS, "a/acceptor.py": ACCEPTOR, "a/proposer.py": PROPOSER}
            | {"a/skeleton.py": BOTH, "b.py": BOTH},
            ["a/skeleton.py + a/main.py", "b.py"],
            id="a skeleton does not hide a solution in three files",
        ),
        pytest.param(
            {"a.py": f"open('table.txt')\n{BOTH}", "a.pdf": "", "table.txt": "", "README.md": ""}
            | {"marks.csv": "", "b.ipynb.json": notebook(BOTH), "c.py-1.txt": BOTH},
            ["a.py", "b.ipynb.json", "c.py-1.txt"],
            id="the course's own files, and suffixes that a browser adds",
        ),
        pytest.param(
            {"a/pyvenv.cfg": "", "a/lib/site-packages/x.py": BOTH, "a/p.py": BOTH}
            | {"venv/pyvenv.cfg": "", "venv/bin/x.py": ""},
            ["a/p.py"],
            id="a student's folder that is also a virtual environment",
        ),
        pytest.param(
            {"all/a/p.py": BOTH, "all/b/p.pdf": ""},
            ["all/a/p.py", "all/b: there is no Python file, only p.pdf"],
            id="a folder around a class with only one solution",
        ),
        pytest.param(
            {"a/src/p.py": BOTH, "a/build/lib/p.py": BOTH, "a/tests/test_p.py": ""},
            ["a/src/p.py + a/build/lib/p.py"],
            id="a class of one",
        ),
        pytest.param(
            {"model.py": BOTH} | {f"all/s{n}.py": BOTH for n in range(11)},
            ["model.py", *(f"all/s{n}.py" for n in range(11))],
            id="a class beside the teacher's solution",
        ),
    ],
)
def test_solutions_are_told_from_other_files(
    tmp_path: Path, files: dict[str, str | None], graded: list[str]
) -> None:
    write(tmp_path, files)
    assert _rows(tmp_path) == graded


def test_a_submission_takes_its_helpers_and_data_along_but_no_classmate(tmp_path: Path) -> None:
    files = {"a.py": f"import util\n{BOTH}", "util.py": "import more", "more.py": "", "b.py": BOTH}
    write(tmp_path, files | {"settings.json": ""})
    for paths in ([tmp_path], [tmp_path / "a.py", tmp_path / "b.py", tmp_path / "a.py"]):
        first, _ = find_submissions(paths).graded
        assert {path.name for path in first.solutions[0].files()} == {
            "a.py",
            "util.py",
            "more.py",
            "settings.json",
        }
    assert [path.name for path in find_submissions([tmp_path]).helpers] == ["more.py", "util.py"]


def test_a_named_file_takes_along_a_module_from_a_subfolder(tmp_path: Path) -> None:
    write(tmp_path, {"p.py": "import sys; sys.path.append('lib'); import util", "lib/util.py": ""})
    (found,) = find_submissions([tmp_path / "p.py"]).graded
    assert found.solutions[0].file_at("lib/util.py").path == tmp_path / "lib" / "util.py"


def test_a_named_file_takes_its_package_along(tmp_path: Path) -> None:
    write(tmp_path, {"pkg/__init__.py": "", "pkg/sub/__init__.py": "", "pkg/sub/p.py": BOTH})
    (found,) = find_submissions([tmp_path / "pkg/sub/p.py"]).graded
    assert found.solutions[0].file_at("../__init__.py").path == tmp_path / "pkg/__init__.py"


def test_two_files_with_a_class_each_are_one_solution(tmp_path: Path) -> None:
    write(tmp_path, {"a/acceptor.py": ACCEPTOR, "a/my proposer.py": PROPOSER})
    ((solution,),) = (row.solutions for row in find_submissions([tmp_path]).graded)
    code = solution.main.read().decode("utf-8-sig")
    assert code == f"{PROPOSER}\nfrom acceptor import Acceptor\n"


def test_each_archive_of_a_student_uses_its_own_helper(tmp_path: Path) -> None:
    versions = {f"a/{v}.zip": zipped({"p.py": f"import h\n{BOTH}", "h.py": f"#{v}"}) for v in "xy"}
    write(tmp_path, versions | {"b.py": BOTH})
    solutions = find_submissions([tmp_path]).graded[0].solutions
    assert [solution.file_at("h.py").read() for solution in solutions] == [b"#x", b"#y"]


def test_solutions_beyond_the_limit_are_reported(tmp_path: Path) -> None:
    write(tmp_path, {f"a/src/v{n}.py": BOTH for n in range(9)} | {"b.py": BOTH})
    write(tmp_path, {f"a/v{n}.py": BOTH for n in range(3)})
    found = find_submissions([tmp_path])
    assert (len(found.graded[0].solutions), len(found.ignored), found.helpers) == (10, 2, [])
    assert found.graded[0].notes[0].startswith("2 more files did not count")


def test_the_names_in_an_archive_stay_inside_its_folder(tmp_path: Path) -> None:
    link = zipfile.ZipInfo("link.py")
    link.external_attr = stat.S_IFLNK << 16
    names = ["../../../up.py", "/absolute.py", "win\\..\\..\\dows.py", ".."]
    write(tmp_path, {"a.zip": zipped({"p.py": BOTH, link: "../b.py"} | dict.fromkeys(names, "1"))})
    assert _rows(tmp_path) == ["a.zip/p.py + a.zip/link.py: it is only a link to another file"]
    files = find_submissions([tmp_path]).graded[0].solutions[0].files()
    assert {str(name.relative_to(f"{tmp_path.name}/uploads")) for name in files} == {
        *("p.py", "up.py", "absolute.py", "win/dows.py", "unnamed")
    }


def test_an_archive_may_have_utf8_names_without_saying_so(tmp_path: Path) -> None:
    data = zipped({"Zo__.py": BOTH}).replace(b"Zo__", "Zoë".encode())
    write(tmp_path, {"all.zip": data})
    assert _rows(tmp_path / "all.zip") == ["Zoë.py"]


@pytest.mark.parametrize("is_zipped", [False, True])
def test_work_beyond_a_limit_is_refused_for_that_student_alone(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_zipped: bool
) -> None:
    monkeypatch.setattr("paxos_tui.marking.work.MAX_FILES", 50)
    monkeypatch.setattr("paxos_tui.marking.work.MAX_ARCHIVE_BYTES", 10**6)
    many = {f"{n}.txt": "" for n in range(51)}
    half = zipped({"data": bytes(600_000)})
    nested = zipped({"p.py": BOTH})
    for _ in range(3):
        nested = zipped({"n.zip": nested})
    files = {f"a/{name}": "" for name in many} | {
        "b.zip": zipped({"p.py": BOTH, "1.zip": half, "2.zip": half}),
        "c/p.py": BOTH,
        "c/many.zip": zipped(many),
        "d.zip": zipped({"p.py": BOTH, "1.zip": half} | {f".git/{name}": "" for name in many}),
        "e.zip": nested,
        "f.zip": zipped({"x/" * 2000 + "p.py": BOTH}),
    }
    write(tmp_path, {"all.zip": zipped(files)} if is_zipped else files)
    assert _rows(tmp_path / "all.zip" if is_zipped else tmp_path) == [
        "a: the folder has more than 50 files",
        "b.zip: the archive unpacks to more than 1 MB",
        "c/p.py + c/many.zip: the archive has more than 50 files",
        "d.zip/p.py",
        "e.zip/n.zip/n.zip/n.zip: it is inside of 3 other archives",
        f"f.zip{'/x' * 40}: it is inside of 40 other folders",
    ]


def test_pipes_and_circular_links_do_not_stop_the_search(tmp_path: Path) -> None:
    write(tmp_path, {"a/p.py": BOTH})
    (tmp_path / "a" / "loop").symlink_to(tmp_path)
    os.mkfifo(tmp_path / "pipe.py")
    assert _rows(tmp_path) == ["a/p.py", "pipe.py: this is not a regular file"]


def test_a_folder_with_only_helpers_is_refused(tmp_path: Path) -> None:
    write(tmp_path, {"a.py": "import b", "b.py": "import a"})
    with pytest.raises(FolderError, match="only helper files"):
        find_submissions([tmp_path])


def test_a_folder_without_python_files_is_refused_with_what_it_has(tmp_path: Path) -> None:
    write(tmp_path, {"all.pdf": "", "empty": None})
    with pytest.raises(FolderError, match=r"no Python file in .*, only all\.pdf"):
        find_submissions([tmp_path])


def test_a_log_is_found_in_one_file_or_two(tmp_path):
    leader = "class Leader:\n    def on_request(self, command): pass\n"
    write(tmp_path, {"a/log.py": ACCEPTOR + leader, "a/notes.py": "", "c/p.py": BOTH})
    write(tmp_path, {"b/acceptor.py": ACCEPTOR, "b/leader.py": leader, "c/h.py": "class Leader: 0"})
    a, b, c = (row.solutions for row in find_submissions([tmp_path]).graded)
    assert [solution.main.path.name for solution in (*a, *b, *c)] == ["log.py", "leader.py", "p.py"]
    assert b[0].main.appendix == "\nfrom acceptor import Acceptor\n"


UUID = "-0b9f6c1e-52d7-4a38-9c41-123456789012"


@pytest.mark.parametrize("suffix", ["-1", UUID, " (1)-2"])
@pytest.mark.parametrize("extension", [".py", ".py.txt"])
def test_files_that_canvas_has_renamed_get_their_names_back(tmp_path, suffix, extension):
    files = {
        f"ada_101_1_acceptor{suffix}{extension}": f"import quorum\n{ACCEPTOR}",
        f"ada_101_2_proposer{suffix}{extension}": f"open('a.json'), open('b-1.json')\n{PROPOSER}",
        f"ada_101_3_quorum{suffix}{extension}": "",
        f"ada_101_4_a{suffix}.json": "",
        "ada_101_5_b-1.json": "",
    }
    write(tmp_path, files)
    (row,) = find_submissions([tmp_path]).graded
    (solution,) = row.solutions
    names = {path.name for path in solution.files()}
    assert names == {"acceptor.py", "proposer.py", "quorum.py", "a.json", "b-1.json"}
    assert solution.main.appendix == "\nfrom acceptor import Acceptor\n"


def test_the_latest_copy_of_a_helper_gets_its_name(tmp_path):
    files = {
        "ada_101_1_mine.py": f"import quorum\n{BOTH}",
        "ada_101_2_quorum-7.py": "# old",
        f"ada_101_3_quorum{UUID}.py": "# new",
    }
    write(tmp_path, files)
    (row,) = find_submissions([tmp_path]).graded
    assert row.solutions[0].file_at("quorum.py").read() == b"# new"
