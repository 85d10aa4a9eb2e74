"""The manual's tables of JSON fields name exactly the fields that the commands print."""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import get_args

import pytest

from docs.tools.reference import DOCS
from paxos_engine.distributed.backup.download import Downloaded
from paxos_engine.distributed.risks import Kind
from paxos_tui.commands import backup
from tests.distributed.commands import run
from tests.distributed.harness import LocalCluster
from tests.recorded_traces import TRACES


def table(page: str, after: str) -> dict[str, str]:
    """Return the first table that follows the words `after`: the second cell, by the first."""
    text = (DOCS / "reference" / page).read_text(encoding="utf-8")
    rows = re.search(r"^\|---.*\n((?:\|.*\n)+)", text[text.index(after) :], re.MULTILINE)[1]
    return dict(re.findall(r"^\| (.*?) \| (.*) \|$", rows, re.MULTILINE))


def names(*cells: str) -> set[str]:
    return set(re.findall(r"`([a-z]\w*)`", " ".join(cells)))


def documented(command: str) -> set[str]:
    return names(table("command-line.md", "### JSON output")[f"`{command}`"])


def printed(*arguments: object, stdin: bytes | None = None) -> dict:
    return json.loads(run(*arguments, "--json", stdin=stdin).stdout)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    directory = tmp_path_factory.mktemp("tables") / "c"
    with LocalCluster(directory, on_thread=True, leaders=1, acceptors=1, clients=1):
        run("submit", directory, "incr n")
        yield directory


def test_status(cluster: Path) -> None:
    status = printed("status", cluster)
    assert status.keys() == documented("status")
    for node in status["nodes"]:
        assert node.keys() == names(*table("command-line.md", "Each of the `nodes`"))


def test_the_kinds_of_warnings() -> None:
    assert names(*table("operations.md", "## Warnings")) == set(get_args(Kind))


def test_submit(cluster: Path) -> None:
    chosen = printed("submit", cluster, "-", stdin=b"incr n\n")
    refused = printed("submit", cluster, "-", stdin=b"set x " + b"y" * 70_000)
    listed = printed("submit", cluster, "-", stdin=b"keys\n")
    assert {*chosen, *refused, *listed} == documented("submit")


def test_backup(cluster: Path, tmp_path: Path) -> None:
    usual = printed("backup", cluster, tmp_path / "usual")
    rescued = printed("backup", cluster, tmp_path / "rescued", "--without-quorum")
    checked = printed("backup", "--check", tmp_path / "usual")
    of_one_leader = Downloaded(instance=1, size=1, state_of="L1")
    differing = json.loads(backup._report(of_one_leader, "", without_quorum=False, as_json=True))
    assert {*usual, *rescued, *checked, *differing} == documented("backup")


def test_explain(tmp_path: Path) -> None:
    cut_short = tmp_path / "run.jsonl"
    cut_short.write_bytes((TRACES / "gap.jsonl").read_bytes()[:-500])
    answer = printed("explain", cut_short, "--node", "L1")
    assert {*answer, *answer["because"][0]} == documented("explain")


@pytest.mark.slow
def test_the_chart() -> None:
    chart = printed("replay", TRACES / "no_quorum.jsonl", "--chart")
    rows = table("console.md", "replay FILE --chart")
    assert chart.keys() == names(*rows)
    assert chart["intervals"][0].keys() == names(rows["`intervals`"])
    assert chart["total"].keys() == names(rows["`intervals`"]) - {"marks", "omitted_marks"}
    assert chart["outages"][0].keys() == names(rows["`outages`, `omitted_outages`"])
