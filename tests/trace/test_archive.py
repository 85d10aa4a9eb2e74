"""The archive returns any range of entries, with a `Skipped` for each hole."""

import itertools

from paxos_engine.roles.events import Entry, Failed, Skipped
from paxos_engine.trace.hub import seq_after
from paxos_engine.trace.store.archive import EntryArchive


def test_each_range_has_its_entries_wherever_the_blocks_end(monkeypatch):
    monkeypatch.setattr("paxos_engine.trace.store.archive.BLOCK_ENTRIES", 3)
    stored = [1, 2, 3, 4, 6, 7, 10, 11, 12, 13, 14, 15]
    archive = EntryArchive(1 << 20)
    archive.extend([Entry(seq, 0.0, "A1", Failed()) for seq in stored])
    for first, last in itertools.combinations_with_replacement(range(1, 16), 2):
        wanted = range(first, last + 1)
        entries = list(archive.entries(first, last))
        covered = [seq for entry in entries for seq in range(entry.seq, seq_after(entry))]
        found = [entry.seq for entry in entries if not isinstance(entry.event, Skipped)]
        assert covered == list(wanted)
        assert found == [seq for seq in stored if seq in wanted]
