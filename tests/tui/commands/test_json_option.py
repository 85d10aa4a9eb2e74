"""Every way to use `--json` prints JSON, or is refused in one line.

Each use in `USES` is tried alone, and with each further option of its command. So a new option is
covered without a change here.
"""

import contextlib
import json
import shlex
import shutil
import subprocess
from pathlib import Path

import click
import pytest

from paxos_tui.cli import LAZY_COMMANDS, cli
from tests.distributed.harness import LocalCluster
from tests.tui.command import PROGRAM, call

USES = [
    "backup demo new.backup",
    "backup --check old.backup",
    "bench --list",
    "check run.jsonl",
    "check bug.jsonl",
    "explain run.jsonl --instance 1",
    "explain --word quorum",
    "explore --runs 1",
    "explore --exhaustive --rounds 1 --max-states 50",
    "grade mine.py",
    "grade broken.py --no-layout",
    "learn --list",
    "replay run.jsonl --chart",
    "run --commands 2",
    "scenarios",
    "serve --report --data-dir class",
    "status demo",
    "submit demo incr n",
]

VALUES = {
    "--acceptors": "3",
    "--base-port": None,  # tests use free ports
    "--check": "old.backup",
    "--command": "C1#1",
    "--csv": "-",
    "--events": "1-9",
    "--fail": "A1",
    "--node": "A1",
    "--only": "floor",
    "--phase1": "3",
    "--phase2": "3",
    "--rule": "own-value",
    "--scheduler": None,  # it would connect
    "--timeout": "30",
    "--word": "quorum",
}
"""The values of options for which the default, or 1, will not do. None leaves the option out."""

NEED_PROCESSES = ("backup", "status", "submit")


def options_of(name):
    command = cli.get_command(click.Context(cli), name)
    return {param.opts[0]: param for param in command.params if isinstance(param, click.Option)}


def further_options(name):
    """Yield each option of a command as its arguments, once for each choice."""
    for flag, option in options_of(name).items():
        if option.is_flag:
            yield from ([spelling] for spelling in (flag, *option.secondary_opts))
        elif isinstance(option.type, click.Choice):
            yield from ([flag, choice] for choice in option.type.choices)
        elif flag in VALUES:
            if VALUES[flag] is not None:
                yield [flag, VALUES[flag]]
        elif isinstance(option.type, click.Path):
            yield [flag, f"new{flag}"]
        else:
            yield [flag, str(option.default) if type(option.default) in (int, float) else "1"]


@pytest.fixture(scope="module")
def inputs(tmp_path_factory):
    return tmp_path_factory.mktemp("inputs")


@pytest.fixture
def folder(inputs, tmp_path, monkeypatch):
    """A working directory with the files that `USES` name."""
    if not any(inputs.iterdir()):
        monkeypatch.chdir(inputs)
        call("run", "--commands", "2", "--record", "run.jsonl")
        call("play", "S20", "--headless", "--wrong", "--record", "bug.jsonl")
        call("grade", "--new", "mine.py")
        Path("broken.py").write_text("print('loading')\n", encoding="utf-8")
        released = Path(__file__).parents[2] / "released/0.4.0"
        shutil.copy(released / "cluster.backup", "old.backup")
        Path("class").mkdir()
    monkeypatch.chdir(shutil.copytree(inputs, tmp_path / "work"))
    return Path.cwd()


def is_json(text):
    try:
        return isinstance(json.loads(text), dict | list)
    except ValueError:
        return False


def test_every_command_with_the_option_has_a_use():
    with_option = {name for name in LAZY_COMMANDS if "--json" in options_of(name)}
    assert {use.split()[0] for use in USES} == with_option


@pytest.mark.slow
@pytest.mark.real_time
@pytest.mark.parametrize("use", USES)
def test_every_use_prints_json_with_any_further_option(use, folder):
    name, *arguments = use.split()
    with contextlib.ExitStack() as running:
        if name in NEED_PROCESSES and "demo" in arguments:
            sizes = {"leaders": 1, "acceptors": 1, "clients": 1}
            running.enter_context(LocalCluster(folder / "demo", on_thread=True, **sizes))
            call("submit", "demo", "set x 1")  # so that there is a history to save
        assert is_json(call(name, "--json", *arguments).stdout)
        for option in further_options(name):
            if option[0] in ("--json", *arguments):
                continue
            Path("new.backup").unlink(missing_ok=True)
            done = call(name, "--json", *option, *arguments)
            is_refused = (done.returncode, done.stdout, done.stderr.count("\n")) == (2, "", 1)
            assert is_json(done.stdout) or is_refused, f"{shlex.join(option)}: {done}"


@pytest.mark.slow
@pytest.mark.real_time
@pytest.mark.parametrize("use", ["run --commands 2", "explore --runs 1"])
def test_the_json_goes_to_standard_error_if_the_recording_takes_the_output(use, tmp_path):
    command = [*PROGRAM, *use.split(), "--record", "-", "--json"]
    done = subprocess.run(command, capture_output=True, text=True, check=True, cwd=tmp_path)
    assert is_json(done.stderr)
    assert all(map(is_json, done.stdout.splitlines()))


TALKATIVE_VARIANT = """
from dataclasses import replace
from paxos_engine import RIGHT

print("loading")

class Talks(RIGHT.leader_protocol):
    def value_to_propose(self, own):
        print("proposing")
        return super().value_to_propose(own)

RULES = replace(RIGHT, leader_protocol=Talks)
"""


@pytest.mark.slow
@pytest.mark.real_time
@pytest.mark.parametrize("options", ["--runs 1", "--exhaustive --rounds 1 --leaders 1"])
def test_what_a_variant_prints_stays_out_of_the_json(options, tmp_path):
    (tmp_path / "talks.py").write_text(TALKATIVE_VARIANT, encoding="utf-8")
    command = [*PROGRAM, "explore", "--rule", "talks.py", "--json", *options.split()]
    done = subprocess.run(command, capture_output=True, text=True, check=False, cwd=tmp_path)
    assert is_json(done.stdout)
    assert {"loading", "proposing"} <= set(done.stderr.split())


def test_the_list_of_benchmarks_is_the_same_in_json():
    rows = [line.split(maxsplit=1) for line in call("bench", "--list").stdout.splitlines()]
    assert json.loads(call("bench", "--list", "--json").stdout) == dict(rows)
