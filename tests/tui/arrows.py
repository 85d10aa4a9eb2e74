"""Compares each arrow that the message log paints in slow motion with the trace.

It reads only the painted lines and the trace, and uses none of the code that builds rows.
"""

import re
from collections import Counter
from typing import NamedTuple

from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.wire.pace import FLIGHT
from paxos_tui.console.widgets.ladder import LadderPane
from tests.tui.driving import lines_of

LABELS = {
    msg.Request: "request|forwards",
    msg.Requests: "request|forwards",
    msg.Redirect: r"L\d (redirects|is working|names no|waits)",
    msg.Prepare: "prepare",
    msg.Promise: "promise",
    msg.Accept: r"accept\b",
    msg.Accepts: r"accept\b",
    msg.Accepted: "accepted",
    msg.Nack: "nack",
    msg.Reply: "repl",
    msg.Replies: "repl",
    msg.Decision: "says",
    msg.PreVote: "asks who",
    msg.PreVoteReply: "last heard|heard|has heard",
    msg.CatchUpRequest: "asks",
    msg.CatchUpReply: "sends|has|nothing",
}

ROUNDING = 0.0005
MAX_SPREAD = 0.05
"""The seconds by which the copies of a broadcast may leave after the first, at full speed."""


class Line(NamedTuple):
    """A painted row."""

    time: float
    picture: str
    label: str


class Arrows:
    """Checks every frame that the log of a live console paints from now on."""

    def __init__(self, console, monkeypatch):
        self.checked = Counter()  # arrows that travel: in the "present", and in "playback"
        self._console = console
        self._reader = console.cluster.trace.reader(limit=1_000_000)
        self._sent = {}  # by id: the `Sent` of all messages but the routine ones
        self._routine = {}
        self._ends = {}  # by id: the first arrival or loss
        self._delays = {}
        self._announced = Counter()
        self._first_seq = None
        self._playback = None
        self._played_from = 0  # the event at which that playback was first painted
        self._painted_seq = 0  # and last
        self._faults = []
        refresh_changed = LadderPane.refresh_changed

        def check_and_refresh(pane):
            refresh_changed(pane)
            try:
                self._check(pane)
            except AssertionError as error:  # the console would turn it into a crash report
                self._faults.append(f"{error}\n" + "\n".join(lines_of(pane)))

        monkeypatch.setattr(LadderPane, "refresh_changed", check_and_refresh)

    @property
    def sent_seqs(self):
        """The events in which a message left that is not routine."""
        return [entry.seq for entry in self._sent.values()]

    def verify(self):
        assert not self._faults, self._faults[0]

    def _read(self):
        for entry in self._reader.drain(1_000_000):
            self._first_seq = self._first_seq or entry.seq
            match entry.event:
                case ev.CatchUpAsked():
                    self._announced[entry.node] += 1
                case ev.Sent(message=ident):
                    (self._routine if self._is_routine(entry) else self._sent)[ident] = entry
                case ev.Delivered(message=ident) | ev.Lost(message=ident):
                    self._ends.setdefault(ident, entry)
                case ev.Delayed(message=ident):
                    self._delays.setdefault(ident, entry)

    def _is_routine(self, entry):
        body = entry.event.body
        if isinstance(body, msg.CatchUpRequest):
            is_announced = self._announced[entry.node] > 0
            self._announced[entry.node] -= is_announced
            return not is_announced
        if isinstance(body, msg.CatchUpReply):
            return not (body.entries or body.compacted)
        return isinstance(body, msg.Heartbeat | msg.HeartbeatReply)

    def _check(self, pane):
        timeline = self._console.app.timeline
        top = self._console.top()
        self._read()
        is_shown = pane.is_on_screen and pane.size and re.search(r"(MOTION|PED|SED) \d", top)
        if not is_shown or self._first_seq is None or timeline.seq < self._first_seq:
            return
        columns = self._console.app.main.picture.columns
        lines = [
            Line(float(text[1:].split()[0]), text[: columns.label_x], text[columns.label_x :])
            for text in lines_of(pane)[1:]
            if text.strip()
        ]
        for line in lines:
            self._check_heads(line, columns.positions, timeline.seq)
        awaited = self._in_present(timeline) if timeline.follows else self._in_playback(timeline)
        if len(lines) == pane.size.height - 1 and all(
            re.search("[▷◁]", it.picture) for it in lines
        ):
            return  # more travels than fits
        spread = FLIGHT if timeline.follows else MAX_SPREAD
        for sent in awaited:
            drawn = [it for it in lines if _shows(it, sent, columns.positions)]
            times = [it.time for it in drawn]
            assert any(-ROUNDING <= sent.t - time <= spread + ROUNDING for time in times), (
                f"no row has {sent}"
            )
            self.checked["present" if timeline.follows else "playback"] += 1

    def _check_heads(self, line, positions, seq):
        """Each head belongs to a message that has left, and has not arrived."""
        if not (heads := list(re.finditer("[▷◁]", line.picture))):
            return
        sent = [it for it in (*self._sent.values(), *self._routine.values()) if it.seq <= seq]
        if line.time <= min(it.t for it in sent) + ROUNDING:
            return  # the row may have begun before the first entry that is known here
        flying = [it for it in sent if not self._has_arrived(it, seq)]
        for head in heads:
            assert any(_shows(line, it, positions, head.start()) for it in flying), (
                f"no message in flight is at {head.start()} in {line}"
            )

    def _has_arrived(self, sent, seq):
        end = self._ends.get(sent.event.message)
        is_lost_in_view = end and isinstance(end.event, ev.Lost) and end.t < sent.t + MAX_SPREAD
        return end is not None and end.seq <= seq and not is_lost_in_view

    def _in_present(self, timeline):
        """Return the messages for which the cluster's clock waits."""
        now = timeline.view.now
        young = [it for it in self._sent.values() if now < it.t + FLIGHT]
        is_crawling = now < timeline.pace._crawls_until - 0.2 * FLIGHT
        assert young or not is_crawling, "the clock waits for a routine message"
        met = {*self._ends, *self._delays}
        return [it for it in young if it.seq <= timeline.seq and it.event.message not in met]

    def _in_playback(self, timeline):
        """Return the messages that have left in this playback, and are on their way."""
        playback = timeline.cursor.slow_playback
        if playback is not self._playback:
            self._playback = playback
            self._played_from = self._painted_seq = timeline.seq
        if playback is None:
            return []
        played = [it for it in self._sent.values() if self._played_from < it.seq <= timeline.seq]
        new = [it for it in played if it.seq > self._painted_seq]
        self._painted_seq = timeline.seq
        for sent in new:
            assert not self._is_delivered(sent, timeline.seq), f"{sent} never flew"
        young = [it for it in played if timeline.view.now < it.t + FLIGHT]
        # A message that is lost or delayed at once is still seen to leave.
        return new + [it for it in young if not self._has_met_fate(it, timeline.seq)]

    def _is_delivered(self, sent, seq):
        end = self._ends.get(sent.event.message)
        return end is not None and end.seq <= seq and isinstance(end.event, ev.Delivered)

    def _has_met_fate(self, sent, seq):
        fates = (self._ends.get(sent.event.message), self._delays.get(sent.event.message))
        return any(fate and fate.seq <= seq for fate in fates)


def _shows(line, sent, positions, head=None):
    """Return whether a line has the kind, the sender and a head (at `head`) of a message."""
    start = positions[sent.node]
    end = positions[sent.event.to]
    if isinstance(sent.event.body, msg.Accepted):  # its copies share the head that goes furthest
        end = positions["L1"]
    way = range(start + 1, end) if end > start else range(end + 1, start)
    sign = "▷" if end > start else "◁"
    has_head = any(line.picture[x] == sign for x in way if head in (None, x))
    is_kind = re.match(LABELS[type(sent.event.body)], line.label.strip())
    return has_head and line.picture[start] == "●" and is_kind
