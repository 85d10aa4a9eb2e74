"""Takes the README's screenshot from the running console: `make picture`."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from pathlib import Path

from textual.pilot import Pilot

from paxos_engine import Cluster, ClusterConfig
from paxos_tui.console.app import PaxosApp
from paxos_tui.console.screenshot import screenshot

SIZE = (120, 36)
SCREENSHOT = Path(__file__).parents[1] / "pictures" / "console.svg"


async def until(holds: Callable[[], object]) -> None:
    """Wait until `holds()` is true."""
    while not holds():
        await asyncio.sleep(0.002)


async def run_load(pilot: Pilot[None], cluster: Cluster, app: PaxosApp) -> None:
    """Fill the chart: a steady load, during which an acceptor and then the primary fail."""
    await pilot.press("w")
    await pilot.pause(7)
    await pilot.press("2")
    await pilot.pause(7)
    (leader,) = app.timeline.view.primaries
    cluster.fail(leader)
    await pilot.pause(6)
    cluster.recover(leader)
    await pilot.pause(7)
    await pilot.press("w")
    await until(lambda: not cluster.unanswered)


async def leave_gaps(cluster: Cluster, app: PaxosApp) -> None:
    """Fail the primary after one accept is lost, and the next is chosen but not learned."""
    (leader,) = app.timeline.view.primaries
    others = [node for node in (*cluster.leaders, *cluster.acceptors) if node != leader]
    for other in others:
        cluster.faults.cut(leader, other)
    lost = cluster.submit("incr x")
    await asyncio.sleep(0.06)
    cluster.faults.heal()
    for acceptor in cluster.acceptors:
        for other in cluster.leaders:
            cluster.faults.cut(acceptor, other)
    chosen = cluster.submit("pay Ann")
    await asyncio.sleep(0.02)
    cluster.fail(leader)
    cluster.faults.heal()
    await asyncio.gather(*map(asyncio.wrap_future, (lost, chosen)))


async def main() -> None:
    """Run the console headless and save a screenshot."""
    cluster = Cluster(ClusterConfig(seed=9))
    app = PaxosApp(cluster)
    async with app.run_test(size=SIZE) as pilot:
        await until(lambda: app.timeline.view.primaries)
        await run_load(pilot, cluster, app)
        await pilot.pause(0.5)
        await leave_gaps(cluster, app)
        app.dialogs.clear_status()
        await pilot.pause(0.65)  # the chart has the last takeover, and the heartbeats still do
        SCREENSHOT.write_text(screenshot(app), encoding="utf-8")


if __name__ == "__main__":
    asyncio.run(main())
