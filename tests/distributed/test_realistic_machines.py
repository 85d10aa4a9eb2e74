"""A correct machine answers as it does alone: in processes, from a backup and in a successor."""

import random
import sys
from pathlib import Path

import pytest

from paxos_engine import connect
from paxos_engine.distributed.spec import Options
from tests.distributed.commands import mistake, run
from tests.distributed.harness import TIMEOUT, LocalCluster
from tests.runtime import realistic_machines
from tests.runtime.realistic_machines import (
    MACHINES,
    answers_without_cluster,
    random_commands,
    singleton,
)


def succeed(*arguments):
    singleton.cache_clear()
    result = run(*arguments)
    assert (result.exception, result.stderr) == (None, "")


@pytest.mark.slow
@pytest.mark.parametrize("machine", MACHINES)
def test_processes_backups_and_successors_change_no_answer(machine, tmp_path, monkeypatch, caplog):
    monkeypatch.setattr(sys, "path", sys.path.copy())
    monkeypatch.setenv("PYTHONPATH", str(Path(__file__).parents[2]))
    name = f"{realistic_machines.__name__}:{machine.__name__}"
    rng = random.Random(name)
    history = []
    answers = []

    def enter(folder):
        (tmp_path / folder).mkdir()
        monkeypatch.chdir(tmp_path / folder)
        return tmp_path / folder

    def submit(directory, *first):
        commands = [*first, *random_commands(rng, 10)]
        history.extend(commands)
        with connect(directory, TIMEOUT) as connection:
            answers.extend(connection.submit(value).result(TIMEOUT).result for value in commands)

    original = enter("original")
    sizes = {"leaders": 1, "acceptors": 1, "clients": 1}
    options = Options(snapshot_every=5)
    with LocalCluster(original, on_thread=True, machine=name, options=options, **sizes):
        submit(original, "set a 1")
        mistake("up", original)
        submit(original)
        succeed("restart", original, "L1", "--force")
        submit(original)
        succeed("backup", original, tmp_path / "backup")
    for folder, source in (("restored", "backup"), ("successor", "restored")):
        directory = enter(folder)
        succeed("init", directory, "--from", tmp_path / source, "--machine", name)
        with LocalCluster(directory, on_thread=True):
            submit(directory, "get a")
    singleton.cache_clear()
    assert answers == answers_without_cluster(machine, history)
    assert not [message for message in caplog.messages if "()" in message]  # it names no method
