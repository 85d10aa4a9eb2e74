"""Which files of a class are graded."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from paxos_tui.marking.submissions import FolderError, find_submissions

ACCEPTOR, PROPOSER = "class Acceptor: pass\n", "class Proposer: pass\n"
BOTH = ACCEPTOR + PROPOSER
JOINS = "from acceptor import Acceptor\nfrom proposer import Proposer\n"


def _write(root: Path, files: dict[str, str | None]) -> None:
    """Write files; None stands for a folder."""
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).mkdir() if text is None else (root / name).write_text(text)


@pytest.mark.parametrize(
    ("files", "graded"),
    [
        pytest.param(
            {"s10.py": BOTH, "s2.PY": BOTH, "E\u0301mile Z.py": BOTH, "Finn.py": "", "a.pdf": ""},
            ["\u00c9mile Z.py", "Finn.py", "s2.PY", "s10.py"],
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
            | {"c/v2.py": BOTH, "d": None, "e/paxos.zip": ""},
            ["a/p.py", "b/x.py", "c/v1.py", "c/v2.py", "d", "e"],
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
            ["hw/a/p.py", "hw/b", "hw/c.py"],
            id="an unpacked archive with what tools have left",
        ),
    ],
)
def test_solutions_are_told_from_other_files(
    tmp_path: Path, files: dict[str, str | None], graded: list[str]
) -> None:
    _write(tmp_path, files)
    assert [each.name for each in find_submissions([tmp_path]).graded] == graded


def test_a_submission_takes_its_helpers_and_data_along_but_no_classmate(tmp_path: Path) -> None:
    files = {"a.py": f"import util\n{BOTH}", "util.py": "import more", "more.py": "", "b.py": BOTH}
    _write(tmp_path, files | {"settings.json": ""})
    for paths in ([tmp_path], [tmp_path / "a.py", tmp_path / "b.py", tmp_path / "a.py"]):
        first, _ = find_submissions(paths).graded
        assert {path.name for path in first.neighbours} == {"util.py", "more.py", "settings.json"}
    assert [path.name for path in find_submissions([tmp_path]).helpers] == ["more.py", "util.py"]


def test_a_named_file_takes_along_a_module_from_a_subfolder(tmp_path: Path) -> None:
    _write(tmp_path, {"p.py": "import sys; sys.path.append('lib'); import util", "lib/util.py": ""})
    (found,) = find_submissions([tmp_path / "p.py"]).graded
    assert found.neighbours == [tmp_path / "lib" / "util.py"]


def test_pipes_and_circular_links_do_not_stop_the_search(tmp_path: Path) -> None:
    _write(tmp_path, {"a/p.py": BOTH})
    (tmp_path / "a" / "loop").symlink_to(tmp_path)
    os.mkfifo(tmp_path / "pipe.py")
    assert [each.name for each in find_submissions([tmp_path]).graded] == ["a/p.py", "pipe.py"]


def test_a_folder_without_python_files_is_refused_with_what_it_has(tmp_path: Path) -> None:
    _write(tmp_path, {"all.zip": "", "empty": None})
    with pytest.raises(FolderError, match=r"no Python file in .*, only all\.zip"):
        find_submissions([tmp_path])
