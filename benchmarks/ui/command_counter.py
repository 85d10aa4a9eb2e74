"""Counts the commands of a console's load. Its status line gives only the rate that is set."""

import re
from typing import Final

from benchmarks.ui.screen_text import ScreenText
from benchmarks.ui.terminal import Terminal
from paxos_tui.folding.notable_commands import LOAD_PREFIX

_COMMAND: Final = re.compile(rf"{LOAD_PREFIX}(\d+)")


def newest_command(screen: ScreenText) -> int:
    """Return the highest number of a command of the load on the screen, or 0."""
    return max(map(int, _COMMAND.findall("\n".join(screen.lines))), default=0)


class CommandCounter:
    """Counts from now on. The load must run, and the console show the present, at both ends."""

    def __init__(self, terminal: Terminal) -> None:
        self._terminal = terminal
        self._started_at = self._wait_for_next()
        self._first = newest_command(terminal.text)

    def rate(self) -> float:
        """Return the commands per second so far."""
        seconds = self._wait_for_next() - self._started_at
        return (newest_command(self._terminal.text) - self._first) / seconds

    def _wait_for_next(self) -> float:
        """Return the time of the next frame with a new command, since the last may be stale."""
        shown = newest_command(self._terminal.text)
        return self._terminal.wait_until(
            lambda screen: newest_command(screen) > shown, "the load does not go on"
        )
