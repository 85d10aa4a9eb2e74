"""Attached consoles that keep contact with slow nodes, for tests that expect a complete trace.

A console goes on without a node that is silent for 2 s, and its trace is then "not checked". On a
busy machine, a healthy supervisor can wait that long for the processor.
"""

import sys
from contextlib import AbstractContextManager
from unittest.mock import patch

from paxos_engine.distributed.attach import collector
from tests.distributed.harness import TIMEOUT

_SCRIPT = f"""
from paxos_engine.distributed.attach import collector
from paxos_tui.__main__ import main

collector.UNREACHABLE_SECONDS = {TIMEOUT}
main()
"""

PROGRAM_WITH_LASTING_CONTACT = (sys.executable, "-c", _SCRIPT)
"""The command for a console in a subprocess."""


def lasting_contact() -> AbstractContextManager[float]:
    """Let the consoles of this process wait for a node as long as the test waits."""
    return patch.object(collector, "UNREACHABLE_SECONDS", TIMEOUT)
