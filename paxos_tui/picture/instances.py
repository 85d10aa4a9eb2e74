"""Renders an instance as a row: each node's state, the value and a remark."""

from collections import Counter
from collections.abc import Container, Iterator, Sequence
from typing import Final

from rich.cells import cell_len

from paxos_engine import CellState, ClusterView, Command, NoOp, Value
from paxos_engine.roles.values import ZERO
from paxos_engine.trace.view.reachability import votes_needed
from paxos_engine.trace.view.resync import NOT_READ
from paxos_tui.picture.columns import NARROW, Columns
from paxos_tui.picture.parts import GLYPHS, Canvas, Glyphs, Part, clipped
from paxos_tui.picture.value_names import rival_values, value_label
from paxos_tui.text import Quoted, fit, fit_middle

HOLDS: Final = frozenset({CellState.ACCEPTED, CellState.CHOSEN, CellState.NOOP})
"""The cell states in which a node has accepted or learned a value."""

SHARE: Final = "n%"
"""Stands for the percentages of stretches in the legend."""

DUPLICATE_REMARKS: Final = ("a duplicate: does nothing", "duplicate: no effect", "duplicate")
EARLY_REMARKS: Final = ("too early: does nothing here", "too early: no effect", "too early")
DIVIDED_REMARKS: Final = ("open: proposal numbers differ", "open: numbers differ", "numbers differ")

NEARBY_INSTANCES: Final = 10
"""How many instances on each side of a row are searched for a value that would look the same."""

NOT_SEEN = "before this recording: not seen"
GONE = "no longer kept: go back to see it"


def instance_row(
    view: ClusterView,
    instance: int,
    columns: Columns,
    glyphs: Glyphs = GLYPHS,
    which: int = 0,
    *,
    note: str = "",
    finder: str = "",
    outage: str = "",
) -> list[Part]:
    """Render the row of one instance.

    Args:
        view: the cluster.
        instance: the instance number.
        columns: the column layout.
        glyphs: the glyph set to draw with.
        which: the index of the chosen value; there are several only after a safety violation.
        note: stands in place of the value, unless it is empty.
        finder: the leader that found the value in a promise, which the cells may not show.
        outage: a remark on an outage that has held the instance up.
    """
    canvas = numbered_canvas(view, instance, columns)
    width = columns.width - columns.label_x
    value = view.chosen_value(instance)
    if value is None and instance <= view.before_trace:
        return [*canvas.parts(), Part(fit(NOT_SEEN, width), "dim")]
    if not view.is_kept(instance):
        return [*canvas.parts(), Part(fit(GONE, width), "dim")]
    for x, glyph, paint in row_glyphs(view, instance, columns, glyphs, which):
        canvas.put(x, glyph, paint)
    for name, number in _other_numbers(view, instance, which, columns):
        x = columns.positions[name]
        if len(number) + 2 <= min(columns.step, columns.label_x - x):
            canvas.write(x + 1, number, "dim")
    label = (
        [Part(fit(note, width), "dim")]
        if note
        else _label(view, instance, which, width, finder, outage)
    )
    return [*canvas.parts(), *label]


def numbered_canvas(view: ClusterView, instance: int, columns: Columns, suffix: str = "") -> Canvas:
    """Return the canvas of a row, with its number. A long one reaches into the clients' columns."""
    members = view.matrix.coverage.lacking
    cells = (x for name, x in columns.positions.items() if name in members)
    free = next(cells, columns.label_x) - 2 - len(suffix)
    name = f"#{instance}"
    if len(name) > free:  # keep the last digits, which distinguish neighbouring rows
        name = f"…{name[1 - free :]}"
    canvas = Canvas(columns.label_x)
    canvas.write(1, name.rjust(columns.ends[0] - 3) + suffix, "plain")
    return canvas


def row_glyphs(
    view: ClusterView, instance: int, columns: Columns, glyphs: Glyphs, which: int
) -> Iterator[tuple[int, str, str]]:
    """Yield the position, glyph and style name of each node in an `instance_row`."""
    shown = _row_value(view, instance, which)
    is_disputed = len(view.chosen_values(instance)) > 1
    for name, x in columns.positions.items():
        if name in view.nodes and view.nodes[name].role != "client":
            glyph, paint = cell_glyph(view, name, instance, glyphs, shown)
            yield x, glyph, "fault" if is_disputed else paint


def _other_numbers(
    view: ClusterView, instance: int, which: int, columns: Columns
) -> Iterator[tuple[str, str]]:
    """Yield each node whose value or number differs from the rest of the row, and its number."""
    if columns.step <= NARROW:
        return
    chosen = view.chosen_values(instance)
    shown = _row_value(view, instance, which)
    is_divided = not chosen and has_divided_votes(view, instance, shown)
    for name in columns.positions:
        cell = view.cell(name, instance)
        if cell.number is not None and (cell.state in HOLDS or cell.state is CellState.PROPOSED):
            is_older = bool(chosen) and cell.number < chosen[which][0]
            if is_older or is_divided or (shown is not None and cell.value != shown):
                yield name, str(cell.number)


def has_divided_votes(view: ClusterView, instance: int, shown: Value | None = None) -> bool:
    """Return whether an open row of `shown` has a quorum of squares, but not under one number."""
    drawn = {it.name: cell_glyph(view, it.name, instance, GLYPHS, shown) for it in view.acceptors}
    voters = [name for name, (glyph, _) in drawn.items() if glyph == GLYPHS.accepted]
    votes = Counter(view.cell(name, instance).number for name in voters)
    return max(votes.values(), default=0) < votes_needed(view) <= len(voters)


def instance_legend(used: Container[str], glyphs: Glyphs, width: int, *, verbose: bool) -> str:
    """Explain the `used` glyphs, and the most common ones too if `width` allows."""
    # These come first, so that the rest of a right-aligned legend stays in place.
    transient = {glyphs.unsynced: "not on disk", glyphs.gap: "open", glyphs.proposed: "proposed"}
    transient[glyphs.compacted] = "compacted"
    short = {glyph: text for glyph, text in transient.items() if glyph in used}
    short |= {glyphs.knows: "chosen", glyphs.accepted: "accepted", glyphs.differs: "another value"}
    if SHARE in used and glyphs.differs not in used:  # in ASCII, both have a percent sign
        del short[glyphs.differs]
        short[SHARE] = "of the values"
    full = short | {glyphs.knows: "knows it is chosen", glyphs.accepted: "has accepted it"}
    if SHARE in short:
        full[SHARE] = "has that share of the values"
    needed = [(glyph, text) for glyph, text in short.items() if glyph in used]
    truncated = [needed[:count] for count in range(len(needed), 0, -1)]
    for entries in ((full if verbose else short).items(), short.items(), *truncated):
        if len(legend := "  ".join(map(" ".join, entries))) <= width:
            return legend
    return ""


def cell_glyph(
    view: ClusterView, node: str, instance: int, glyphs: Glyphs, shown: Value | None = None
) -> tuple[str, str]:
    """Return the glyph and style name for a node's state in an instance.

    Args:
        view: the cluster.
        node: the node's name.
        instance: the instance number.
        glyphs: the glyph set to draw with.
        shown: the row's value; a node that holds a different one gets the `differs` glyph.
    """
    cell = view.cell(node, instance)
    state = cell.state
    is_leader = view.nodes[node].role == "leader"
    has_vote = state not in (CellState.PROMISED, CellState.COMPACTED, CellState.UNSEEN)
    if not is_leader and has_vote and view.is_unsynced(node, instance):
        return glyphs.unsynced, "fault"
    if state in HOLDS and shown is not None and cell.value != shown:
        return glyphs.differs, "accepted"
    if state is CellState.UNSEEN and view.is_preview:
        is_proposed = view.matrix.cell(node, instance).state is CellState.PROPOSED
        is_open = instance > view.nodes[node].applied_up_to > 0
        return (glyphs.proposed, "accepted") if is_proposed and is_open else ("?", "dim")
    return cell_sign(state, glyphs, is_leader=is_leader)


def cell_sign(state: CellState, glyphs: Glyphs, *, is_leader: bool) -> tuple[str, str]:
    """Return the glyph and style name for the state of a cell."""
    match state:
        case CellState.CHOSEN | CellState.NOOP:
            return glyphs.knows if is_leader else glyphs.accepted, "chosen"
        case CellState.ACCEPTED:
            return glyphs.accepted, "accepted"
        case CellState.PROPOSED:
            return glyphs.proposed, "accepted"
        case CellState.GAP:
            return glyphs.gap, "gap"
        case CellState.COMPACTED:
            return glyphs.compacted, "dim"
        case CellState.UNSEEN:
            return " ", "dim"
    return glyphs.nothing, "dim"


def _row_value(view: ClusterView, instance: int, which: int) -> Value | None:
    """Return the row's value: the chosen one, or else the leading candidate."""
    chosen = view.chosen_values(instance)
    return chosen[which][1] if chosen else _open_value(view, instance)


def _open_value(view: ClusterView, instance: int) -> Value | None:
    """Return the value with the highest number in an open instance, even if it has no vote yet."""
    cells = [view.cell(node.name, instance) for node in (*view.acceptors, *view.leaders)]
    held = [cell for cell in cells if cell.state in (CellState.ACCEPTED, CellState.PROPOSED)]
    highest = max(held, key=lambda cell: cell.number or ZERO, default=None)  # a vote wins a tie
    if highest and highest.state is CellState.PROPOSED and view.chosen_value(instance) is None:
        return highest.value
    return view.candidate(instance)


def _label(
    view: ClusterView, instance: int, which: int, width: int, finder: str, outage: str
) -> list[Part]:
    value = view.chosen_value(instance)
    remark = ""
    paint = "dim"
    rivals = rival_values(view, instance)
    if len(view.chosen_values(instance)) > 1:
        number, value = view.chosen_values(instance)[which]
        remark = f"chosen under {number}"
        text: str = value_label(view.as_typed(value), rivals)
        return _value_with_remark(text, "fault", remark, "fault", width)
    if value is None:
        text, remark = _open_label(view, instance, width)
        return _value_with_remark(text, "accepted", remark, "gap", width)
    text = value_label(view.as_typed(value), rivals)
    if isinstance(value, Command) and value in view.done_before(instance):
        return _skipped_label(text, DUPLICATE_REMARKS, width)
    if early := view.chosen_early(instance):
        count = "" if isinstance(value, Command) else f"{len(early):,} "
        remarks = [count + remark for remark in EARLY_REMARKS]
        return _skipped_label(text, remarks, width)
    under = view.chosen_number(instance)
    if not view.known_by(instance) and not view.is_incomplete(instance):
        remark = "chosen, but no leader knows"
        paint = "fault"
    elif not view.known_by(instance) and view.is_preview:
        remark = "no leader seen to know"
    elif outage:
        remark = outage
    elif found := _found_by(view, instance) or finder:
        remark = f"re-proposed by {found}"
    elif under is not None and isinstance(value, NoOp):
        remark = "fills a gap"
    return _value_with_remark(text, "strong", remark, paint, width)


def _open_label(view: ClusterView, instance: int, width: int) -> tuple[str, str]:
    """Return the text and the remark of a row without a chosen value, for `width` cells."""
    text = _candidate_text(view, instance)
    if view.is_incomplete(instance):
        return text, NOT_READ if view.is_preview else "outcome not seen"
    if not has_divided_votes(view, instance, _open_value(view, instance)):
        return text, "open"
    for remark in DIVIDED_REMARKS:
        room = width - len(remark) - 2
        if cell_len(text) <= room:
            return text, remark
    cut = fit_middle(text, room)  # values often differ at their ends
    nearby = range(max(1, instance - NEARBY_INSTANCES), instance + NEARBY_INSTANCES + 1)
    for other in (_candidate_text(view, it) for it in nearby):
        if fit_middle(other, room) == cut and fit(other, width) != fit(text, width):
            return text, "open"  # the cut would hide where the two differ
    return cut, remark


def _candidate_text(view: ClusterView, instance: int) -> Quoted:
    candidate = view.as_typed(_open_value(view, instance))
    if candidate is None:
        return Quoted("")
    return Quoted(f"{value_label(candidate, rival_values(view, instance))}?")


def _skipped_label(text: str, remarks: Sequence[str], width: int) -> list[Part]:
    """Label a command that has no effect here. Without a remark it would seem to run twice."""
    fitting = (it for it in remarks if cell_len(text) + 2 + len(it) <= width)
    remark = next(fitting, remarks[-1])
    free = max(1, width - 2 - len(remark))
    value = text if cell_len(text) <= free else fit(text, free)
    return clipped([Part(value, "strong"), Part("  "), Part(remark, "dim")], width)


def _found_by(view: ClusterView, instance: int) -> str:
    """Return the leader that re-proposed the chosen value under a higher number, or ""."""
    chosen = view.chosen_number(instance)
    value = view.chosen_value(instance)
    if chosen is None:
        return ""
    cells = [view.cell(node.name, instance) for node in view.leaders]
    numbers = [cell.number for cell in cells if cell.value == value]
    later = [number for number in numbers if number is not None and number > chosen]
    return max(later).leader if later else ""


def _value_with_remark(
    text: str, paint: str, remark: str, remark_paint: str, width: int
) -> list[Part]:
    """Fit a value and a remark into `width`; truncate the value before dropping the remark."""
    free = width - (cell_len(remark) + 2 if remark else 0)
    if free < min(12, cell_len(text)):
        remark = ""
        free = width
    text = text if cell_len(text) <= free else fit(text, free)
    return [Part(text, paint), Part("  " if text and remark else ""), Part(remark, remark_paint)]
