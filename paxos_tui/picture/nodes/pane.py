"""The pane of one node: its state, whom it hears, its instances, its gaps and its last messages."""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import chain, cycle, islice
from typing import Final

from paxos_engine import ClusterView, NodeView
from paxos_engine.roles.values import ZERO
from paxos_engine.trace.view.gap_ranges import GapRange
from paxos_engine.trace.view.holdings import Holding, own_value, runs_of
from paxos_engine.trace.view.resync import NOT_READ
from paxos_tui.picture.heads import status_labels
from paxos_tui.picture.heartbeats import (
    HEARD_INTERVALS,
    heard_leaders,
    heartbeat_clock,
    heartbeat_strip,
)
from paxos_tui.picture.nodes.instances import fit_runs, instance_lines, span_text
from paxos_tui.picture.nodes.line import PaneLine, first_fitting, leader_paint, number_part, padded
from paxos_tui.picture.nodes.messages import message_lines
from paxos_tui.picture.parts import Glyphs, Part, clipped, width_of
from paxos_tui.picture.timers import may_follow, pane_heartbeat, pane_timer
from paxos_tui.text import counted

MIN_BEATS: Final = 3
MAX_BEATS: Final = 10
"""The cells for heartbeats in a title."""

MAX_MESSAGE_LINES: Final = 5

_FIRST_LINES: Final = ("instances", "hears", "instances", "messages", "gaps", "instances")
_FURTHER_LINES: Final = ("messages", "instances", "instances")
"""The order in which the parts of a pane get the lines below its title."""

_GAP_ENDS: Final = {
    "no-op": "filled with a no-op",
    "found": "found in a promise",
    "own": "proposed again",
    "learned": "learned",
    "covered by a snapshot": "in a snapshot",
}


class PanePainter:
    """Draws the panes of one view.

    Args:
        view: the cluster.
        glyphs: the glyph set to draw with.
        has_elections: False shows each leader as a proposer, without gaps.
        has_phases: False shows no phase, which a user's own proposer does not tell.
        has_times: whether messages have a time.
        has_timers: whether election timers and single heartbeats are drawn, for slow motion.
    """

    def __init__(
        self,
        view: ClusterView,
        glyphs: Glyphs,
        *,
        has_elections: bool = True,
        has_phases: bool = True,
        has_times: bool = True,
        has_timers: bool = False,
    ) -> None:
        self._view = view
        self._glyphs = glyphs
        self._has_elections = has_elections
        self._has_phases = has_phases
        self._has_times = has_times
        self._has_timers = has_timers
        self._clock = heartbeat_clock(view)
        self._runs = {node.name: runs_of(view, node) for node in (*view.leaders, *view.acceptors)}
        self._contested = set(self._find_contested())
        self._gaps = view.gap_ranges
        self._doubt = [Part(" ?", "dim")] if view.is_preview else []

    def pane(self, node: NodeView, width: int, height: int, *, is_selected: bool) -> list[PaneLine]:
        """Return exactly `height` lines of at most `width` cells."""
        hears = self._acceptors_heard(node, width)
        gaps = self._gap_line(node, width)
        timer = self._timer_line(node, width)[: height - 1]
        free = height - 1 - len(timer)
        rows = self._share_rows(node, free, has_hears=bool(hears), has_gaps=bool(gaps))
        top = hears[: rows["hears"]]
        if rows["instances"]:
            runs = fit_runs(self._runs[node.name], rows["instances"], self._contested)
            lines = instance_lines(self._view, node, runs, width, self._glyphs)
            top += [self._with_doubt(node, line, width) for line in lines] if self._doubt else lines
        messages = self._message_lines(node, rows["messages"], width)
        body = [
            *timer,
            *padded(top, rows["hears"] + rows["instances"]),
            *gaps[: rows["gaps"]],
            *padded(messages, rows["messages"]),
        ]
        if node.status != "up":
            body = [line._replace(parts=_dimmed(line.parts)) for line in body]
        return [PaneLine(self._title(node, width, is_selected)), *body]

    def _with_doubt(self, node: NodeView, line: PaneLine, width: int) -> PaneLine:
        """Mark the line of an instance whose value is not read, or it would seem to be dropped."""
        run = line.run
        is_single = run and run.size == 1 and run.holding is Holding.CHOSEN
        if run and is_single and own_value(self._view, node, run) is None:
            return line._replace(parts=clipped([*line.parts, *self._doubt], width))
        return line

    def _message_lines(self, node: NodeView, rows: int, width: int) -> list[PaneLine]:
        """Return a node's last messages. A preview may lack some peers, or an "again"."""
        width -= width_of(self._doubt)
        lines = message_lines(self._view, node, rows, width, has_times=self._has_times)
        return [line._replace(parts=[*self._doubt, *line.parts]) for line in lines]

    def _find_contested(self) -> Iterator[int]:
        """Yield each leader's first open proposal, and each acceptor's last vote that has lost."""
        matrix = self._view.matrix
        for name, runs in self._runs.items():
            yield from islice((run.first for run in runs if run.holding is Holding.PROPOSED), 1)
            if outvoted := matrix.coverage.outvoted[name].bounds(matrix.oldest, matrix.highest):
                _, last = outvoted
                yield last

    def _share_rows(
        self, node: NodeView, rows: int, *, has_hears: bool, has_gaps: bool
    ) -> Counter[str]:
        """Divide the lines among the parts, whatever each has to show, so that none moves."""
        has_messages = self._view.tells_messages and node.status != "crashed"
        limits = {
            "hears": int(has_hears),
            "gaps": int(has_gaps),
            "messages": MAX_MESSAGE_LINES if has_messages else 0,
            "instances": rows,
        }
        shares: Counter[str] = Counter()
        for part in islice(chain(_FIRST_LINES, cycle(_FURTHER_LINES)), 3 * rows):
            if shares[part] < limits[part] and shares.total() < rows:
                shares[part] += 1
        return shares

    # --- the title -----------------------------------------------------------------------

    def _title(self, node: NodeView, width: int, is_selected: bool) -> list[Part]:
        glyphs = self._glyphs
        is_up = node.status == "up"
        star = glyphs.leads if self._has_elections and node.leads else ""
        start = [Part("─ ", "dim"), Part(glyphs.focus, "primary")]
        name = Part(f"{node.name}{star}", "strong" if is_up else "down")
        left = [*(start if is_selected else [Part("── ", "dim")]), name]
        states = self._states(node)
        left += first_fitting(states, width - width_of(left))
        right = self._heartbeats(node, width - width_of(left) - 3)
        rule = "─" * (width - width_of(left) - width_of(right) - 1)
        return clipped([*left, Part(f" {rule}", "dim"), *right], width)

    def _states(self, node: NodeView) -> list[list[Part]]:
        """Return the ways to give a node's state and number, the longest first."""
        labels, paint = status_labels(node, self._has_elections, self._has_phases)
        if node.silent is not None and node.status == "up":
            labels = ("no quorum",)
            paint = "fault"
        elif paint == "primary":
            paint = "strong"
        status = [] if labels[0] == "up" else [Part(f" {labels[0]}", paint)]
        numbers = self._numbers(node)
        if node.status != "up":
            numbers = [_dimmed(way) for way in numbers]
        if node.role == "leader" and node.phase != "following":
            numbers = [[*way, *self._doubt] for way in numbers]  # it may have lost its quorum
        return [[*status, *way] for way in numbers]

    def _numbers(self, node: NodeView) -> list[list[Part]]:
        is_leader = node.role == "leader"
        has_claim = node.status != "crashed" and node.phase in ("primary", "preparing")
        if node.has_lost_its_disk or (is_leader and not has_claim):
            return [[]]
        if node.number is None or node.number == ZERO:
            text = " no promise" if node.number_seen else " promise not seen"
            return [[Part(text, "dim")], []]
        number = [Part(" "), number_part(node.number)]
        if not node.number_seen:
            return [[Part(" last seen"), *number], [*number, Part("?")]]
        verb = " promised"
        if is_leader:
            verb = " primary" if node.is_primary and node.status != "up" else ""
        if not node.is_number_unsynced:
            return [[Part(verb), *number], number]
        sign = Part(f" {self._glyphs.unsynced}", "fault")
        remark = Part(" not synced", "fault")
        return [[Part(verb), *number, remark], [Part(verb), *number, sign], [*number, sign]]

    def _heartbeats(self, node: NodeView, width: int) -> list[Part]:
        """Return whose heartbeats a node hears, and the last of them, as far as they fit."""
        clock = self._clock
        if clock is None or node.status == "crashed":
            return self._doubt
        parts = []
        if node.status == "up" and (node.heartbeats or not self._view.skipped):
            heard = [name for name in heard_leaders(node, clock) if name != node.name]
            if heard:
                parts = [Part(f" hears {' '.join(heard)}")]
            elif not node.is_primary:
                ways = (" hears no primary", " no heartbeat")
                parts = [Part(text, "fault") for text in ways if len(text) <= width][:1]
        if self._has_timers:
            parts = pane_heartbeat(self._view, node, self._glyphs, width) or parts
        if width_of(parts) > width:
            parts = []
        beats = min(MAX_BEATS, width - width_of(parts) - 1)
        if beats >= MIN_BEATS:
            strip = heartbeat_strip(node, clock, beats, self._glyphs, self._beat_paint(node))
            parts += [Part(" "), *strip]
        return parts if node.status == "up" else _dimmed(parts)

    def _beat_paint(self, node: NodeView) -> str:
        """Return the colour of the leader whose heartbeat a node has last sent or heard."""
        ranks = {leader.name: rank for rank, leader in enumerate(self._view.leaders, 1)}
        return leader_paint(ranks.get(node.heartbeat_from, 0))

    # --- a leader's own lines ------------------------------------------------------------

    def _acceptors_heard(self, node: NodeView, width: int) -> list[PaneLine]:
        """Return the line that says which acceptors answer a primary, if that is known."""
        view = self._view
        clock = self._clock
        if not (node.leads and view.tells_messages) or clock is None or view.header is None:
            return []
        since = clock.now - HEARD_INTERVALS * clock.interval
        # A new disk answers too, but cannot vote.
        acceptors = [acceptor.name for acceptor in view.acceptors if not acceptor.is_joining]
        heard = [name for name in acceptors if node.answered_at.get(name, since - 1) >= since]
        _, needed = view.header.quorum
        if view.skipped and len(node.heartbeats) <= HEARD_INTERVALS and len(heard) < needed:
            return []  # their answers may be among the missing events
        verdict = Part(": a quorum" if node.silent is None else "", "chosen")
        if len(heard) < needed:
            verdict = Part(f", but needs {needed}", "fault")
        names = " ".join(heard) or "no acceptor"
        texts = (names, counted(len(heard), "acceptor"), str(len(heard)))
        ways = [[Part(f" hears {text}"), verdict, *self._doubt] for text in texts]
        return [PaneLine(first_fitting(ways, width))]

    def _timer_line(self, node: NodeView, width: int) -> list[PaneLine]:
        """Return the line with a follower's election timer, in slow motion."""
        if not (self._has_timers and may_follow(node)):
            return []
        return [PaneLine(pane_timer(node, self._view.now, width))]

    def _gap_line(self, node: NodeView, width: int) -> list[PaneLine]:
        """Return the line on a leader's oldest open gap, or else on its latest."""
        view = self._view
        if node.role != "leader" or node.status == "crashed" or not self._has_elections:
            return []
        if view.is_preview:  # unless it has proposed since, its last proposals are unknown too
            may_propose = node.phase != "following" and not node.counters["proposed"]
            unread = "proposals, gaps" if may_propose else "gaps"
            return [PaneLine(clipped([Part(f" {unread} {NOT_READ}", "dim")], width))]
        own = [gap for gap in self._gaps if gap.node == node.name]
        still_open = [gap for gap in own if gap.outcome == "open"]
        holes = [run for run in self._runs[node.name] if run.holding is Holding.NOTHING]
        if holes and not still_open:  # a message may only be late, so it waits before it acts
            span = span_text(holes[0].first, holes[0].last)
            parts = [Part(f" gap {span}: ", "gap"), Part("waits")]
            return [PaneLine(clipped(parts, width), gap=holes[0].first)]
        if not own:
            return [PaneLine([Part(" no gaps seen" if view.skipped else " no gaps", "dim")])]
        gap = still_open[0] if still_open else own[-1]
        noun = "gap" if gap.count == gap.length else "gaps in"
        name = Part(f" {noun} {span_text(gap.first, gap.last)}: ", "gap" if still_open else "dim")
        action = Part(self._gap_action(gap), "plain" if still_open else "dim")
        return [PaneLine(clipped([name, action], width), gap=gap.first)]

    def _gap_action(self, gap: GapRange) -> str:
        peers = [node.name for node in self._view.leaders if node.name != gap.node]
        peer = peers[0] if len(peers) == 1 else "a peer"
        if gap.outcome == "open":
            return f"asks {peer}" if gap.reason == "missed" else "proposes a value"
        if gap.outcome == "catch-up":
            return f"fetched from {peer}"
        return _GAP_ENDS.get(gap.outcome, gap.outcome)


def _dimmed(parts: Sequence[Part]) -> list[Part]:
    return [Part(part.text, "dim") for part in parts]
