"""Gaps in the log: the timer that makes a primary fill them, and the resulting event."""

from typing import NamedTuple

from paxos_engine.roles.events import GapFilled
from paxos_engine.roles.messages import AcceptedReport
from paxos_engine.roles.values import NoOp, Value


class OpenGap(NamedTuple):
    """A gap that is being filled: why, and the vote that the promises reported there."""

    reason: str
    report: AcceptedReport | None


class GapTimer:
    """Detects that the first gap in the log has been open for too long.

    Args:
        fill_after: the age in seconds at which a gap is filled.
    """

    def __init__(self, fill_after: float) -> None:
        self._fill_after = fill_after
        self._instance: int | None = None  # of the gap that is being timed
        self._fill_at = 0.0

    @property
    def deadline(self) -> float | None:
        """The time at which the current gap is to be filled; None if the timer is not set."""
        return None if self._instance is None else self._fill_at

    def reset(self) -> None:
        """Stop the timer, because the gaps are being filled."""
        self._instance = None

    def due(self, first_open: int, highest_chosen: int, busy: bool, now: float) -> bool:
        """Update the timer; return whether the gap at `first_open` is to be filled now."""
        if highest_chosen < first_open or busy:
            self._instance = None
        elif self._instance != first_open:
            self._instance = first_open
            self._fill_at = now + self._fill_after
        elif now >= self._fill_at:
            self._instance = None
            return True
        return False


def gap_filled_event(instance: int, gap: OpenGap, value: Value, wanted: Value | None) -> GapFilled:
    """Return the `GapFilled` event, which classifies the value that filled a gap.

    Args:
        instance: the instance of the gap.
        gap: the reason for filling it, and the vote that the promises reported there.
        value: the chosen value.
        wanted: this leader's own value for the instance, if any.
    """
    reason, found = gap
    if found is not None:
        return GapFilled(instance, reason, "found", value, found.number)
    if isinstance(value, NoOp):
        return GapFilled(instance, reason, "no-op", value)
    return GapFilled(instance, reason, "own" if value == wanted else "learned", value)
