"""`paxos-tui serve --report`, and the command's refusals."""

import csv
import io
import json
import os
import shutil
import subprocess
import sys
from datetime import UTC, datetime

import pytest
from click.testing import CliRunner

from paxos_engine.extras import install_command
from paxos_engine.lessons.catalog import BUILT_IN, read_course
from paxos_tui.commands.serve import serve
from paxos_tui.web.classroom import Classroom
from paxos_tui.web.pages import first_page
from paxos_tui.web.protocol import Answered, Finished, Opened
from paxos_tui.web.roster import Roster
from tests.tui.command import call
from tests.tui.lessons import COURSE, EXAMPLE, FIRST_TWENTY

FORMULA = '=HYPERLINK("x") [red]Zoë'


@pytest.fixture
def roster(tmp_path):
    """Two visitors with one name. The first corrects a wrong answer, and solves after watching."""
    roster = Roster(tmp_path)
    room = Classroom(COURSE, BUILT_IN, roster, 5, 60)
    first = roster.add(FORMULA)
    second = roster.add(FORMULA)
    for visitor, event in (
        (first, Answered("majority", "Is it?", "Maybe", False)),
        (first, Answered("majority", "Is it?", "Yes", True)),
        (first, Finished("majority", "watched")),
        (first, Finished("majority", "solved")),
        (first, Finished("majority", "watched")),
        (second, Answered("majority", "Is it?", "Yes", True)),
        (second, Finished("majority", "watched")),
    ):
        assert room.record(visitor, event)
    return roster


def report(roster, *arguments):
    return CliRunner().invoke(serve, ["--report", "--data-dir", str(roster.folder), *arguments])


def test_the_report_says_who_finished_what_and_when_and_counts_first_answers(roster):
    moment = datetime(2026, 3, 2, 9, 30, tzinfo=UTC)
    roster.visitors[0].results[0].solved_at = moment
    roster.save(roster.visitors[0])
    text = report(roster).stdout
    assert f"{FORMULA} (visitor 1): 1 solved, 0 watched" in text
    assert f"{FORMULA} (visitor 2): 0 solved, 1 watched" in text
    assert f"solved  {moment.astimezone():%Y-%m-%d %H:%M}, watched 20" in text
    assert "1 of 2  Is it?\n                     most often: Maybe" in text
    data = json.loads(report(roster, "--json").stdout)
    (done,) = (row for row in data["visitors"][0]["lessons"] if row["status"] != "new")
    assert (datetime.fromisoformat(done["solved_at"]), done["first_wrong"]) == (moment, 1)
    assert not any(visitor.code in json.dumps(data) for visitor in roster.visitors)


@pytest.mark.slow
def test_names_stay_text_in_a_spreadsheet_and_the_terminal(roster):
    def rows(*options):
        text = report(roster, "--csv", *options).stdout_bytes.decode("utf-8-sig")
        return [*csv.DictReader(io.StringIO(text))]

    done = [(row["name"], row["status"]) for row in rows() if row["id"] == "majority"]
    assert done == [(f"'{FORMULA}", "solved"), (f"'{FORMULA}", "watched")]
    (asked,) = (row for row in rows("--questions") if row["answered"] != "0")
    assert (asked["question"], asked["first_wrong"], asked["answered"]) == ("Is it?", "1", "2")
    roster.visitors[0].name = "\x1b]0;edited by hand\x07"
    roster.save(roster.visitors[0])
    assert "␛]0;edited by hand␇" in report(roster).stdout


@pytest.mark.slow
def test_the_first_twenty_lessons_leave_nothing_to_do(roster):
    room = Classroom(COURSE, BUILT_IN, roster, 5, 60)
    first, second = roster.visitors
    for lesson in FIRST_TWENTY:
        room.record(first, Finished(lesson.scenario.id, "solved"))
    room.record(first, Opened("raft"))
    room.record(second, Finished("holes", "solved"))
    text = report(roster).stdout
    assert "(visitor 1): 20 solved, 0 watched, 0 to do\n" in text
    assert "(visitor 2): 0 solved, 1 watched, 20 to do; optional: 1 solved, 0 watched\n" in text
    table = report(roster, "--csv").stdout_bytes.decode("utf-8-sig")
    rows = [*csv.DictReader(io.StringIO(table))]
    assert [row["status"] for row in rows if row["number"] == "1"] == ["solved"] * 20
    assert [(row["number"], row["id"]) for row in rows if row["optional"] == "1"] == [
        ("2", "holes")
    ]
    assert "has 21 lessons plus 4 optional ones" in first_page(COURSE, "")


def test_a_damaged_file_is_named_and_never_replaced(roster):
    (roster.folder / "visitor-2.json").write_text("{")
    result = report(roster)
    assert (result.exit_code, "visitor-2.json is left out" in result.stderr) == (1, True)
    assert "(visitor 1)" in result.stdout
    again = Roster(roster.folder)
    again.load()
    assert again.add("New").number == 3
    assert os.stat(roster.folder / "visitor-3.json").st_mode & 0o077 == 0


@pytest.mark.slow
def test_results_follow_a_moved_course_but_not_another_lesson_of_that_id(roster, tmp_path):
    week3, moved, week4 = (tmp_path / name for name in ("week3", "moved", "week4"))
    week3.mkdir()
    (week3 / "1.toml").write_text(EXAMPLE)
    room = Classroom(read_course(week3), week3, roster, 5, 60)
    room.record(roster.visitors[1], Finished("count", "solved"))
    shutil.copytree(week3, moved)
    edited = EXAMPLE.replace("Make L1 believe", "Let L1 think")
    (week3 / "1.toml").write_text(edited)
    shutil.copytree(week3, week4)
    solved = [
        "(visitor 2): 1 solved" in report(roster, str(c)).stdout for c in (week3, moved, week4)
    ]
    assert solved == [True, True, False]
    assert "Not shown: 1 result of other lessons" in report(roster).stdout


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    ("arguments", "reason"),
    [
        ("--csv", "--csv needs --report"),
        ("--report --new-link", "--new-link does not go with --report"),
        ("--report --csv --json", "choose one"),
        ("--report --data-dir /nowhere", "there is no class in /nowhere"),
        ("nowhere", "cannot be read"),
        ("--public-url example.edu", "must look like"),
        ("--public-url https://example.edu/?a=1", "must look like"),
        ("--port 0 --data-dir /dev/null/class", "cannot keep the class"),
        ("--host=", "--host needs"),
    ],
)
def test_a_mistake_gets_one_line(arguments, reason):
    result = call("serve", *arguments.split())
    assert (result.returncode, result.stderr.count("\n")) == (2, 1)
    assert reason in result.stderr


@pytest.mark.slow
@pytest.mark.real_time
def test_only_serving_needs_the_extra(roster):
    program = f"""
import sys
sys.modules.update(dict.fromkeys(["aiohttp", "psutil", "textual_serve", "yarl"]))
from paxos_tui.cli import cli
cli(["serve", "--report", "--data-dir", {str(roster.folder)!r}], standalone_mode=False)
cli(["serve"])
"""
    result = subprocess.run([sys.executable, "-c", program], capture_output=True, check=False)
    assert b"1 solved" in result.stdout
    assert result.stderr.decode().endswith(f": {install_command('web')}\n")
