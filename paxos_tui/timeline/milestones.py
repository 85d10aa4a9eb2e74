"""Finds the events at which `<` and `>` stop, unless the message log is folded."""

from array import array
from typing import Final

from paxos_engine import Entry, is_turn
from paxos_engine.roles import events as ev
from paxos_tui.folding.notable_commands import NotableCommands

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
        self._after_loss = -1  # the line after the last message that the user has lost

    def apply(self, line: int, entry: Entry, *, chooses: bool) -> None:
        """Look at the next entry; `chooses` if it is a deciding vote."""
        event = entry.event
        if type(event) is ev.Submitted:
            self.commands.on_submitted(entry, event)
        elif type(event) is ev.Proposed:
            self.commands.on_proposed(entry, event)
        elif type(event) is ev.Lost and event.reason == ev.BY_USER:
            if line == self._after_loss:  # one key, one stop
                self.lines.pop()
            self.lines.append(line)
            self._after_loss = line + 1
        if chooses or is_turn(entry):
            has_load = self.commands.has_load and not self.is_scripted
            is_frequent = chooses or type(event) in _FREQUENT_UNDER_LOAD
            if not (has_load and is_frequent):
                self.lines.append(line)
