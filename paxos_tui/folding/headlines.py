"""Reads the record of incidents for the log, without going through the old ones in every frame."""

from bisect import bisect_left
from operator import attrgetter
from typing import Final, NamedTuple

from paxos_engine.trace.view.incidents.headlines import headlines
from paxos_engine.trace.view.incidents.incident import Incident
from paxos_engine.trace.view.incidents.record import IncidentRecord

RECENT_HEADLINES: Final = 8
"""How many headlines are rebuilt at every change of the record. Older ones are cached."""


class Headlines(NamedTuple):
    """What the log takes from the record.

    Args:
        incidents: the incidents that get a line each.
        dropped: the number of older incidents that the record has evicted.
    """

    incidents: list[Incident]
    dropped: int = 0


class HeadlineCache:
    """Computes the headlines of a record, and reuses those of old incidents that are unchanged."""

    def __init__(self) -> None:
        self._old_incidents: list[Incident] = []
        self._old_headlines: list[Incident] = []
        self._cached: tuple[object, Headlines] = (None, Headlines([]))

    def read(self, record: IncidentRecord) -> Headlines:
        """Return the headlines of `record`, oldest first."""
        key = (record, record.version)
        if key != self._cached[0]:
            self._cached = key, Headlines(self._update(list(record)), record.dropped.total)
        return self._cached[1]

    def _update(self, incidents: list[Incident]) -> list[Incident]:
        if incidents[: len(self._old_incidents)] != self._old_incidents:
            self._old_incidents = []
            self._old_headlines = []
        # The last of the old incidents begins the first recent headline.
        recent = incidents[max(0, len(self._old_incidents) - 1) :]
        found = self._old_headlines + headlines(recent)
        if len(found) > len(self._old_headlines) + RECENT_HEADLINES:
            first_recent = bisect_left(incidents, found[-RECENT_HEADLINES].id, key=attrgetter("id"))
            self._old_incidents = incidents[: first_recent + 1]
            self._old_headlines = found[:-RECENT_HEADLINES]
        return found
