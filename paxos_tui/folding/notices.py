"""Makes a row for an incident that no event announces, such as a process that stood still."""

from collections.abc import Sequence
from typing import Final

from paxos_engine import Ladder
from paxos_engine.ladder.rows import Row
from paxos_engine.trace.view.incidents.headlines import headlines
from paxos_engine.trace.view.incidents.incident import Incident
from paxos_engine.trace.view.incidents.kinds import IncidentKind
from paxos_engine.trace.view.incidents.summary import describe

KINDS_WITHOUT_ROWS: Final = (IncidentKind.STANDSTILL, IncidentKind.SILENT)

NOTICE: Final = "notice"
"""The `kind` of such a row. It is in no ladder, and counts in no total."""


def notice_row(incidents: Sequence[Incident], ladder: Ladder) -> Row:
    """Return the row for incidents that were detected at the ladder's last entry."""
    following = ladder.end_marker()
    seq = following.seq - 1
    if ladder.rows and ladder.rows[-1].seq == seq:
        following = ladder.rows[-1]
    text = ", ".join(map(describe, headlines(incidents)))
    return Row(
        seq, incidents[0].start, text, following.setting, kind=NOTICE, totals=following.totals
    )
