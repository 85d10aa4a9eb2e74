"""What `paxos-tui run` reports besides the history: broken nodes, and why commands wait."""

import json
import re
import subprocess
from pathlib import Path

import pytest

from paxos_engine.roles.history.machine import KeyValueStore
from paxos_engine.roles.values import PORTABLE_HASH
from paxos_tui.commands.reports import run
from paxos_tui.commands.reports.run import run_demo
from paxos_tui.commands.shared.workloads import KEYS, WORKLOADS
from tests.runtime.driving import new_cluster, until
from tests.tui.command import PROGRAM, call

SMALL = ("--snapshot-every", "50", "--retain", "200")


def test_a_node_that_is_broken_is_named_with_its_reason_and_the_run_is_good(tmp_path: Path) -> None:
    data = ("--data-dir", str(tmp_path / "data"))
    assert call("run", "--commands", "20", *data).returncode == 0
    log = tmp_path / "data" / "A1" / "log-00000001"
    damaged = bytearray(log.read_bytes())
    damaged[damaged.index(b"\xa5PXR") + 45] ^= 1
    log.write_bytes(damaged)
    done = call("run", "--commands", "20", *data)
    assert done.returncode == 0
    [line] = [line for line in done.stdout.splitlines() if line.startswith("A1 broken")]
    assert "log-00000001 is damaged at offset" in line
    report = json.loads(call("run", "--commands", "20", "--json", *data).stdout)
    assert set(report["broken"]) == {"A1"}
    assert "is damaged at offset" in report["broken"]["A1"]


@pytest.mark.slow
def test_commands_that_wait_are_said_to_wait_for_whom_and_what_to_do() -> None:
    done = call("run", "--commands", "900", "--fail", "L1", "--timeout", "3", *SMALL)
    assert done.returncode == 1
    wanted = "the logs are full, and wait for L1: bring it back, or write it off"
    assert f"why they wait     {wanted}" in done.stdout
    done = call("run", "--commands", "3", "--fail", "A1,A2,A3", "--timeout", "1", "--json")
    assert json.loads(done.stdout)["waiting"] == "2 of 5 acceptors up, 3 needed"


@pytest.mark.slow
def test_a_leader_whose_disk_is_gone_is_written_off_by_name(tmp_path: Path) -> None:
    data = ("--data-dir", str(tmp_path / "data"))
    assert call("run", "--commands", "20", *data, *SMALL).returncode == 0
    for file in (tmp_path / "data" / "L1").iterdir():
        file.unlink()
    done = call("run", "--commands", "900", "--write-off", "l1", *data, *SMALL)
    assert done.returncode == 0, done.stdout
    assert "L1 broken" in done.stdout
    done = call("run", "--commands", "9", "--write-off", "L2", *data, *SMALL)
    assert done.returncode == 2
    assert "the disk of L2 is in order" in done.stderr


def test_a_workload_of_commands_leaves_a_state_and_equal_hashes() -> None:
    done = call("run", "--commands", "400", "--workload", "kv", "--full", "--json")
    assert done.returncode == 0
    report = json.loads(done.stdout)
    assert len(set(report["states"].values())) == 1
    values = [value for _, value in report["histories"]["L1"] if value is not None]
    assert sorted(values) == sorted(WORKLOADS["kv"](n) for n in range(1, 401))


@pytest.mark.parametrize(("name", "kinds"), [("opaque", 0), ("kv", 5)])
def test_a_workload_uses_every_kind_of_command_and_its_state_has_a_bound(
    name: str, kinds: int
) -> None:
    store = KeyValueStore()
    words = set()
    for number in range(1, 30_001):
        value = WORKLOADS[name](number)
        words.add(value.split()[0] if " " in value else "opaque")
        assert not store.apply(value).result.startswith("error: n")
    assert len(words) == max(1, kinds)
    assert (KEYS < len(store.items) <= 2 * KEYS) if kinds else not store.items


def test_what_is_chosen_while_the_histories_are_read_is_in_none_of_them() -> None:
    cluster = new_cluster()
    history = cluster.history
    cluster.history = lambda leader: cluster.submit("late").result() and history(leader)
    report = run_demo(cluster, 5, [], 60)
    assert report.good
    assert report.histories["L1"] == report.histories["L2"]
    assert [value for _, value in report.histories["L1"]].count("late") == 0


def test_existing_history_in_the_data_directory_is_reported(tmp_path: Path) -> None:
    data = ("--data-dir", str(tmp_path / "data"))
    first = call("run", "--commands", "20", *data)
    assert "holds a history" not in first.stderr
    assert "from submission to answer, 20 submitted at once" in first.stdout
    again = call("run", "--commands", "1", *data)
    assert "data holds a history up to instance 2" in again.stderr
    assert "continuing from there" in again.stderr


def test_commands_with_a_data_directory_are_explained_under_each_name(tmp_path: Path) -> None:
    first = tmp_path / "first.jsonl"
    second = tmp_path / "second.jsonl"
    for file in (first, second):
        call("run", "--commands", "3", "--data-dir", str(tmp_path / "data"), "--record", str(file))
    client = re.findall(r"C1-[0-9a-f]+", first.read_text())[0]
    for name in ("C1", client, client.swapcase()):
        assert "has its answer" in call("explain", str(first), "--command", f"{name}#2").stdout
        assert "is a client" in call("explain", str(first), "--node", name).stdout
    assert "is chosen in #" in call("explain", str(second), "--command", f"{client}#2").stdout


@pytest.mark.slow
def test_the_latencies_of_a_long_run_are_not_only_those_of_its_start(monkeypatch) -> None:
    monkeypatch.setattr(run, "MAX_LATENCY_SAMPLES", 10)
    with new_cluster() as cluster:
        tracker = run._CommandTracker(cluster.runner)
        for number in range(60):
            if number == 10:
                cluster.faults.set_disk_delay(0.5)
            tracker.add(f"v{number}", cluster)
            until(lambda count=number: tracker.answered > count)
    assert len(tracker.latencies) == 10
    assert run.percentiles(tracker.latencies)["p50"] >= 500


def test_a_report_says_what_its_lists_leave_out(monkeypatch) -> None:
    done = call("run", "--commands", "25", "--fail", "A1,A2,A3", "--timeout", "1")
    assert "command-10 and 15 more" in done.stdout
    monkeypatch.setattr(run, "MAX_HISTORY", 3)
    assert "only the last 3 instances" in call("run", "--commands", "9", "--full").stdout


@pytest.mark.slow
@pytest.mark.real_time
@pytest.mark.parametrize("options", [(), ("--fail", "A1,A2,A3", "--timeout", "3600")])
def test_a_run_ends_when_the_reader_of_its_recording_does(options: tuple[str, ...]) -> None:
    command = [*PROGRAM, "run", "--commands", "10000000", "--record", "-", *options]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        try:
            assert json.loads(process.stdout.readline())["event"] == "header"
            process.stdout.close()
            assert process.wait(60) == 141
        finally:
            process.kill()
        assert b"Traceback" not in process.stderr.read()


def test_its_commands_are_independent(tmp_path: Path) -> None:
    recording = tmp_path / "run.jsonl"
    assert call("run", "--commands", "1", "--record", str(recording)).returncode == 0
    flags = re.findall(r'"open session", "oldest": (\d+)', recording.read_text())
    assert set(map(int, flags)) == {PORTABLE_HASH}
