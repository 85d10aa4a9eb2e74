"""Logs are moved or changed under a loaded cluster of processes, and the advice loses nothing."""

import json
import re
import shlex
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from paxos_engine import connect
from paxos_engine.distributed.control import Control
from paxos_engine.distributed.init import predecessor
from paxos_engine.distributed.rpc import RpcError
from paxos_engine.distributed.spec import Options
from paxos_engine.runtime.log_watch import CHECK_SECONDS
from tests.distributed.commands import mistake, run
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for
from tests.distributed.inspection import stored
from tests.distributed.load import Load
from tests.storage import tampering

OPTIONS = Options(heartbeat_every=0.05, election_timeout=0.3)
# The nodes notice a loss at different moments. An election in between would write to the logs.
IDLE_OPTIONS = Options(heartbeat_every=0.05, election_timeout=4 * CHECK_SECONDS)
SERVERS = ("L1", "L2", "A1", "A2", "A3")


@pytest.fixture
def options() -> Options:
    return OPTIONS


@pytest.fixture
def cluster(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, options) -> Iterator[LocalCluster]:
    monkeypatch.chdir(tmp_path)  # for FILE and NEW
    monkeypatch.setattr(predecessor, "PROBE_SECONDS", 0.0)
    with LocalCluster(tmp_path / "c", on_thread=True, options=options, clients=1) as running:
        yield running


@contextmanager
def loaded(cluster: LocalCluster) -> Iterator[Load]:
    with connect(cluster.directory, TIMEOUT) as program:
        load = Load(program, "n", burst=2, window=20)
        try:
            load.wait_for_answer()
            yield load
        finally:
            load.close()


def lose_all_logs(cluster: LocalCluster, tamper, folder: Path) -> int:
    """Tamper with `folder` under load, and return the highest count that was answered."""
    with loaded(cluster) as load:
        if tamper is tampering.move_to_another_volume:
            tamper(folder, after_copy=load.wait_for_answer)
        else:
            tamper(folder)
        wait_for(lambda: all(cluster.status(name).log_state == "lost" for name in SERVERS))
        load.close()
        answered = load.highest_answer()
    cluster.control("C1", "kill")  # or a stop would wait for its commands
    return answered


def advised_commands(cluster: LocalCluster, timeout: float = 0.5) -> list[list[str]]:
    """Return the advice of `status`, which uses up `timeout` if the cluster cannot choose."""
    result = run("status", cluster.directory, "--strict", "--json", "--timeout", timeout)
    found = json.loads(result.stdout)
    assert result.exit_code == 1
    assert found["warnings"][0]["kind"] == "disk_lost"
    assert found["advice"].startswith("right now, before you stop anything")
    assert not re.search("may be missing.*nothing is missing", found["advice"])
    return [shlex.split(command) for command in re.findall(r"paxos-tui ([^;]+)", found["advice"])]


@pytest.mark.slow
@pytest.mark.parametrize("tamper", tampering.LOSSES)
def test_the_advice_saves_every_answered_command(cluster, tamper, caplog) -> None:
    answered = lose_all_logs(cluster, tamper, cluster.directory / "data")
    (save,) = advised_commands(cluster)
    assert f"Before you stop anything, run paxos-tui {shlex.join(save)}" in caplog.text
    with pytest.raises(RpcError, match="L1 cannot recover: its log was"):
        cluster.request("L1", Control("recover"))
    assert run(*save).exit_code == 0
    cluster.stop()
    assert run("init", "NEW", "--from", "FILE").exit_code == 0
    assert stored(Path("NEW")) >= answered
    renaming, then, *_ = mistake("up", cluster.directory).split("; ")
    assert then.startswith("then run up again")
    subprocess.run(re.search("mv .*", renaming)[0], shell=True, check=True)
    cluster.start()
    assert int(run("submit", cluster.directory, "get n").output) >= answered


@pytest.mark.slow
@pytest.mark.parametrize("options", [IDLE_OPTIONS], ids=["idle"])
def test_a_restart_of_up_is_enough_after_an_idle_cluster_was_moved(cluster) -> None:
    assert run("submit", cluster.directory, "incr n").output == "1\n"
    for name in cluster.spec.leaders:
        wait_for(lambda name=name: cluster.status(name).extent.chosen >= 2)
    for log in tampering.logs_in(cluster.directory / "data"):  # the slowest acceptor votes too
        wait_for(lambda log=log: b"incr n" in log.read_bytes())
    tampering.move_to_another_volume(cluster.directory / "data")
    wait_for(lambda: all(cluster.status(name).log_state == "lost" for name in SERVERS))
    advice = json.loads(run("status", cluster.directory, "--json").stdout)["advice"]
    assert advice.split("; ")[1:] == [
        "once the backup is written, stop every up, start it again, and do what it prints"
    ]
    cluster.stop()
    cluster.start()
    assert run("submit", cluster.directory, "get n").output == "1\n"


@pytest.mark.slow
def test_a_stop_without_a_backup_starts_no_older_copy_and_loses_nothing(cluster) -> None:
    answered = lose_all_logs(cluster, tampering.move_to_another_volume, cluster.directory)
    cluster.stop()
    refusal = mistake("up", cluster.directory)
    assert "it was put back from an older copy" in refusal
    assert run(*shlex.split(refusal.rpartition("paxos-tui ")[2])).exit_code == 0
    assert stored(Path("NEW")) >= answered


@pytest.mark.slow
def test_the_others_go_on_while_one_emptied_log_is_replaced(cluster) -> None:
    with loaded(cluster) as load:
        tampering.empty(cluster.spec.data_dir("A1"))
        wait_for(lambda: cluster.status("A1").log_state == "lost")
        save, replace = advised_commands(cluster, TIMEOUT)
        assert run(*save).exit_code == 0
        assert "its memory may be the last copy" in mistake("restart", cluster.directory, "A1")
        cluster.control("A1", "kill")
        assert run(*replace).exit_code == 0
        wait_for(lambda: run("status", cluster.directory, "--strict").exit_code == 0)
        load.check()


@pytest.mark.slow
def test_the_same_processes_go_on_once_a_renamed_folder_is_linked_back(cluster) -> None:
    data = cluster.directory / "data"
    with loaded(cluster) as load:
        renamed = tampering.rename(data)
        wait_for(lambda: all(cluster.status(name).log_state == "moved" for name in SERVERS))
        assert advised_commands(cluster)[0][0] == "backup"
        data.symlink_to(renamed)
        load.check()
    wait_for(lambda: run("status", cluster.directory, "--strict").exit_code == 0)
    assert {cluster.status(name).incarnation for name in SERVERS} == {1}
