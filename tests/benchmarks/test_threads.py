"""CPU time by thread."""

import pytest

from benchmarks.profiles import threads
from benchmarks.profiles.threads import ALL, EACH, WALL, cpu_of_threads, cpu_per_command
from benchmarks.systems.ours import Setup

needs_thread_times = pytest.mark.skipif(not threads.has_thread_times(), reason="needs Linux")


@needs_thread_times
def test_the_time_of_this_thread_grows_as_it_works() -> None:
    before = cpu_of_threads()["MainThread"]
    assert sum(range(3_000_000)) > 0
    assert cpu_of_threads()["MainThread"] > before


@needs_thread_times
def test_what_a_command_costs_is_the_sum_over_the_threads_of_the_cluster() -> None:
    spent = cpu_per_command(40, 4, Setup(acceptors=3, options=EACH))
    assert {"all acceptors", "L1", "L2", "C1", "watch"} <= set(spent)
    by_thread = {name: us for name, us in spent.items() if name not in (ALL, WALL)}
    assert sum(by_thread.values()) == pytest.approx(spent[ALL])
    assert min(spent["all acceptors"], spent["L2"], spent[WALL]) > 0
