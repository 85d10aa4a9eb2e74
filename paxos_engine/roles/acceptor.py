"""The acceptor role: answers prepares with promises, and accepts with votes.

Phase 1 is in `_prepare` and phase 2 in `_accept`. The rules for a single instance are in
`acceptor_protocol.py`. This module handles the state that spans instances: range promises ("every
instance from n on"), paging of promises longer than one datagram, compaction, joining with a new
disk, and bounds checks on incoming numbers.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator
from typing import Final

from paxos_engine.roles.acceptor_protocol import PaxosAcceptorProtocol
from paxos_engine.roles.effects import (
    AcceptRecord,
    CompactedRecord,
    DisksRecord,
    Effects,
    PromiseRecord,
    Record,
    Role,
)
from paxos_engine.roles.events import (
    AcceptedValue,
    Admitted,
    Dropped,
    HeartbeatHeard,
    Promised,
    Refused,
    Rejected,
)
from paxos_engine.roles.leading.last_heartbeat import LastHeartbeat
from paxos_engine.roles.messages import (
    KINDS,
    Accept,
    AcceptedReport,
    Accepts,
    Admit,
    Compacted,
    Envelope,
    Heartbeat,
    HeartbeatReply,
    Nack,
    Prepare,
    PreVote,
    Promise,
    Rejoin,
)
from paxos_engine.roles.network.coalesce import acknowledgements
from paxos_engine.roles.network.watermark import MAX_INSTANCE_JUMP, MAX_ROUND_JUMP, BoundedWatermark
from paxos_engine.roles.new_disks.disks import DiskTable, disk_of, merge_tables
from paxos_engine.roles.values import MAX_INSTANCE, ZERO, ProposalNumber, value_size
from paxos_engine.roles.votes import Votes

PAGE_BYTES: Final = 32_000
"""About how many bytes of accepted values one page of a promise carries."""

REPORT_OVERHEAD: Final = 40
"""The bytes that a reported vote takes in a page, besides its value."""


class PaxosAcceptor(Role):
    """One acceptor of the cluster, for all instances.

    Args:
        name: the node id, such as `A1`.
        leaders: the leaders; each vote is sent to all of them, so that each can learn.
        protocol: the state machine of one instance; a wrong rule is a subclass of it.
        distinguished: send a vote only to the proposing leader ("Paxos Made Simple", 2.3).
        page_bytes: the approximate limit on value bytes in one page of a promise.
    """

    def __init__(
        self,
        name: str,
        leaders: Iterable[str],
        *,
        protocol: type[PaxosAcceptorProtocol] = PaxosAcceptorProtocol,
        distinguished: bool = False,
        page_bytes: int = PAGE_BYTES,
    ) -> None:
        self.name = name
        self.leaders = tuple(leaders)
        self.compacted = 0
        self.peak_votes = 0  # the most that a compaction has found since the WAL was rewritten
        self.disks: DiskTable = ()
        self.is_joining = False  # whether its new disk waits to be admitted
        self.highest = ZERO  # the highest number promised anywhere
        self.last_heartbeat = LastHeartbeat()
        self._protocol = protocol
        self._distinguished = distinguished
        self._page_bytes = page_bytes
        self._rounds = BoundedWatermark(MAX_ROUND_JUMP)
        self._instances = BoundedWatermark(MAX_INSTANCE_JUMP)
        self._mark = 0  # how many records have been written
        self._votes = Votes()
        # Single-instance promises, stored only if they differ from the number of the vote.
        self._promises: dict[int, ProposalNumber] = {}
        # Open-ended range promises: from `_range_starts[k]` on, at least `_range_numbers[k]` is
        # promised. Both lists are ascending.
        self._range_starts: list[int] = []
        self._range_numbers: list[ProposalNumber] = []

    @property
    def deadline(self) -> None:
        """An acceptor has no timers: it only answers."""

    def start(self, now: float) -> Effects:
        """Start the role; an acceptor is passive, so there are no effects."""
        return Effects(self._mark, self._mark)

    def tick(self, now: float) -> Effects:
        """Do nothing: an acceptor only answers."""
        return Effects(self._mark, self._mark)

    def receive(self, envelope: Envelope, now: float) -> Effects:
        """Handle one message; an invalid message is dropped with a `Refused` event."""
        effects = Effects(self._mark, self._mark)
        message = envelope.message
        self.last_heartbeat.on_message(now)
        if self.is_joining:
            self._receive_while_joining(envelope, effects)
        elif type(message) is Accept or type(message) is Accepts or type(message) is Prepare:
            if reason := self._check_bounds(message):
                effects.emit(_refused(envelope, reason))
            elif isinstance(message, Prepare):
                self._prepare(envelope, message, effects)
            else:
                self._accept_each(envelope, message, effects)
        elif type(message) is Heartbeat:
            self._answer_heartbeat(envelope, message, now, effects)
        elif type(message) is PreVote:
            effects.send(envelope.sender, self.last_heartbeat.reply(now))
        elif type(message) is not Admit:  # admissions are repeated
            effects.emit(_refused(envelope, f"an acceptor takes no {KINDS[type(message)]}"))
        # A crash must not undo a promise or vote that was already sent (paper 2.5).
        assert effects.required_mark == effects.mark, (
            "an acceptor's answer waits for all its records"
        )
        self._mark = effects.mark
        return effects

    @property
    def votes(self) -> int:
        """The number of instances with a stored vote."""
        return len(self._votes.instances)

    def instance_state(self, instance: int) -> PaxosAcceptorProtocol:
        """Return a copy of the promise and the vote in one instance."""
        return self._load(instance)

    def newest(self) -> Iterator[AcceptedReport]:
        """Yield the stored votes, highest instance first."""
        for instance in reversed(self._votes.instances):
            yield from self._iter_reports(instance, instance)

    def restore(self, records: Iterable[Record], mark: int) -> None:
        """Replay the durable records, in order, after a restart."""
        self._mark = mark
        for record in records:
            match record:
                case PromiseRecord(number=number, first=first, last=None):
                    self._promise_range(first, number)
                case PromiseRecord(number=number, first=first):
                    self._replay(first, Prepare(number, first, first, first))
                case AcceptRecord(number=number, instance=instance, value=value):
                    assert not self.is_dropped(instance), "a dropped instance gets no further vote"
                    self._replay(instance, Accept(number, instance, value, 0))
                case CompactedRecord(up_to=up_to):
                    self._truncate(up_to)
                case DisksRecord(disks=disks, is_joining=is_joining):
                    self.disks = disks
                    self.is_joining = is_joining
        self._rounds.raise_to(self.highest.round)
        self._instances.raise_to(max(self.compacted, self._votes.last))

    def _replay(self, instance: int, message: Prepare | Accept) -> None:
        """Restore the promise or vote that `message` got before the restart."""
        protocol = self._load(instance)
        if not protocol.transition(message):
            # A checkpoint leaves out the promises that led up to a record. A subclass with a
            # stricter rule may miss them, but it cannot take back what it has answered.
            protocol = PaxosAcceptorProtocol(instance, protocol.promised)
            succeeded = protocol.transition(message)
            assert succeeded, "no record is below an earlier promise"
        self.highest = max(self.highest, message.number)
        self._store(protocol)

    def on_rewrite(self) -> None:
        """Count `peak_votes` anew."""
        self.peak_votes = 0

    def checkpoint(self) -> list[Record]:
        """Return records that rebuild this state: votes first, since later promises are higher."""
        records: list[Record] = [CompactedRecord(self.compacted)] if self.compacted else []
        if self.disks:
            records.append(DisksRecord(self.disks, self.is_joining))
        promises: list[Record] = []
        for instance in sorted({*self._promises, *self._votes.instances}):
            protocol = self._load(instance)
            report = protocol.report()
            if report is not None:
                records.append(AcceptRecord(report.number, instance, report.value))
            covered = max(report.number if report else ZERO, self._range_promise(instance))
            if protocol.promised > covered:
                promises.append(PromiseRecord(protocol.promised, instance, instance))
        assert self._range_numbers == sorted(self._range_numbers), "later ranges promise more"
        for number, first in zip(self._range_numbers, self._range_starts, strict=True):
            promises.append(PromiseRecord(number, first, None))
        return records + promises

    def _highest_promise(
        self, first: int, last: int | None, number: ProposalNumber
    ) -> ProposalNumber:
        """Return the highest number promised for any instance of `first`..`last`.

        The caller only compares the result with `number`. So if no promise at all is above
        `number`, this returns the highest of all, and saves the search.
        """
        if last is not None:
            return self._load(first).promised
        if number >= self.highest:
            return self.highest
        highest = self._range_numbers[-1] if self._range_numbers else ZERO
        promised = dict(self._votes.numbers(first))  # a vote normally implies a promise
        for instance, promise in self._promises.items():
            if instance >= first:
                promised[instance] = promise
        return max([highest, *promised.values()])

    def _check_bounds(self, request: Prepare | Accept | Accepts) -> str:
        """Return why the request's round or instances are implausible, or "" if they are fine."""
        if reason := self._check_round(request.number):
            return reason
        if isinstance(request, Accept):
            first = request.instance
            last = request.instance
        elif isinstance(request, Accepts):
            first = request.first
            last = request.last
        elif disk_of(request.disks, self.name) > disk_of(self.disks, self.name):
            return f"this disk of {self.name} has been replaced"  # it must not pass for the new one
        else:
            return self._check_instance(request.first)
        chosen = request.chosen_up_to
        if chosen >= first:
            return f"nobody proposes for {first} who knows {chosen} as chosen"
        if last > chosen + MAX_INSTANCE_JUMP:
            return f"instance {last} is more than {MAX_INSTANCE_JUMP} beyond what is chosen"
        return self._check_instance(last)

    def _check_round(self, number: ProposalNumber) -> str:
        if not self._rounds.admit(number.round):
            return f"round {number.round} is more than {MAX_ROUND_JUMP} above any heard of"
        return ""

    def _check_instance(self, instance: int) -> str:
        if not self._instances.admit(instance):
            return f"instance {instance} is more than {MAX_INSTANCE_JUMP} beyond any heard of"
        return ""

    # --- who leads -----------------------------------------------------------------------

    def _answer_heartbeat(
        self, envelope: Envelope, heartbeat: Heartbeat, now: float, effects: Effects
    ) -> None:
        """Tell the primary the highest promise, so that it notices when it has been outbid."""
        effects.emit(HeartbeatHeard(heartbeat.number, envelope.sender))
        self._compact(envelope, heartbeat, effects)
        effects.send(envelope.sender, HeartbeatReply(heartbeat.number, self.highest))
        if heartbeat.leads:
            self.last_heartbeat.on_heartbeat(heartbeat.number, now)
        else:
            self.last_heartbeat.on_heartbeat_without_quorum(heartbeat.number, now)

    # --- a new disk ----------------------------------------------------------------------

    def _receive_while_joining(self, envelope: Envelope, effects: Effects) -> None:
        """Answer heartbeats only: the old promises and votes are unknown (new-disk rule 2)."""
        message = envelope.message
        disk = disk_of(self.disks, self.name)
        if type(message) is Heartbeat:
            # A new disk has seen no numbers, so the admission would look implausible.
            self._rounds.raise_to(message.number.round)
            self._instances.raise_to(message.chosen_up_to)
            effects.emit(HeartbeatHeard(message.number, envelope.sender))
            effects.send(envelope.sender, Rejoin(disk))
        elif type(message) is Admit and disk_of(message.disks, self.name) == disk:
            # An admission for an earlier disk knows nothing of that disk's votes (new-disk rule 7).
            if reason := self._check_round(message.number) or self._check_instance(message.floor):
                effects.emit(_refused(envelope, reason))
            else:
                self._join(message, disk, effects)

    def _join(self, admit: Admit, disk: int, effects: Effects) -> None:
        """Record the floor, the promise and the table of `admit`, in one sync (new-disk rule 8)."""
        number = admit.number
        floor = self._floor_of(admit)
        if floor:
            effects.record(CompactedRecord(floor))
            self._truncate(floor)
        effects.record(PromiseRecord(number, floor + 1, None))
        self._promise_range(floor + 1, number)
        self.disks = merge_tables(self.disks, admit.disks)
        self.is_joining = False
        mark = effects.record(DisksRecord(self.disks, is_joining=False))
        effects.emit(Admitted(disk, number, floor, mark))
        if floor:
            effects.emit(Dropped(floor))
        effects.emit(Promised(number, floor + 1, None, (), floor, mark))

    def _floor_of(self, admit: Admit) -> int:
        """Return the last instance in which the old disk may have cast a vote that matters."""
        return admit.floor

    # --- phase 1 -------------------------------------------------------------------------

    def _prepare(self, envelope: Envelope, prepare: Prepare, effects: Effects) -> None:
        """Phase 1b: unless a higher number is promised, promise this one and report the votes."""
        if not self._check_range(envelope, prepare, effects):
            return

        promised = self._highest_promise(prepare.first, prepare.last, prepare.number)
        if not self._protocol(prepare.first, promised).may_promise(prepare.number):
            _reject(envelope, prepare.number, prepare.first, promised, effects)
            return

        names_new_disk = self._record_new_disks(prepare, effects)
        # A value that we have voted for may be chosen, so the leader must hear of it.
        promise_with_votes = self._page(prepare)
        # Suppose that we promise L2 the number 2, and forget that in a crash. We could then help
        # L1 to choose X under 1, while L2, which has heard of no vote, goes on to choose Y. So
        # the answer waits until the promise is on disk (paper 2.5, scenario S10b).
        self._record_promise(prepare, names_new_disk, effects)
        effects.send(envelope.sender, promise_with_votes)

    def _check_range(self, envelope: Envelope, prepare: Prepare, effects: Effects) -> bool:
        """Return whether the instances of `prepare` can be promised; if not, turn it away."""
        if prepare.last is not None and self.is_dropped(prepare.last):
            effects.send(envelope.sender, Compacted(prepare.number, prepare.first, self.compacted))
            return False
        if prepare.last not in (None, prepare.first) or prepare.cursor < prepare.first:
            reason = "a prepare is for one instance, or for all from one on"
            effects.emit(_refused(envelope, reason))
            return False
        return True

    def _record_new_disks(self, prepare: Prepare, effects: Effects) -> bool:
        """Store the new disks that `prepare` names; return whether there are any.

        Every later promise must tell of them, also after a crash (new-disk rule 3).
        """
        disks = merge_tables(self.disks, prepare.disks)
        if disks == self.disks:
            return False
        self.disks = disks
        effects.record(DisksRecord(disks, is_joining=False))
        return True

    def _record_promise(self, prepare: Prepare, names_new_disk: bool, effects: Effects) -> None:
        """Store the promise, unless it is only repeated, and tell the trace."""
        number = prepare.number
        first = prepare.first
        last = prepare.last
        is_new = self._promise_is_new(number, first, last)
        if last is None and not (is_new or names_new_disk):
            return  # the trace gets the votes of a range only once, because they may be many
        reports = self._reports(first, last)  # as before the promise, like those of the page
        if is_new:
            effects.record(PromiseRecord(number, first, last))
            if last is None:
                self._promise_range(first, number)
            else:
                self._promise_one(prepare)
        effects.emit(Promised(number, first, last, reports, self.dropped_up_to, effects.mark))

    def _promise_one(self, prepare: Prepare) -> None:
        self.highest = max(self.highest, prepare.number)
        protocol = self._load(prepare.first)
        succeeded = protocol.transition(prepare)
        assert succeeded, "a promise is given only if may_promise allows it"
        self._store(protocol)

    def _promise_is_new(self, number: ProposalNumber, first: int, last: int | None) -> bool:
        """Return whether the promise needs a record, unlike one that is only repeated."""
        promised = self._range_promise(first) if last is None else self._load(first).promised
        return number > promised

    def _page(self, prepare: Prepare) -> Promise:
        """Return the page of the promise that starts at the cursor and fits one datagram.

        The leader repeats its prepare for each page, and is rejected once a higher number is
        promised. Nothing lower is accepted meanwhile, so the pages agree with each other.
        """
        reports: list[AcceptedReport] = []
        size = 0
        final = True
        for report in self._iter_reports(prepare.cursor, prepare.last):
            cost = value_size(report.value) + REPORT_OVERHEAD
            if reports and size + cost > self._page_bytes:
                final = False
                break
            reports.append(report)
            size += cost
        return Promise(
            number=prepare.number,
            first=prepare.first,
            last=prepare.last,
            cursor=prepare.cursor,
            covers_to=prepare.last if final else reports[-1].instance,
            final=final,
            compacted=self.dropped_up_to,
            reported=tuple(reports),
            disks=self.disks,
        )

    def _reports(self, first: int, last: int | None) -> tuple[AcceptedReport, ...]:
        return tuple(self._iter_reports(first, last))

    def _iter_reports(self, first: int, last: int | None) -> Iterable[AcceptedReport]:
        # Only instances that exist are visited: a range of 2^48 costs no more than what is in it.
        for instance, _ in self._votes.numbers(first):
            if last is not None and instance > last:
                return
            report = self._load(instance).report()
            if report is not None:
                yield report

    # --- phase 2 -------------------------------------------------------------------------

    def _accept_each(self, envelope: Envelope, accepts: Accept | Accepts, effects: Effects) -> None:
        """Handle each accept separately, then acknowledge all the votes together."""
        voted = []
        for accept in accepts.each():
            if self._accept(envelope, accept, effects):
                voted.append((accept.number, accept.instance, accept.instance))
        learners = (envelope.sender,) if self._distinguished else self.leaders
        for accepted in acknowledgements(voted):
            effects.send_all(learners, accepted)

    def _accept(self, envelope: Envelope, accept: Accept, effects: Effects) -> bool:
        """Phase 2b: vote, unless a higher number is promised; return whether to acknowledge it."""
        number = accept.number
        instance = accept.instance
        # A dropped instance is decided and its vote is gone: a new one could choose a second value.
        if self.is_dropped(instance):
            effects.send(envelope.sender, Compacted(number, instance, self.compacted))
            return False

        # A leader with a higher number relies on the votes that we have reported to it. One more
        # could choose a value behind its back (P1a, scenario S21).
        protocol = self._load(instance)
        if not protocol.may_accept(number):
            _reject(envelope, number, instance, protocol.promised, effects)
            return False
        if protocol.accepted_number == number:
            return _check_repeated_accept(envelope, accept, protocol, effects)

        # This vote may complete a quorum. If a crash erased it, the next leader could miss the
        # chosen value. So the answer waits until it is on disk (paper 2.5, scenario S10a).
        mark = effects.record(AcceptRecord(number, instance, accept.value))
        self._vote(protocol, accept)
        effects.emit(AcceptedValue(instance, number, accept.value, mark))
        return True

    def _vote(self, protocol: PaxosAcceptorProtocol, accept: Accept) -> None:
        assert accept.instance > self.dropped_up_to, "a dropped instance gets no further vote"
        if accept.number > self.highest:
            self.highest = accept.number
        succeeded = protocol.transition(accept)
        assert succeeded, "a vote is cast only if may_accept allows it"
        self._store(protocol)

    # --- compaction ----------------------------------------------------------------------

    def _compact(self, envelope: Envelope, heartbeat: Heartbeat, effects: Effects) -> None:
        """Discard the votes up to the heartbeat's compaction point, if that is plausible.

        A majority of leaders has durable snapshots up to that point. Compacted instances are never
        voted on again, so a bogus compaction point would disable this acceptor for good.
        """
        up_to = heartbeat.compacted
        if up_to > heartbeat.chosen_up_to:
            reason = f"{up_to} compacted, and only {heartbeat.chosen_up_to} chosen"
            effects.emit(_refused(envelope, reason))
        elif self._instances.advance(heartbeat.chosen_up_to) < up_to:
            reason = (
                f"{up_to} compacted is more than {MAX_INSTANCE_JUMP} beyond any instance heard of"
            )
            effects.emit(_refused(envelope, reason))
        elif up_to > self.compacted:
            effects.record(CompactedRecord(up_to))
            self._truncate(up_to)
            effects.emit(Dropped(up_to))
            effects.compact = True

    @property
    def dropped_up_to(self) -> int:
        """The highest compacted instance; the acceptor neither votes nor reports up to here."""
        return self.compacted

    @property
    def last_voted(self) -> int:
        """The highest instance that has a vote or is compacted."""
        return max(self._votes.last, self.compacted)

    def is_dropped(self, instance: int) -> bool:
        """Return whether `instance` is compacted: decided, with its vote discarded."""
        return instance <= self.dropped_up_to

    def _truncate(self, up_to: int) -> None:
        self.compacted = max(self.compacted, up_to)
        self.peak_votes = max(self.peak_votes, self.votes)
        self._votes.drop(up_to)
        # No promise is needed where nothing is ever accepted again.
        self._promises = {
            instance: number for instance, number in self._promises.items() if instance > up_to
        }

    # --- per-instance state --------------------------------------------------------------

    def _load(self, instance: int) -> PaxosAcceptorProtocol:
        """Build the state machine of `instance` from its vote and the promises covering it.

        The result is a temporary object: changes take effect only when passed to `_store`.
        """
        vote = self._votes.get(instance)
        voted_number = ZERO
        if vote is not None:
            voted_number, _ = vote
        promised = self._promises.get(instance, voted_number)  # a vote is also a promise
        promised_by_range = self._range_promise(instance)
        if promised_by_range > promised:
            promised = promised_by_range
        return self._protocol(instance, promised, vote)

    def _store(self, protocol: PaxosAcceptorProtocol) -> None:
        """Write the promise and vote of `protocol` back to the in-memory state."""
        instance = protocol.instance
        number = protocol.accepted_number
        if number is not None and protocol.accepted_value is not None:
            self._votes.cast(instance, number, protocol.accepted_value)
        if protocol.promised != number:
            self._promises[instance] = protocol.promised
        else:
            self._promises.pop(instance, None)

    def _range_promise(self, instance: int) -> ProposalNumber:
        """Return the highest number promised for an open-ended range that covers `instance`."""
        position = bisect_right(self._range_starts, instance) - 1
        return self._range_numbers[position] if position >= 0 else ZERO

    def _promise_range(self, first: int, number: ProposalNumber) -> None:
        """Promise `number` for every instance from `first` on."""
        self.highest = max(self.highest, number)
        assert number >= self._range_promise(MAX_INSTANCE), "a promise is never taken back"
        # It is as high as all earlier ones, so it replaces those that begin at `first` or later.
        keep = bisect_left(self._range_starts, first)
        del self._range_starts[keep:]
        del self._range_numbers[keep:]
        self._range_starts.append(first)
        self._range_numbers.append(number)


def _reject(
    envelope: Envelope,
    number: ProposalNumber,
    instance: int,
    promised: ProposalNumber,
    effects: Effects,
) -> None:
    """Tell the sender of `number` that the higher number `promised` stands in its way."""
    effects.emit(Rejected(instance, number, promised))
    effects.send(envelope.sender, Nack(number, instance, promised))


def _check_repeated_accept(
    envelope: Envelope, accept: Accept, protocol: PaxosAcceptorProtocol, effects: Effects
) -> bool:
    """Return whether to acknowledge a vote again, since the first answer may be lost."""
    if protocol.accepted_value != accept.value:
        # Only a leader that reuses a number asks this. The first value may be chosen already.
        effects.emit(_refused(envelope, f"a second value under {accept.number}"))
        return False
    return True


def _refused(envelope: Envelope, reason: str) -> Refused:
    return Refused(envelope.id, envelope.sender, reason)
