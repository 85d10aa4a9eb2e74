"""A compositor that renders only what can be seen of the lines that have changed."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import pairwise
from typing import Any, Final, cast

import textual.screen
from rich.console import RenderableType
from textual._compositor import Compositor  # the class has no public name
from textual.geometry import Region
from textual.screen import Screen
from textual.strip import Strip
from textual.widget import Widget

_divide: Final = Strip.divide


class OcclusionCompositor(Compositor):
    """Skips the widgets and lines that are unchanged, or covered by other widgets.

    Textual's own renders every line of every widget near a change, and of each container behind.

    Args:
        is_held: returns whether changes should be collected for a later paint.
    """

    def __init__(self, is_held: Callable[[], bool]) -> None:
        super().__init__()
        self._is_held = is_held

    def render_update(
        self,
        full: bool = False,
        screen_stack: list[Screen[Any]] | None = None,
        simplify: bool = False,
    ) -> RenderableType | None:
        """Render the changes, unless they are held. A screenshot asks for a `full` update."""
        if self._is_held() and not full:
            return None
        return super().render_update(full, screen_stack, simplify)

    def update_widgets(self, widgets: set[Widget]) -> None:
        """Note the changes of visible widgets. For a hidden one, Textual would lay out again."""
        super().update_widgets(widgets & self.visible_widgets.keys())

    def _render_chops(
        self, crop: Region, is_rendered_line: Callable[[int], bool]
    ) -> Sequence[Mapping[int, Strip]]:
        """Return the pieces of each line by their left edge; those not rendered are None.

        Every update comes through here, and no public method decides what is rendered.
        """
        cuts = self.cuts
        chops: list[dict[int, Strip | None]] = [dict.fromkeys(line[:-1]) for line in cuts]
        wanted = {  # the left edges of the pieces that are still to be rendered
            y: {x for x, end in pairwise(cuts[y]) if x < crop.right and end > crop.x}
            for y in crop.line_range
            if is_rendered_line(y)
        }
        for widget, (region, clip) in self.visible_widgets.items():  # from front to back
            if not wanted:
                break
            visible = region.intersection(clip)
            left, right = visible.column_span
            lines = [
                y
                for y in visible.line_range
                if y in wanted and any(left <= x < right for x in wanted[y])
            ]
            if not lines:
                continue
            top = lines[0]
            height = lines[-1] - lines[0] + 1
            strips = widget.render_lines(
                Region(left - region.x, top - region.y, visible.width, height)
            )
            for y in lines:
                edges = [x for x in cuts[y] if left <= x <= right]
                pieces = strips[y - top].divide([x - left for x in edges[1:]])
                chops[y].update(
                    pair for pair in zip(edges, pieces, strict=False) if pair[0] in wanted[y]
                )
                # A widget that was just mounted has no size yet, and renders empty lines.
                wanted[y].difference_update(edges[: len(pieces)])
                if not wanted[y]:
                    del wanted[y]
        return cast("Sequence[Mapping[int, Strip]]", chops)


def use_occlusion(screen: Screen[Any], is_held: Callable[[], bool]) -> None:
    """Give a screen that is not shown yet an `OcclusionCompositor`."""
    screen._compositor = OcclusionCompositor(is_held)  # a screen takes none as an argument


def paint_without_delay() -> None:
    """Let screens paint as soon as they are idle; the console paces its frames itself.

    Otherwise each paint holds back the next, which may be a key's, for up to 33 ms. Textual reads
    its public setting, `TEXTUAL_FPS`, only when it is imported.
    """
    textual.screen.UPDATE_PERIOD = 0.0001  # type: ignore[misc]  # too short for its timer to sleep


def divide_without_cycles() -> None:
    """Keep a line that needs no cut out of its own cache, where Textual makes it a cycle."""

    def divide(self: Strip, cuts: Iterable[int]) -> Sequence[Strip]:
        length = self.cell_length
        within = [cut for cut in cuts if cut <= length]
        return [self] if within == [length] else _divide(self, within)

    Strip.divide = divide  # type: ignore[method-assign]  # Textual itself makes most strips


def repaint_soon(widget: Widget, *regions: Region) -> None:
    """Like `widget.refresh(*regions)`, but without the detour through its message queue."""
    widget._set_dirty(*regions)  # what `refresh` does first
    screen = widget.screen
    screen._dirty_widgets.add(widget)  # what the screen does when the widget's message arrives
    screen.check_idle()


def paint_held_changes(screen: Screen[Any]) -> None:
    """Have `screen` paint what its compositor has collected."""
    repaint_soon(screen, Region())  # it paints only if some widget has changed
    screen.call_next(repaint_now, screen)


def repaint_now(screen: Screen[Any]) -> None:
    """Send the changed lines to the terminal, without waiting for Textual's timer."""
    screen._on_timer_update()  # what that timer calls
