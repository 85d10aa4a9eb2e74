"""Replaced disks: a new disk counts only after a phase 1, and its predecessor no longer does.

(Michael, Ports, Sharma, Szekeres: "Recovering Shared Objects Without Stable Storage".)
"""

from collections import OrderedDict
from dataclasses import dataclass
from typing import Final, NamedTuple

from paxos_engine.checks.base import Invariant, InvariantCheck, violated
from paxos_engine.checks.history import ApplyOrderCheck
from paxos_engine.roles.events import (
    AcceptedValue,
    Admitted,
    Entry,
    NewDisk,
    Prepared,
    Promised,
    Proposed,
    Restarted,
    Sent,
    Violation,
)
from paxos_engine.roles.messages import Promise
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import ProposalNumber

SILENT: Final = "a new disk is silent until it is admitted"
FRESH: Final = "an admission rests on fresh promises"
WITH_HISTORY: Final = "a leader is admitted with the history"
NOT_REPLACED: Final = "no proposal rests on a replaced disk"

MESSAGES_KEPT: Final = 10_000
"""The most recent promise messages for open-ended ranges whose senders are remembered."""

_SOURCE: Final = 'Michael and others, "Recovering Shared Objects Without Stable Storage", 2017'

_NEED_ADMISSION: Final = (Promised, AcceptedValue, Prepared)


@dataclass(slots=True)
class _Disk:
    """A new disk: the `seq` of its event, and the mark of its admission once it has one."""

    seq: int
    admitted_at: int | None = None
    predates_trace: bool = False


class _RangePromise(NamedTuple):
    """A promise for an open-ended range, whose acceptor has no vote above `highest`."""

    acceptor: str
    seq: int
    highest: int


class _Replacement(NamedTuple):
    """The disk that was made at `made_seq` was admitted under `number` at `admitted_seq`."""

    number: ProposalNumber
    made_seq: int
    admitted_seq: int


class AdmissionCheck(InvariantCheck):
    """Checks that a new disk does nothing before its admission, and what that rests on.

    A disk that was made before the trace began is checked from the restart that shows it waiting.
    Its admission is checked only if the prepare comes after that.

    Memory: from the first new disk on, one entry per acceptor and prepared number.

    Args:
        quorums: the acceptors and both quorum sizes.
    """

    watches = (NewDisk, Admitted, Restarted, *_NEED_ADMISSION)
    rules = (
        Invariant(
            SILENT,
            _SOURCE,
            "A node with a new disk does not promise, vote or prepare before it is admitted.",
        ),
        Invariant(
            FRESH,
            _SOURCE,
            "Before a new disk is admitted, a quorum of the larger size must promise the number"
            " of the admission. These promises are made after the disk was, and report no vote"
            " above the floor.",
        ),
    )

    def __init__(self, quorums: Quorums) -> None:
        self._needed = quorums.admission
        self._disks: dict[str, _Disk] = {}
        self._promises: dict[ProposalNumber, list[_RangePromise]] = {}
        self._prepared: set[ProposalNumber] = set()

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if type(event) is NewDisk:
            self._disks[entry.node] = _Disk(entry.seq)
            return None
        if type(event) is Restarted and event.disk:
            self._disks.setdefault(entry.node, _Disk(entry.seq, predates_trace=True))
        if not self._disks:
            return None
        if type(event) is Prepared and event.to_instance is None:
            self._prepared.add(event.number)
        if type(event) is Promised and event.to_instance is None:
            votes = (report.instance for report in event.reported)
            highest = max(event.from_instance - 1, event.compacted, *votes)
            promise = _RangePromise(entry.node, entry.seq, highest)
            self._promises.setdefault(event.number, []).append(promise)
        disk = self._disks.get(entry.node)
        if disk is None:
            return None
        if type(event) is Admitted:
            disk.admitted_at = event.mark
            return self._check_admission(entry, event, disk)
        if type(event) is Restarted:
            if disk.admitted_at is not None and event.mark < disk.admitted_at:
                disk.admitted_at = None  # the admission was not synced
        elif disk.admitted_at is None and isinstance(event, _NEED_ADMISSION):
            return violated(entry, SILENT, f"{event.name} unadmitted", disk.seq)
        return None

    def _check_admission(self, entry: Entry, event: Admitted, disk: _Disk) -> Violation | None:
        if disk.predates_trace and event.number not in self._prepared:
            return None
        fresh = [
            promise for promise in self._promises.get(event.number, ()) if promise.seq > disk.seq
        ]
        evidence = (disk.seq, *(promise.seq for promise in fresh))
        count = len({promise.acceptor for promise in fresh})
        needed = self._needed
        if count < needed:
            return violated(entry, FRESH, "joins on too few", *evidence, count=count, needed=needed)
        if len({promise.acceptor for promise in fresh if promise.highest <= event.floor}) < needed:
            fields = {"floor": event.floor, "highest": max(promise.highest for promise in fresh)}
            return violated(entry, FRESH, "floor too low", *evidence, **fields)
        return None


class AdmittedHistoryCheck(InvariantCheck):
    """Checks that a leader's new disk has every instance up to the floor when it is admitted.

    Args:
        applied: knows how far each leader has got; must observe each entry before this check.
    """

    watches = (Admitted,)
    rules = (
        Invariant(
            WITH_HISTORY,
            _SOURCE,
            "A leader with a new disk is admitted only once it has fetched every instance up to"
            " the floor. Otherwise the history could be lost with the next leader's disk.",
        ),
    )

    def __init__(self, applied: ApplyOrderCheck) -> None:
        self._applied = applied

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        held = self._applied.applied_up_to(entry.node)
        if type(event) is not Admitted or not event.has_history or held >= event.floor:
            return None
        fields = {"missing": held + 1, "floor": event.floor}
        return violated(entry, WITH_HISTORY, "joins without history", **fields)


class ReplacedDiskCheck(InvariantCheck):
    """Checks the promises that a proposal cites against the disks that were replaced.

    Memory: `MESSAGES_KEPT` promise messages, and one entry per admission.
    """

    watches = (Promise, NewDisk, Admitted, Proposed)
    needs_messages = True
    rules = (
        Invariant(
            NOT_REPLACED,
            _SOURCE,
            "A leader does not count the promise of an old disk if the new disk was admitted"
            " under a lower number. The new disk knows nothing of that promise, and would not keep"
            " it.",
        ),
    )

    def __init__(self) -> None:
        self._sent: OrderedDict[str, tuple[str, int]] = OrderedDict()  # message -> (node, seq)
        self._made: dict[str, int] = {}  # node -> `seq` of its latest new disk
        self._replacements: dict[str, list[_Replacement]] = {}

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if type(event) is Proposed:
            return self._check_proposal(entry, event) if self._replacements else None
        if type(event) is Sent and type(event.body) is Promise and event.body.last is None:
            self._sent[event.message] = (entry.node, entry.seq)
            if len(self._sent) > MESSAGES_KEPT:
                self._sent.popitem(last=False)
        elif type(event) is NewDisk:
            self._made[entry.node] = entry.seq
        elif type(event) is Admitted and entry.node in self._made:
            replacement = _Replacement(event.number, self._made[entry.node], entry.seq)
            self._replacements.setdefault(entry.node, []).append(replacement)
        return None

    def _check_proposal(self, entry: Entry, event: Proposed) -> Violation | None:
        for message in event.promises:
            acceptor, sent_seq = self._sent.get(message, ("", 0))
            for number, made_seq, admitted_seq in self._replacements.get(acceptor, ()):
                if sent_seq < made_seq and number < event.number:
                    kind = "cites replaced disk"
                    evidence = (sent_seq, made_seq, admitted_seq)
                    return violated(entry, NOT_REPLACED, kind, *evidence, acceptor=acceptor)
        return None
