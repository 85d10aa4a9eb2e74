"""An application that reports its own bugs."""

from textual.app import App


class CrashReportingApp(App[None]):
    """Lets a subclass replace the traceback of several screens that Textual prints after a bug."""

    def record_crash(self, error: Exception) -> bool:
        """Report `error`; return False to leave that to Textual."""
        raise NotImplementedError

    def fail(self, error: Exception) -> None:
        """End the console because of a bug; safe to call from driver threads."""
        self.call_later(self._handle_exception, error)

    def _handle_exception(self, error: Exception) -> None:
        """Exit after a bug. Those of all widgets, timers and workers meet only here."""
        if self.record_crash(error):
            self.panic()
        else:
            super()._handle_exception(error)
