"""Runs the console on synthetic events, without a cluster, to measure the cost of a frame.

python -m benchmarks.ui.frame_app MODE INSTANCES EVENTS FILE

MODE is "changed" (normal painting), "everything" (repaint all panes in each frame) or "messages"
(the message log instead of the ladder). INSTANCES exist before the first frame, and EVENTS arrive
with each frame. The figures are written to FILE as JSON.
"""

import asyncio
import itertools
import json
import statistics
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from paxos_engine import ClusterView, Command, Entry, Event, Header, Place, ProposalNumber
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accept
from paxos_tui.console.app import PaxosApp
from paxos_tui.timeline.index import TraceIndex
from paxos_tui.timeline.sources import LiveSource
from paxos_tui.timeline.timeline import Timeline

FRAMES: Final = 20
ACCEPTORS: Final = ("A1", "A2", "A3", "A4", "A5")
LEADERS: Final = ("L1", "L2", "L3")
NUMBER: Final = ProposalNumber(1, 3)
RETAINED: Final = 2_000
"""Only this many of the newest instances are generated; the view just counts older ones."""


def history(first: int) -> Iterator[Entry]:
    """Yield about twenty events for each instance, starting at instance `first`."""
    seq = itertools.count(1)
    for instance in itertools.count(first):
        command = Command("C1", instance, f"value-{instance}")
        for node, event in _one_instance(instance, command):
            yield Entry(next(seq), instance / 400, node, event)


def _one_instance(instance: int, command: Command) -> Iterator[tuple[str, Event]]:
    yield "C1", ev.Submitted("C1", instance, command)
    yield "L3", ev.Proposed(instance, NUMBER, command, ())
    for node in ACCEPTORS:
        message = f"L3.{instance}.{node}"
        yield "L3", ev.Sent(message, node, Accept(NUMBER, instance, command, instance - 1), 0)
        yield node, ev.Delivered(message, "L3")
        yield node, ev.AcceptedValue(instance, NUMBER, command, instance)
        yield node, ev.Synced(instance, 1, 100, "memory")
    for node in LEADERS:
        yield node, ev.Learned(instance, NUMBER, command, "votes", ACCEPTORS[:3])


class SyntheticRun(TraceIndex):
    """A run that produces a fixed number of events per frame."""

    behind = 0.0
    unchecked = ""
    rules = 0

    def __init__(self, instances: int, events: int) -> None:
        header = Header(ACCEPTORS, LEADERS, (3, 3), "multi", 1, {"profile": "calm"})
        self.source = LiveSource(Entry(0, 0.0, "cluster", header))
        super().__init__(self.source.start, ClusterView())
        self._events = events
        self._history = history(max(1, instances - RETAINED))
        self.started = False
        self.at_end = True
        while self.view.highest_instance < instances:
            self.apply(Place(self.place.line + 1, next(self._history)))

    def advance(self, max_entries: int) -> None:
        """Apply one frame's events, and advance the view's clock by a quarter of a second."""
        if self.started:
            for entry in itertools.islice(self._history, self._events):
                self.apply(Place(self.place.line + 1, entry))
            self.view.advance(self.view.now + 0.25)


class SyntheticTimeline(Timeline):
    """A live timeline over a `SyntheticRun`."""

    is_live = True

    def __init__(self, index: SyntheticRun) -> None:
        super().__init__(index.source, index, "paxos-tui", follows=True)


class FrameApp(PaxosApp):
    """Times `FRAMES` frames and as many pages of the instance table, then exits."""

    def __init__(self, run: SyntheticRun, mode: str, report: Path) -> None:
        super().__init__(timeline=SyntheticTimeline(run), fps=0)
        self._synthetic = run
        self._paint_mode = mode
        self._report = report

    def on_mount(self) -> None:
        """Start the measurement."""
        super().on_mount()
        self.run_worker(self._measure())

    async def _measure(self) -> None:
        start = time.thread_time()
        self.frame()
        await self._painted()
        first = time.thread_time() - start
        if self._paint_mode == "messages":
            self.main.activate("log")
            self.main.zoom()
        await asyncio.sleep(0.5)  # the cards are made and laid out after the first frame
        frames = await self._frames()
        pages = await self._pages()
        figures = {"ms a frame": frames, "ms a page": pages, "ms first frame": first}
        text = json.dumps({name: seconds * 1e3 for name, seconds in figures.items()})
        self._report.write_text(text, encoding="utf-8")
        self.exit()

    async def _frames(self) -> float:
        """Return the UI thread's median CPU seconds to apply a frame's events and paint it."""
        self._synthetic.started = True
        durations = []
        for _ in range(FRAMES):
            start = time.thread_time()
            self.frame()
            if self._paint_mode == "everything":
                for widget in self.main.query("*"):
                    widget.refresh()
            await self._painted()
            durations.append(time.thread_time() - start)
        self._synthetic.started = False
        return statistics.median(durations)

    async def _pages(self) -> float:
        """Return the CPU seconds of going back a page in the table of instances."""
        self.main.activate("instances")
        await self._painted()
        instances = self.main.table()
        assert instances is not None
        durations = []
        for _ in range(FRAMES):
            start = time.thread_time()
            instances.action_page(-1)
            await self._painted()
            durations.append(time.thread_time() - start)
        return statistics.median(durations)

    async def _painted(self) -> None:
        """Wait for the next screen refresh."""
        done = asyncio.Event()
        self.call_after_refresh(done.set)
        await done.wait()


def main(mode: str, instances: str, events: str, report: str) -> None:
    """Run the app with the command-line arguments."""
    FrameApp(SyntheticRun(int(instances), int(events)), mode, Path(report)).run()


if __name__ == "__main__":
    main(*sys.argv[1:])
