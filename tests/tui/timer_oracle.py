"""Compares each painted timer with the journal's replayed role, and each heartbeat with the trace.

It reads the painted line, and uses neither the view nor the contents of the events about timers.
"""

import math
import re
from collections import Counter
from typing import NamedTuple

import pytest

from paxos_engine.node.inputs import Turn
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Heartbeat
from paxos_tui.console.widgets.timer_line import TimerLine
from paxos_tui.picture.timers import AFTERGLOW
from tests.tui.driving import lines_of

EIGHTHS = {glyph: count for count, glyph in enumerate("_▏▎▍▌▋▊▉█")}

LABEL = re.compile(r"(L\d):? (pre-vote|new try|asks again|asks|claim)(?: in)? (\d+\.\d\d)")


class Frame(NamedTuple):
    """A painted line, and the moment that it shows."""

    text: str
    seq: int
    now: float
    columns: object
    is_present: bool


class Timer(NamedTuple):
    """A role's deadlines, and the seconds that it had when it was last wound up."""

    asks_at: float
    expires_at: float
    length: float


def filled(text):
    """Return how many cells a bar fills."""
    return sum(EIGHTHS.get(glyph, 0) for glyph in text) / 8


class Timers:
    """Keeps every line of timers that a live console paints from now on."""

    def __init__(self, console, monkeypatch):
        self.checked = Counter()
        self._console = console
        self._frames = {}
        refresh_changed = TimerLine.refresh_changed

        def refresh_and_keep(line):
            refresh_changed(line)
            timeline = console.app.timeline
            if line.is_on_screen and line.size:
                (text,) = lines_of(line)
                columns = console.app.main.picture.columns
                frame = Frame(text, timeline.seq, timeline.view.now, columns, timeline.follows)
                self._frames.setdefault(frame.seq, {})[frame.now] = frame

        monkeypatch.setattr(TimerLine, "refresh_changed", refresh_and_keep)

    async def verify(self):
        past = self._console.cluster.past
        await self._console.until(lambda: past.newest >= max(self._frames))
        replay = past.replay_from(0)
        timers = {}
        beats = {}
        moments = []
        reports = []
        down = set()
        for entry in replay:
            _note_heartbeat(entry, beats)
            if isinstance(entry.event, ev.Failed | ev.Crashed | ev.Paused):
                down.add(entry.node)
            elif isinstance(entry.event, ev.Recovered | ev.Restarted | ev.Resumed):
                down.discard(entry.node)
            elif isinstance(entry.event, ev.TimerSet):
                reports.append(entry)
            if entry.node.startswith("L"):
                _note_timer(entry, _role_at(entry, replay), timers)
            if entry.seq in self._frames:
                running = {name: it for name, it in timers.items() if name not in down}
                moments.append((entry, running, beats.copy()))
        for entry, running, heard in moments:
            # A replay gives a role as it is at the end of its turn, which ends with the report.
            in_turn = any(it.seq > entry.seq and it.t <= entry.t for it in reports)
            for frame in self._frames[entry.seq].values():
                self._check_heartbeats(frame, heard)
                if not in_turn:
                    self._check_timers(frame, running)

    def _check_timers(self, frame, timers):
        columns = frame.columns
        label = frame.text[columns.label_x :]
        assert label.strip(), frame
        assert label.startswith("no follower") == (not timers), frame
        for name in ("L1", "L2", "L3"):
            if name not in columns.positions:
                continue
            width = columns.step - 1
            start = columns.positions[name] - (width - 1) // 2
            bar = frame.text[start : start + width]
            if name not in timers:
                assert not EIGHTHS.keys() & set(bar), frame
            elif "?" not in bar:
                left = max(0.0, timers[name].expires_at - frame.now)
                expected = width * min(1.0, left / timers[name].length)
                assert filled(bar) == pytest.approx(expected, abs=0.15), (frame, timers)
                self.checked["present" if frame.is_present else "past"] += 1
        for name, action, seconds in LABEL.findall(label):
            timer = timers[name]
            left = max(0.0, min(timer.asks_at, timer.expires_at) - frame.now)
            assert left - 1e-6 <= float(seconds) <= left + 0.0101, (frame, timers)
            assert (action in ("pre-vote", "new try")) == (timer.asks_at < math.inf), frame
            self.checked[action] += 1

    def _check_heartbeats(self, frame, beats):
        """Exactly those who have just heard a heartbeat have a head, pointing from its sender."""
        positions = frame.columns.positions
        picture = frame.text[: frame.columns.label_x]
        recent = [link for link, t in beats.items() if t > frame.now - AFTERGLOW]
        heads = {found.start(): found[0] for found in re.finditer("[▶◀]", picture)}
        explained = set()
        for sender, receiver in recent:
            x = positions[receiver]
            assert picture[positions[sender]] in ("●", "?", *EIGHTHS), frame
            if sender == receiver:
                continue
            is_right = positions[sender] < x
            reach = frame.columns.step // 2 + 1 if receiver.startswith("L") else 0
            cells = range(x - reach, x + 1) if is_right else range(x, x + reach + 1)
            own = {at for at in cells if heads.get(at) == ("▶" if is_right else "◀")}
            assert own, (frame, sender, receiver)
            explained |= own
            self.checked["heartbeat"] += 1
        assert explained == heads.keys(), frame
        senders = {positions[sender] for sender, _ in recent}
        assert {found.start() for found in re.finditer("●", picture)} <= senders, frame


def _note_heartbeat(entry, beats):
    match entry.event:
        case ev.Sent(body=Heartbeat()):
            beats[entry.node, entry.node] = entry.t
        case ev.HeartbeatHeard(from_=sender):
            beats[sender, entry.node] = entry.t


def _role_at(entry, replay):
    """Return an entry's role. A replay puts off a turn without events, as after a start."""
    index = list(replay.roles).index(entry.node)
    node = replay.nodes[index]
    for _, item in replay._inputs[index]:
        if not isinstance(item, Turn) or item.now > entry.t:
            break
        trial = node.copy()
        if trial.apply(item):
            break
        node = trial
    return node.role


def _note_timer(entry, leader, timers):
    expires_at = leader.timers["suspicion"]
    asks_at = leader.timers["pre-vote"]
    before = timers.pop(entry.node, Timer(0.0, 0.0, 0.0))
    if not expires_at:  # none runs, or the replay has not started this leader yet
        return
    length = before.length
    if expires_at != before.expires_at:
        length = max(expires_at - entry.t, length if asks_at == math.inf else 0.0)
    timers[entry.node] = Timer(asks_at, expires_at, length)
