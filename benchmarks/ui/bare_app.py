"""A minimal Textual application, the reference for the console benchmarks."""

from textual.app import App, ComposeResult
from textual.widgets import Footer, Input, Static

READY = "bare application"


class BareApp(App[None]):
    """A line of text, an input and a footer."""

    def compose(self) -> ComposeResult:
        """Return the widgets."""
        yield Static(READY)
        yield Input()
        yield Footer()


if __name__ == "__main__":
    BareApp().run()
