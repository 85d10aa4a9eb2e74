"""Reconstructs each acceptor's votes and promises from the trace, for use by several checks.

Each record carries its mark (log sequence number). A message can thus be checked against the state
in which it was produced, and a restart against the records that reached the disk.

Memory: one row of integers per uncompacted vote, as on the acceptor itself; up to
`MAX_SUPERSEDED_VOTES` older votes per instance; `PROMISES_KEPT` promises per node.
"""

from collections import OrderedDict
from collections.abc import Iterator
from typing import Final, NamedTuple

from paxos_engine.checks.base import InvariantCheck, digest
from paxos_engine.checks.votetable import VoteRow, VoteTable
from paxos_engine.roles.events import (
    AcceptedValue,
    Crashed,
    Dropped,
    Entry,
    Promised,
    Restarted,
    Synced,
)
from paxos_engine.roles.messages import AcceptedReport
from paxos_engine.roles.values import ZERO, Command, ProposalNumber, commands_of

PROMISES_KEPT: Final = 10_000
"""Number of most recent promises kept per acceptor, for single instances and ranges together."""

MAX_SUPERSEDED_VOTES: Final = 8
"""Number of synced votes kept per acceptor and instance, besides the latest vote."""

WIPE: Final = "wipe"

type PromiseKey = tuple[ProposalNumber, int, int | None]
"""Identifies a promise: proposal number, first instance, last instance."""


class RecordedPromise(NamedTuple):
    """The mark of a promise's WAL record, and the `seq` of its trace entry."""

    mark: int
    seq: int


class TrackedAcceptor:
    """The votes and promises of one acceptor.

    `synced` is the highest durable mark, and `written` the mark of the last record. `inherited`
    means that the acceptor had state before the trace began, so this copy is incomplete.
    `compaction_in_doubt` means that a crash may have undone the last compaction.

    Args:
        wiped: the acceptor has lost its disk. Earlier promises may still be in flight, and its
            marks may continue from their earlier value.
    """

    def __init__(self, wiped: bool = False) -> None:
        self.synced = 0
        self.written = 0
        self.compacted = 0
        self.inherited = False
        self.compaction_in_doubt = False
        self.votes = VoteTable()
        self._superseded: dict[int, tuple[VoteRow, ...]] = {}  # instance -> older votes
        self._votes_evicted: set[int] = set()  # instances whose oldest votes were evicted
        self._promises: OrderedDict[PromiseKey, RecordedPromise] = OrderedDict()
        self._ranges: dict[ProposalNumber, list[tuple[int, int | None, RecordedPromise]]] = {}
        self.wiped = wiped
        self._promises_evicted = wiped
        self._highest_by_mark: list[tuple[int, ProposalNumber]] = []  # both ascending
        self._drop_synced = True

    # --- queries -------------------------------------------------------------------------

    def promise(
        self, number: ProposalNumber, first: int, last: int | None
    ) -> RecordedPromise | None:
        """Return the earliest record that promises `number` for all of `first`..`last`.

        The record may be a wider promise, or a vote under `number`: a vote implies the promise, and
        an existing promise is not recorded again.
        """
        found = [self._promises.get((number, first, last))]
        found += [
            record
            for low, high, record in self._ranges.get(number, ())
            if low <= first and (high is None or (last is not None and last <= high))
        ]
        if last == first and (vote := self.vote(first, number)) is not None:
            found.append(RecordedPromise(vote.mark, vote.seq))
        return min((record for record in found if record is not None), default=None)

    def has_promised(self, number: ProposalNumber) -> bool:
        """Return whether a promise of `number` is tracked. A vote does not count here."""
        return any(promised == number for promised, _, _ in self._promises)

    @property
    def may_have_promised(self) -> bool:
        """Whether the acceptor may have made promises that are not tracked here."""
        return self._promises_evicted or self.inherited

    def vote(self, instance: int, number: ProposalNumber) -> VoteRow | None:
        """Return the vote for `instance` under `number`."""
        last = self.votes.get(instance)
        if last is None or (last.round, last.rank) == number:
            return last
        for vote in self._superseded.get(instance, ()):
            if vote.number == number:
                return vote
        return None

    def may_have_voted(self, instance: int) -> bool:
        """Return whether the acceptor may have votes in `instance` that are not tracked."""
        return self.inherited or instance <= self.compacted or instance in self._votes_evicted

    def highest_below(self, instance: int, number: ProposalNumber) -> VoteRow | None:
        """Return the highest-numbered vote in `instance` that is numbered below `number`."""
        last = self.votes.get(instance)
        candidates = (*self._superseded.get(instance, ()), *([last] if last else ()))
        below = [vote for vote in candidates if vote.number < number]
        return max(below, key=lambda vote: vote.number, default=None)

    def latest_votes(
        self, first: int = 0, last: int | None = None
    ) -> Iterator[tuple[int, VoteRow]]:
        """Yield (instance, latest vote) for `first`..`last`; None means no upper limit."""
        return self.votes.between(max(first, self.compacted + 1), last)

    def votes_up_to(self, mark: int) -> int:
        """Return the number of instances with a vote in the records up to `mark`."""
        return len(self.voted_up_to(mark))

    def voted_up_to(self, mark: int) -> list[int]:
        """Return the instances with a vote in the records up to `mark`."""
        oldest = {i: self._superseded.get(i, (vote,))[0] for i, vote in self.latest_votes()}
        return [instance for instance, vote in oldest.items() if vote.mark <= mark]

    def promises_up_to(self, mark: int) -> list[PromiseKey]:
        """Return the promises in the records up to `mark`, ignoring compacted instances."""
        return [
            (number, first, last)
            for (number, first, last), record in self._promises.items()
            if record.mark <= mark and (last is None or first > self.compacted)
        ]

    def highest_up_to(self, mark: int) -> ProposalNumber:
        """Return the highest number promised or accepted in the records up to `mark`."""
        return max(
            (number for record_mark, number in self._highest_by_mark if record_mark <= mark),
            default=ZERO,
        )

    def binding_up_to(self, mark: int) -> ProposalNumber:
        """Return the highest number promised up to `mark`, ignoring compacted instances."""
        numbers = [number for number, _, _ in self.promises_up_to(mark)]
        numbers += [vote.number for _, vote in self.latest_votes() if vote.mark <= mark]
        return max(numbers, default=ZERO)

    # --- updates -------------------------------------------------------------------------

    def add_vote(self, event: AcceptedValue, seq: int) -> None:
        """Add a vote, and evict old votes that no pending message can refer to."""
        instance = event.instance
        number = event.number
        mark = event.mark
        self.written = mark
        if not self._highest_by_mark or number != self._highest_by_mark[-1][1]:
            self._raise_highest(mark, number)
        vote = VoteRow(mark, number.round, number.rank, digest(event.value), seq)
        previous = self.votes.put(instance, vote)
        if previous is None:
            return
        # Messages produced before the last sync have been sent. Later ones may refer to any vote
        # from the last synced one on.
        past = [*self._superseded.get(instance, ()), previous]
        unsynced = [v for v in past if v.mark > self.synced]
        synced = [v for v in past if v.mark <= self.synced]
        self._superseded[instance] = (*synced[-MAX_SUPERSEDED_VOTES:], *unsynced)
        if len(synced) > MAX_SUPERSEDED_VOTES:
            self._votes_evicted.add(instance)

    def add_promise(self, key: PromiseKey, mark: int, seq: int) -> None:
        """Add a promise; a repeated promise keeps the mark of its first record."""
        self.written = max(self.written, mark)
        if key in self._promises:
            return
        record = RecordedPromise(mark, seq)
        self._promises[key] = record
        self._raise_highest(mark, key[0])
        if key[1] != key[2]:
            self._ranges.setdefault(key[0], []).append((*key[1:], record))
        if len(self._promises) > PROMISES_KEPT:
            self._promises.popitem(last=False)
            self._promises_evicted = True

    def inherit(self, report: AcceptedReport, seq: int) -> bool:
        """Add a reported vote that predates the trace; return False if already known."""
        if report.instance in self.votes or report.instance <= self.compacted:
            return False
        self.votes.put(report.instance, VoteRow(0, *report.number, digest(report.value), seq))
        return True

    def sync(self, mark: int) -> None:
        """Note that everything up to `mark` is durable."""
        self.synced = mark
        if mark > self.written:
            self.written = mark
        if not self._drop_synced:
            self._drop_synced = True
            self.compaction_in_doubt = False

    def drop(self, up_to: int) -> None:
        """Compact the instances up to `up_to`, as the acceptor does."""
        if up_to < self.compacted or (up_to == self.compacted and not self.compaction_in_doubt):
            return
        self.compacted = up_to
        self._drop_synced = False
        self.votes.drop(up_to)
        self._superseded = {i: votes for i, votes in self._superseded.items() if i > up_to}
        self._votes_evicted = {instance for instance in self._votes_evicted if instance > up_to}

    def crash(self, kind: str) -> None:
        """Handle a crash other than a wipe; `restart` determines which records survived."""
        if not self._drop_synced and kind != "crash":
            self._drop_synced = True
            self.compaction_in_doubt = True  # until compacted again

    def restart(self, mark: int, promised: ProposalNumber | None) -> None:
        """Roll back to the records up to `mark`, which are those recovered from disk."""
        for instance in [i for i, vote in self.votes.between(0, None) if vote.mark > mark]:
            kept = [v for v in self._superseded.pop(instance, ()) if v.mark <= mark]
            if not kept:
                self.votes.remove(instance)
                continue
            *older, last = kept
            self.votes.put(instance, last)
            if older:
                self._superseded[instance] = tuple(older)
        for key in [k for k, kept in self._promises.items() if kept.mark > mark]:
            record = self._promises.pop(key)
            if key[1] != key[2]:
                self._ranges[key[0]].remove((*key[1:], record))
        self._highest_by_mark = [rise for rise in self._highest_by_mark if rise[0] <= mark]
        self.synced = mark
        self.written = mark
        self.wiped = False
        if promised is not None:
            self._raise_highest(0, promised)

    def _raise_highest(self, mark: int, number: ProposalNumber) -> None:
        if not self._highest_by_mark or number > self._highest_by_mark[-1][1]:
            self._highest_by_mark.append((mark, number))


class AcceptorTracker(InvariantCheck):
    """Maintains a `TrackedAcceptor` per node; reports no violations itself.

    The tracker must observe each entry before the checks that query it.
    """

    watches = (Promised, AcceptedValue, Synced, Dropped, Crashed, Restarted)

    def __init__(self) -> None:
        self.inherited_up_to = 0  # the highest instance with a vote from before this trace
        self.has_inherited = False  # whether any node had records before this trace
        self._states: dict[str, TrackedAcceptor] = {}
        self._inherited: set[int] = set()

    def state_of(self, node: str) -> TrackedAcceptor | None:
        """Return the state of `node`, or None if it has had no relevant event."""
        return self._states.get(node)

    def is_inherited(self, command: Command) -> bool:
        """Return whether an acceptor had accepted `command` before this trace began."""
        return command_digest(command) in self._inherited

    def observe(self, entry: Entry) -> None:
        """Update the state of the entry's node."""
        state = self._states.get(entry.node)
        first = state is None
        if state is None:
            state = TrackedAcceptor()
            self._states[entry.node] = state
        event = entry.event
        if type(event) is AcceptedValue:
            state.add_vote(event, entry.seq)
        elif type(event) is Synced:
            state.sync(event.mark)
        elif type(event) is Promised:
            key = (event.number, event.from_instance, event.to_instance)
            state.add_promise(key, event.mark, entry.seq)
            if state.inherited:
                self._inherit(state, event, entry.seq)
        elif type(event) is Dropped:
            state.drop(event.up_to)
        elif type(event) is Crashed and event.kind == WIPE:
            self._states[entry.node] = TrackedAcceptor(wiped=True)
        elif type(event) is Crashed:
            state.crash(event.kind)
        elif type(event) is Restarted:
            state.inherited = state.inherited or (first and event.mark > 0)
            self.has_inherited = self.has_inherited or state.inherited
            state.restart(event.mark, event.promised)
            if first and state.inherited and event.promised is not None:
                # A promise that was also made before this trace reports them without an event.
                for report in event.newest:
                    self._note_inherited(report)

    def _inherit(self, state: TrackedAcceptor, event: Promised, seq: int) -> None:
        for report in event.reported:
            if state.inherit(report, seq):
                self._note_inherited(report)

    def _note_inherited(self, report: AcceptedReport) -> None:
        self.inherited_up_to = max(self.inherited_up_to, report.instance)
        self._inherited.update(map(command_digest, commands_of(report.value)))


def command_digest(command: Command) -> int:
    """Return a 64-bit hash of a command's client, sequence and value, but not its session."""
    kind = isinstance(command.value, bytes)
    return hash((command.client, command.sequence, kind, command.value))
