"""Finds the events at which `<` and `>` stop, unless the message log is folded."""

from array import array
from bisect import bisect_left
from typing import Final

from paxos_engine import Entry, Ladder, is_turn
from paxos_engine.roles import events as ev
from paxos_tui.folding.notable_commands import NotableCommands
from paxos_tui.timeline.key_moments import KeyMoments, is_from_outside

_FREQUENT_UNDER_LOAD: Final = (ev.Prepared, ev.GapFound, ev.GapFilled)


class MilestoneFinder:
    """Collects the lines of the events of `is_turn` and of deciding votes, but not of a load.

    Args:
        is_scripted: whether the run is a scenario or a lab, where no command is part of a load.
    """

    def __init__(self, *, is_scripted: bool) -> None:
        self.lines = array("Q")
        self.commands = NotableCommands()
        self.is_scripted = is_scripted
        self.keys = KeyMoments()
        self._has_sockets = False
        self._outside_line = 0  # of the last event from outside

    def apply(self, line: int, entry: Entry, ladder: Ladder, *, chooses: bool) -> None:
        """Look at the next entry, which `ladder` has; `chooses` if it is a deciding vote."""
        event = entry.event
        is_real_time = self._has_sockets and not self.is_scripted
        if type(event) is ev.Sent or (type(event) is ev.Delivered and is_real_time):
            return  # most events, and never a stop
        if type(event) is ev.Submitted:
            self.commands.on_submitted(entry, event)
        elif type(event) is ev.Proposed:
            self.commands.on_proposed(entry, event)
        elif type(event) is ev.Header:
            self._has_sockets = any((event.ports or {}).values())
        elif type(event) is ev.Delivered:
            self.keys.end_key()  # a lab's clock does not part its moves
        elif is_from_outside(event):
            if self.keys.add(entry, ladder, is_real_time=is_real_time):  # one key, one stop
                del self.lines[bisect_left(self.lines, self._outside_line) :]
            self._outside_line = line
            if type(event) is ev.Lost:
                self.lines.append(line)
        if chooses or is_turn(entry):
            has_load = self.commands.has_load and not self.is_scripted
            is_frequent = chooses or type(event) in _FREQUENT_UNDER_LOAD
            if not (has_load and is_frequent):
                self.lines.append(line)
