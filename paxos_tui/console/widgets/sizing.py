"""Keeps one layout of the screen from causing another."""

from textual.containers import Vertical
from textual.geometry import Size
from textual.reactive import Reactive
from textual.scrollbar import ScrollBar


def virtual_size_without_layout() -> Reactive[Size]:
    """Return a `virtual_size` for a widget whose own size does not depend on it.

    A layout sets the virtual size of each widget, and Textual's attribute then asks for another.
    """
    return Reactive(Size(0, 0), repaint=False)


class Stack(Vertical):
    """A vertical container that takes a new size in one layout."""

    virtual_size = virtual_size_without_layout()


class SteadyScrollBar(ScrollBar):
    """A scroll bar that takes a new size in one layout."""

    virtual_size = virtual_size_without_layout()
