"""Finds votes that were never counted, so that a trace does not look safe for lack of them.

A vote counts only after its sync, and a correct trace may end between the two. So an unsynced vote
is a format error only if its acceptor's syncs cannot be right, or if the verdict depends on it.

Memory: the votes that are not durable yet.
"""

from collections import defaultdict
from dataclasses import dataclass, field
from typing import Final

from paxos_engine.checks.agreement import AgreementChecker
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import ProposalNumber, Value
from paxos_engine.trace.recording.reader import FormatError

SYNC_ADVICE: Final = (
    'after each record, write "event": "synced" with its mark, as in "mark": 1, "records": 1,'
    ' "bytes": 0, even if the program has no disk'
)

VOTE_ADVICE: Final = (
    'for each vote, its acceptor should write "event": "accepted" with "instance", "number",'
    ' "value" and "mark"'
)


@dataclass(slots=True)
class _Disk:
    """What one acceptor has written and synced."""

    synced: int | None = None  # None before its first sync
    first_vote: int | None = None  # the `seq`
    waiting: list[tuple[int, ev.AcceptedValue]] = field(default_factory=list)  # with their `seq`
    idle_sync: ev.Entry | None = None  # since this sync, none has covered a waiting vote


class UncountedVotes:
    """Tracks each acceptor's unsynced votes, to judge them at the end of the trace.

    Args:
        header: the first line of the trace.
        agreement: the check that counts the synced votes.
    """

    watches: Final = frozenset({
        ev.AcceptedValue, ev.Synced, ev.Crashed, ev.Restarted, ev.Proposed,
    })  # fmt: skip

    def __init__(self, header: ev.Header, agreement: AgreementChecker) -> None:
        self._quorum = header.quorum[1]
        self._agreement = agreement
        self._disks = {name: _Disk() for name in header.acceptors}
        self._has_proposals = False

    def observe(self, entry: ev.Entry) -> None:
        """Take note of an entry whose type is in `watches`."""
        event = entry.event
        if type(event) is ev.Proposed:
            self._has_proposals = True
        elif (disk := self._disks.get(entry.node)) is None:
            return
        elif type(event) is ev.AcceptedValue:
            disk.first_vote = disk.first_vote or entry.seq
            if disk.synced is None or event.mark > disk.synced:
                disk.waiting.append((entry.seq, event))
        elif type(event) is ev.Synced:
            _sync(disk, entry, event.mark)
        elif type(event) is ev.Restarted:
            disk.synced = event.mark or disk.synced
            disk.waiting.clear()
        elif type(event) is ev.Crashed and event.kind != "crash":
            disk.waiting.clear()

    def format_error(self, first_unknown: str, is_mostly_unknown: bool) -> FormatError | None:
        """Return the error that keeps votes from counting, or None. Call it at the end.

        Args:
            first_unknown: the place of the first line that the reader left out; empty if none.
            is_mostly_unknown: whether it left out most lines.
        """
        if any(disk.first_vote for disk in self._disks.values()):
            return self._never_synced() or self._left_behind() or self._decisive()
        if first_unknown and (self._has_proposals or is_mostly_unknown):
            text = f"this line is left out, and no line is a vote: {VOTE_ADVICE}"
            return FormatError(0, text, first_unknown)
        return None

    def _never_synced(self) -> FormatError | None:
        if any(disk.synced is not None for disk in self._disks.values()):
            return None
        seq, name = min((d.first_vote, name) for name, d in self._disks.items() if d.first_vote)
        return FormatError(
            seq, f"{name} votes, but no acceptor syncs, so no vote counts: {SYNC_ADVICE}"
        )

    def _left_behind(self) -> FormatError | None:
        for name, disk in self._disks.items():
            if disk.waiting and disk.idle_sync is not None:
                return FormatError(disk.idle_sync.seq, low_sync_text(name, disk.waiting[0][1].mark))
        return None

    def _decisive(self) -> FormatError | None:
        """Report an unsynced vote that would choose a second value if it counted."""
        voters: dict[tuple[int, ProposalNumber, Value], dict[str, int]] = defaultdict(dict)
        for name, disk in self._disks.items():
            for seq, vote in disk.waiting:
                voters[vote.instance, vote.number, vote.value].setdefault(name, seq)
        would_choose: dict[int, Value] = {}
        for (instance, number, value), waiting in voters.items():
            if len(self._agreement.voters(instance, number) | set(waiting)) < self._quorum:
                continue
            is_rival = would_choose.setdefault(instance, value) != value
            if is_rival or self._agreement.is_chosen(instance, value) is False:
                name = min(waiting, key=waiting.__getitem__)
                text = (
                    f"no `synced` of {name} covers this vote, and with it #{instance} would have"
                    f" two values: {SYNC_ADVICE}"
                )
                return FormatError(waiting[name], text)
        return None


def _sync(disk: _Disk, entry: ev.Entry, mark: int) -> None:
    is_idle = mark <= (disk.synced or 0)
    disk.synced = mark
    if disk.waiting and disk.waiting[0][1].mark <= mark:
        disk.waiting = [(seq, vote) for seq, vote in disk.waiting if vote.mark > mark]
        is_idle = False
    disk.idle_sync = (disk.idle_sync or entry) if is_idle and disk.waiting else None


def low_sync_text(node: str, mark: int) -> str:
    """Return the message for a node whose syncs never reach the record with `mark`."""
    return (
        f"no `synced` of {node} ever covers its record {mark}: a sync should have the mark of the"
        f' last record that it makes durable, here "mark": {mark}'
    )
