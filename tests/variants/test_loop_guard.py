"""A variant that loops is stopped, with its line."""

import signal

import pytest

from paxos_engine.variants import loop_guard
from tests.tui.command import call
from tests.variant_files import write_variant

LOOPS = """
    def may_accept(self, number):
        while self.is_high(number): pass
    def is_high(self, number):
        return number >= self.promised
"""
LOOPS_IN_A_WORKER = """
    def may_accept(self, number):
        from multiprocessing import parent_process
        while parent_process(): pass
        return super().may_accept(number)
"""


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize(
    ("body", "option", "said"),
    [
        (LOOPS, "--runs=2", "mine.py:5: may_accept has not returned"),
        (LOOPS, "--exhaustive", "mine.py:5: may_accept has not returned"),
        ("while True: pass", "--runs=2", "mine.py:4: Mine has not returned"),
    ],
)
def test_a_loop_ends_the_search(body, option, said, tmp_path, monkeypatch):
    monkeypatch.setattr(loop_guard, "SAMPLE_SECONDS", 0.01)
    file = write_variant(tmp_path, "acceptor_protocol", body)
    code, _, err = call("explore", "--rule", file, option)
    assert code == 2
    assert said in err
    assert signal.getitimer(signal.ITIMER_VIRTUAL) == (0, 0)


@pytest.mark.slow
@pytest.mark.real_time
def test_a_loop_in_a_worker_ends_the_search(tmp_path):
    file = write_variant(tmp_path, "acceptor_protocol", LOOPS_IN_A_WORKER)
    code, _, err = call("explore", "--rule", file, "--runs=2", "--jobs=1", "--acceptors=1")
    assert code == 2
    assert "mine.py:6: may_accept has not returned" in err
