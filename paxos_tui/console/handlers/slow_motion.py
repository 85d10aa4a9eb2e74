"""Slows the live cluster down, stops it, and brings it back to full speed."""

from typing import Final

from paxos_tui.console.handlers.base import Handler

FLIGHT_SECONDS: Final = (0.0, 1.0, 2.0, 4.0)
"""The real seconds for which a message travels, at full speed and at each step of slow motion."""

MESSAGE_SECONDS: Final = 6.0
"""Long enough to read the keys of slow motion."""


class SlowMotion(Handler):
    """Does what the keys of the playback mean in the present of a live cluster."""

    is_barred = False  # a gap is being made, whose faults must hit a message as it leaves

    def change_speed(self, steps: int) -> None:
        """Go to the next higher speed, or the next lower one if `steps` is negative."""
        pace = self.timeline.pace
        if pace is None:
            self.dialogs.warn("An attached cluster runs in real time, and cannot be slowed.")
        elif self.is_barred:
            self.dialogs.warn("A gap is being made, which needs full speed.")
        else:
            step = FLIGHT_SECONDS.index(pace.flight_seconds) - steps
            seconds = FLIGHT_SECONDS[max(0, min(len(FLIGHT_SECONDS) - 1, step))]
            if seconds != pace.flight_seconds:
                pace.change(seconds, is_stopped=pace.is_stopped)
            self.dialogs.show_status(_describe_speed(seconds), seconds=MESSAGE_SECONDS)
            self.viewer.repaint()

    def toggle_stop(self) -> None:
        """Stop a cluster that is in slow motion, or let it go on."""
        pace = self.timeline.pace
        assert pace is not None
        pace.change(pace.flight_seconds, is_stopped=not pace.is_stopped)
        self.dialogs.clear_status()

    def end(self) -> bool:
        """Return to full speed; return whether the cluster was in slow motion."""
        pace = self.viewer.home.pace
        if pace is None or not pace.flight_seconds:
            return False
        pace.change(0.0)
        return True

    def rejoin(self) -> None:
        """Follow the present again if playback has reached it, and it stands still."""
        timeline = self.timeline
        if timeline.is_stopped and timeline.player.playing and timeline.is_at_end:
            timeline.halt()
            timeline.go_to_now()
            self.main.follow()


def _describe_speed(flight_seconds: float) -> str:
    if not flight_seconds:
        return "The cluster runs at full speed."
    return f"A message travels for {flight_seconds:g} s. Only + and G lead back to full speed."
