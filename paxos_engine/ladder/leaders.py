"""Adds the rows for what leaders do besides sending: elections, snapshots and gaps."""

from itertools import islice
from typing import Final

from paxos_engine.ladder.bounded import BoundedDict
from paxos_engine.ladder.label_parts import format_nodes
from paxos_engine.ladder.promises import ReceivedPromises
from paxos_engine.ladder.rows import OWN_SNAPSHOT
from paxos_engine.ladder.table import RowTable
from paxos_engine.roles import events as ev
from paxos_engine.roles.history.syncing_replica import MAX_HOLES_REPORTED
from paxos_engine.roles.leading.election import Timing
from paxos_engine.roles.messages import HeartbeatReply, Message, Nack
from paxos_engine.trace.holes import HoleTracker
from paxos_engine.trace.outbid_text import why_yielded
from paxos_engine.trace.view.incidents.claim_deeds import ClaimDeeds
from paxos_engine.trace.view.incidents.deeds import deed_of
from paxos_engine.trace.wording import counted

MAX_OUTBIDS: Final = 256
"""How many nacks and heartbeat replies with a higher promise are remembered."""


class LeaderRows:
    """Adds a row when a leader changes its role, uses a snapshot or misses an instance."""

    def __init__(self, table: RowTable, promises: ReceivedPromises) -> None:
        self._table = table
        self._promises = promises
        self._last_heartbeat: dict[str, tuple[float, str]] = {}  # node -> (time, sender)
        self._led: set[str] = set()  # leaders that have led
        self._holes = HoleTracker()
        self._claim_deeds = ClaimDeeds()
        self._outbids: BoundedDict[str, Message] = BoundedDict(MAX_OUTBIDS)  # by message id
        self._last_delivery: dict[str, ev.Delivered] = {}  # by receiver

    def copy_from(self, source: LeaderRows) -> None:
        """Take over the state of `source`."""
        self._last_heartbeat = source._last_heartbeat.copy()
        self._led = source._led.copy()
        self._holes = source._holes.copy()
        self._claim_deeds = source._claim_deeds.copy()
        self._outbids = source._outbids.copy()
        self._last_delivery = source._last_delivery.copy()

    def on_header(self, entry: ev.Entry, event: ev.Header) -> None:
        """Begin to follow the holes in the leaders' logs."""
        self._holes.on_header(entry, event)

    def on_learned(self, entry: ev.Entry, event: ev.Learned) -> None:
        """Follow the holes in a leader's log."""
        self._holes.on_learned(entry, event)

    def on_restarted(self, entry: ev.Entry, event: ev.Restarted) -> None:
        """Follow the holes in a log that is read from disk."""
        self._holes.on_restarted(entry, event)

    def on_heartbeat(self, entry: ev.Entry, event: ev.HeartbeatHeard) -> None:
        """Remember the last heartbeat that a leader heard."""
        self._last_heartbeat[entry.node] = (entry.t, event.from_)

    def on_suspected(self, entry: ev.Entry, event: ev.Suspected) -> None:
        """Add a row for a leader that tries to lead, with the reason."""
        self._table.is_single = False
        heard = self._last_heartbeat.get(entry.node)
        why = "it hears no other leader" if entry.node in self._led else "there was no primary yet"
        duration = ""
        if deed := self._claim_deeds.behind(entry, event):
            why = deed.in_log
        elif heard is not None:
            silent = entry.t - heard[0]
            why = f"no heartbeat from {heard[1]}"
            duration = f" for {silent:.1f} s"
            if silent < Timing().election_timeout:  # forced, in a recording that does not say so
                why = f"it wants to replace {heard[1]}"
                duration = ""
        self._table.add_event_row(entry, "tries to lead", why=why + duration, short_why=why)

    def on_prepared(self, entry: ev.Entry, event: ev.Prepared) -> None:
        """Recognise the textbook case: only there does a takeover begin without an election."""
        if self._table.is_single is None:
            self._table.is_single = event.reason == "takeover" and event.from_instance == 1

    def on_primary(self, entry: ev.Entry, event: ev.BecamePrimary) -> None:
        """Add a row for a new primary. It names a quorum of which a fold could hide a part."""
        self._led.add(entry.node)
        header = self._table.header
        quorum: list[str] = []
        if header is not None and not header.is_scripted:
            quorum = self._promises.split_quorum(event.number, header.quorum[0])
        self._table.add_event_row(
            entry,
            "leads",
            number=event.number,
            why=f"promised by {format_nodes(quorum, ' ')}" if quorum else "",
            short_why=f"with {len(quorum)} promises" if quorum else "",
        )

    def on_sent(self, entry: ev.Entry, event: ev.Sent) -> None:
        """Remember a message that tells a leader of a higher promise, and a heartbeat."""
        self._claim_deeds.on_sent(entry, event)
        body = event.body
        if type(body) is Nack or (type(body) is HeartbeatReply and body.promised > body.number):
            self._outbids.put(event.message, body)

    def on_fate(self, entry: ev.Entry, event: ev.Lost | ev.Delayed) -> None:
        """Remember whether a heartbeat was lost or delayed on purpose."""
        deed = deed_of(event, self._table.header, has_adversary=self._table.has_adversary)
        self._claim_deeds.on_fate(entry, event, deed)

    def on_node_down(self, entry: ev.Entry, event: ev.Event) -> None:
        """Put no later claim down to what was done to the heartbeats of this node."""
        self._claim_deeds.forget(entry.node)

    def on_delivered(self, entry: ev.Entry, event: ev.Delivered) -> None:
        """Remember the last message that a node received."""
        self._last_delivery[entry.node] = event

    def on_yielded(self, entry: ev.Entry, event: ev.Yielded) -> None:
        """Add a row for a leader that gives way."""
        self._claim_deeds.forget(entry.node)
        why = event.reason
        if event.heard_higher:
            why = "it heard a higher number"
        elif last := self._last_delivery.get(entry.node):
            why = why_yielded(event, last.from_, self._outbids.get(last.message))
        self._table.add_event_row(entry, "gives way", number=event.number, why=why)

    def on_fell_silent(self, entry: ev.Entry, event: ev.FellSilent) -> None:
        """Add a row for a leader that has lost or regained its quorum."""
        self._claim_deeds.on_fell_silent(entry, event, self._table.header)
        heard = " ".join(event.heard) or "none"
        if event.over:
            self._table.add_event_row(
                entry,
                "sends heartbeats to leaders again",
                short="sends heartbeats",
                why=counted(len(event.heard), "acceptor", "answer"),
            )
        else:
            self._table.add_event_row(
                entry,
                "has lost its quorum",
                why=f"hears {heard}, needs {counted(event.needed, 'acceptor')}",
                short_why=f"hears {heard}",
            )

    def on_snapshot(self, entry: ev.Entry, event: ev.SnapshotMade) -> None:
        """Add a row for a snapshot that is taken or installed."""
        instances = ((1, event.applied),)
        if event.kind == "taken":
            self._table.add_event_row(
                entry, "takes a snapshot", instances=instances, kind=OWN_SNAPSHOT
            )
        else:
            self._table.add_event_row(entry, "installs a snapshot", instances=instances)

    def on_gap(self, entry: ev.Entry, event: ev.GapFound) -> None:
        """Add a gap to the diagram, except in a takeover, where the promise row shows it."""
        if event.reason == "takeover":
            return
        self._holes.on_gap_found(entry, event)
        span = ((event.instance, event.instance),)
        last = self._table.last
        if last is None or (last.what, last.node) != ("misses", entry.node):
            self._table.add_event_row(entry, "misses", instances=span)
        else:
            last.add(span)
            self._table.version += 1

    def on_catch_up(self, entry: ev.Entry, event: ev.CatchUpAsked) -> None:
        """Complete the row of a long gap, of which only the first instances have an event."""
        holes = self._holes.take_unreported(entry.node)
        if holes == ():
            return
        rows = islice(reversed(self._table.rows), MAX_HOLES_REPORTED)
        row = next((row for row in rows if (row.what, row.node) == ("misses", entry.node)), None)
        if row is None:
            return
        if holes is None:
            row.why = "and perhaps more"
        else:
            row.add(holes)
        self._table.version += 1

    def on_skipped(self, entry: ev.Entry, event: ev.Skipped) -> None:
        """Assume that heartbeats and takeovers are among the missing events."""
        self._last_heartbeat.clear()
        self._last_delivery.clear()
        self._claim_deeds = ClaimDeeds()
        self._holes.on_skipped(entry, event)
        self._table.is_single = bool(self._table.is_single)
        self._led.update(self._table.header.leaders if self._table.header else ())
