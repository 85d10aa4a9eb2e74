"""Catch-up: a leader that is behind fetches log entries or a snapshot from the other leaders."""

from abc import ABC, abstractmethod
from itertools import islice
from typing import Final, NamedTuple

from paxos_engine.roles.acceptor import PAGE_BYTES
from paxos_engine.roles.assembly.parameters import Parameters
from paxos_engine.roles.effects import (
    Effects,
)
from paxos_engine.roles.events import (
    CatchUpAsked,
    GapFilled,
    GapFound,
    Learned,
    Refused,
)
from paxos_engine.roles.history.catch_up import (
    MAX_PAGE_LENGTH,
    entry_size,
    last_worth_asking,
    missing_pages,
    page_length,
    page_size,
)
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.history.peer_poll import PeerPoll
from paxos_engine.roles.history.replica import Replica
from paxos_engine.roles.history.snapshot import Snapshot
from paxos_engine.roles.history.snapshot_backoff import SnapshotBackoff
from paxos_engine.roles.history.transfer import SnapshotFetch, TransferProgress
from paxos_engine.roles.history.window import RequestWindow
from paxos_engine.roles.messages import (
    CatchUpReply,
    CatchUpRequest,
    Envelope,
    SnapshotChunk,
    SnapshotRequest,
)
from paxos_engine.roles.network.transfer_time import PageTimer
from paxos_engine.roles.network.watermark import MAX_INSTANCE_JUMP, BoundedWatermark
from paxos_engine.roles.values import ProposalNumber, Value

CATCH_UP_SPAN: Final = 4096
"""The maximum number of instances in one catch-up request."""

MAX_HOLES_REPORTED: Final = 64
"""The maximum number of holes per catch-up request that get their own trace event."""


class _LogSource(NamedTuple):
    """The peer that keeps the log after the snapshot it sent, and until when to ask only it."""

    peer: str
    until: float


class SyncingReplica(Replica, ABC):
    """A replica that fetches what it has missed from its peers, and serves them in turn.

    Args:
        peers: the other leaders.
        config: the timeouts and limits.
        log: the log to fill.
    """

    def __init__(self, peers: tuple[str, ...], config: Parameters, log: ReplicatedLog) -> None:
        super().__init__(config, log)
        self.peers = peers
        self.poll = PeerPoll(peers, config.timing)
        self.ask_at: float | None = None  # when the catch-up timer expires
        self.snapshot_backoff = SnapshotBackoff()
        self._timing = config.timing
        self._window = config.fetch_window
        self._eager_bytes = config.eager_bytes
        self._page_timer = PageTimer(config.eager_bytes)
        self._fetch: SnapshotFetch | None = None
        self._log_source: _LogSource | None = None
        self._pages: RequestWindow | None = None  # of a catch-up with large values
        self._target = 0  # the highest instance that others know as chosen
        self._instances = BoundedWatermark(MAX_INSTANCE_JUMP)
        self._asked_from = 0  # the end of the chosen prefix when the catch-up timer was set
        self._last_chunk_at = 0.0
        self._turn = 0  # counts catch-up attempts, to ask the peers in turn

    @abstractmethod
    def commit(self, instance: int, number: ProposalNumber, value: Value, effects: Effects) -> int:
        """Add the chosen `value` to the log at `instance`; return the mark of its record."""

    @abstractmethod
    def _forget_votes_up_to(self, last: int) -> None:
        """Drop the votes in the instances up to `last`, which a fetched snapshot covers."""

    def receive(self, envelope: Envelope, now: float, effects: Effects) -> list[int]:
        """Handle a peer's request or catch-up reply; return the newly decided instances."""
        sender = envelope.sender
        match envelope.message:
            case CatchUpReply() as reply:
                return self._on_catch_up_reply(sender, envelope.id, reply, now, effects)
            case CatchUpRequest() as request:
                self._sender.on_catch_up_request(sender, request.first, now)
                self._on_catch_up_request(sender, request, effects)
            case SnapshotRequest() as request:
                self._send_snapshot(sender, request, now, effects)
        return []

    # --- noticing a lag ------------------------------------------------------------------

    def admit_instance(self, instance: int) -> bool:
        """Advance the instance watermark; return whether `instance` is plausible."""
        self._instances.raise_to(self.log.chosen_up_to)
        return self._instances.admit(instance)

    def trust_instance(self, instance: int) -> None:
        """Make `instance` plausible at once, for a new disk that has nothing to compare it with."""
        self._instances.raise_to(instance)

    def on_peer_progress(self, chosen_up_to: int, now: float) -> None:
        """Record that a peer knows the instances up to `chosen_up_to`; catch up if needed."""
        self._raise_target(chosen_up_to, now)
        if chosen_up_to > self.log.chosen_up_to:
            self._stop_waiting_for_accepts(now)

    def _raise_target(self, chosen_up_to: int, now: float) -> None:
        self._instances.raise_to(self.log.chosen_up_to)
        self._target = max(self._target, self._instances.advance(chosen_up_to))
        self.check_lag(now)

    def _stop_waiting_for_accepts(self, now: float) -> None:
        """Allow large accepts no more time: unlike votes, a primary's news travels behind them."""
        is_fetching = self._fetch is not None or self._page_timer.is_under_way(now)
        if self.ask_at is not None and not is_fetching:
            self.ask_at = min(self.ask_at, now + self._timing.catch_up_after)

    def check_lag(self, now: float) -> None:
        """Schedule a catch-up if the log lags or has a hole, unless one is scheduled."""
        if self.ask_at is None and self._is_lagging() and self.peers:
            self._schedule_catch_up(now)

    def catch_up_now(self, now: float) -> None:
        """Request catch-up at the next tick instead of waiting for a stall."""
        if self._is_lagging() and self.peers:
            self._asked_from = self.log.chosen_up_to
            self.ask_at = now

    def tick(self, primary: str | None, now: float, effects: Effects) -> None:
        """Send a catch-up or chunk request if the timer has expired without progress."""
        if self.ask_at is None or now < self.ask_at:
            return
        self.ask_at = None
        if (fetch := self._fetch) is not None:
            if self._keeps_fetching(fetch, now):
                for request in fetch.on_timeout():
                    effects.send(fetch.source, request)
                self._page_timer.on_request(now)
                self.ask_at = now + fetch.window.timeout
                return
            self._fetch = None  # the sender is down, or has a different snapshot by now
        if self._is_lagging() and self.log.chosen_up_to == self._asked_from:
            self._pages = None
            self._page_timer.on_request(now)
            self._request_catch_up(self._next_peer(primary, now), effects)
        self.check_lag(now)

    def poll_peer(self, now: float, effects: Effects) -> None:
        """Ask a peer for the next instance, if a poll is due. Its reply shows any further lag."""
        if self.ask_at is None and (peer := self.poll.next_peer(self._catch_up_timeout, now)):
            first = self.log.chosen_up_to + 1
            effects.send_poll(peer, CatchUpRequest(first, first))

    def _schedule_catch_up(self, now: float) -> None:
        """Set the catch-up timer, and remember the chosen prefix to detect progress."""
        self._asked_from = self.log.chosen_up_to
        self.ask_at = now + self._catch_up_timeout

    @property
    def _catch_up_timeout(self) -> float:
        return max(self._timing.catch_up_after, self._page_timer.timeout)

    @property
    def _last_missing(self) -> int:
        return max(self._target, self.log.highest_chosen)

    def _is_lagging(self) -> bool:
        return self._target > self.log.chosen_up_to or self.log.has_holes

    def _next_peer(self, primary: str | None, now: float) -> str:
        """Return whom to ask: the primary every other time, and between that each peer in turn."""
        if self._log_source is not None and now < self._log_source.until:
            return self._log_source.peer
        self._turn += 1
        if primary in self.peers and self._turn % 2:
            return primary
        return self.peers[self._turn // 2 % len(self.peers)]

    # --- log entries ---------------------------------------------------------------------

    def _request_catch_up(self, peer: str, effects: Effects) -> None:
        first = self.log.chosen_up_to + 1
        last = self._end_of_request(min(self._last_missing, first + CATCH_UP_SPAN - 1))
        assert first <= last, "only a leader that is behind asks"
        for hole in self._holes():
            effects.emit(GapFound(hole, "missed"))
        effects.emit(CatchUpAsked(peer, first, last))
        effects.send(peer, CatchUpRequest(first, last))

    def _end_of_request(self, last: int) -> int:
        """Return `last`, or less to leave out known values, if a window can fetch what follows."""
        return last_worth_asking(self.log, last, self._eager_bytes) if self._window > 1 else last

    def _holes(self) -> list[int]:
        return list(islice(self.log.holes(), MAX_HOLES_REPORTED))

    def _on_catch_up_request(self, peer: str, request: CatchUpRequest, effects: Effects) -> None:
        """Send `peer` as many of the requested log entries as fit one message."""
        base, kept, _ = self.log.tail
        if request.first <= base:
            effects.send(peer, CatchUpReply(request.first, (), self.log.chosen_up_to, base))
            return
        last = min(request.last, request.first + CATCH_UP_SPAN - 1)
        rows = kept[request.first - base - 1 : max(0, last - base)]
        size = 0
        count = 0
        for row in rows:
            size += entry_size(row.value)
            if count and size > PAGE_BYTES:
                break
            count += 1
        page = tuple((row.number, row.value) for row in rows[:count])
        effects.send(peer, CatchUpReply(request.first, page, self.log.chosen_up_to))

    def _on_catch_up_reply(
        self, peer: str, message: str, reply: CatchUpReply, now: float, effects: Effects
    ) -> list[int]:
        """Learn the entries that `peer` sent, and request the next page if there is one.

        No votes are needed: a peer sends only chosen values, which never change.
        """
        if reply.compacted > self.log.chosen_up_to:
            if self._fetch is None and self.snapshot_backoff.allows(peer, now):
                effects.send(peer, SnapshotRequest(0, 0))
            return []
        new: list[int] = []
        holes = set(self._holes())
        for offset, (number, value) in enumerate(reply.entries):
            instance = reply.first + offset
            if self.is_open(instance):
                mark = self.commit(instance, number, value, effects)
                effects.emit(Learned(instance, number, value, "catch-up", (), peer, message, mark))
                new.append(instance)
                if instance in holes:
                    effects.emit(GapFilled(instance, "missed", "catch-up", value))
        self._time_page(reply, bool(new), now)
        self.on_peer_progress(reply.chosen_up_to, now)
        if self._pages is not None:
            self._pages.on_reply(reply.first, now)
        if new and reply.chosen_up_to > self.log.chosen_up_to:
            self._page_timer.on_request(now)
            self._request_next_pages(peer, reply, now, effects)
            self.ask_at = None
        self.check_lag(now)
        return new

    def _time_page(self, reply: CatchUpReply, is_new: bool, now: float) -> None:
        """Time a page, unless it is a second copy: that does not answer the last request."""
        if is_new or not reply.entries:
            self._page_timer.on_page(page_size(reply), now)

    def _request_next_pages(
        self, peer: str, reply: CatchUpReply, now: float, effects: Effects
    ) -> None:
        """Request the next page, or a window of them if pages like `reply` hold few entries."""
        length = page_length(reply)
        last = min(reply.chosen_up_to, self._last_missing)
        if self._pages is None:
            two_pages_fit = length <= MAX_PAGE_LENGTH
            needs_several_pages = last - self.log.chosen_up_to > length
            if self._window <= 1 or not (two_pages_fit and needs_several_pages):
                self._request_catch_up(peer, effects)
                return
            self._pages = RequestWindow(self._window, self._timing)
        missing = missing_pages(self.log, self._pages, last, length)
        for page in self._pages.fill(missing, now):
            effects.emit(CatchUpAsked(peer, page.start, page.stop - 1))
            effects.send(peer, CatchUpRequest(page.start, page.stop - 1))

    # --- fetching a snapshot -------------------------------------------------------------

    @property
    def fetching(self) -> TransferProgress | None:
        """The progress of the snapshot that is being fetched, if any."""
        fetch = self._fetch
        if fetch is None or fetch.transfer.applied <= self.log.applied_up_to:
            return None
        return TransferProgress(fetch.source, fetch.transfer.received, fetch.transfer.size)

    def on_snapshot_chunk(
        self, peer: str, message: str, incoming: SnapshotChunk, now: float, effects: Effects
    ) -> Snapshot | None:
        """Handle a snapshot chunk; return the snapshot once it is complete and installed."""
        if incoming.applied <= self.log.applied_up_to:
            return None
        fetch = self._fetch
        if fetch is None:
            if not self.snapshot_backoff.allows(peer, now):
                return None  # a late copy of a chunk would start the transfer again
            fetch = SnapshotFetch(peer, incoming, self._window, self._timing)
            self._fetch = fetch
        elif peer != fetch.source:
            return None  # one source at a time: different snapshots would displace each other
        elif incoming.applied > fetch.transfer.applied:
            fetch.on_other_snapshot()
        received_before = fetch.transfer.received
        snapshot = fetch.transfer.add(incoming)
        if snapshot is None:
            if fetch.transfer.received != received_before:  # a duplicate triggers no request
                for request in fetch.on_new_chunk(incoming.offset, now):
                    effects.send(peer, request)
                self._last_chunk_at = now
                self._page_timer.on_page(len(incoming.data), now)
                self._page_timer.on_request(now)
                self.ask_at = now + max(fetch.window.timeout, self._page_timer.timeout)
            return None
        self._fetch = None
        self._page_timer.on_page(len(incoming.data), now)
        if not self.log.install(snapshot):
            reason = f"the snapshot of {snapshot.applied} cannot be read"
            effects.emit(Refused(message, peer, reason))
            self.snapshot_backoff.on_failure(peer, now)
            return None
        self.snapshot_backoff.reset()
        self._forget_votes_up_to(snapshot.applied)
        assert self.log.applied_up_to == snapshot.applied <= self.log.chosen_up_to
        self.ask_at = None
        self._persist_snapshot(snapshot, "installed", effects)
        effects.compact = True
        if len(incoming.data) < incoming.size:
            self._continue_after(fetch, now, effects)
        self.check_lag(now)
        return snapshot

    def _keeps_fetching(self, fetch: SnapshotFetch, now: float) -> bool:
        """Return whether the snapshot is still needed, and its source may still answer."""
        first_repeat_at = self._last_chunk_at + self._page_timer.timeout
        return self.fetching is not None and now <= first_repeat_at + fetch.stall_timeout

    def _continue_after(self, fetch: SnapshotFetch, now: float, effects: Effects) -> None:
        """Ask the sender of a snapshot for the log after it, which the others may have dropped."""
        self._log_source = _LogSource(fetch.source, now + fetch.stall_timeout)
        self._pages = None
        if self._is_lagging():
            self._request_catch_up(fetch.source, effects)
