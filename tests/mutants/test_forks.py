"""What `make mutants` counts as a test that has noticed a mutant."""

import subprocess
import sys
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

TESTS = """
import threading
from paxos_engine import ClusterConfig
from tests.runtime.driving import new_cluster
from tests.virtual_time import on_virtual_time
def test_passes(): pass
def test_starts_a_thread(): threading.Thread().start(); assert False
def test_fails():
    with on_virtual_time(), new_cluster(ClusterConfig()): pass  # its stop needs no thread
    assert False
def test_never_ends():
    while True: pass
"""
RUN = """
import sys, pytest
from tests.mutants.forks import first_failure
class Plugin:
    def pytest_runtestloop(self, session):
        passes, thread, fails, endless = [(test, 0.0) for test in session.items]
        for tests in ([passes, thread], [passes, fails, endless], [passes, endless, fails]):
            print(getattr(first_failure(tests), "name", None))
        return True
pytest.main(["-qq", "--disable-plugin-autoload", sys.argv[1]], plugins=[Plugin()])
"""


def test_a_failure_and_an_endless_loop_count_and_a_test_with_a_thread_does_not(
    tmp_path: Path,
) -> None:
    (tmp_path / "test_sample.py").write_text(TESTS)
    command = [sys.executable, "-c", RUN, str(tmp_path)]
    output = subprocess.check_output(command, cwd=Path(__file__).parents[2], text=True)
    assert output.split() == ["None", "test_fails", "test_never_ends"]
