"""The servers that the benchmarks start listen on loopback only."""

import subprocess
import sys
from pathlib import Path

from tests.skips import needs_dev_extra

PROGRAM = """
import contextlib, psutil, socket
from benchmarks.systems import syncobj
from paxos_engine import Cluster, ClusterConfig

inet_ntop = socket.inet_ntop
with contextlib.ExitStack() as stack, Cluster(ClusterConfig(leaders=1, acceptors=3)):
    deployment = syncobj.Deployment(3, processes=True)
    syncobj._leader(syncobj.start_cluster(stack, syncobj.SETTINGS[syncobj.PLAIN], deployment))
    socket.inet_ntop = inet_ntop  # PySyncObj replaces it with one that works on Windows only
    followers = psutil.Process().children()
    assert len(followers) == 2
    for process in (psutil.Process(), *followers):
        print(*(each.laddr.ip for each in process.net_connections() if not each.raddr))
assert not psutil.Process().children()
"""


@needs_dev_extra("pysyncobj")
def test_pysyncobj_and_our_cluster_bind_to_loopback():
    output = subprocess.check_output(
        [sys.executable, "-c", PROGRAM], cwd=Path(__file__).parents[2], text=True, timeout=60
    )
    assert len(output.split()) >= 3 + 5
    assert set(output.split()) == {"127.0.0.1"}
