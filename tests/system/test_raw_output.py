"""A standard stream that ignores write errors is otherwise as Python has made it."""

import os
import subprocess
import sys

import pytest

PROGRAM = """
import io, sys
from paxos_engine.system.raw_output import ignore_write_errors

def attributes(it):
    return it.name, it.mode, it.errors, it.line_buffering, it.write_through, type(it.buffer)

before = attributes(sys.stdout)
ignore_write_errors()
assert attributes(sys.stdout) == before
print("first", flush=True)
sys.stdout = io.TextIOWrapper(sys.stdout.buffer, encoding="utf-8")
print("last")
"""


@pytest.mark.parametrize("options", ["-Ec", "-Euc"], ids=["buffered", "unbuffered"])
def test_a_stream_drops_only_what_it_cannot_write(options):
    command = [sys.executable, options, PROGRAM]
    assert subprocess.check_output(command) == b"first\nlast\n"
    ours, theirs = os.pipe()
    os.close(ours)
    with open(theirs, "wb") as closed:
        done = subprocess.run(command, stdout=closed, stderr=subprocess.PIPE, check=False)
    assert (done.returncode, done.stderr) == (0, b"")
