"""The servers that the benchmarks start listen on loopback only."""

import subprocess
import sys
from pathlib import Path

PROGRAM = """
import pathlib, psutil, socket
from benchmarks import peer
from paxos_engine import Cluster, ClusterConfig

inet_ntop = socket.inet_ntop
replicas = peer._start(3, peer.SETTINGS["PySyncObj"], pathlib.Path(), False)
socket.inet_ntop = inet_ntop  # PySyncObj replaces it with one that works on Windows only
for replica in replicas:
    replica.waitBinded()
with Cluster(ClusterConfig(leaders=1, acceptors=3)):
    print(*(each.laddr.ip for each in psutil.Process().net_connections() if not each.raddr))
"""


def test_pysyncobj_and_our_cluster_bind_to_loopback():
    output = subprocess.check_output(
        [sys.executable, "-c", PROGRAM], cwd=Path(__file__).parents[2], text=True, timeout=60
    )
    assert len(output.split()) >= 3 + 5
    assert set(output.split()) == {"127.0.0.1"}
