"""The instances in a node's pane. Like ones share a line, and spare lines go to the newest."""

from collections.abc import Iterable, Sequence
from functools import reduce
from typing import Final

from rich.cells import cell_len

from paxos_engine import ClusterView, NodeView, words
from paxos_engine.trace.value_text import format_instance_range
from paxos_engine.trace.view.holdings import Holding, Run, own_value, split
from paxos_tui.picture.nodes.line import PaneLine, number_part
from paxos_tui.picture.parts import Glyphs, Part, clipped, width_of
from paxos_tui.text import counted, visible

MAX_SINGLE_LINES: Final = 8
"""The newest instances that get a line each, if there is room. More would only list the load."""

MIN_VALUE_WIDTH: Final = 6

_PAINTS: Final = {
    Holding.CHOSEN: "chosen",
    Holding.PROPOSED: "accepted",
    Holding.VOTED: "accepted",
}


def fit_runs(runs: Sequence[Run], rows: int, contested: Iterable[int]) -> list[Run]:
    """Return at most `rows` runs for the instances of `runs`.

    Args:
        runs: those of one node.
        rows: the room, at least 1.
        contested: instances in which the nodes differ. They get spare lines first, so that their
            values can be compared.
    """
    if len(runs) > rows:
        return _joined(runs, rows)
    fitted = list(runs)
    held = [run for run in runs if run.holding in _PAINTS]
    newest = held[-1].last if held else 0
    for instance in sorted(contested):
        if any(run.first <= instance <= run.last for run in held):
            with_own_line = split(fitted, [instance, instance + 1])
            fitted = with_own_line if len(with_own_line) <= rows else fitted
    for instance in range(newest, newest - MAX_SINGLE_LINES, -1):
        if len(fitted) < rows and any(run.first < instance <= run.last for run in held):
            fitted = split(fitted, [instance])
    return fitted


def _joined(runs: Sequence[Run], rows: int) -> list[Run]:
    """Join runs, the oldest first: those that only a hole separates, and then any."""
    excess = len(runs) - rows
    has_votes = any(run.holding is Holding.VOTED for run in runs)  # then a hole can go instead
    joined: list[Run] = []
    for run in runs:
        is_resumed = len(joined) > 1 and joined[-1].holding is Holding.NOTHING
        if excess > has_votes and is_resumed and _is_same_kind(joined[-2], run):
            joined[-2:] = [_join(joined[-2], run)]
            excess -= 2
        else:
            joined.append(run)
    # The numbers of the other lines show an acceptor's holes as well.
    if has_votes:
        holes = [run for run in joined if run.holding is Holding.NOTHING][:excess]
        joined = [run for run in joined if run not in holes]
        excess -= len(holes)
    if excess <= 0:
        return joined
    return [reduce(_join, joined[: excess + 1]), *joined[excess + 1 :]]


def _is_same_kind(older: Run, newer: Run) -> bool:
    is_same = (older.holding, older.number) == (newer.holding, newer.number)
    return is_same and older.holding is not Holding.PROPOSED and not newer.unsynced


def _join(older: Run, newer: Run) -> Run:
    """Return a run that counts the votes or chosen values of both, or else their proposals."""
    holding = next(kind for kind in _PRECEDENCE if kind in (older.holding, newer.holding))
    counted_runs = [run for run in (older, newer) if run.holding is holding]
    held = sum(run.size - run.lacking for run in counted_runs)
    numbers = {run.number for run in counted_runs}
    size = newer.last - older.first + 1
    return Run(
        older.first,
        newer.last,
        holding,
        numbers.pop() if len(numbers) == 1 else None,
        lacking=size - held,
        unsynced=sum(run.unsynced for run in counted_runs),
        is_stale=any(run.is_stale or run.holding is Holding.UNSEEN for run in (older, newer)),
    )


_PRECEDENCE: Final = (
    Holding.CHOSEN, Holding.VOTED, Holding.PROPOSED,
    Holding.UNSEEN, Holding.COMPACTED, Holding.NOTHING,
)  # fmt: skip


def instance_lines(
    view: ClusterView, node: NodeView, runs: Sequence[Run], width: int, glyphs: Glyphs
) -> list[PaneLine]:
    """Return a line for each run."""
    if not runs:
        nothing = "no votes" if node.role == "acceptor" else "knows of nothing chosen"
        is_known = not view.is_incomplete(view.highest_instance + 1) or node.standing == "wiped"
        text = nothing if is_known else "instances not seen"
        return [PaneLine(clipped([Part(f" {text}", "dim")], width))]
    # The widest range that there can be, so that the columns stay while the lines change.
    names_width = min(2 * len(str(runs[-1].last)) + 2, width // 3)
    names_width = max(names_width, *(len(span_text(run.first, run.last)) for run in runs))
    lines = []
    for run in runs:
        name = Part(f" {span_text(run.first, run.last):<{names_width}}  ")
        parts = [name, *_run_parts(view, node, run, width - len(name.text), glyphs)]
        lines.append(PaneLine(clipped(parts, width), run))
    return lines


def span_text(first: int, last: int) -> str:
    """Return "#4" or "#4…9"."""
    return f"#{first}" if first == last else f"#{first}…{last}"


def describe_run(node: NodeView, run: Run) -> str:
    """Return what a line of several instances says, in sentences."""
    name = node.name
    where = format_instance_range(run.first, run.last)
    held = run.size - run.lacking
    under = f", under {run.number}" if run.number is not None else ""
    texts = {
        Holding.VOTED: (
            f"{name} {'was seen to have' if run.is_stale else 'has'} {counted(held, 'vote')} in"
            f" {where}{under}. A vote does not tell an acceptor that the value is chosen."
        ),
        Holding.CHOSEN: f"{name} knows that {held:,} of the instances {where} are chosen.",
        Holding.PROPOSED: f"{name} has proposed {counted(held, 'value')} in {where}{under}.",
        Holding.COMPACTED: f"{name} keeps no votes in {where}, because snapshots cover them.",
        Holding.UNSEEN: f"The console has not seen what {name} has in {where}.",
        Holding.NOTHING: (
            f"{name} has no vote in {where}."
            if node.role == "acceptor"
            else f"{name} knows no chosen value in {where}."
        ),
    }
    loss = f" A power cut would take {run.unsynced:,} of them." if run.unsynced else ""
    return texts[run.holding] + loss


def run_sign(node: NodeView, run: Run, glyphs: Glyphs) -> Part:
    """Return the glyph for what a node has of a run."""
    if run.holding is Holding.VOTED and run.unsynced == run.size:
        return Part(glyphs.unsynced, "fault")
    if run.holding is Holding.NOTHING and node.role == "leader":
        return Part(glyphs.gap, "gap")
    signs = {
        Holding.CHOSEN: glyphs.knows,
        Holding.PROPOSED: glyphs.proposed,
        Holding.VOTED: glyphs.accepted,
        Holding.COMPACTED: glyphs.compacted,
        Holding.NOTHING: glyphs.nothing,
        Holding.UNSEEN: "?",
    }
    return Part(signs[run.holding], _PAINTS.get(run.holding, "dim"))


def _run_parts(
    view: ClusterView, node: NodeView, run: Run, width: int, glyphs: Glyphs
) -> list[Part]:
    """Return the sign, the number of a vote, the value or a count, and a remark."""
    parts = [run_sign(node, run, glyphs), Part(" ")]
    if run.holding is Holding.VOTED and run.number is not None:
        parts += [number_part(run.number), Part("  ")]
    value = own_value(view, node, run) if run.size == 1 else None
    what = _count(node, run) if value is None else Part(visible(words(view.as_typed(value))))
    free = width - width_of(parts)
    needed = cell_len(what.text) if value is None else min(cell_len(what.text), MIN_VALUE_WIDTH)
    remarks = _remarks(view, run, glyphs)
    fitting = (remark for remark in remarks if needed + 2 + len(remark.text) <= free)
    remark = next(fitting, remarks[-1] if remarks else None)
    if remark is None:
        return [*parts, what]
    if value is None and needed + 2 + len(remark.text) > free:
        what = Part(what.text.partition(" ")[0], what.paint)  # a count is useless if it is cut
    return [*parts, *clipped([what], max(1, free - 2 - len(remark.text))), Part("  "), remark]


def _count(node: NodeView, run: Run) -> Part:
    held = run.size - run.lacking
    match run.holding:
        case Holding.VOTED:
            return Part(counted(held, "vote"))
        case Holding.CHOSEN:
            return Part(f"{held:,} chosen" if run.size > 1 else "chosen")
        case Holding.PROPOSED:
            return Part(f"{held:,} proposed")
        case Holding.COMPACTED:
            return Part("compacted", "dim")
        case Holding.UNSEEN:
            return Part("not seen", "dim")
    if node.role == "acceptor":
        return Part("no vote" if run.size == 1 else "no votes", "dim")
    return Part("open" if run.size == 1 else f"{run.size:,} open", "gap")


def _remarks(view: ClusterView, run: Run, glyphs: Glyphs) -> list[Part]:
    """Return the ways to say what else matters about a run, the longest first."""
    if run.unsynced:
        count = "" if run.unsynced == run.size else f"{run.unsynced:,} "
        return [Part(f"{count}not synced", "fault"), Part(f"{count}{glyphs.unsynced}", "fault")]
    if run.votes is not None and view.header is not None:
        votes = f"{run.votes} of {len(view.header.acceptors)}"  # as the message log counts them
        return [Part(f"{votes} votes", "accepted"), Part(votes, "accepted")]
    if run.is_stale and run.holding is not Holding.UNSEEN:
        return [Part("seen" if run.size > 1 else "last seen", "dim")]
    if run.lacking and run.holding is Holding.CHOSEN:
        return [Part(f"{run.lacking:,} open", "gap")]
    if run.lacking and run.holding is Holding.VOTED:
        return [Part(f"of {run.size:,}", "dim")]
    return []
