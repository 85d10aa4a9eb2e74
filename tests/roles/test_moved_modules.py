"""Modules that moved into the folders of `roles` still import by their released paths."""

from __future__ import annotations

import pickle
import re
import subprocess
import sys
from importlib import import_module

import pytest

from paxos_engine import roles
from paxos_engine.roles.leading.election import Timing
from tests.layers import ENGINE, ROOT

RELEASED = """acceptor acceptor_protocol attributes catch_up client clone coalesce compaction config
disks effects election events flow gaps heartbeat instance_record leader leader_protocol learner log
machine messages parameters phase_one phase_two pre_vote proposer quorum quorum_probe recovery
rejoin requests retransmit rtt rule_set sessions snapshot transfer typed validation values votes
watermark window"""


@pytest.mark.parametrize("name", RELEASED.split())
def test_a_released_path_gives_the_one_module_of_that_name(name):
    [file] = (ENGINE / "roles").rglob(f"{name}.py")
    path = ".".join(file.relative_to(ENGINE.parent).with_suffix("").parts)
    module = import_module(f"paxos_engine.roles.{name}")
    assert module is import_module(path)
    assert module is getattr(roles, name)
    assert module.__spec__.name == path


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    "program",
    [
        "import paxos_engine.roles.log; found = paxos_engine.roles.log.ReplicatedLog",
        "import paxos_engine.roles.log as log; found = log.ReplicatedLog",
        "import paxos_engine.roles.leader; found = paxos_engine.roles.log.ReplicatedLog",
        "from paxos_engine.roles import log; found = log.ReplicatedLog",
        "from paxos_engine.roles.log import ReplicatedLog as found",
    ],
)
def test_an_old_path_works_as_the_first_import_of_a_program(program):
    check = "from paxos_engine.roles.history import log; assert found is log.ReplicatedLog"
    subprocess.run([sys.executable, "-c", f"{program}\n{check}"], check=True, timeout=60)


def test_a_pickle_with_an_old_path_loads():
    timing = Timing(heartbeat_every=0.1)
    new = pickle.dumps(timing, protocol=2)  # it has no lengths before the names of modules
    old = new.replace(b"roles.leading.election", b"roles.election")
    assert old != new
    assert pickle.loads(old) == timing


def test_a_module_that_never_existed_is_still_missing():
    assert not hasattr(roles, "no_such_module")
    with pytest.raises(ModuleNotFoundError):
        import_module("paxos_engine.roles.no_such_module")


def test_our_own_code_uses_no_old_path():
    moved = "|".join(roles.MOVED)
    old_import = re.compile(
        rf"^ *(from|import) paxos_engine\.roles(\.| import (\w+, )*)({moved})\b", re.MULTILINE
    )
    found = []
    for folder in ("paxos_engine", "paxos_tui", "benchmarks", "docs", "examples", "tests"):
        for path in (ROOT / folder).rglob("*.py"):
            if old_import.search(path.read_text(encoding="utf-8")):
                found.append(path.relative_to(ROOT).as_posix())
    assert found == ["tests/released/surface.py"], "import from the folder in roles.MOVED"
