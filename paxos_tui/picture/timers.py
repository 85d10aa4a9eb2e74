"""The followers' election timers, and the heartbeats that have just passed, for slow motion."""

import math
from typing import Final

from paxos_engine import ClusterView, NodeView
from paxos_engine.roles.events import TimerSet
from paxos_engine.trace.view.resync import UNSEEN
from paxos_engine.trace.wording import listed
from paxos_tui.picture.columns import Columns
from paxos_tui.picture.nodes.line import first_fitting, leader_paint
from paxos_tui.picture.parts import Canvas, Glyphs, Part

FULL: Final = "█"
EIGHTHS: Final = ("", *"▏▎▍▌▋▊▉")
EMPTY: Final = "_"

AFTERGLOW: Final = 0.07
"""The cluster's seconds for which a heartbeat stays drawn. Its flight is too short to be seen."""

MIN_BAR_WIDTH: Final = 3
MAX_ACTION_WIDTH: Final = len("asks again in 0.00 s")

_PAINTS: Final = {"pre-vote": "chosen", "new try": "accepted"}
"""The style of a timer, by its action. While a pre-vote runs, it is that of a fault."""


def has_timers(view: ClusterView) -> bool:
    """Return whether a run reports its election timers."""
    return any(leader.counters[TimerSet.name] for leader in view.leaders)


def may_follow(node: NodeView) -> bool:
    """Return whether a node has a running election timer, as far as the events tell."""
    return node.phase in ("following", UNSEEN) and node.takes_part


def timer_bar(timer: TimerSet | None, now: float, width: int) -> list[Part]:
    """Return a bar of `width` cells that is empty when the timer expires; "?" for no timer."""
    if timer is None:
        return [Part("?".center(width), "dim")]
    left = max(0.0, timer.expires_at - now)
    share = left / max(left, timer.length) if left else 0.0
    cells, eighths = divmod(math.ceil(share * width * len(EIGHTHS)), len(EIGHTHS))
    bar = FULL * cells + EIGHTHS[eighths]
    return [Part(bar, _PAINTS.get(timer.action, "fault")), Part(EMPTY * (width - len(bar)), "dim")]


def next_action(timer: TimerSet | None, now: float) -> str:
    """Say what a follower does next unless it hears a primary, and when."""
    if timer is None:
        return "not known"
    hundredths = math.ceil(100 * max(0.0, timer.acts_at - now))
    return f"{timer.action} in {hundredths / 100:.2f} s"


def pane_timer(node: NodeView, now: float, width: int) -> list[Part]:
    """Return the line of a follower's pane with its timer, in at most `width` cells."""
    title = Part(" timer ")
    action = Part(f" {next_action(node.timer, now)}")
    bar_width = width - len(title.text) - 1 - MAX_ACTION_WIDTH
    bar = timer_bar(node.timer, now, max(MIN_BAR_WIDTH, bar_width))
    return first_fitting([[title, *bar, action], [Part(" "), *bar, action]], width)


def recent_senders(view: ClusterView, node: NodeView) -> list[str]:
    """Return the leaders whose heartbeat a node has just heard; itself if it has just sent one."""
    since = view.now - AFTERGLOW
    return [it.name for it in view.leaders if node.heard_at.get(it.name, -math.inf) > since]


def pane_heartbeat(view: ClusterView, node: NodeView, glyphs: Glyphs, width: int) -> list[Part]:
    """Return the arrow for a pane's title, if its node has just heard or sent a heartbeat."""
    senders = recent_senders(view, node)
    if not senders:
        return []
    others = " ".join(name for name in senders if name != node.name)
    lines = [length * glyphs.line for length in (3, 1, 0)]
    if others:
        arrows = [f" {glyphs.left}{line}{glyphs.sender} {others}" for line in lines]
    else:
        arrows = [f" {glyphs.sender}{line}{glyphs.right}" for line in lines]
    return first_fitting([[Part(arrow, "primary")] for arrow in arrows], width)


def timer_line(view: ClusterView, columns: Columns, glyphs: Glyphs) -> list[Part]:
    """Return the line below the headers: timers and heartbeats in the columns, and a label."""
    line = Canvas(columns.label_x)
    followers = [node for node in view.leaders if may_follow(node)]
    width = columns.step - 1
    bars = {
        node.name: range(x - (width - 1) // 2, x + width // 2 + 1)
        for node in followers
        if (x := columns.positions.get(node.name)) is not None
    }
    title = "timers"
    first = min([columns.ends[0], *(cells.start for cells in bars.values())])
    line.write(min(1, first - len(title) - 1), title, "dim")
    _draw_heartbeats(line, view, columns, glyphs, bars)
    for name, cells in bars.items():
        x = cells.start
        for part in timer_bar(view.nodes[name].timer, view.now, width):
            line.write(x, *part)
            x += len(part.text)
    labels = _next_actions(followers, view.now) if followers else _without_followers(view)
    ways = [[Part(label, "plain" if followers else "dim")] for label in labels]
    return [*line.parts(), *first_fitting(ways, columns.width - columns.label_x)]


def _next_actions(followers: list[NodeView], now: float) -> list[str]:
    """Return the ways to say what the followers do next, longest first. The earliest stays."""
    ordered = sorted(followers, key=lambda node: node.timer.acts_at if node.timer else math.inf)
    texts = [f"{node.name}: {next_action(node.timer, now)}" for node in ordered]
    ways = ["  ".join(texts[:count]) for count in range(len(texts), 0, -1)]
    terse = texts[0].replace(":", "").replace(" in ", " ")
    tersest = terse.replace(" again", "").replace(" s", "s")
    return [*ways, terse, tersest]


def _without_followers(view: ClusterView) -> list[str]:
    """Return the ways to say that no timer runs, longest first."""
    claiming = [node for node in view.leaders if node.phase == "preparing" and node.takes_part]
    if claiming:
        return [f"no follower: {claiming[0].name} claims", "no follower"]
    if len(view.primaries) > 1:
        return [f"no follower: {listed(view.primaries)} lead", "no follower"]
    return ["no follower is up"]


def _draw_heartbeats(
    line: Canvas, view: ClusterView, columns: Columns, glyphs: Glyphs, bars: dict[str, range]
) -> None:
    """Draw an arrow from each sender to those who have heard it. Its head stays beside a bar."""
    positions = columns.positions
    ranks = {leader.name: rank for rank, leader in enumerate(view.leaders, 1)}
    heard = {name: recent_senders(view, node) for name, node in view.nodes.items()}
    senders = [name for name in ranks if any(name in names for names in heard.values())]
    paints = {name: leader_paint(ranks[name]) for name in senders}
    arrows = [
        (sender, name)
        for name in positions
        for sender in heard.get(name, ())
        if sender != name and sender in positions
    ]
    for sender, name in arrows:
        left, right = sorted((positions[sender], positions[name]))
        line.write(left, glyphs.line * (right - left), paints[sender])
    for sender, name in arrows:
        x = positions[name]
        taken = bars.get(name, range(x, x + 1) if name in senders else None)
        if positions[sender] < x:
            line.put(taken.start - 1 if taken else x, glyphs.right, paints[sender])
        else:
            line.put(taken.stop if taken else x, glyphs.left, paints[sender])
        if len(senders) > 1 and not taken:
            whose = "+".join(str(ranks[it]) for it in heard[name])
            room = min(columns.step, columns.label_x - x) - 1
            line.write(x + 1, whose if len(whose) <= room else "+", "strong")
    for sender in positions.keys() & senders:
        line.put(positions[sender], glyphs.sender, paints[sender])
