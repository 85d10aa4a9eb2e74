"""The words of a row decide neither its place, nor its glyphs, nor its colours."""

from paxos_engine import Entry, Ladder
from paxos_engine.ladder.table import RowTable
from paxos_engine.roles.events import SnapshotMade
from paxos_tui.folding.importance import Importance, importance_of
from paxos_tui.picture.columns import lay_out
from paxos_tui.picture.plain import nodes_of, rows_of
from paxos_tui.picture.rows import draw
from tests.ladder.runs import storm
from tests.tui.scripted_views import HEADER

KINDS = {"network", "chosen", "missing", "overflows", "misses", "violation"}
"""The values of `Row.what` that are never shown."""


def pictures(entries):
    header = entries[0].event
    rows = [*rows_of(entries)]
    columns = lay_out(nodes_of(header, rows), 300)
    return [draw(row, columns, len(header.acceptors)) for row in rows]


def test_rewording_the_rows_of_events_changes_only_their_words(monkeypatch):
    runs = [storm(seed) for seed in (1, 2)]
    before = [pictures(entries) for entries in runs]
    add = RowTable.add_event_row
    reworded = set()

    def shout(table, entry, what, **fields):
        reworded.add(what)
        add(table, entry, what if what in KINDS else what.upper(), **fields)

    def folded(rows):
        return [[(part.text.lower(), part.paint) for part in row] for row in rows]

    monkeypatch.setattr(RowTable, "add_event_row", shout)
    assert [folded(pictures(entries)) for entries in runs] == [*map(folded, before)]
    assert len(reworded - KINDS) >= 5


def test_only_a_snapshot_of_ones_own_is_routine_however_it_is_worded():
    ladder = Ladder()
    events = [HEADER, SnapshotMade("taken", 5, "", 1), SnapshotMade("installed", 9, "", 1)]
    ladder.apply_all(Entry(seq, seq, "L1", event) for seq, event in enumerate(events))
    for row in ladder.rows:
        row.what = "has a snapshot"
    assert [*map(importance_of, ladder.rows)] == [Importance.ROUTINE, Importance.EVENT]
