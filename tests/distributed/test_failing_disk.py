"""A disk that gives I/O errors stops only its own node, whatever is asked of it."""

from contextlib import suppress
from typing import get_args

import pytest

from paxos_engine.distributed import control
from paxos_engine.distributed.rpc import RpcClient, RpcError
from paxos_engine.distributed.spec import Options
from paxos_engine.faults.plan import FaultPlan
from tests.distributed.commands import run
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for

SITECUSTOMIZE = """
import errno, io, os, re

def failing(call, flag):
    def wrapper(*args, **options):
        path = str(paths.get(args[0], args[0]) if args else "")
        part = re.search(r"(\\w+)/A1", path)
        if part and os.access(f"{os.environ['FLAGS']}/{flag}-{part[1]}", os.F_OK):
            raise OSError(errno.EIO, os.strerror(errno.EIO), path)
        result = call(*args, **options)
        if call is os_open:
            paths[result] = path
        return result
    return wrapper

paths = {}
os_open = os.open
for name in ("stat", "listdir", "scandir", "statvfs", "open", "mkdir"):
    setattr(os, name, failing(getattr(os, name), "reads"))
io.open = failing(io.open, "reads")
os.pwrite = failing(os.pwrite, "writes")
"""

REQUESTS = [
    control.GetStatus(),
    control.GetSettings(),
    control.ReadEvents(),
    control.SetFaults(FaultPlan().to_dict()),
    control.Restart(owner=""),
    control.ReplaceDisk(2),
    control.Restart(owner="", force=True),
    *map(control.Control, get_args(control.Action)),
]


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    """A cluster in which a file such as `reads-data` in `tmp_path` fails that part of A1."""
    (tmp_path / "sitecustomize.py").write_text(SITECUSTOMIZE)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    monkeypatch.setenv("FLAGS", str(tmp_path))
    options = Options(heartbeat_every=0.05, election_timeout=0.3)
    with LocalCluster(tmp_path / "c", options=options, leaders=1, clients=1) as running:
        yield running
    assert "Traceback" not in running.log_file.read_text()


def increment(cluster):
    return run("submit", cluster.directory, "incr n", "--timeout", TIMEOUT).output


@pytest.mark.slow
@pytest.mark.parametrize("part", ["data", "state", "events"])
def test_every_request_gets_a_reply_and_the_others_go_on(cluster, tmp_path, part):
    assert {*map(type, REQUESTS)} == {*get_args(control.ControlRequest)}
    (tmp_path / f"reads-{part}").touch()
    with RpcClient(cluster.spec, cluster.key, "A1") as client:
        for _ in ("while it runs", "once it is broken"):
            for request in REQUESTS:
                with suppress(RpcError):
                    client.call(request, object, TIMEOUT)
            wait_for(lambda: cluster.status("A1").status == "broken")
    assert "Input/output error" in cluster.status("A1").reason
    assert increment(cluster) == "1\n"
    assert cluster.stop() == 0


@pytest.mark.slow
@pytest.mark.parametrize("fault", ["reads-data", "reads-state", "writes-data"])
def test_up_starts_the_others_and_restart_brings_the_node_back(cluster, tmp_path, fault):
    cluster.control("A1", "kill")  # so that its start must write
    cluster.stop()
    (tmp_path / fault).touch()
    cluster.start()
    assert increment(cluster) == "1\n"
    node = cluster.status("A1")
    assert node.status == "broken"
    assert "Input/output error" in node.reason
    assert "A1: broken" in cluster.log_file.read_text()
    (tmp_path / fault).unlink()
    assert "A1 is back" in run("restart", cluster.directory, "A1").output
