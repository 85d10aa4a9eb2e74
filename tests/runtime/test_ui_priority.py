"""UI priority: nodes pause briefly while the user waits for the screen."""

import threading
import time

import pytest

from paxos_engine import Cluster, ClusterConfig
from paxos_engine.runner import Runner
from paxos_engine.runtime.ui_priority import MAX_PAUSE, MIN_WORK_RATIO, UiPriority
from tests.virtual_time import VirtualTime

WAIT_TIMEOUT = 60.0


@pytest.fixture
def priority(virtual_time: VirtualTime) -> UiPriority:
    return UiPriority(virtual_time)


def test_nodes_pause_until_the_ui_releases_priority(priority: UiPriority) -> None:
    assert priority.remaining == 0
    priority.take()
    assert priority.remaining == pytest.approx(MAX_PAUSE)
    priority.leave()
    assert priority.remaining == 0


def test_pause_expires_if_the_ui_hangs(priority: UiPriority, virtual_time: VirtualTime) -> None:
    priority.take()
    virtual_time.now += MAX_PAUSE
    assert priority.remaining == 0
    priority.take()
    assert priority.remaining == 0, "they have not worked yet"
    virtual_time.now += MAX_PAUSE * MIN_WORK_RATIO * 1.01
    priority.take()
    assert priority.remaining > 0


def test_nodes_get_a_minimum_run_time_between_pauses(
    priority: UiPriority, virtual_time: VirtualTime
) -> None:
    priority.take()
    virtual_time.now += 0.03
    priority.leave()
    virtual_time.now += 0.03 * MIN_WORK_RATIO / 2
    priority.take()
    assert priority.remaining == 0
    virtual_time.now += 0.03 * MIN_WORK_RATIO
    priority.take()
    assert priority.remaining > 0


def test_a_pause_that_is_asked_for_too_early_begins_after_the_minimum_run_time(
    priority: UiPriority, virtual_time: VirtualTime
) -> None:
    priority.take()
    virtual_time.now += 0.03
    priority.leave()
    priority.take()
    priority.leave()  # which must not shorten that time
    priority.take()
    virtual_time.now += 0.03 * MIN_WORK_RATIO * 0.9
    assert priority.remaining == 0
    virtual_time.now += 0.03 * MIN_WORK_RATIO * 0.2
    assert 0 < priority.remaining <= MAX_PAUSE


@pytest.mark.real_time
def test_a_paused_thread_resumes_when_released() -> None:
    runner = Runner()
    runner.clock = lambda: 1.0  # time stands still: nothing else ends this rest early
    priority = UiPriority(runner)
    paused = threading.Thread(target=lambda: [priority.wait() for _ in range(1_000)])
    priority.take()
    paused.start()
    priority.leave()
    paused.join(WAIT_TIMEOUT)
    assert not paused.is_alive()


@pytest.mark.parametrize("threads", ["one", "each"])
@pytest.mark.real_time
def test_ui_that_never_releases_priority_does_not_stall_the_cluster(threads: str) -> None:
    with Cluster(ClusterConfig(acceptors=3, threads=threads)) as cluster:  # type: ignore[arg-type]
        answers = [cluster.submit(f"command {number}") for number in range(20)]
        deadline = time.monotonic() + WAIT_TIMEOUT
        while not all(answer.done() for answer in answers) and time.monotonic() < deadline:
            cluster.ui_priority.take()
            time.sleep(0.001)
        assert {answer.result(0).sequence for answer in answers} == {*range(1, 21)}
