"""Renders a stretch of instances as one row: each node's share, the counts and a remark."""

from typing import Final

from paxos_engine import ClusterView, Value
from paxos_engine.trace.view.coverage import NO_OP
from paxos_engine.trace.view.incidents.kinds import LOSSY_KINDS
from paxos_engine.trace.view.stretch import (
    Share,
    Stretch,
    count_stretch,
    describe_counts,
)
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.instances import HOLDS, cell_glyph, has_divided_votes, numbered_canvas
from paxos_tui.picture.parts import GLYPHS, Glyphs, Part, clipped, width_of
from paxos_tui.picture.stretch_remarks import outage_remark, stretch_remarks
from paxos_tui.picture.value_names import value_label
from paxos_tui.text import counted

PARTLY_UNSEEN: Final = "?"


def stretch_row(
    view: ClusterView,
    instances: range,
    columns: Columns,
    glyphs: Glyphs = GLYPHS,
    value: Value | None = None,
    *,
    prefix: str = "",
) -> list[Part]:
    """Render the row of several instances, or of one whose cells are evicted.

    Args:
        view: the cluster.
        instances: the stretch.
        columns: the column layout.
        glyphs: the glyph set to draw with.
        value: the value of a single instance, if it is still known.
        prefix: goes before the label, to show how stretches are nested.
    """
    stretch = count_stretch(view, instances[0], instances[-1])
    canvas = numbered_canvas(view, stretch.first, columns, "…" if len(instances) > 1 else "")
    for name, x in columns.positions.items():
        if name in stretch.shares:
            canvas.centre(x, *_cell(view, stretch, name, glyphs))
    width = columns.width - columns.label_x - len(prefix)
    if len(instances) == 1 and stretch.first in view.matrix.coverage.disputed:
        label = [Part("two values are chosen", "fault")]
    elif value is not None:
        label = [Part(value_label(view.as_typed(value), ()), "strong")]
    else:
        label = _label(view, stretch, width)
    return [*canvas.parts(), Part(prefix, "dim"), *clipped(label, width)]


def share_cell(share: Share, whole: str, glyphs: Glyphs) -> Part:
    """Return a share in at most three cells; `whole` is the glyph for having everything."""
    unknown = PARTLY_UNSEEN if share.unseen else ""
    rest = (glyphs.compacted if share.compacted else "") + unknown
    lacking = share.missed + share.outvoted + share.unasked
    if share.held and lacking:
        percent = 100 * share.held // (share.held + lacking + share.pending)
        return Part(f"{percent}%" if percent else "<1%", "accepted")
    if share.held:
        return Part(whole + rest, "chosen")
    if share.outvoted == sum(share) > 0:
        return Part(glyphs.differs, "accepted")
    if lacking or share.pending:
        return Part(glyphs.nothing + rest, "dim")
    return Part(rest if share.compacted else " ", "dim")


def _cell(view: ClusterView, stretch: Stretch, name: str, glyphs: Glyphs) -> Part:
    if stretch.open and not (stretch.chosen or stretch.unseen):
        return _open_cell(view, range(stretch.first, stretch.last + 1), name, glyphs)
    share = stretch.shares[name]
    if share.pending and any(it.kind in LOSSY_KINDS for it in view.incidents.current):
        # Only on a calm network can the cell count on what is under way.
        share = share._replace(missed=share.missed + share.pending, pending=0)
    whole = glyphs.knows if view.nodes[name].role == "leader" else glyphs.accepted
    return share_cell(share._replace(unseen=share.unseen + stretch.unseen), whole, glyphs)


def _open_cell(view: ClusterView, instances: range, name: str, glyphs: Glyphs) -> Part:
    """Return the glyph that all these open instances have on a node, or its share of votes."""
    drawn = {cell_glyph(view, name, instance, glyphs) for instance in instances}
    if len(drawn) == 1:
        return Part(*drawn.pop())
    held = sum(view.cell(name, instance).state in HOLDS for instance in instances)
    if held == len(instances):  # so they differ in what is on disk
        return Part(glyphs.unsynced, "fault")
    return share_cell(Share(held, len(instances) - held), glyphs.accepted, glyphs)


def _without_fresh_proposals(view: ClusterView, stretch: Stretch) -> Stretch:
    """Leave out open instances that are merely under way: their count would flicker."""
    due = range(stretch.first, min(stretch.last, view.incidents.progress.overdue_up_to) + 1)
    has_overdue = view.matrix.coverage.chosen.count(due.start, due.stop - 1) < len(due)
    return stretch if has_overdue or not stretch.chosen else stretch._replace(open=0)


def _label(view: ClusterView, stretch: Stretch, width: int) -> list[Part]:
    """Return the fullest label that fits. Who was away matters more than proposal numbers."""
    instances = range(stretch.first, stretch.last + 1)
    size = len(instances)
    origin = view.matrix.coverage.origins.span_of(stretch.first)
    settled = _without_fresh_proposals(view, stretch)
    counts = [describe_counts(settled), describe_counts(settled, with_numbers=False)]
    if stretch.open == size and all(has_divided_votes(view, it) for it in instances):
        counts = [f"{size:,} open: numbers differ"]
    if origin is None or origin.last < stretch.last or outage_remark(view, stretch.first):
        remarks = stretch_remarks(view, stretch)
    elif origin.label == NO_OP:
        counts = [counted(size, "no-op")]
        remarks = [Part("fill a gap" if size > 1 else "fills a gap", "dim")]
    else:
        remarks = [Part(f"re-proposed by {origin.label}", "dim")]
    paint = "plain" if stretch.chosen else "gap" if stretch.open else "dim"
    labels = [
        [Part(text, paint), Part("  " if remark.text else ""), remark]
        for remark in (*remarks, Part(""))
        for text in counts
    ]
    return next((label for label in labels if width_of(label) <= width), labels[-1])
