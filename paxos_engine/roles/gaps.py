"""Gaps in the log: the timer that makes a primary fill them, and the resulting event."""

from __future__ import annotations

from paxos_engine.roles.events import GapFilled
from paxos_engine.roles.messages import AcceptedReport
from paxos_engine.roles.values import NoOp, Value


class GapTimer:
    """Detects that the first gap in the log has been open for too long.

    Args:
        fill_after: the age in seconds at which a gap is filled.
    """

    def __init__(self, fill_after: float) -> None:
        self._fill_after = fill_after
        self._since: tuple[int, float] | None = None

    @property
    def deadline(self) -> float | None:
        """The time at which the current gap is to be filled; None if the timer is not set."""
        return self._since[1] + self._fill_after if self._since else None

    def reset(self) -> None:
        """Stop the timer, because the gaps are being filled."""
        self._since = None

    def due(self, first_open: int, highest_chosen: int, busy: bool, now: float) -> bool:
        """Update the timer; return whether the gap at `first_open` is to be filled now."""
        if highest_chosen < first_open or busy:
            self._since = None
        elif self._since is None or self._since[0] != first_open:
            self._since = (first_open, now)
        elif now >= self._since[1] + self._fill_after:  # must round exactly as `deadline` does
            self._since = None
            return True
        return False


def gap_filled_event(
    instance: int, gap: tuple[str, AcceptedReport | None], value: Value, wanted: Value | None
) -> GapFilled:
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
