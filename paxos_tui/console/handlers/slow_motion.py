"""Slows the live cluster down, stops it, and lets any slow motion go on to the next arrival."""

from typing import Final

from paxos_tui.console.handlers.base import Handler
from paxos_tui.timeline.player import next_flight_seconds

MESSAGE_SECONDS: Final = 6.0
"""Long enough to read the keys of slow motion."""


class SlowMotion(Handler):
    """Does what the keys of the playback mean in slow motion."""

    is_going_to_arrival = False  # it will stop by itself after the next arrival or loss

    def change_speed(self, steps: int) -> None:
        """Go to the next higher speed, or the next lower one if `steps` is negative."""
        pace = self.timeline.pace
        if pace is None:
            self.dialogs.refuse(
                "An attached cluster runs in real time, and cannot be slowed. Its past can."
            )
        elif self.viewer.is_making_gap:
            text = "A gap is being made, which needs full speed."
            self.dialogs.warn(text, until=lambda: not self.viewer.is_making_gap)
        else:
            seconds = next_flight_seconds(pace.flight_seconds, steps)
            if seconds != pace.flight_seconds:
                self.timeline.player.follow(pace)
                pace.change(seconds, is_stopped=pace.is_stopped)
            self.dialogs.remark(_describe_speed(seconds), seconds=MESSAGE_SECONDS)
            self.viewer.repaint()

    def toggle_stop(self) -> None:
        """Stop a cluster that is in slow motion, or let it go on."""
        pace = self.timeline.pace
        assert pace is not None
        pace.change(pace.flight_seconds, is_stopped=not pace.is_stopped)
        self.dialogs.clear_status()

    def stop_after_next_arrival(self) -> None:
        """Let the slow motion that has just gone on stop again after an arrival or a loss."""
        self.is_going_to_arrival = True
        self.timeline.player.skips_quiet_time = True
        self.timeline.log.ladder().forget_ends()

    def tick(self) -> None:
        """Stop if the arrival has come, and rejoin a stopped present that playback has reached."""
        timeline = self.timeline
        if timeline.is_still or not timeline.flight_seconds:
            self.is_going_to_arrival = False
        elif self.is_going_to_arrival and self._has_arrived:
            self.is_going_to_arrival = False
            stop = self.toggle_stop if timeline.follows else timeline.player.toggle
            stop()
        if timeline.is_stopped and timeline.player.playing and timeline.is_at_end:
            timeline.halt()
            timeline.go_to_now()
            self.main.follow()

    @property
    def _has_arrived(self) -> bool:
        """Whether a flight on the screen has ended, and its receivers have had their turn."""
        timeline = self.timeline
        has_ended = timeline.flights is not None and timeline.log.ladder().has_new_end
        return has_ended and not timeline.is_landing

    def end(self) -> bool:
        """Return to full speed; return whether the cluster was in slow motion."""
        pace = self.viewer.home.pace
        if pace is None or not pace.flight_seconds:
            return False
        pace.change(0.0)
        return True


def _describe_speed(flight_seconds: float) -> str:
    if not flight_seconds:
        return "The cluster runs at full speed."
    return f"A message travels for {flight_seconds:g} s. Only + and G lead back to full speed."
