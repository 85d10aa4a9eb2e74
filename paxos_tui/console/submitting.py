"""Actions that submit a value, a burst or a steady workload, and show the replies."""

from __future__ import annotations

import re
import time
from collections import deque
from concurrent.futures import Future
from typing import TYPE_CHECKING

from paxos_engine import Cluster, ClusterFailed, OutcomeUnknown, Reply, check_value
from paxos_engine.roles.machine import KeyValueStore
from paxos_engine.roles.typed import is_store_command, parse_value
from paxos_tui.console.part import OnCluster
from paxos_tui.telling.answers import answer_text
from paxos_tui.telling.text import visible

if TYPE_CHECKING:
    from paxos_tui.console.app import PaxosApp

BURST_CHUNK = 400
"""Maximum values of a burst submitted per frame, so that keys stay responsive."""

LISTED = 5
"""Number of pasted commands that the confirmation dialog lists."""

MOST_WAITING = 10_000
"""Backpressure limit: automatic submission pauses at this many unanswered commands.

Overloading the cluster would only make latency grow without bound.
"""


RATE = "Values per second"
"""The prompt for the workload rate."""


class Submitting(OnCluster):
    """Handles the "submit" actions."""

    def __init__(self, app: PaxosApp, cluster: Cluster) -> None:
        super().__init__(app, cluster)
        self._has_store = cluster.config.machine is KeyValueStore
        self._asked: list[tuple[str, Future[Reply]]] = []
        self._history: list[str] = []
        self._listed: deque[str] = deque()  # pasted commands not submitted yet
        self._burst_left = 0
        self._burst_number = 0
        self._a_second = 20.0
        self._working_since: float | None = None
        self._worked = 0  # never reset, so that values are unique
        self._worked_before = 0
        self._held_back = False  # the workload rate exceeds the cluster's throughput

    def notes(self) -> list[str]:
        """Return status line notes on the running paste, burst and workload."""
        notes = []
        if self._listed:
            notes.append(f"pasted: {len(self._listed)} to go")
        if self._burst_left:
            notes.append(f"burst: {self._burst_left} to go")
        if self._working_since is not None:
            held_back = ", held back" if self._held_back else ""
            events = f"{self.cluster.checked_events:,} events so far"
            notes.append(f"workload {self._a_second:g}/s{held_back}, {events}")
        return notes

    def work(self) -> None:
        """Submit the paste, burst and workload commands that are due, with backpressure."""
        cluster = self.cluster
        room = max(0, MOST_WAITING - cluster.unanswered)
        for _ in range(min(len(self._listed), BURST_CHUNK, room)):
            self._submit(self._listed.popleft())
        for _ in range(min(self._burst_left, BURST_CHUNK, room)):
            self._burst_number += 1
            cluster.submit(f"burst-{self._burst_number}")
            self._burst_left -= 1
        if self._working_since is not None:
            elapsed = time.monotonic() - self._working_since
            due = self._worked_before + int(elapsed * self._a_second) - self._worked
            for _ in range(min(due, BURST_CHUNK, room)):
                self._worked += 1
                cluster.submit(f"work-{self._worked}")
            self._held_back = due > room
            if self._held_back:
                self._worked_before -= due - room  # skip the excess, to avoid a later burst

    def tell_answers(self) -> None:
        """Show the outcomes of completed commands that the user entered."""
        done = [pair for pair in self._asked if pair[1].done()]
        for value, future in done:
            self._asked.remove((value, future))
            try:
                reply = future.result()
            except ClusterFailed as error:
                reason = visible(str(error), whole=True)
                self.talk.say(f"{visible(value, 30)}: no answer, because {reason}.", wrong=True)
            except OutcomeUnknown:
                unknown = "the outcome is unknown. It may or may not be chosen."
                self.talk.say(f"{visible(value, 30)}: {unknown}", news=True)
            else:
                answer = answer_text(value, reply.outcome, reply.result)
                answer += f", in #{reply.instance}."
                if self._has_store and not is_store_command(value):
                    answer += " Only ordered: it is not a store command."
                self.talk.say(answer, news=True)

    def one(self) -> None:
        """Ask for a value and submit it."""
        self.talk.ask("Submit a value", self._take, history=self._history, refuse=self._refusal)

    def _parse(self, line: str) -> str:
        """Return the value for a typed line. Another state machine gets the line as it is."""
        if self._has_store:
            return parse_value(line)
        check_value(line)
        return line

    def _refusal(self, text: str) -> str:
        """Return why `text` cannot be submitted; empty if it can."""
        lines = numbered_lines(text)
        for number, line in lines.items():
            try:
                self._parse(line)
            except ValueError as error:
                where = f"line {number:,}: " if len(lines) > 1 else ""
                return f"Not submitted: {where}{error}."
        return ""

    def _take(self, text: str) -> None:
        """Submit `text`; several lines become one command each, after a confirmation."""
        commands = list(numbered_lines(text).values())
        if not commands:
            self.talk.say("Nothing was submitted, because the value is empty.", wrong=True)
        elif len(commands) == 1:
            self._submit(commands[0])
        else:
            first = "".join(f"\n  {visible(self._parse(line), 60)}" for line in commands[:LISTED])
            more = f"\n  and {len(commands) - LISTED:,} more" if len(commands) > LISTED else ""
            question = f"Submit {len(commands):,} commands, one for each line?{first}{more}"
            self.talk.confirm(lambda: question, lambda: self._listed.extend(commands))

    def _submit(self, line: str) -> None:
        self._history.append(line)  # as typed: parsing it twice would remove further quotes
        value = self._parse(line)
        self._asked.append((value, self.cluster.submit(value)))

    def burst(self) -> None:
        """Ask how many values to submit at once."""
        self.talk.ask("How many values?", self._burst, initial="100", refuse=no_count)

    def _burst(self, text: str) -> None:
        self._burst_left += int(text)

    def workload(self) -> None:
        """Start or stop submitting values steadily."""
        if self._working_since is None:
            self._start_working()
        else:
            self._working_since = None

    def rate(self) -> None:
        """Ask for the workload's rate."""
        now = f"{self._a_second:g}"
        self.talk.ask(RATE, self._set_rate, initial=now, refuse=no_rate)

    def _set_rate(self, text: str) -> None:
        self._a_second = float(text)
        self._start_working()

    def _start_working(self) -> None:
        self._working_since, self._worked_before = time.monotonic(), self._worked

    def give_up(self) -> None:
        """Abandon unanswered commands, and discard the rest of any paste or burst."""
        to_go = self._listed or self._burst_left
        if not self.view.pending and not self._asked and not to_go:
            self.talk.say("No command is waiting.", wrong=True)
            return
        self._listed.clear()
        self._burst_left = 0
        self.cluster.give_up()
        self.talk.say(
            "Stopped waiting. The outcome is unknown: these commands may or may not be chosen."
        )


def numbered_lines(text: str) -> dict[int, str]:
    """Return the lines of `text` that are not blank, by line number."""
    lines = re.split(r"\r\n?|\n", text.removeprefix("\ufeff"))
    return {number: line for number, line in enumerate(lines, 1) if line.strip()}


def no_count(text: str) -> str:
    """Return an error message if `text` is not a valid burst size, else ""."""
    if text.strip().isdecimal() and 1 <= int(text) <= 1_000_000:
        return ""
    return f"{visible(text, 20)!r} is not a number from 1 to 1,000,000."


def no_rate(text: str) -> str:
    """Return an error message if `text` is not a valid workload rate, else ""."""
    try:
        rate = float(text)
    except ValueError:
        rate = 0.0
    if 0.1 <= rate <= 5_000:
        return ""
    return f"{visible(text, 20)!r} is not a rate from 0.1 to 5000 per second."
