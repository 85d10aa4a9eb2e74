"""Tracks the faults in force, to mark their changes and to name the causes of an outage."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from paxos_engine.faults.rules import FaultRules, count_links
from paxos_engine.ladder.network import describe_change
from paxos_engine.roles import events as ev
from paxos_engine.trace.milestones import DOWN_OR_UP
from paxos_engine.trace.wording import listed
from paxos_tui.activity.intervals import Mark, MarkKind

FAULT_EVENTS: Final = (
    *DOWN_OR_UP,
    ev.FaultsChanged,
    ev.BecamePrimary,
    ev.Yielded,
    ev.NewDisk,
    ev.Admitted,
)

_DOWN_WORDS: Final = {
    "fail": ("fails", "fail"),
    "pause": ("is paused", "are paused"),
    "crash": ("crashes", "crash"),
    "power cut": ("loses power", "lose power"),
    "wipe": ("loses its disk", ""),
}


class FaultTracker:
    """The nodes that are down, the fault plan and the primary.

    Args:
        header: the run's header.
    """

    def __init__(self, header: ev.Header) -> None:
        self.primary = ""  # the last leader that took over; empty if none is known
        self._header = header
        self._nodes = (*header.leaders, *header.acceptors)
        self._plan = FaultRules.from_trace(header.faults)
        self._down: dict[str, float] = {}  # node -> since when
        self._joining: set[str] = set()  # nodes whose new disks do not count yet
        self._has_yielded = False
        self._has_missed_events = False
        self._misdirected: tuple[float, str] | None = None  # the last retry to a failed leader

    def forget(self) -> None:
        """Forget what missing events may have changed."""
        self.primary = ""
        self._has_missed_events = True
        self._down.clear()
        self._joining.clear()

    def apply(self, entry: ev.Entry, t: float) -> Mark | None:
        """Apply one of `FAULT_EVENTS`, and return its mark if it changes anything."""
        node = entry.node
        event = entry.event
        match event:
            case ev.Failed() | ev.Paused() | ev.Crashed():
                self._down.setdefault(node, t)
                words, plural = _DOWN_WORDS.get(event.kind, ("goes down", ""))
                if isinstance(event, ev.Crashed) and event.exit_reason:
                    words = f"goes down: {event.exit_reason}"
                    plural = ""
                return Mark(t, "failure", node, f"{node} {words}", plural)
            case ev.Recovered() | ev.Resumed() | ev.Restarted():
                was_down = self._down.pop(node, None) is not None
                is_restart = isinstance(event, ev.Restarted)  # nodes also report their first start
                self._has_yielded |= is_restart and node == self.primary
                if (was_down or not is_restart) and node not in self._joining:
                    return Mark(t, "recovery", node, f"{node} is back", "are back")
            case ev.NewDisk():
                self._joining.add(node)
            case ev.Admitted():
                self._joining.discard(node)
                return Mark(t, "recovery", node, f"{node} is admitted with a new disk")
            case ev.BecamePrimary() if node != self.primary or self._has_yielded:
                self.primary = node
                self._has_yielded = False
                return Mark(t, "takeover", node, f"{node} leads")
            case ev.Yielded():
                self._has_yielded |= node == self.primary
            case ev.FaultsChanged(plan):
                return self._change_plan(t, FaultRules.from_trace(plan))
        return None

    def note_retry(self, leader: str, t: float) -> None:
        """Record that a client has sent a command to `leader` again."""
        if leader in self._down:
            self._misdirected = t, leader

    def _change_plan(self, t: float, plan: FaultRules) -> Mark | None:
        before = self._plan
        self._plan = plan
        text = describe_change(before, plan, self._nodes, split="network splits: ")
        kind: MarkKind = "network"
        if not plan.has_same_barriers(before):
            kind = "partition" if plan.is_partitioned else "recovery"
        return Mark(t, kind, "", text) if text else None

    def obstacles(self) -> list[str]:
        """Return a sentence for each fault that can keep commands from being answered now."""
        header = self._header
        found = []
        down = [name for name in header.acceptors if name in self._down]
        joining = [name for name in header.acceptors if name in self._joining - set(down)]
        has_primary = self.primary and self.primary not in self._down and not self._has_yielded
        needed = header.quorum[1] if has_primary else max(header.quorum)
        if (up := len(header.acceptors) - len(down) - len(joining)) < needed:
            groups = (("down", down), ("joining", joining))
            missing = ", ".join(f"{listed(names)} {state}" for state, names in groups if names)
            found.append(
                f"There was no quorum: {up} of {len(header.acceptors)} acceptors up,"
                f" {needed} needed ({missing})."
            )
        if all(name in self._down for name in header.leaders):
            found.append("Every leader was down.")
        elif all(name in self._down or name in self._joining for name in header.leaders):
            found.append("Every leader was down or joining.")
        elif self.primary in self._down:
            since = self._down[self.primary]
            found.append(f"The primary, {self.primary}, went down at {since:,.3f} s.")
        elif not has_primary and (self.primary or not self._has_missed_events):
            found.append("No leader was primary.")
        found += [f"The client {name} was down." for name in self._down if name not in self._nodes]
        return [*found, *_describe_plan(self._plan, self._nodes)]

    def fallback_cause(self, since: float) -> str:
        """Return what the events show about an outage without `obstacles` that began at `since`."""
        if self._misdirected is not None and self._misdirected[0] > since:
            return f"The client asked {self._misdirected[1]}, which was down."
        if self._has_missed_events:
            return "The cause may be among the missing events."
        return "No recorded fault explains it."


def _describe_plan(plan: FaultRules, nodes: Sequence[str]) -> Iterator[str]:
    """Yield a sentence for each fault of a plan."""
    parts = plan.sides(nodes)
    if len(parts) == 2:
        smaller = min(parts, key=len)
        yield f"A partition cut off {listed(smaller)} from the other nodes."
    elif len(parts) > 2:
        yield f"A partition split the nodes into {len(parts)} groups."
    cuts = sorted(plan.cuts)
    if len(cuts) == 1:
        yield f"{cuts[0][0]} could not reach {cuts[0][1]}."
    elif count_links(cuts) == 1:
        yield f"The link between {listed(cuts[0])} was cut."
    elif cuts:
        yield f"{count_links(cuts)} links were cut."
    if plan.has_adversary:
        yield f"The network was {plan.profile}."
    if seconds := plan.disk_delay:
        yield f"Every disk took {seconds:g} s to sync."
    for name, seconds in plan.disk_delays.items():
        if seconds:
            yield f"The disk of {name} took {seconds:g} s to sync."
