"""An application whose one-time timers fire even if they are late."""

from textual.app import App
from textual.timer import Timer, TimerCallback


class LateTimersApp(App[None]):
    """Keeps Textual from dropping a timer whose time has passed before it first sleeps.

    Textual passes a new size to the screen from a timer of 8 ms, and starts no other while that one
    is due. On a busy machine, the screen would keep its old size for ever.
    """

    def set_timer(
        self,
        delay: float,
        callback: TimerCallback | None = None,
        *,
        name: str | None = None,
        pause: bool = False,
    ) -> Timer:
        """Call `callback` once, after `delay` seconds or later."""
        timer = super().set_timer(delay, callback, name=name, pause=True)  # its task may be eager
        timer._skip = False  # only the constructor takes this, and `set_timer` does not pass it
        if not pause:
            timer.resume()
        return timer
