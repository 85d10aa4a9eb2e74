"""A correct machine answers in a cluster as it does alone, and nothing warns of it."""

import random
import shutil
from dataclasses import replace

import pytest

from paxos_engine import ClusterConfig, RecorderError, StorageError
from tests.runtime.driving import new_cluster
from tests.runtime.realistic_machines import (
    FOR_ONE_LEADER,
    MACHINES,
    answers_without_cluster,
    random_commands,
    singleton,
)


@pytest.mark.quick_one_in(7)
@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("seed", [0, *(pytest.param(n, marks=pytest.mark.slow) for n in (1, 2))])
@pytest.mark.parametrize("machine", MACHINES)
def test_restarts_and_refused_starts_change_no_answer(machine, seed, tmp_path, monkeypatch, caplog):
    monkeypatch.chdir(tmp_path)
    rng = random.Random(seed)
    config = ClusterConfig(
        leaders=1 if machine in FOR_ONE_LEADER else 2,
        acceptors=1,
        machine=machine,
        data_dir="data",
        snapshot_every=rng.randint(3, 6),
    )
    runs = [["set a 1"], *(random_commands(rng, rng.randint(4, 12)) for _ in range(6))]
    answers = []
    for commands in runs:
        singleton.cache_clear()
        with new_cluster(config) as cluster:
            for command in commands:
                answers.append(cluster.submit(command).result(60).result)
                if rng.random() < 0.2:
                    with pytest.raises(StorageError, match="in use"):
                        new_cluster(config)
        assert (cluster.violation, cluster.failures) == (None, ())
    singleton.cache_clear()
    history = [command for commands in runs for command in commands]
    assert answers == answers_without_cluster(machine, history)
    assert caplog.messages == []


def test_a_directory_that_is_refused_gets_no_machine(tmp_path):
    config = ClusterConfig(leaders=1, acceptors=1, data_dir=tmp_path)
    new_cluster(config).stop()
    config = replace(config, machine=lambda: pytest.fail("a machine was made"))
    with pytest.raises(StorageError, match="holds a cluster of"):
        new_cluster(replace(config, acceptors=3))
    with pytest.raises(StorageError, match="do not write it off"):
        new_cluster(replace(config, leaders=2, data_dir=tmp_path / "new", written_off=("L2",)))
    shutil.rmtree(tmp_path / "A1")
    with pytest.raises(StorageError, match="A1 is missing"):
        new_cluster(config)


def test_a_second_start_that_only_its_recording_refuses_gets_no_machine(tmp_path):
    config = ClusterConfig(record=tmp_path / "run.jsonl")
    with new_cluster(config), pytest.raises(RecorderError, match="another recording"):
        new_cluster(replace(config, machine=lambda: pytest.fail("a machine was made")))
