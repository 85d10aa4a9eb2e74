"""Column headers: each node's name, status, latest heartbeats and proposal number."""

from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import Final

from paxos_engine import ClusterView, NodeView
from paxos_engine.roles.values import ZERO
from paxos_engine.trace.view.incidents.kinds import OUTAGES
from paxos_engine.trace.view.reachability import Reachability, required_quorum
from paxos_engine.trace.view.resync import NOT_READ, UNSEEN
from paxos_tui.picture.columns import NARROW, Columns
from paxos_tui.picture.heartbeats import heartbeat_clock, labelled_strip
from paxos_tui.picture.parts import GLYPHS, Canvas, Glyphs, Part

Labels = tuple[Sequence[str], str]
"""Alternative words for one column, longest first, and their style."""

CUT_OFF: Final = (("cut off", "cut"), "fault")
"""The labels and style for a node on a side of a partition that has no quorum."""

MAJORITY_LABELS: Final = ("quorum", "up")
"""The labels for an acceptor on a side of a partition that has a quorum."""

STATUS_LABELS: Final = {
    "failed": ("DOWN", GLYPHS.fails),
    "crashed": ("CRASHED", "DOWN", GLYPHS.fails),
    "power cut": ("NO POWER", "DOWN", GLYPHS.fails),
    "paused": ("PAUSED", "HALT", "ZZZ"),
    "joining": ("JOINING", "JOIN", "NEW"),
    "wiped": ("WIPED", "GONE", "OUT"),
    "broken": ("BROKEN", "BAD"),
}
"""Labels for each status other than "up", longest first."""

PHASES: Final = {
    "primary": ("primary", "up"),
    "preparing": ("prepares", "asks", "ask"),
    "following": ("backup", "up"),
    "not seen": ("up",),
}
"""Labels for each leader phase, longest first."""

PROPOSER_PHASES: Final = {
    "preparing": ("phase 1", "ph. 1", "p1"),
    "primary": ("phase 2", "ph. 2", "p2"),
}

DITTO: Final = '"'

HEARTBEAT_LINE: Final = 2
"""The index of the heartbeats among the header lines."""


def heads(
    view: ClusterView,
    columns: Columns,
    focus: str = "",
    rows: int = 4,
    glyphs: Glyphs = GLYPHS,
    *,
    elections: bool = True,
    phases: bool = True,
) -> list[list[Part]]:
    """Return the header lines, most important first.

    Args:
        view: the cluster.
        columns: the column layout.
        focus: the selected node.
        rows: the maximum number of lines.
        glyphs: the glyph set to draw with.
        elections: False shows each leader as a proposer in phase 1 or 2, and none as primary.
        phases: False shows no phase, which a user's own proposer does not tell.
    """
    lines = [
        _names(view, columns, focus, glyphs, elections=elections),
        _states(view, columns, elections=elections, phases=phases),
    ]
    if rows > len(lines):
        lines.append(heartbeat_line(view, columns, glyphs))
    if rows > len(lines):
        lines.append(_numbers(view, columns))
    return [line.parts() for line in lines[:rows]]


def partition_sides(view: ClusterView) -> list[list[str]]:
    """Return the sides of the partition, the main one first; empty if there is none.

    Clients that no group names reach every side, and are omitted.
    """
    groups = [sorted(group) for group in view.fault_rules.groups]
    if not groups:
        return []
    named = {name for group in groups for name in group}
    rest = [node.name for node in (*view.leaders, *view.acceptors) if node.name not in named]
    acceptors = {node.name for node in view.acceptors}
    sides = [group for group in (*groups, rest) if group]
    main = Reachability(view).main_side(sides)
    return sorted(sides, key=lambda side: (side != main, -len(acceptors.intersection(side))))


def _names(
    view: ClusterView, columns: Columns, focus: str, glyphs: Glyphs, *, elections: bool
) -> Canvas:
    line = Canvas(columns.width)
    stars = {node.name: glyphs.leads for node in view.leaders if elections and node.leads}
    doubts = {node.name: "?" for node in view.leaders if may_lead_unread(view, node)}
    words = {name: name + (stars | doubts).get(name, "") for name in columns.positions}
    remaining = len(" ".join(words.values())) + (focus in words)  # cells that the rest needs
    free = 0
    for name, x in columns.positions.items():
        node = view.nodes.get(name)
        word = words[name]
        indent = int(name == focus)
        paint = "strong" if node is None or node.status == "up" else "down"
        start = max(x - (len(word) - 1) // 2, free + indent)
        start = min(start, columns.label_x - remaining + indent)
        free = start + len(word) + 1
        remaining -= indent + len(word) + 1
        line.write(start, word, "primary" if name in stars else paint)
        if name == focus:
            line.put(start - 1, glyphs.focus, "primary")
    return line


def may_lead_unread(view: ClusterView, leader: NodeView) -> bool:
    """Return whether a preview cannot tell if a leader is primary."""
    return view.is_preview and leader.phase == UNSEEN and leader.may_take_part


def _servers(view: ClusterView, columns: Columns) -> dict[int, NodeView]:
    """Return the leaders and acceptors that have a column, by its position."""
    nodes = {x: view.nodes.get(name) for name, x in columns.positions.items()}
    return {x: node for x, node in nodes.items() if node is not None and node.role != "client"}


def _states(view: ClusterView, columns: Columns, *, elections: bool, phases: bool) -> Canvas:
    sides = partition_sides(view)
    with_quorum = {name for side in sides if _has_quorum(view, side) for name in side}
    has_outage = any(it.kind in OUTAGES for it in view.incidents.current)
    cells: dict[int, Labels] = {}
    for x, node in _servers(view, columns).items():
        cells[x] = status_labels(node, elections, phases)
        if sides and node.takes_part and node.status_seen and node.admission_seen:
            if node.name not in with_quorum:
                cells[x] = CUT_OFF
            elif node.role == "acceptor" and not has_outage:
                cells[x] = MAJORITY_LABELS, "plain"
        may_be_cut_off = view.is_preview and (sides or view.are_faults_unread)
        if node.status == "up" and (may_be_cut_off or may_lead_unread(view, node)):
            labels, _ = status_labels(node, elections, phases)
            cells[x] = [f"{label.rstrip('?')}?" for label in labels], "dim"
    return _spaced_line(["state"] if elections else [], cells, columns)


def heartbeat_line(view: ClusterView, columns: Columns, glyphs: Glyphs) -> Canvas:
    """Return the header line with each node's latest heartbeats."""
    line = Canvas(columns.width)
    clock = heartbeat_clock(view)
    width = columns.step - _spacing(columns)
    starts = {x - (width - 1) // 2: node for x, node in _servers(view, columns).items()}
    first = min(starts, default=columns.label_x)
    titles = ("heartbeats", "beats")
    if clock is None:
        is_recorded = view.header is None or view.header.level != "counters"
        none = "none seen" if view.skipped else "none so far"
        note = NOT_READ if view.is_preview else none if is_recorded else "not recorded"
        start = min(first + 1, columns.label_x - len(note))
        _write_title(line, titles, min(first, start))
        line.write(start, note, "dim")
        return line
    _write_title(line, titles, first)
    for start, node in starts.items():
        x = start
        for part in labelled_strip(node, clock, width, glyphs):
            line.write(x, *part)
            x += len(part.text)
    return line


def _numbers(view: ClusterView, columns: Columns) -> Canvas:
    """Write each node's number. In narrow columns, a repeated one makes room for the others."""
    servers = _servers(view, columns)
    numbers = {x: _number_text(view, node) for x, node in servers.items()}
    paints = {x: "plain" if node.status == "up" else "dim" for x, node in servers.items()}
    if any(len(number) >= columns.step for number in numbers.values()):
        words = _with_dittos(numbers, servers)
        starts, crowded = _place(words, 1, columns.label_x)
        if not crowded:
            return _placed_line(["number"], starts, words, paints, columns)
    cells: dict[int, Labels] = {
        x: ((number, f"{number.partition('.')[0]}…", "…"), paints[x])
        for x, number in numbers.items()
    }
    return _spaced_line(["number"], cells, columns)


def _number_text(view: ClusterView, node: NodeView) -> str:
    """Return a node's number, "-" if it has none, and "?" for what a preview cannot tell."""
    if node.number is None and view.is_preview:
        return "?"
    text = "-" if node.number in (None, ZERO) else str(node.number)
    return f"{text}?" if view.is_preview and not node.number_seen else text


def _with_dittos(numbers: Mapping[int, str], servers: Mapping[int, NodeView]) -> dict[int, str]:
    """Replace each number that repeats that of the node of the same role to its left."""
    words = dict(numbers)
    for left, x in pairwise(numbers):
        is_repeated = numbers[x] == numbers[left] and servers[x].role == servers[left].role
        if is_repeated and numbers[x] not in ("-", "?"):
            words[x] = DITTO
    return words


def _spacing(columns: Columns) -> int:
    """Return the least number of cells between the texts of two columns."""
    return 2 if columns.step > NARROW else 1


def _spaced_line(titles: Sequence[str], cells: Mapping[int, Labels], columns: Columns) -> Canvas:
    """Write the longest words that keep their distance; equal labels stay equal."""
    too_long = {
        word for labels, _ in cells.values() for word in labels if len(word) >= columns.step
    } - {"DOWN"}  # it has no shorter word, so it may borrow a cell from its neighbours
    while True:
        words = {
            x: next((word for word in labels if word not in too_long), "")
            for x, (labels, _) in cells.items()
        }
        starts, crowded = _place(words, _spacing(columns), columns.label_x)
        if not crowded:
            break
        too_long.add(crowded)
    paints = {x: paint for x, (_, paint) in cells.items()}
    return _placed_line(titles, starts, words, paints, columns)


def _placed_line(
    titles: Sequence[str],
    starts: Mapping[int, int],
    words: Mapping[int, str],
    paints: Mapping[int, str],
    columns: Columns,
) -> Canvas:
    line = Canvas(columns.width)
    _write_title(line, titles, min(starts.values(), default=columns.label_x))
    for x, start in starts.items():
        line.write(start, words[x], paints[x])
    return line


def _place(words: Mapping[int, str], spacing: int, width: int) -> tuple[dict[int, int], str]:
    """Centre each word on its column, or one cell off if a neighbour is too near, within `width`.

    Return where each word starts, and a word that has to be shorter, or "".
    """
    centred = {x: x - (len(word) - 1) // 2 for x, word in words.items()}
    starts: dict[int, int] = {}
    free = 0
    previous = ""
    for x, following in zip(words, [*words, None][1:], strict=True):
        start = centred[x]
        word = words[x]
        if following is not None and start + len(word) + spacing > centred[following]:
            start -= 1
        starts[x] = max(start, free)
        if starts[x] > centred[x] + 1 and (word or previous):
            return starts, max(previous, word, key=len)
        if word and starts[x] + len(word) > width:
            return starts, word
        free = starts[x] + len(word) + spacing
        previous = word
    return starts, ""


def _write_title(line: Canvas, titles: Sequence[str], before: int) -> None:
    """Write the first of `titles` that ends a cell or more before position `before`."""
    title = next((title for title in titles if len(title) < before), "")
    line.write(min(1, before - len(title) - 1), title, "dim")


def status_labels(node: NodeView, elections: bool, phases: bool) -> tuple[tuple[str, ...], str]:
    """Return the words for a node's status, the longest first, and their style."""
    if not node.status_seen:
        return ("not seen", "?"), "dim"
    if node.status == "crashed" and node.changed is None:  # it may be a power cut or a wipe
        return ("CRASHED?", "DOWN?", "?"), "down"
    if node.status != "up":
        return STATUS_LABELS[node.standing], "down"
    if not node.admission_seen:
        return ("not seen", "?"), "dim"
    if node.is_joining:
        return STATUS_LABELS["joining"], "down"
    if not phases:
        return ("up",), "dim"
    if node.role == "leader" and not elections:
        return PROPOSER_PHASES.get(node.phase, ("idle", "up")), "dim"
    if node.role == "leader":
        return PHASES[node.phase], "primary" if node.leads else "dim"
    return ("up",), "dim"


def _has_quorum(view: ClusterView, side: list[str]) -> bool:
    """Return whether a side of a partition has enough acceptors to choose values."""
    primary = next((node for node in view.leaders if node.is_primary and node.name in side), None)
    able = (node for node in view.acceptors if not node.has_lost_its_disk)
    return sum(node.name in side for node in able) >= required_quorum(view, primary)
