"""Column layout: the position of each node's column, and the width left for labels."""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Final

from paxos_engine import Header
from paxos_engine.ladder.rows import Row

NARROWEST = 4
NARROW = 5
WIDEST = 8
"""Column spacings, in cells. The narrowest is used only to avoid hiding nodes."""

LABEL_SHARE: Final = 0.4
"""The fraction of the width given to labels, if the columns leave enough."""

MIN_LABEL_WIDTH = 30
DEFAULT_LABEL_WIDTH = 38
MAX_LABEL_WIDTH = 72

TIGHT_LABEL_WIDTH: Final = 25
"""What nine acceptors, two leaders and a client leave of 80 columns."""

MIN_SLOW_GAP: Final = 3
MIN_SLOW_LABEL_WIDTH: Final = 20
"""What the gap before the labels, and then the labels, keep when the times need more room."""

USUAL_WIDTH: Final = 80
NARROW_LABEL_WIDTH: Final = 17
"""What labels keep below the usual width. The chart above them has given way before that."""

LAB_LABEL_WIDTH: Final = 37
"""In an 80-column terminal, this leaves room for "no-op" under each of three acceptors."""

MIN_LAB_LABEL_SHARE: Final = 0.2
"""The fraction of the width that labels keep, before a node of the lab loses its column."""

GAP: Final = 5
"""Cells between the last column and the labels."""

WIDE: Final = 100
"""Minimum width for showing times with three decimals."""


@dataclass(frozen=True, slots=True)
class Columns:
    """The column layout for one terminal width.

    Args:
        positions: node -> the x position of its column, from left to right.
        step: cells from one column to the next.
        label_x: the x position at which labels start.
        width: the total width, in cells.
        hidden: the nodes that do not fit.
        has_times: whether rows begin with their time.
        is_slow: whether the rows are for slow motion.
    """

    positions: dict[str, int]
    step: int
    label_x: int
    width: int
    hidden: tuple[str, ...] = ()
    has_times: bool = True
    is_slow: bool = False

    @property
    def ends(self) -> tuple[int, int]:
        """The x positions of the first and the last column."""
        positions = list(self.positions.values())
        return positions[0], positions[-1]


def ordered(header: Header, senders: Iterable[str]) -> list[str]:
    """Return the node names in column order: clients, leaders, acceptors."""
    known = [*header.leaders, *header.acceptors]
    clients = {*senders, *(header.ports or {})} - set(known)
    return [*sorted(clients, key=lambda name: (len(name), name)), *known]


def active_nodes(rows: Iterable[Row], nodes: Sequence[str]) -> list[str]:
    """Return the nodes that appear in `rows`: senders first, then those that only receive."""
    senders: set[str] = set()
    receivers: set[str] = set()
    for row in rows:
        senders |= {row.node, *(message.sender for message in row.messages)}
        receivers |= {message.to for message in row.messages}
    return [name for group in (senders, receivers - senders) for name in nodes if name in group]


def lay_out(
    nodes: Sequence[str],
    width: int,
    busy: Iterable[str] = (),
    *,
    for_labels: int = DEFAULT_LABEL_WIDTH,
    min_first: int = 0,
) -> Columns:
    """Return a layout with as many node columns as fit.

    Args:
        nodes: all nodes, from left to right.
        width: the total width, in cells.
        busy: the nodes to keep if some must be hidden, most important first.
        for_labels: the cells that labels get before the columns are spread out.
        min_first: the least position of the first column.
    """
    first = max(min_first, _first_position(width))
    label_width = min(MAX_LABEL_WIDTH, max(for_labels, int(width * LABEL_SHARE)))
    narrowest = max(NARROWEST, 1 + max(map(len, nodes), default=0))  # names do not run together
    max_columns = 1 + max(narrowest, width - first - GAP - MIN_LABEL_WIDTH) // narrowest
    shown = _kept(nodes, busy, max_columns)
    others = max(1, len(shown) - 1)
    min_step = NARROW if others * NARROW <= width - first - GAP - MIN_LABEL_WIDTH else NARROWEST
    step = max(min_step, narrowest, min(WIDEST, (width - first - GAP - label_width) // others))
    positions = {name: first + at * step for at, name in enumerate(shown)}
    hidden = tuple(name for name in nodes if name not in positions)
    return Columns(positions, step, list(positions.values())[-1] + GAP, width, hidden)


def lay_out_lab(
    nodes: Sequence[str], width: int, busy: Iterable[str] = (), *, min_first: int = 0
) -> Columns:
    """Return the lab's layout, where labels give way so that proposal numbers stay whole."""
    columns = lay_out(nodes, width, for_labels=LAB_LABEL_WIDTH, min_first=min_first)
    if columns.step >= NARROW and not columns.hidden:
        return columns
    step = max(NARROW, 1 + max(map(len, nodes)))
    gap = GAP - 1
    last = width - gap - int(width * MIN_LAB_LABEL_SHARE)
    shown = _kept(nodes, busy, 1 + max(step, last - _first_position(width)) // step)
    first = min(columns.ends[0], last - (len(shown) - 1) * step)  # the titles give way too
    first = max(first, _first_position(width))
    positions = {name: first + at * step for at, name in enumerate(shown)}
    hidden = tuple(name for name in nodes if name not in positions)
    return Columns(positions, step, positions[shown[-1]] + gap, width, hidden)


def for_slow_motion(columns: Columns, now: float) -> Columns:
    """Return a layout in which the times up to `now` keep their milliseconds."""
    first, last = columns.ends
    missing = len(f" {now:.3f}  ") - first if columns.has_times else 0
    max_label_x = max(columns.label_x, columns.width - MIN_SLOW_LABEL_WIDTH)
    shift = max(0, min(missing, max_label_x - MIN_SLOW_GAP - last))
    positions = {name: x + shift for name, x in columns.positions.items()}
    label_x = max(columns.label_x, last + shift + MIN_SLOW_GAP) if shift else columns.label_x
    return replace(columns, positions=positions, label_x=label_x, is_slow=True)


def _first_position(width: int) -> int:
    """Return the position of the first column, which leaves room for the time."""
    return 11 if width >= WIDE else 8


def _kept(nodes: Sequence[str], busy: Iterable[str], max_columns: int) -> list[str]:
    """Return the nodes that get a column, in their order. The busy ones get theirs first."""
    if len(nodes) <= max_columns:
        return list(nodes)
    kept = set(list(dict.fromkeys([*busy, *nodes]))[:max_columns])
    return [name for name in nodes if name in kept]


def lay_out_overview(nodes: Sequence[str], width: int, busy: Collection[str] = ()) -> Columns:
    """Return the layout outside the lab, where labels give way before a node loses its column."""
    columns = lay_out(nodes, width, busy)
    first = columns.ends[0]
    names_step = max(NARROWEST, 1 + max(map(len, nodes)))

    def spread(step: int, gap: int, shown: Sequence[str] = nodes) -> Columns:
        positions = {name: first + at * step for at, name in enumerate(shown)}
        hidden = tuple(name for name in nodes if name not in positions)
        return Columns(positions, step, positions[shown[-1]] + gap, width, hidden)

    if columns.hidden and width < USUAL_WIDTH:
        max_columns = max(1, (width - first - NARROW_LABEL_WIDTH + 1) // names_step)
        return spread(names_step, names_step - 1, _kept(nodes, busy, max_columns))
    if columns.hidden:
        tight = spread(names_step, names_step - 1)
        return tight if width - tight.label_x >= TIGHT_LABEL_WIDTH else columns
    # From this spacing on, words are two cells apart, and cells have room for proposal numbers.
    roomy = spread(max(columns.step, NARROW + 1), GAP + 1)
    is_roomy = columns.step > NARROW or width - roomy.label_x >= DEFAULT_LABEL_WIDTH
    return roomy if is_roomy else columns
