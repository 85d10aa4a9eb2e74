"""The library's examples print what the guide shows, and its reference is complete."""

import re
import signal
import subprocess
import sys
import textwrap
from pathlib import Path

import pytest

import paxos_engine
import paxos_engine.lab
from docs.tools.generators.api import BUILDING_BLOCKS, GROUPS
from paxos_engine.roles.history.log import MAX_RESULT_BYTES
from tests.distributed.harness import LocalCluster

PAGE = Path(__file__).parents[2] / "docs/guide/library.md"
TEXT = PAGE.read_text(encoding="utf-8")
EXAMPLES = re.findall(r"```python\n([^`]*)```\n\n```text\n([^`]*)```", TEXT)
VARYING = re.compile(r"from #\d+, after [\d.]+ s")  # a command's instance and latency

TYPED_USES = """
from dataclasses import replace
from pathlib import Path
from typing import assert_type

from paxos_engine import ClusterConfig, Subscription, TraceLevel, connect

config = ClusterConfig(data_dir="data", record=Path("run.jsonl"), trace_level="protocol")
replace(config, data_dir="other", trace_level=TraceLevel.EVERYTHING)
assert_type(config.data_dir, Path | None)
assert_type(config.trace_level, TraceLevel)
ClusterConfig(data_dir=5)  # type: ignore[arg-type]
with connect("demo").subscribe() as history:
    assert_type(history, Subscription)
"""
"""What the guide says in words, as a program for the type checker."""


@pytest.mark.slow
@pytest.mark.real_time
def test_the_examples_run_one_after_the_other_in_one_folder(tmp_path, monkeypatch, capsys) -> None:
    monkeypatch.chdir(tmp_path)
    assert len(EXAMPLES) == TEXT.count("\n```python") > 0
    *in_process, connecting = EXAMPLES

    def run(program: str, output: str) -> None:
        exec(program, {"__name__": "__main__"})  # each has its own imports
        assert VARYING.sub("", capsys.readouterr().out) == VARYING.sub("", output)

    previous = signal.getsignal(signal.SIGTERM)
    try:
        for example in in_process:
            run(*example)
    finally:
        signal.signal(signal.SIGTERM, previous)
    with LocalCluster(tmp_path / "demo", on_thread=True, leaders=1, acceptors=1, clients=1):
        run(*connecting)


@pytest.mark.slow
def test_the_examples_pass_mypy(tmp_path: Path) -> None:
    programs = [program for program, _ in EXAMPLES]
    for number, program in enumerate([*programs, TYPED_USES]):
        (tmp_path / f"example_{number}.py").write_text(program, encoding="utf-8")
    # From the project's root, mypy finds the cache of `make lint`.
    command = [sys.executable, "-m", "mypy", "--strict", str(tmp_path)]
    done = subprocess.run(command, cwd=PAGE.parents[2], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def test_the_guides_test_of_restore_finds_a_loss_that_a_cluster_does_not_notice() -> None:
    (example,) = (program for program, _ in EXAMPLES if "class Total" in program)
    (test,) = map(textwrap.dedent, re.findall(r"  ```python\n([^`]*)  ```", TEXT))
    names = {}
    exec(example.partition("with Cluster")[0] + test, names)
    names["Total"].restore = lambda self, snapshot: None
    with pytest.raises(AssertionError):
        exec(test, names)


def test_the_reference_has_every_export_once() -> None:
    listed = " ".join([*GROUPS.values(), *BUILDING_BLOCKS.values()]).split()
    assert sorted(listed) == sorted({*paxos_engine.__all__, *paxos_engine.lab.__all__})


def test_the_guide_has_the_limits_of_a_state_machine() -> None:
    assert f"more than {MAX_RESULT_BYTES:,} bytes raises `ResultTooLong`" in TEXT
    assert f"after {paxos_engine.ClusterConfig().snapshot_every:,} instances" in TEXT
