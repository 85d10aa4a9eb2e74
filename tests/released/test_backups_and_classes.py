"""The backups and the class folders of earlier versions open whole."""

import json
import re
from datetime import datetime
from pathlib import Path

import pytest

from paxos_engine import connect
from tests.distributed.harness import TIMEOUT, LocalCluster
from tests.released.stored import each_release_with, extract
from tests.released.write import KEYS, LAST_COMMANDS, ROUNDS
from tests.tui.command import call
from tests.web.client import student
from tests.web.stub_site import running, site

each_backup = each_release_with("cluster.backup")
each_class = each_release_with("class.tar.xz")

VALUES = {f"k{key}": str(KEYS * (ROUNDS - 1) + key) for key in range(2, KEYS)} | {
    "k1": "swapped",
    "city": "Zürich 東京",
    "motto": "two  spaces",
    "visits": "2",
}


def read_json(path: Path):
    return json.loads(path.read_text(encoding="utf-8"))


@each_backup
def test_a_backup_passes_its_check_with_the_same_facts(release: Path) -> None:
    result = call("backup", "--check", str(release / "cluster.backup"), "--json")
    assert (result.returncode, result.stderr) == (0, "")
    found = json.loads(result.stdout)
    assert found.items() >= read_json(release / "backup.json").items()
    assert not found["without_quorum"]


@each_release_with("cluster.backup")
@pytest.mark.real_time
def test_a_backup_restores_with_every_value(release: Path, tmp_path: Path) -> None:
    directory = tmp_path / "restored"
    smallest = ("--leaders", "1", "--acceptors", "1", "--clients", "1")
    result = call("init", str(directory), "--from", str(release / "cluster.backup"), *smallest)
    assert result.returncode == 0, result.stderr
    with LocalCluster(directory, on_thread=True), connect(directory, TIMEOUT) as cluster:
        answers = {key: cluster.submit(f"get {key}") for key in (*VALUES, "k0", "never-set")}
        found = {key: answer.result(TIMEOUT).result for key, answer in answers.items()}
        last = read_json(release / "backup.json")["instance"]
        history = cluster.subscribe(from_instance=last - len(LAST_COMMANDS) + 1)
        commands = tuple(history.get(TIMEOUT).value for _ in LAST_COMMANDS)
    assert found.pop("k0") == found.pop("never-set")
    assert found == VALUES
    assert commands == LAST_COMMANDS


@pytest.fixture
def class_folder(release: Path, tmp_path: Path) -> Path:
    extract(release / "class.tar.xz", tmp_path)
    return tmp_path / "class"


@each_class
@pytest.mark.real_time
async def test_visitors_return_by_the_old_link_with_their_cookie_or_code(
    release: Path, class_folder: Path
) -> None:
    known = read_json(release / "class.json")
    async with site(class_folder) as served:
        link = served.root.removesuffix("/") + known["link"]
        assert served.link == link
        for visitor, row in zip(known["visitors"], known["report"]["visitors"], strict=True):
            async with student(link) as same_browser, student(link) as other_browser:
                for response in (
                    await same_browser.request(cookies=visitor["cookies"]),
                    await other_browser.request("return", {"code": visitor["code"]}),
                ):
                    assert visitor["name"] in response.page
                    assert visitor["code"] in response.page
                console = await running(other_browser)
            statuses = json.loads(re.search(r'"statuses":(\{.*?\})', console.output)[1])
            assert {name: status for name, status in statuses.items() if status != "new"} == {
                lesson["id"]: lesson["status"]
                for lesson in row["lessons"]
                if lesson["status"] != "new"
            }


@each_class
def test_a_class_keeps_its_report(release: Path, class_folder: Path) -> None:
    result = call("serve", "--report", "--json", "--data-dir", str(class_folder))
    assert (result.returncode, result.stderr) == (0, "")
    old = read_json(release / "class.json")["report"]
    assert facts(json.loads(result.stdout)) == facts(old)


def facts(report):
    """Return what a report says of the class, whatever the time zone and the lessons added."""
    lessons = {
        (visitor["number"], row["id"]): (
            row["status"],
            row["answered"],
            row["first_wrong"],
            [row[key] and datetime.fromisoformat(row[key]) for key in ("watched_at", "solved_at")],
        )
        for visitor in report["visitors"]
        for row in visitor["lessons"]
        if row["status"] != "new" or row["answered"]
    }
    questions = {
        (row["id"], row["question"]): (
            row["answered"],
            row["first_wrong"],
            row["most_common_wrong"],
        )
        for row in report["questions"]
        if row["answered"]
    }
    names = [(visitor["number"], visitor["name"]) for visitor in report["visitors"]]
    return names, lessons, questions, report["results_of_other_lessons"]
