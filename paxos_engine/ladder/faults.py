"""Adds the rows for faults: failed nodes, network changes, overflows and missing events."""

from collections.abc import Hashable
from dataclasses import replace
from typing import Any, Final

from paxos_engine.faults.rules import CALM, FaultRules
from paxos_engine.ladder.network import cut_off, describe_change, single_faults
from paxos_engine.ladder.table import RowTable
from paxos_engine.roles import events as ev
from paxos_engine.trace.milestones import DOWN_OR_UP
from paxos_engine.trace.view.resync import implied_status

FAULT_MERGE_SECONDS: Final = 0.002
"""Fault plan changes within this time share a row; cutting ten links is ten changes."""


class FaultRows:
    """Adds a row for each fault, and keeps the table's fault state current."""

    def __init__(self, table: RowTable) -> None:
        self._table = table
        self._plan = CALM
        self._plan_before = CALM  # the plan before the last network row
        self._starts: dict[Hashable, int] = {}  # the `seq` of the row that began each fault
        self._starts_before = self._starts
        self._primary = ""

    def copy_from(self, source: FaultRows) -> None:
        """Take over the state of `source`."""
        self._plan = source._plan
        self._plan_before = source._plan_before
        self._starts = source._starts
        self._starts_before = source._starts_before
        self._primary = source._primary

    def on_header(self, entry: ev.Entry, event: ev.Header) -> None:
        """Start from the fault plan of the run."""
        self._plan = FaultRules.from_trace(event.faults)
        self._starts = dict.fromkeys(single_faults(self._plan), entry.seq)
        self._table.has_adversary = self._plan.has_adversary

    def on_node_down(self, entry: ev.Entry, event: ev.Failed | ev.Paused | ev.Crashed) -> None:
        """Add a row for a node that fails, is paused or crashes."""
        words_of = {"fail": "fails", "pause": "is paused", "crash": "crashes"}
        kind = event.kind
        lost = ""
        short = ""
        if isinstance(event, ev.Crashed):
            short = "it loses its memory" if kind in ("crash", "power cut") else ""
            lost = short if event.exit_reason else f"it loses {event.forgotten}"
            kind = event.exit_reason or kind
        what = words_of.get(kind, f"goes down: {kind}")
        self._table.add_event_row(entry, what, why=lost, short_why=short)
        self._table.totals.failures += 1
        self._update_fault_state(down=self._table.fault_state.down | {entry.node})

    def on_node_up(self, entry: ev.Entry, event: ev.Event) -> None:
        """Add a row for a node that is back."""
        self._update_fault_state(down=self._table.fault_state.down - {entry.node})
        last = self._table.last
        is_new = last is not None and (last.event, last.node) == (ev.NewDisk, entry.node)
        why = "joining, so it does not count yet" if is_new else ""
        self._table.add_event_row(entry, "is back", why=why, short_why="joining" if is_new else "")

    def on_new_disk(self, entry: ev.Entry, event: ev.NewDisk) -> None:
        """Add a row for a node that gets a new disk."""
        disk = f"disk {event.disk}"
        self._table.add_event_row(entry, "gets a new disk", why=f"{disk}, empty", short_why=disk)

    def on_admitted(self, entry: ev.Entry, event: ev.Admitted) -> None:
        """Add a row for a new disk that counts from now on."""
        why = f"under {event.number}"
        short = why
        header = self._table.header
        if event.floor and header is not None and entry.node in header.acceptors:
            why += f", compacted up to #{event.floor}"
        elif event.floor and event.has_history:
            why += f", has the history up to #{event.floor}"
        self._table.add_event_row(entry, "is admitted", why=why, short_why=short)

    def on_promise_dropped(self, entry: ev.Entry, event: ev.PromiseDropped) -> None:
        """Add a row for a leader that drops the promise of a replaced disk."""
        what = f"drops {event.acceptor}'s promise"
        why = f"old disk, replaced by disk {event.disk}"
        self._table.add_event_row(entry, what, why=why, short_why="old disk")

    def on_faults_changed(self, entry: ev.Entry, event: ev.FaultsChanged) -> None:
        """Add a row that describes a change of the network."""
        if self._table.header is None:
            return
        nodes = (*self._table.header.leaders, *self._table.header.acceptors)
        if self._shares_last_row(entry):
            self._table.remove_last()  # simultaneous changes share one row
        else:
            self._plan_before = self._plan
            self._starts_before = self._starts
        self._plan = FaultRules.from_trace(event.plan)
        faults = single_faults(self._plan)
        self._starts = {fault: self._starts_before.get(fault, entry.seq) for fault in faults}
        self._update_fault_state(network_rows=frozenset(self._starts.values()))
        self._table.has_adversary = self._plan.has_adversary
        self._update_cut_off()
        if text := describe_change(self._plan_before, self._plan, nodes, split="network splits  "):
            short = describe_change(self._plan_before, self._plan, nodes, split="split: ")
            self._table.add_event_row(entry, "network", subject=text, short=short)

    def on_lost(self, entry: ev.Entry, event: ev.Lost) -> None:
        """Add one row for all the messages that the user loses with one key."""
        if event.reason != ev.BY_USER:
            return
        if not self._shares_last_row(entry):
            self._table.add_event_row(entry, "network", subject="the user loses all in flight")
        self._table.rows[-1].last_seq = entry.seq

    def on_primary(self, entry: ev.Entry, event: ev.BecamePrimary) -> None:
        """Note the primary: with flexible quorums, it decides which side of a split can work."""
        self._primary = entry.node
        self._update_cut_off()

    def on_overflow(self, entry: ev.Entry, event: ev.Overflowed) -> None:
        """Add a row for a full receive buffer."""
        self._table.add_event_row(
            entry, "overflows", count=event.count, why="its receive buffer was full"
        )

    def on_skipped(self, entry: ev.Entry, event: ev.Skipped) -> None:
        """Add a row for events that are missing from the trace."""
        unseen = self._table.fault_state.unseen.union(event.nodes)
        self._update_fault_state(down=frozenset(), unseen=unseen)  # recoveries may be among them
        self._table.add_event_row(entry, "missing", count=event.count, why=event.reason)
        self._table.totals.skips += 1

    def _shares_last_row(self, entry: ev.Entry) -> bool:
        """Return whether the newest row is for the same kind of event, a moment ago."""
        last = self._table.last
        if last is None or last.event is not type(entry.event):
            return False
        return entry.t < last.t + FAULT_MERGE_SECONDS

    def infer_status(self, entry: ev.Entry) -> None:
        """Note whether an unseen node is up or down, if its `entry` shows that."""
        status = implied_status(entry.event)
        if status or isinstance(entry.event, DOWN_OR_UP):
            state = self._table.fault_state
            down = state.down if status == "up" else state.down | {entry.node}
            self._update_fault_state(down=down, unseen=state.unseen - {entry.node})

    def _update_cut_off(self) -> None:
        if header := self._table.header:
            down = self._table.fault_state.down
            self._update_fault_state(cut_off=cut_off(header, self._plan, self._primary, down))

    def _update_fault_state(self, **changes: frozenset[Any]) -> None:
        self._table.fault_state = replace(self._table.fault_state, **changes)
