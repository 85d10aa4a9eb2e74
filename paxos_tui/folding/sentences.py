"""Gives every incident a line of its own, for the filter and the export, which have no height."""

from __future__ import annotations

from paxos_engine.ladder.rows import Row
from paxos_tui.folding.fold import IncidentFold
from paxos_tui.folding.layout import Layout


class SentenceLayout(Layout):
    """A layout without details, in which no incidents share a line for lack of room."""

    def sentences(self, following: Row) -> list[IncidentFold]:
        """Return the lines of the incidents before a row, oldest first."""
        if not self._outline.lines:
            return []
        starts = self._section_starts(self._outline.lines[0].row, following, len(self._incidents))
        lines = self._sentences([*starts, following], ())
        return [line for line in lines if isinstance(line, IncidentFold) and line.incident_count]
