"""The runner of the site, on a clock that the test moves."""

import asyncio
from unittest.mock import Mock

import pytest

from paxos_tui.site.runner import MAX_STALL_SECONDS, PAUSE_SECONDS, LoopRunner


def test_the_nodes_do_not_see_a_stall_of_the_tab():
    runner = LoopRunner()
    runner.clock = iter([10**9, 10**9 + 0.0625, 10**9 + 60]).__next__
    first, second, third = (runner.node_clock() for _ in range(3))
    assert (second - first, third - second) == pytest.approx((0.0625, MAX_STALL_SECONDS))


async def test_a_long_job_goes_on_in_the_background_and_lets_others_run():
    runner = LoopRunner()
    done = []
    runner.clock = lambda: len(done)
    runner.call_in_steps("job", (done.append(step) for step in range(10)), timeout=2)
    seen = {len(done)}
    while len(done) < 10:
        await asyncio.sleep(0.001)
        seen.add(len(done))
    assert min(seen) == 3
    assert len(seen) > 2


async def test_resting_workers_are_not_stepped_until_they_are_woken():
    runner = LoopRunner()
    worker = Mock(**{"step.return_value": 0.001})
    join = runner.start(worker)
    runner.set_resting(True)
    await asyncio.sleep(10 * PAUSE_SECONDS)
    assert worker.step.call_count <= 1
    runner.set_resting(False)
    while worker.step.call_count < 3:
        await asyncio.sleep(PAUSE_SECONDS)
    runner.set_resting(True)
    await asyncio.sleep(2 * PAUSE_SECONDS)
    join()
    await runner._tasks["workers"]


def test_the_time_in_the_nodes_steps_stands_for_the_cpu_time():
    runner = LoopRunner()
    runner.clock = iter([5.0, 5.25]).__next__
    runner._resumed.set()
    runner._workers.append(Mock(step=lambda: 1.0))
    runner._step()
    assert runner.process_cpu_clock() == 0.25
