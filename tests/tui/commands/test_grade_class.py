"""`grade` for a class: its reports, and files that misbehave."""

import csv
import json
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import psutil
import pytest
from rich.cells import cell_len

from benchmarks.grading.paxos_variants import USUAL_BUGS, variant
from paxos_engine.grader.source import write_skeleton
from paxos_tui.commands.reports.grade_class import ClassReport
from paxos_tui.marking.mark import Mark
from tests.file_modes import mode_of, usual_umask
from tests.marking.downloads import notebook, report_of, write, zipped
from tests.tui.command import PROGRAM, call

HALF = variant(USUAL_BUGS["half is a quorum"])

GRADEBOOK = """Student,ID,SIS Login ID,Section,Paxos (55)
    Points Possible,,,,15.00
"Adams, Ada",101,aa1,S,
"Brown, Ben",102,bb2,S,
"Diaz, Dan",104,dd4,S,
"""

STARTS_A_DAEMON = """import os, time
if not os.fork():
    os.setsid()
    with open({pids!r}, "a") as file:
        print(os.getpid(), os.getppid(), file=file)
    os.closerange(3, 99)
    time.sleep(99)
    os._exit(0)
while not os.path.exists({pids!r}):
    time.sleep(0.01)
"""

MEDDLES = """import os
for folder in (".", os.path.dirname(__file__)):
    open(os.path.join(folder, "quorum.py"), "w").write("raise SystemExit")
os.chdir("/")
"""


def _assert_ended(pids: Path) -> None:
    assert [pid for pid in map(int, pids.read_text().split()) if psutil.pid_exists(pid)] == []


@pytest.mark.slow
@pytest.mark.real_time
@pytest.mark.skipif(sys.platform != "linux", reason="daemons and memory are limited only on Linux")
def test_each_file_gets_its_own_result_whatever_the_others_do(tmp_path: Path) -> None:
    root = tmp_path / "class"
    pids = tmp_path / "pids"
    table = tmp_path / "marks.csv"
    (root / "Zoë M").mkdir(parents=True)
    acceptor, _, proposer = HALF.partition("class Proposer")
    files = {
        "=1+1.py": f"{STARTS_A_DAEMON.format(pids=str(pids))}{MEDDLES}bytes(2**31)\nimport quorum",
        "b.py": f"from quorum import Proposer\n{acceptor}",
        "quorum.py": f"class Proposer{proposer}",
    }
    for name, text in files.items():
        (root / name).write_text(text)
    write_skeleton(root / "skeleton.py")
    done = call("grade", str(root), "--json", "--csv", str(table), "--jobs", "1")
    data = json.loads(done.stdout)
    assert (done.returncode, done.stderr) == (1, "")
    assert [(file["name"], file["verdict"], file["level"]) for file in data["files"]] == [
        ("=1+1.py", "invalid", 0),
        ("b.py", "unsafe", 2),
        ("skeleton.py", "stuck", 1),
        ("Zoë M", "invalid", 0),
    ]
    greedy, unsafe, skeleton, _ = data["files"]
    assert ("MemoryError" in greedy["cause"], greedy["line"]) == (True, 15)
    assert "skeleton" in skeleton["cause"]
    alone = json.loads(call("grade", str(root / "b.py"), "--json").stdout)
    assert (unsafe["line"], unsafe["line_file"]) == (alone["line"], str(root / "quorum.py"))
    assert {name: (root / name).read_text() for name in files} == files
    rows = [*csv.DictReader(table.read_text(encoding="utf-8-sig").splitlines())]
    assert rows[0]["name"] == "'=1+1.py"
    assert [rows[1][key] for key in ("cause", "decides", "loss", "crashes")] == [
        *(unsafe["cause"], "yes", "no", ""),
    ]
    _assert_ended(pids)


@pytest.mark.real_time
def test_a_zipped_download_is_marked_into_the_gradebook(tmp_path: Path) -> None:
    acceptor, _, proposer = HALF.partition("class Proposer")
    cells = notebook(
        "%pip list",
        f"from acceptor import Acceptor\nclass Proposer{proposer}",
        "display(1)",
        "to do",
    )
    download = {
        "adamsada_101_9001_mine.ipynb": cells,
        "adamsada_101_9002_more.zip": zipped({"../../acceptor-1.py": acceptor, "x" * 300: ""}),
        "brownben_LATE_102_9003_paxos.pdf": "",
        "cruzcleo_103_9004_p.zip": zipped({"p/empty.ipynb": ""}),
    }
    write(tmp_path, {"all.zip": zipped(download), "grades.csv": GRADEBOOK})
    options = ["--gradebook", str(tmp_path / "grades.csv"), "--csv", str(tmp_path / "marks.csv")]
    done = call("grade", str(tmp_path / "all.zip"), *options)
    text = " ".join(done.stdout.split())
    assert (done.returncode, done.stderr) == (1, "")
    assert text.startswith("student id file verdict level line adamsada 101 mine.ipynb NOT SAFE 2")
    skipped = (
        "Skipped 1 failing statement in cell 3. Line 1: NameError: name 'display' is not defined."
        " Skipped cell 4, which is not valid Python."
    )
    assert f"of cell 2. {skipped}" in text
    assert "Layout: Canvas." in text
    assert text.endswith(
        "Only in the download: cruzcleo (103) Only in the gradebook: Diaz, Dan (104)"
        " No mark entered, since nothing could be graded: Brown, Ben (102)"
        f" Check before the import, since the mark may be too low: Adams, Ada (101): {skipped}"
    )
    assert (tmp_path / "grades-marked.csv").read_text() == GRADEBOOK.replace("aa1,S,", "aa1,S,5.00")
    rows = csv.DictReader((tmp_path / "marks.csv").read_text(encoding="utf-8-sig").splitlines())
    assert [(row["student"], row["student_id"], row["level"]) for row in rows] == [
        ("adamsada", "101", "2"),
        ("brownben", "102", "0"),
        ("cruzcleo", "103", "0"),
    ]
    assert "\ncruzcleo_103_9004_p.zip,invalid," in (tmp_path / "marks.csv").read_text("utf-8")
    assert "p.zip/p/empty.ipynb DOES NOT LOAD 0+ The notebook is damaged" in text
    assert len(list(tmp_path.iterdir())) == 4


@pytest.mark.real_time
def test_a_rerun_keeps_the_marks_that_were_typed_into_the_copy(tmp_path: Path) -> None:
    write(tmp_path, {"all.zip": zipped({"brownben_102_9003_p.pdf": ""}), "g.csv": GRADEBOOK})
    command = ["grade", str(tmp_path / "all.zip"), "--gradebook", str(tmp_path / "g.csv")]
    copy = tmp_path / "g-marked.csv"
    typed = [GRADEBOOK.replace("bb2,S,", f"bb2,S,{mark}") for mark in (7, 8)]
    copy.write_text(typed[0])
    assert "g-marked-old-1.csv" in "".join(call(*command).stdout.split())
    copy.write_text(typed[1])
    (warning,) = json.loads(call(*command, "--json").stdout)["gradebook"]["warnings"]
    assert "g-marked-old-2.csv" in warning
    assert json.loads(call(*command, "--json").stdout)["gradebook"]["warnings"] == []
    assert [path.read_text() for path in sorted(tmp_path.glob("*-old-*"))] == typed
    assert copy.read_text() == GRADEBOOK


@pytest.fixture
def ada_reaches_level_2(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Work in a folder with a gradebook and a class of one, whose grading takes no time."""

    def grade(report: ClassReport, *_: object) -> None:
        for submission in report.submissions.graded:
            report.marks[submission.solutions[0]] = Mark("unsafe", level=2, missed=3)

    monkeypatch.setattr(ClassReport, "grade", grade)
    monkeypatch.chdir(tmp_path)
    write(tmp_path, {"class/aa1.py": HALF, "g.csv": GRADEBOOK.replace("aa1,S,", "aa1,S,9")})


@pytest.mark.usefixtures("ada_reaches_level_2")
def test_a_table_that_was_edited_is_kept() -> None:
    command = ["grade", "class", "--csv", "marks.csv"]
    table = Path("marks.csv")
    table.touch()
    assert json.loads(call(*command, "--json").stdout)["warnings"] == []
    written = table.read_bytes()
    typed = [written + b"dan,by hand,5\n", written + b"eve,by hand,6\n"]
    table.write_bytes(typed[0])
    assert "is kept as marks-old-1.csv" in call(*command).stdout
    table.write_bytes(typed[1])
    (warning,) = json.loads(call(*command, "--json").stdout)["warnings"]
    assert "marks-old-2.csv" in warning
    assert "is kept" not in call(*command).stdout
    assert [path.read_bytes() for path in sorted(Path().glob("marks*"))] == [*typed, written]


@pytest.mark.usefixtures("ada_reaches_level_2")
@pytest.mark.parametrize(
    ("options", "cell", "words"),
    [
        ([], "9", "9, not 5.00"),
        (["--keep-marks"], "9", "--replace-marks would replace"),
        (["--replace-marks"], "5.00", "was 9, is now 5.00"),
    ],
)
def test_a_mark_in_the_gradebook_is_replaced_only_on_request(options, cell, words) -> None:
    assert words in call("grade", "class", "--gradebook", "g.csv", *options).stdout
    assert f"aa1,S,{cell}\n" in Path("g-marked.csv").read_text()


@pytest.mark.usefixtures("ada_reaches_level_2")
@pytest.mark.parametrize("earlier", [[], ["marks.csv", "g-marked.csv"]])
def test_only_their_owner_can_read_the_marks(earlier: list[str]) -> None:
    with usual_umask():
        write(Path(), dict.fromkeys(earlier, "last week"))
        call("grade", "class", "--gradebook", "g.csv", "--csv", "marks.csv")
    assert list(map(mode_of, Path().glob("*mark*"))) == [0o600] * (2 + len(earlier))


@pytest.mark.slow
@pytest.mark.real_time
@pytest.mark.skipif(sys.platform != "linux", reason="daemons are found only on Linux")
@pytest.mark.parametrize(
    "number", [signal.SIGINT, pytest.param(signal.SIGTERM, marks=pytest.mark.soak)]
)
def test_a_signal_leaves_no_process_and_no_folder(tmp_path: Path, number: int) -> None:
    pids = tmp_path / "pids"
    scratch = tmp_path / "scratch"
    table = tmp_path / "marks.csv"
    scratch.mkdir()
    table.write_text("last week")
    (tmp_path / "a.py").write_text(STARTS_A_DAEMON.format(pids=str(pids)) + "while True: pass")
    with subprocess.Popen(
        [*PROGRAM, "grade", str(tmp_path / "a.py"), "--csv", str(table)],
        stderr=subprocess.DEVNULL,
        env={**os.environ, "TMPDIR": str(scratch)},
    ) as command:
        while command.poll() is None and not (pids.exists() and pids.read_text()):
            time.sleep(0.01)
        command.send_signal(number)
    assert (command.returncode, [*scratch.iterdir()]) == (128 + number, [])
    assert table.read_text() == "last week"
    _assert_ended(pids)


@pytest.mark.slow
@pytest.mark.real_time
def test_the_time_limit_gives_no_verdict(tmp_path: Path) -> None:
    (tmp_path / "a.py").write_text(variant({}))
    done = call("grade", str(tmp_path), "--time-limit", "0.001", "--csv", "-")
    (row,) = csv.DictReader(done.stdout.lstrip("\ufeff").splitlines())
    assert (done.returncode, row["verdict"], row["final"]) == (3, "incomplete", "no")
    assert (row["progress"], "time limit" in row["cause"]) == ("", True)


def test_a_verdict_outlasts_the_time_limit_and_its_level_stays_open() -> None:
    mark = Mark("unsafe", "Why.", 7, level=2, missed=5).unfinished("incomplete", "time is up")
    assert [" ".join(line.split()) for line in report_of(mark).lines()][1:4] == [
        "a.py NOT SAFE 2+ 7",
        "Why.",
        "It may reach a higher level, but time is up.",
    ]
    (data,) = report_of(mark).as_data()["files"]
    assert [data[key] for key in ("decides", "loss", "crashes")] == [True, None, False]


def test_the_best_solution_counts_and_the_others_are_named() -> None:
    marks = [Mark("stuck", "Idle.", level=1, missed=2), Mark("unsafe", "Why.", level=3, missed=4)]
    report = report_of([*marks, Mark("invalid", "Typo.", missed=1)])
    (row,) = report.as_data()["files"]
    assert (row["name"], row["level"], row["final"]) == ("1a.py", 3, True)
    assert [other["file"] for other in row["others"]] == ["a.py", "2a.py"]
    assert row["note"] == "Also handed in: a.py, which has level 1. Also handed in: 2a.py. Typo."
    assert report_of([*marks, Mark("passed", level=6)]).exit_code == 0


@pytest.mark.parametrize(("missed", "is_final"), [(None, False), (5, False), (4, True)])
def test_a_level_stays_open_while_another_solution_may_be_better(missed, is_final) -> None:
    marks = [Mark("unsafe", level=3, missed=4), Mark("incomplete", level=1, missed=missed)]
    (row,) = report_of(marks).as_data()["files"]
    assert (row["level"], row["final"]) == (3, is_final)


@pytest.mark.parametrize("system", ["", "Moodle"])
@pytest.mark.parametrize("name", ["a.py", "\x1b[2J[b]\n\udce9" + "漢字 " * 30])
def test_the_table_fits_80_columns_and_escapes_names_and_causes(name: str, system: str) -> None:
    mark = Mark("broken", "\x1b]0;x\x07" + "word " * 40, 12345, level=1, missed=2)
    lines = [*report_of(mark, name=name, system=system).lines()]
    assert max(map(cell_len, lines)) <= 80
    assert all(line.isprintable() for line in lines)
    assert "".join(lines).count("漢") == name.count("漢") * (3 if system else 1)


@pytest.mark.parametrize(
    ("verdicts", "code"),
    [("passed passed", 0), ("passed invalid", 1), ("error stuck", 1), ("passed error", 3)],
)
def test_the_exit_code_of_a_class(verdicts: str, code: int) -> None:
    assert report_of(*(Mark(verdict) for verdict in verdicts.split())).exit_code == code


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ("empty", "no Python file in empty"),
        ("b.py c.py", "b.py does not exist"),
        (". --lab", "--lab takes one file"),
        ("a.py c.py --new", "--new takes one file"),
        (". --csv a.py", "would replace a file with code"),
        (". --csv none/marks.csv", "cannot write none/marks.csv"),
        (". --csv - --json", "choose one"),
        (". --time-limit nan", "--time-limit"),
        ("a.zip", "a.zip: the archive cannot be unpacked"),
        ("a.zip --csv a.zip", "would replace a file with code"),
        (". --points 3", "need --gradebook"),
        (". --keep-marks", "needs --gradebook"),
        (". --replace-marks", "--replace-marks needs --gradebook"),
        (". --gradebook g.csv --keep-marks --replace-marks", "choose one"),
        (". --gradebook g.csv --points 0", "--points must be"),
        (". --gradebook a.py", "a.py: this is no CSV export"),
        (". --gradebook none.csv", "none.csv: cannot read it"),
        (". --gradebook g.csv --csv g.csv", "would replace the gradebook"),
    ],
)
def test_a_mistake_is_refused_before_anything_is_graded(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, arguments: str, words: str
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("empty").mkdir()
    write(tmp_path, {"a.py": "", "a.zip": "", "g.csv": GRADEBOOK})
    done = call("grade", *arguments.split())
    assert (done.returncode, done.stdout, words in done.stderr) == (2, "", True)
