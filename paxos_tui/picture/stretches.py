"""Renders a stretch of instances as one row: each node's share, the counts and a remark."""

from __future__ import annotations

from typing import Final

from paxos_engine import ClusterView, Value
from paxos_engine.trace.view.absences import NETWORK, Absence, AbsenceCause
from paxos_engine.trace.view.coverage import NO_OP
from paxos_engine.trace.view.stretch import (
    Share,
    Stretch,
    count_missed,
    count_stretch,
    describe_counts,
)
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.instances import HOLDS, cell_glyph, numbered_canvas
from paxos_tui.picture.parts import GLYPHS, Glyphs, Part, clipped, width_of
from paxos_tui.picture.value_names import value_label
from paxos_tui.text import counted

PARTLY_UNSEEN: Final = "?"


def stretch_row(
    view: ClusterView,
    instances: range,
    columns: Columns,
    glyphs: Glyphs = GLYPHS,
    value: Value | None = None,
) -> list[Part]:
    """Render the row of several instances, or of one whose cells are evicted.

    Args:
        view: the cluster.
        instances: the stretch.
        columns: the column layout.
        glyphs: the glyph set to draw with.
        value: the value of a single instance, if it is still known.
    """
    stretch = count_stretch(view, instances[0], instances[-1])
    canvas = numbered_canvas(view, stretch.first, columns, "…" if len(instances) > 1 else "")
    for name, x in columns.positions.items():
        if name in stretch.shares:
            canvas.centre(x, *_cell(view, stretch, name, glyphs))
    width = columns.width - columns.label_x
    if len(instances) == 1 and stretch.first in view.matrix.coverage.disputed:
        label = [Part("two values are chosen", "fault")]
    elif value is not None:
        label = [Part(value_label(value, ()), "strong")]
    else:
        label = _label(view, stretch, width)
    return [*canvas.parts(), *clipped(label, width)]


def share_cell(share: Share, whole: str, glyphs: Glyphs) -> Part:
    """Return a share in at most three cells; `whole` is the glyph for having everything."""
    unknown = PARTLY_UNSEEN if share.unseen else ""
    rest = (glyphs.compacted if share.compacted else "") + unknown
    if share.held and share.missed:
        percent = 100 * share.held // (share.held + share.missed)
        return Part(f"{percent}%" if percent else "<1%", "accepted")
    if share.held:
        return Part(whole + rest, "chosen")
    if share.missed:
        return Part(glyphs.nothing + rest, "dim")
    return Part(rest if share.compacted else " ", "dim")


def _cell(view: ClusterView, stretch: Stretch, name: str, glyphs: Glyphs) -> Part:
    if stretch.open and not (stretch.chosen or stretch.unseen):
        return _open_cell(view, range(stretch.first, stretch.last + 1), name, glyphs)
    share = stretch.shares[name]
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


def _label(view: ClusterView, stretch: Stretch, width: int) -> list[Part]:
    """Return the fullest label that fits. Who was away matters more than proposal numbers."""
    size = stretch.last - stretch.first + 1
    origin = view.matrix.coverage.origins.span_of(stretch.first)
    counts = [describe_counts(stretch), describe_counts(stretch, with_numbers=False)]
    if origin is None or origin.last < stretch.last:
        remarks = _absence_remarks(view, stretch)
    elif origin.label == NO_OP:
        counts = [counted(size, "no-op")]
        remarks = ["fill a gap" if size > 1 else "fills a gap"]
    else:
        remarks = [f"found by {origin.label}"]
    paint = "strong" if stretch.chosen else "gap" if stretch.open else "dim"
    labels = [
        [Part(text, paint), Part(f"  {remark}" if remark else "", "dim")]
        for remark in (*remarks, "")
        for text in counts
    ]
    return next((label for label in labels if width_of(label) <= width), labels[-1])


def _absence_remarks(view: ClusterView, stretch: Stretch) -> list[str]:
    """Return ways to say who was away during a stretch, the longest first."""
    shares = stretch.shares
    touching = view.absences.between(stretch.first, stretch.last)
    absences = [absence for absence in touching if _matters(absence, stretch)]
    lasting = _lasting(view, absences, stretch)
    is_unreliable = any(absence.node == NETWORK for absence in touching)
    if is_unreliable and not lasting and any(share.missed for share in shares.values()):
        return ["some on a bad network", "bad network"]
    absences = lasting or absences
    absent = {absence.node for absence in absences}
    names = [name for name in shares if name in absent]
    if not names:
        return []
    causes = {absence.cause for absence in absences}
    cause = causes.pop().value if len(causes) == 1 else "away"
    who = " ".join(names)
    plain = f"{who} {'were' if len(names) > 1 else 'was'} {cause}"
    if not stretch.open and all(shares[name].held == stretch.chosen > 0 for name in names):
        if cause == AbsenceCause.CUT_OFF and any(it.name in absent for it in view.acceptors):
            return [plain]  # it may have had these values from the old primary all along
        return [f"{plain}, and caught up", f"{who} caught up"]
    if len(names) > 1:
        return [plain, f"{who} {cause}", f"{len(names)} were {cause}"]
    if shares[who].missed and shares[who].held:
        missed = f"missed {shares[who].missed:,}"
        return [f"{plain}, {missed}", f"{who} {missed}", plain]
    return [plain]


def _lasting(view: ClusterView, absences: list[Absence], stretch: Stretch) -> list[Absence]:
    """Return the absences that have left holes in a stretch, one for each node and cause."""
    found: dict[tuple[str, AbsenceCause], Absence] = {}
    for absence in absences:
        key = absence.node, absence.cause
        if key in found or not stretch.shares[absence.node].missed:
            continue
        first = max(absence.first, stretch.first)
        last = min(absence.last, stretch.last)
        if count_missed(view, view.nodes[absence.node], first, last):
            found[key] = absence
    return list(found.values())


def _matters(absence: Absence, stretch: Stretch) -> bool:
    """Return whether an absence is more than the edge of one in a neighbouring row."""
    if absence.node == NETWORK or absence.cause is AbsenceCause.UNSEEN:
        return False
    overlap = min(absence.last, stretch.last) - max(absence.first, stretch.first) + 1
    shorter = min(absence.last - absence.first, stretch.last - stretch.first) + 1
    return 2 * overlap > shorter or stretch.shares[absence.node].missed >= overlap
