"""Takes the README's screenshot from the running console: `make picture`."""

from __future__ import annotations

import asyncio
from pathlib import Path

from textual.pilot import Pilot

from paxos_engine import Cluster, ClusterConfig
from paxos_tui.console.app import PaxosApp
from paxos_tui.console.screenshot import screenshot

SIZE = (120, 36)
SCREENSHOT = Path(__file__).parent / "console.svg"


async def run_demo(pilot: Pilot[None], app: PaxosApp, cluster: Cluster) -> None:
    """Get a value chosen without any leader learning it, then fail the leader that proposed it."""

    async def ask(value: str) -> None:
        await asyncio.wrap_future(cluster.submit(value))
        await pilot.pause(0.3)

    while not app.timeline.view.primaries:
        await pilot.pause(0.1)
    (leader,) = app.timeline.view.primaries
    await ask("set x 1")
    cluster.fail("A2")
    await ask("incr x")
    for acceptor in cluster.acceptors:
        for other in cluster.leaders:
            cluster.faults.cut(acceptor, other)
    pending = cluster.submit("pay Ann")
    while app.timeline.view.chosen_count < 4:
        await pilot.pause(0.01)
    cluster.fail(leader)
    cluster.faults.heal()
    await asyncio.wrap_future(pending)
    await ask("set y 7")


async def main() -> None:
    """Run the console headless and save a screenshot."""
    cluster = Cluster(ClusterConfig(seed=9))
    app = PaxosApp(cluster)
    async with app.run_test(size=SIZE) as pilot:
        await run_demo(pilot, app, cluster)
        await pilot.pause(1.0)
        SCREENSHOT.write_text(screenshot(app), encoding="utf-8")


if __name__ == "__main__":
    asyncio.run(main())
