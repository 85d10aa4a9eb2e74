"""Builds traces with commands and faults at given times, for the tests of the activity chart."""

from collections.abc import Sequence
from typing import Self

from paxos_engine import ClusterView
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_tui.activity.series import ActivitySeries

CALM = {"profile": "calm", "groups": [], "disk_delay": 0.0}
HEADER = ev.Header(
    ("A1", "A2", "A3"), ("L1", "L2"), (2, 2), "multi", 1, CALM, ports={"C1": 1}, level="protocol"
)


class RunBuilder:
    """Collects events in any order."""

    def __init__(self) -> None:
        self._events: list[tuple[float, str, ev.Event]] = [(0.0, "cluster", HEADER)]

    @property
    def entries(self) -> list[ev.Entry]:
        """The trace, in time order."""
        timed = sorted(self._events, key=lambda event: event[0])
        return [ev.Entry(seq, *event) for seq, event in enumerate(timed)]

    def add(self, t: float, node: str, event: ev.Event) -> Self:
        """Add one event."""
        self._events.append((t, node, event))
        return self

    def command(self, t: float, wait: float | None, outcome: str = "chosen") -> Self:
        """Add a command, and its answer unless `wait` is None."""
        n = len(self._events)
        self.add(t, "C1", ev.Submitted("C1", n, Command("C1", n, "x")))
        if wait is not None:
            self.add(round(t + wait, 9), "C1", ev.Answered("C1", n, n, "ok", outcome, wait))
        return self

    def leads(self, t: float, leader: str) -> Self:
        """Add a takeover."""
        return self.add(t, leader, ev.BecamePrimary(ProposalNumber(len(self._events), 1), ""))

    def plan(self, t: float, **faults: object) -> Self:
        """Change the fault plan to a calm one with `faults`."""
        return self.add(t, "network", ev.FaultsChanged({**CALM, **faults}, ""))


def series_of(entries: Sequence[ev.Entry]) -> ActivitySeries:
    """Return the series of a trace."""
    assert isinstance(entries[0].event, ev.Header)
    view = ClusterView()
    series = ActivitySeries(entries[0].event, view)
    for entry in entries:
        view.apply(entry)
        series.apply(entry)
    return series


def failover() -> RunBuilder:
    """Return 12 seconds, with ten commands a second from 2 s on and no primary from 6 to 8.5 s."""
    run = RunBuilder().leads(0.1, "L2").add(6.01, "L2", ev.Failed()).leads(8.5, "L1")
    for step in range(20, 120):
        t = step / 10 + 0.05
        run.command(t, 8.51 - t if 6 < t < 8.5 else 0.002)
    return run
