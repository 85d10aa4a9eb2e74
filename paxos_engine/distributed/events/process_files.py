"""Groups log files by process: one that restarts may have begun a new file each time."""

import re
from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import Final, NamedTuple

from paxos_engine.roles import events as ev

NETWORK_EVENTS: Final = frozenset({ev.Lost, ev.Duplicated, ev.Delayed, ev.Skipped})
"""Events that another process than that of their node may write."""


class FileStart(NamedTuple):
    """What the first lines of a file show.

    Attributes:
        nodes: the acceptors and leaders that write to it.
        records: how many records their disks held at the start; -1 if no line says so.
        origin: when it begins; 0 if its clock counts from the start of the process.
        first_seq: the `seq` of its header, in case the process goes on counting.
        first_sync: the mark of its first `synced`, likewise; 0 if it has none.
    """

    nodes: frozenset[str]
    records: int
    origin: float
    first_seq: int
    first_sync: int

    @classmethod
    def of(cls, header: ev.Header, entries: Sequence[ev.Entry], origin: float) -> FileStart:
        """Summarise the first `entries` of a file, from its header on."""
        servers = {*header.acceptors, *header.leaders}
        writers = {entry.node for entry in entries[1:] if type(entry.event) not in NETWORK_EVENTS}
        first_disk_events: dict[str, ev.Event] = {}
        for entry in entries:
            if isinstance(entry.event, ev.Restarted | ev.Synced):
                first_disk_events.setdefault(entry.node, entry.event)
        marks = [it.mark for it in first_disk_events.values() if isinstance(it, ev.Restarted)]
        syncs = (entry.event.mark for entry in entries if isinstance(entry.event, ev.Synced))
        return cls(
            nodes=frozenset(writers & servers),
            records=sum(marks) if marks else -1,
            origin=origin,
            first_seq=entries[0].seq,
            first_sync=next(syncs, 0),
        )

    @property
    def position(self) -> tuple[int, float, int]:
        """The sort key among the files of one process. Unlike clocks, marks never go back."""
        return self.records, self.origin, self.first_seq


def files_by_process(starts: Mapping[str, FileStart]) -> list[list[str]]:
    """Return the names of each process's files, oldest first. A shared node links two files."""
    processes: list[list[str]] = []
    for name, start in starts.items():
        same = [files for files in processes if any(start.nodes & starts[it].nodes for it in files)]
        processes = [files for files in processes if files not in same]
        processes.append([name, *(other for files in same for other in files)])
    for files in processes:
        files.sort(key=lambda it: (starts[it].position, starts[it].first_sync, _natural_key(it)))
    return processes


def guessed_order(files: Sequence[str], starts: Mapping[str, FileStart]) -> str:
    """Return a message if the order of two files of a process is a guess; otherwise ""."""
    for first, second in pairwise(files):
        if starts[first].position == starts[second].position:
            return (
                f"{first} and {second}: one process wrote both, in an unknown order. After a"
                ' restart, write "event": "restarted" first, and use the time of day for "t"'
            )
    return ""


def _natural_key(name: str) -> str:
    """Return a key by which a-9 comes before a-10."""
    return re.sub(r"\d+", lambda digits: digits[0].zfill(20), name)
