"""`up`, `init --from` and `status` with a machine that gives other results than before."""

import re
import shutil

import pytest

from paxos_engine import connect
from paxos_engine.distributed.spec import Options
from paxos_engine.storage.result_hash import ResultHashFile
from tests.distributed.commands import run, run_process
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for

pytestmark = pytest.mark.slow

TILL = """
import os

class Till:
    def __init__(self):
        self.total = 0

    def apply(self, value):
        self.total += {price} * (value == "sell")
        return str(self.total)

    def snapshot(self):
        return str(self.total).encode()

    def restore(self, snapshot):
        self.total = int(snapshot)
"""

ACCEPT = "--accept-new-results"


def new_shop(tmp_path, price, **options):
    options = Options(**options)
    cluster = LocalCluster(tmp_path / "c", machine="shop:Till", clients=1, options=options)
    set_price(cluster, price)
    return cluster


def set_price(cluster, price):
    (cluster.directory / "shop.py").write_text(TILL.format(price=price), encoding="utf-8")


def submit(cluster, *values):
    with connect(cluster.directory, TIMEOUT) as connection:
        replies = [connection.submit(value).result(TIMEOUT) for value in values]
    cluster.wait_until_applied(replies[-1].instance)
    return replies[-1].result


def refusal(*command, ending=ACCEPT):
    refused = run_process(*command)
    assert refused.returncode == 2
    (line,) = refused.stderr.splitlines()
    assert re.search(
        f"Till now gives other results.*version of Python.*order of a set.*{ending}$", line
    )


def test_up_refuses_an_edit_until_it_is_accepted_and_then_the_next_one(tmp_path):
    with new_shop(tmp_path, 10) as cluster:
        assert submit(cluster, "sell", "sell", "sell") == "30"
    set_price(cluster, 120)
    refusal("up", cluster.directory)
    try:
        cluster.start(ACCEPT)
        assert submit(cluster, "total") == "360"
        set_price(cluster, 7)
        restart = run("restart", cluster.directory, "L1", "L2")
        assert (restart.exit_code, "other results" in restart.stderr) == (1, True)
    finally:
        cluster.stop()
    set_price(cluster, 120)
    with cluster:
        assert submit(cluster, "total") == "360"


def test_up_opens_an_old_directory_unchecked(tmp_path):
    with new_shop(tmp_path, 10) as cluster:
        submit(cluster, "sell")
    for leader in cluster.spec.leaders:
        ResultHashFile(cluster.spec.data_dir(leader), cluster.spec.id).path.unlink()
    set_price(cluster, 120)
    with cluster:
        assert submit(cluster, "total") == "120"


def test_a_machine_that_a_command_broke_is_mended_without_the_option(tmp_path):
    with new_shop(tmp_path, '(1 / 0 if value == "steal" else 10)') as cluster:
        submit(cluster, "sell")
        assert run("submit", cluster.directory, "steal").exit_code == 1
    set_price(cluster, 10)
    with cluster:
        assert submit(cluster, "sell") == "20"


def test_a_leader_that_was_killed_compares_its_results(tmp_path):
    with new_shop(tmp_path, 10) as cluster:
        submit(cluster, "sell")
        file = ResultHashFile(cluster.spec.data_dir("L1"), cluster.spec.id)
        wait_for(lambda: file.read().instance == cluster.status("L1").applied)
        cluster.control("L1", "kill")
    set_price(cluster, 120)
    refusal("up", cluster.directory, "L1", ending="replace DIR NAME")


@pytest.mark.parametrize("accepts", [False, True])
def test_a_successor_needs_the_old_results_or_the_option(tmp_path, accepts):
    with new_shop(tmp_path, 10) as cluster:
        submit(cluster, "sell", "sell", "sell")
    set_price(cluster, 120)
    command = ["init", str(tmp_path / "new"), "--from", str(cluster.directory)]
    refusal(*command)
    assert not (cluster.directory / "retired").exists()
    assert not (tmp_path / "new").exists()
    if accepts:
        assert run_process(*command, ACCEPT).returncode == 0
    else:
        set_price(cluster, 10)
        assert run_process(*command).returncode == 0
        set_price(LocalCluster(tmp_path / "new"), 7)
        refusal("up", tmp_path / "new")
        set_price(LocalCluster(tmp_path / "new"), 10)
    with LocalCluster(tmp_path / "new") as successor:
        assert submit(successor, "total") == ("360" if accepts else "30")


def test_a_successor_says_that_a_hash_is_damaged(tmp_path):
    with new_shop(tmp_path, 10) as cluster:
        submit(cluster, "sell")
    ResultHashFile(cluster.spec.data_dir("L1"), cluster.spec.id).path.write_bytes(b"torn")
    made = run_process("init", tmp_path / "new", "--from", cluster.directory)
    assert (made.returncode, "it is damaged" in made.stderr) == (0, True)


def test_a_restore_from_a_backup_says_once_that_it_compares_nothing(tmp_path):
    backup = tmp_path / "shop.backup"
    with new_shop(tmp_path, 10) as cluster:
        submit(cluster, "sell")
        assert run("backup", cluster.directory, backup).exit_code == 0
    (tmp_path / "new").mkdir()
    shutil.copy(cluster.directory / "shop.py", tmp_path / "new")
    made = run_process("init", tmp_path / "new", "--from", backup, "--machine", "shop:Till")
    assert (made.returncode, made.stderr.count("cannot notice an edit")) == (0, 1)
    for _ in range(2):
        with LocalCluster(tmp_path / "new") as restored:
            assert submit(restored, "total") == "10"
    assert "cannot notice an edit" not in restored.log_file.read_text()


def test_status_fails_while_leaders_differ_and_its_advice_works(tmp_path):
    with new_shop(tmp_path, "os.getpid()", snapshot_every=1) as cluster:
        total = submit(cluster, "sell")
        status = run("status", cluster.directory)
        assert (status.exit_code, ACCEPT in status.stdout) == (1, True)
        assert run("status", cluster.directory, "--json").exit_code == 1
    set_price(cluster, 10)
    try:
        cluster.start(ACCEPT)
        assert submit(cluster, "total") == total
        assert run("status", cluster.directory).exit_code == 0
    finally:
        cluster.stop()
