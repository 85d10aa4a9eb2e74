"""Shares the rows of a tall terminal among the panes. The stylesheet has the usual heights."""

from typing import Final, NamedTuple

HIGH: Final = 45
"""From this terminal height on, each further row is shared."""

TALL: Final = 60
"""From this terminal height on, the chart has the whole width and higher bars."""

TABLE_SHARE: Final = 0.55
GAP_SHARE: Final = 0.1
"""The most that these panes take of the further rows. The log gets what they do not need."""

USUAL_TABLE_ROWS: Final = 8
USUAL_GAP_ROWS: Final = 3

ROWS_PER_BAR_ROW: Final = 20
MAX_BAR_ROWS: Final = 4


class Heights(NamedTuple):
    """The most rows of some panes, without their headings."""

    table: int = USUAL_TABLE_ROWS
    gaps: int = USUAL_GAP_ROWS
    bars: int = 1  # of each of the chart's two series


def max_heights(terminal_height: int) -> Heights:
    """Return the limits in a terminal of this height."""
    further = max(0, terminal_height - HIGH)
    bars = 1 if terminal_height < TALL else 2 + (terminal_height - TALL) // ROWS_PER_BAR_ROW
    return Heights(
        USUAL_TABLE_ROWS + int(TABLE_SHARE * further),
        USUAL_GAP_ROWS + int(GAP_SHARE * further),
        min(bars, MAX_BAR_ROWS),
    )
