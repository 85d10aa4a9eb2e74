"""A value that an exception quotes cannot control the terminal that shows the log."""

from pathlib import Path

import pytest

from paxos_engine import ClusterFailed, connect
from tests.distributed.commands import mistake
from tests.distributed.harness import TIMEOUT, LocalCluster

MACHINE = """
from paxos_engine.roles.history.machine import KeyValueStore

class Picky(KeyValueStore):
    def apply(self, value):
        raise ValueError(value)
"""


@pytest.mark.slow
def test_escape_sequences_and_line_breaks_in_a_value_stay_text(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = LocalCluster(tmp_path / "c", leaders=1, acceptors=1, clients=1, machine="picky:Picky")
    (cluster.directory / "picky.py").write_text(MACHINE)
    with cluster, connect(cluster.directory) as program:
        error = program.submit("\x1b]0;title\x07\x9b2J\nINFO forged").exception(TIMEOUT)
    assert isinstance(error, ClusterFailed)
    assert str(error).isprintable()
    lines = cluster.log_file.read_text(encoding="utf-8").split("\n")
    assert all(map(str.isprintable, lines))
    assert r"  ValueError: \x1b]0;title\x07\x9b2J" in lines
    assert "INFO forged" not in lines

    monkeypatch.syspath_prepend(cluster.directory)
    monkeypatch.setattr("paxos_engine.distributed.init.predecessor.PROBE_SECONDS", 0)
    assert r"\x1b]0;title" in mistake("init", tmp_path / "new", "--from", cluster.directory)
