"""The console imports only what its first frame needs."""

import subprocess
import sys

PROGRAM = """
import sys
import paxos_tui.cli
print(*sys.modules)

from paxos_engine import Cluster, ClusterConfig
from paxos_tui.console.app import PaxosApp

async def first_frame(pilot):
    pilot.app.frame()
    pilot.app.exit()

app = PaxosApp(Cluster(ClusterConfig()))
app.run(headless=True, auto_pilot=first_frame)
print(*sys.modules)
sys.exit(app.return_code)
"""


def test_the_first_frame_needs_neither_the_simulator_nor_the_lab_nor_the_course() -> None:
    output = subprocess.check_output([sys.executable, "-c", PROGRAM], text=True, timeout=60)
    cli, console = (set(line.split()) for line in output.splitlines())
    assert not cli & {"textual", "rich", "paxos_engine.runtime.cluster"}
    later = ("simulation", "lab", "lessons", "distributed", "scenarios.model")
    assert not console & {f"paxos_engine.{name}" for name in later}
