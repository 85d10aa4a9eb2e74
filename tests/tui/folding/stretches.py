"""Runs with faults and takeovers, and the rows that the instance table makes of them."""

from collections.abc import Iterable
from functools import cache
from operator import methodcaller

from paxos_engine import ClusterView, Entry
from paxos_tui.picture.columns import lay_out_overview
from paxos_tui.picture.parts import text_of
from paxos_tui.picture.stretch_layout import divide
from paxos_tui.picture.stretches import stretch_row
from tests.tui.folding.runs import loaded_run


@cache
def outage_run() -> list[Entry]:
    """Return a run in which A1 is down for a second, and a command is typed later."""
    actions = {
        1: methodcaller("fail", "A1"),
        2: methodcaller("recover", "A1"),
        3: methodcaller("submit", "set x 1"),
    }
    return loaded_run(4, 10, actions)


@cache
def wipe_run(node: str) -> list[Entry]:
    """Return a run in which `node` loses its disk, and gets a new one."""
    actions = {1: methodcaller("wipe", node), 2: methodcaller("new_disk", node)}
    return loaded_run(5, 10, actions, leaders=3)


def view_of(entries: Iterable[Entry], until: float = 1e9, kept: int | None = None) -> ClusterView:
    view = ClusterView(kept=kept)
    view.apply_all(entry for entry in entries if entry.t < until)
    return view


def stretch_texts(view: ClusterView, rows: int = 8) -> list[str]:
    """Return the rows with more than one instance, with single spaces."""
    columns = lay_out_overview(list(view.nodes), 160)
    drawn = (stretch_row(view, row, columns) for row in divide(view, rows) if len(row) > 1)
    return [" ".join(text_of(parts).split()) for parts in drawn]
