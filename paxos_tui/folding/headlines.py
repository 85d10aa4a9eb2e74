"""Reads the record of incidents for the log, without going through the old ones in every frame."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Sequence
from operator import attrgetter
from typing import Final, NamedTuple

from paxos_engine.trace.view.incidents.incident import Incident, IncidentKind
from paxos_engine.trace.view.incidents.record import IncidentRecord
from paxos_engine.trace.view.incidents.summary import headlines
from paxos_tui.folding.lines import SEQ

RECENT_HEADLINES: Final = 8
"""The newest ones are read again whenever the record changes, the others only if they have."""


class Headlines(NamedTuple):
    """What the log takes from the record.

    Args:
        incidents: those that get a line each.
        dropped: how many older ones the record has only counted.
        recorded: all that the record has, including the outages.
    """

    incidents: list[Incident]
    dropped: int = 0
    recorded: Sequence[Incident] = ()

    def with_own_effects(self, incident: Incident, next_seq: int) -> Incident:
        """Return an incident without the effects that needed a later fault, from `next_seq` on."""
        start = bisect_left(self.recorded, incident.seq, key=SEQ)
        stop = bisect_left(self.recorded, next_seq, key=SEQ)
        kinds = {other.kind for other in self.recorded[start:stop]}
        if incident.lost_quorum and IncidentKind.NO_QUORUM not in kinds:
            incident = incident._replace(lost_quorum=False, longest_wait=0.0)
        if incident.lost_leaders and IncidentKind.NO_LEADER not in kinds:
            incident = incident._replace(lost_leaders=False, longest_wait=0.0)
        return incident


class HeadlineCache:
    """Keeps the headlines of the part of a record that stays the same."""

    def __init__(self) -> None:
        self._old_incidents: list[Incident] = []
        self._old_headlines: list[Incident] = []
        self._cached: tuple[object, Headlines] = (None, Headlines([]))

    def read(self, record: IncidentRecord) -> Headlines:
        """Return the headlines of `record`, oldest first."""
        key = (record, record.version)
        if key != self._cached[0]:
            recorded = list(record)
            self._cached = key, Headlines(self._update(recorded), record.dropped.total, recorded)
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
