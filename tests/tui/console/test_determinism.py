"""On the virtual clock a session takes the same course every time, and only the console paints."""

import asyncio
import subprocess
import sys

import pytest

from paxos_engine import Cluster
from paxos_tui.console.app import PaxosApp
from paxos_tui.console.frame_rate import FrameRateLimiter
from tests.tui.driving import open_console, painted, timeline_of


async def screens_of_a_failover() -> list[str]:
    """Return the screen at several moments of a failover under load, on a lossy network."""
    async with open_console() as console:
        console.cluster.faults.set_profile("lossy")
        screens = []
        for key, seconds in (("w", 0.3), ("p", 0.5), ("w", 1.5), ("p", 0.5)):
            await console.press(key)
            await asyncio.sleep(seconds)
            screens.append(painted(console))
    return screens


@pytest.mark.slow
async def test_the_same_failover_gives_identical_screens(virtual_time) -> None:
    start = virtual_time.now
    first = await screens_of_a_failover()
    virtual_time.now = start  # at a later time, differences of times are rounded differently
    assert await screens_of_a_failover() == first
    assert ["L2★" in screen for screen in first] == [True, False, False, False]
    assert ["L1★" in screen for screen in first] == [False, False, True, True]


@pytest.mark.slow
async def test_a_test_sees_only_what_the_console_decides_to_repaint(monkeypatch) -> None:
    async with open_console() as console:
        with monkeypatch.context() as patch:
            patch.setattr(FrameRateLimiter, "is_due", lambda *_, **__: False)
            console.cluster.submit("unseen")
            await console.wait_for_answers(1)
            await console.settle()
            assert "unseen" not in painted(console)
        await console.next_frame()
        assert "unseen" in painted(console)


def test_an_unmarked_test_cannot_start_anything_in_real_time() -> None:
    cluster = Cluster()
    with pytest.raises(pytest.fail.Exception, match="use new_cluster, or mark the test real_time"):
        cluster.start()
    cluster.stop()
    app = PaxosApp(timeline=timeline_of("fresh"))
    for run in (app.run_test, app.run_async):
        with pytest.raises(pytest.fail.Exception, match="use new_console"):
            run()
    with pytest.raises(pytest.fail.Exception, match="starts a process"):
        subprocess.run([sys.executable, "-c", ""], check=True)
