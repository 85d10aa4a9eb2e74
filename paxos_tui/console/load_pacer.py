"""Slows the steady load until the console has room for keys.

No single figure shows overload everywhere. The process's CPU time does on a quiet machine, but it
stays low when other programs take the CPU: then the same work takes longer, and the screen lags.
Node processes may fall behind while the console is idle. So each figure has a limit, and the one
that is highest relative to its limit sets the rate.
"""

from enum import Enum, auto
from typing import Final, NamedTuple

WINDOW_SECONDS: Final = 0.5
"""How often the rate is adjusted."""

MAX_WINDOW_SECONDS: Final = 2.0
"""A longer window had a pause in it, such as Ctrl-Z, and says nothing about the load."""

MAX_CPU_SHARE: Final = 0.6
"""The share of a core for the whole process. Its threads share one interpreter with the keys."""

MAX_INDEXING_SHARE: Final = 0.25
"""The share of the real time in which the console reads new events."""

MAX_LAG: Final = 0.5
"""Seconds by which the screen may lag the cluster, or a healthy cluster its commands."""

MAX_BACKLOG: Final = 1_000
"""Unanswered commands at which the load waits for nodes that answer slowly."""

SILENCE_SECONDS: Final = 2.0
"""Nodes that answer nothing for longer are more than slow."""

START_RATE: Final = 200.0
"""A higher rate is approached from here, so that nothing piles up before the limit is known."""

USUAL_MIN_RATE: Final = 20.0
MIN_RATE: Final = 1.0
"""The load falls below the usual minimum only if the screen or the commands stay behind."""

LASTING_WINDOWS: Final = 4
"""Windows in a row after which being behind is more than a hiccup."""

MAX_DECREASE: Final = 0.6
MAX_INCREASE: Final = 2.0
MAX_INCREASE_AT_LIMIT: Final = 1.25
"""Factors by which the rate changes in one window; the last, once a limit has been met."""


class Bottleneck(Enum):
    """What keeps the load below the rate that was asked for."""

    CONSOLE = auto()
    NODES = auto()


class Reading(NamedTuple):
    """The state of the console and its cluster at one moment.

    Args:
        at: the time in seconds.
        cpu_seconds: the CPU time of the process so far.
        indexing_seconds: the real time spent on reading new events so far.
        lag: the seconds by which the screen lags the cluster.
        completed: how many commands have ended so far.
        unanswered: how many have not.
        has_outage_cause: whether there is a fault, a node is down or no one leads.
        has_faults: whether the network or a disk has a fault, which explains late answers.
        has_node_down: whether any node is not up.
        is_seeking: whether the console is jumping to another time.
    """

    at: float
    cpu_seconds: float = 0.0
    indexing_seconds: float = 0.0
    lag: float = 0.0
    completed: int = 0
    unanswered: int = 0
    has_outage_cause: bool = False
    has_faults: bool = False
    has_node_down: bool = False
    is_seeking: bool = False


class LoadPacer:
    """Finds the highest rate up to `wanted` at which the console has room."""

    def __init__(self, wanted: float) -> None:
        self.wanted = wanted
        self._rate = min(wanted, START_RATE)
        self._rate_before_fault: float | None = None  # None while there is no fault
        self._latest = Reading(0.0)
        self._at_last_answer = self._latest  # or when none was due
        self._window_has_seek = False
        self._bottleneck: Bottleneck | None = None
        self._is_in_outage = False
        self._window_start: Reading | None = None
        self._lagging_windows = 0
        self._backlog_windows = 0

    @property
    def rate(self) -> float:
        """The commands per second to submit now. A high load gives way to a jump in time."""
        return min(self._rate, USUAL_MIN_RATE) if self._latest.is_seeking else self._rate

    @property
    def bottleneck(self) -> Bottleneck | None:
        """Why `rate` is less than `wanted`; None while it rises freely, in an outage or a jump."""
        return None if self._is_in_outage or self._latest.is_seeking else self._bottleneck

    def limit_to_backlog(self, count: int) -> int:
        """Return how many of `count` further commands may join those that wait.

        Nodes that kept up until they fell silent get all, because an outage has to show.
        """
        is_silent = self._latest.at - self._at_last_answer.at > SILENCE_SECONDS
        had_kept_up = self._at_last_answer.unanswered < MAX_BACKLOG / 2
        if is_silent and had_kept_up:
            return count
        return min(count, max(0, MAX_BACKLOG - self._latest.unanswered))

    def observe(self, reading: Reading) -> None:
        """Take a reading, and adjust the rate if it ends a window."""
        if reading.completed > self._latest.completed or not reading.unanswered:
            self._at_last_answer = reading
        if not (reading.has_faults or reading.has_node_down):
            self._rate_before_fault = None
        elif self._rate_before_fault is None:
            self._rate_before_fault = self._rate
        self._latest = reading
        self._window_has_seek |= reading.is_seeking
        start = self._window_start
        if start is None or reading.at - start.at >= WINDOW_SECONDS:
            self._end_window(start, reading)
            self._window_start = reading
            self._window_has_seek = reading.is_seeking

    def _end_window(self, start: Reading | None, reading: Reading) -> None:
        if start is None or reading.at - start.at > MAX_WINDOW_SECONDS:
            return
        is_stalled = reading.unanswered > 0 and reading.completed == start.completed
        self._is_in_outage = is_stalled and reading.has_outage_cause
        if self._is_in_outage:
            self._backlog_windows = 0
            return  # commands go on to wait, and tell nothing about the machine
        self._adjust(self._console_pressure(start, reading), self._node_pressure(start, reading))

    def _console_pressure(self, start: Reading, end: Reading) -> float:
        """Return how busy the console was, where 1 is the limit."""
        self._lagging_windows = self._lagging_windows + 1 if end.lag > MAX_LAG else 0
        seconds = end.at - start.at
        cpu_share = (end.cpu_seconds - start.cpu_seconds) / seconds
        indexing_share = (end.indexing_seconds - start.indexing_seconds) / seconds
        return max(
            cpu_share / MAX_CPU_SHARE, indexing_share / MAX_INDEXING_SHARE, end.lag / MAX_LAG
        )

    def _node_pressure(self, start: Reading, end: Reading) -> float:
        """Return how far healthy nodes are behind with their commands, where 1 is the limit."""
        answers_per_second = (end.completed - start.completed) / (end.at - start.at)
        if end.has_faults or not answers_per_second:
            self._backlog_windows = 0
            return 0.0
        pressure = end.unanswered / answers_per_second / MAX_LAG
        if pressure <= 1 or end.unanswered < USUAL_MIN_RATE:
            self._backlog_windows = 0
            return min(pressure, 1.0)
        if end.unanswered < start.unanswered:
            self._backlog_windows = 0
            return 1.0  # they are catching up, perhaps after an outage
        self._backlog_windows += 1
        # In one window, an outage that begins or ends looks the same.
        return pressure if self._backlog_windows > 1 else 1.0

    def _adjust(self, console_pressure: float, node_pressure: float) -> None:
        pressure = max(console_pressure, node_pressure)
        if pressure > 1:
            is_console = console_pressure > 1
            self._bottleneck = Bottleneck.CONSOLE if is_console else Bottleneck.NODES
            is_lasting = max(self._lagging_windows, self._backlog_windows) >= LASTING_WINDOWS
            floor = min(self._rate, MIN_RATE if is_lasting else USUAL_MIN_RATE)
            self._rate = max(floor, self._rate * max(MAX_DECREASE, 1 / pressure))
        else:
            max_increase = MAX_INCREASE_AT_LIMIT if self._bottleneck else MAX_INCREASE
            self._rate = min(self._ceiling(), self._rate / max(pressure, 1 / max_increase))
        if self._rate == self.wanted:
            self._bottleneck = None

    def _ceiling(self) -> float:
        """Return how far the rate may rise. The room that a jump or a fault makes does not last."""
        if self._window_has_seek:
            return self._rate
        if self._rate_before_fault is None:
            return self.wanted
        return min(self.wanted, max(self._rate_before_fault, USUAL_MIN_RATE))
