"""Every path that a user gives may begin with a tilde."""

from pathlib import Path

import click
import pytest

from paxos_engine import (
    ClusterConfig,
    ConfigError,
    Lab,
    TraceFile,
    connect,
    judge_trace,
    read_past,
    read_trace,
    write_trace,
)
from paxos_engine.caller import user_path
from paxos_engine.scenarios import read_scenario
from paxos_engine.simulation import record_run
from paxos_tui.cli import cli
from paxos_tui.commands.shared.files import UserPath
from tests.runtime.driving import new_cluster
from tests.tui.command import call


@pytest.fixture(autouse=True)
def home(tmp_path, monkeypatch):
    for name in ("home", "work"):
        (tmp_path / name).mkdir()
    monkeypatch.setenv("HOME", str(tmp_path / "home"))
    monkeypatch.chdir(tmp_path / "work")
    return tmp_path / "home"


def increment(config):
    with new_cluster(config) as cluster:
        return cluster.submit("incr n").result().result


def test_the_library_writes_and_reads_in_the_home_folder(home):
    increment(ClusterConfig(data_dir="~/data", record=Path("~/run.jsonl")))
    write_trace("~/copy.jsonl", read_trace("~/run.jsonl"))
    assert judge_trace("~/copy.jsonl").verdict == "safe"
    assert TraceFile("~/run.jsonl").path == home / "run.jsonl"
    record_run(1, "~/seed.jsonl")
    assert read_past("~/seed.jsonl").newest
    assert Lab.from_recording("~/seed.jsonl", at=20).begins
    Lab().save("~/branch.toml")
    assert read_scenario("~/branch.toml").file == str(home / "branch.toml")
    assert Lab.from_scenario("~/branch.toml").primary == "L1"
    with pytest.raises(ConfigError, match=f"^{home}/demo/cluster.toml is missing"):
        connect("~/demo")
    assert (home / "data/cluster.json").exists()
    assert list(Path().iterdir()) == []


def test_the_commands_write_and_read_in_the_home_folder(home):
    for command in (
        "run --commands 1 --data-dir=~/data --record=~/run.jsonl",
        "check ~/run.jsonl",
        "init ~/demo --from=~/data",
        "grade --new ~/mine.py",
    ):
        assert call(*command.split()).returncode == 0, command
    assert {path.name for path in home.iterdir()} == {"data", "run.jsonl", "demo", "mine.py"}
    assert list(Path().iterdir()) == []


@pytest.mark.parametrize("command", ["play ~/x.toml --headless", "learn ~/x --list"])
def test_an_argument_that_may_be_a_name_is_expanded_too(command, home):
    assert f"{home}/x" in call(*command.split()).stderr


def test_every_path_of_every_command_is_a_user_path():
    context = click.Context(cli)
    commands = [cli, *(cli.get_command(context, name) for name in cli.list_commands(context))]
    kinds = [parameter.type for command in commands for parameter in command.params]
    assert {type(kind) for kind in kinds if isinstance(kind, click.Path | click.File)} == {UserPath}


def test_an_empty_path_is_not_the_working_directory():
    done = call("run", "--commands", "1", "--data-dir", "")
    assert done.returncode == 2
    assert "it is empty: give a path" in done.stderr
    assert list(Path().iterdir()) == []


def test_data_in_a_folder_named_tilde_stays_in_use_with_one_warning(home):
    assert increment(ClusterConfig(data_dir="./~/data")) == "1"
    with pytest.warns(RuntimeWarning, match=f"move it to use {home}/data") as warned:
        assert increment(ClusterConfig(data_dir="~/data")) == "2"
    assert [warning.filename for warning in warned] == [__file__]
    done = call("run", "--commands", "1", "--data-dir=~/data")
    assert done.stderr.count("paxos-tui: warning: ~/data is in a folder named ~") == 1
    assert "continuing from there" in done.stderr
    assert list(home.iterdir()) == []


def test_a_folder_named_tilde_without_that_data_is_ignored(home):
    Path("~/empty").mkdir(parents=True)
    assert user_path("~/empty") == home / "empty"
    assert user_path("~/other") == home / "other"


@pytest.mark.parametrize("name", ["~$report.csv", "a/~/b", "x~", "-"])
def test_a_tilde_that_names_no_home_stays(name):
    assert user_path(name) == Path(name)
