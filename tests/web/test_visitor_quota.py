"""Each visitor of `serve` gets a small share of the server's temporary folder."""

import subprocess
import sys

import msgspec
import pytest

from paxos_engine.lessons.catalog import BUILT_IN
from paxos_tui.web.protocol import Start

# In a process of its own, because the visitor's audit hook cannot be removed.
PRINT_QUOTA = """
from paxos_engine.trace.store.quota import QUOTA
from paxos_tui.web import visitor

visitor.VisitorApp.run_on_terminal = lambda app: print(QUOTA.total_bytes >> 20)
visitor.main()
"""


@pytest.mark.slow
def test_a_visitors_console_runs_with_32_mib_of_temporary_files():
    start = msgspec.json.encode(Start(".", "lab", {}, "", ""))
    command = [sys.executable, "-c", PRINT_QUOTA, start]
    assert subprocess.check_output(command, cwd=BUILT_IN, text=True) == "32\n"
