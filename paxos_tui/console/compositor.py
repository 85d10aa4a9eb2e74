"""A compositor that renders only what can be seen of the lines that have changed."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any, cast

from textual._compositor import Compositor
from textual.geometry import Region
from textual.screen import Screen
from textual.strip import Strip


class OcclusionCompositor(Compositor):
    """Skips the widgets and lines that are unchanged, or covered by other widgets.

    Textual's own renders every line of every widget near a change, and of each container behind.
    """

    def _render_chops(
        self, crop: Region, is_rendered_line: Callable[[int], bool]
    ) -> Sequence[Mapping[int, Strip]]:
        """Return the pieces of each line by their left edge; those not rendered are None."""
        cuts = self.cuts
        chops: list[dict[int, Strip | None]] = [dict.fromkeys(line[:-1]) for line in cuts]
        unfilled = {y for y in crop.line_range if is_rendered_line(y)}
        for widget, (region, clip) in self.visible_widgets.items():  # from front to back
            visible = region.intersection(clip)
            if not visible.overlaps(crop):
                continue
            left, right = visible.column_span
            lines = [
                y
                for y in sorted(unfilled.intersection(visible.line_range))
                if any(chop is None and left <= x < right for x, chop in chops[y].items())
            ]
            if not lines:
                continue
            top, height = lines[0], lines[-1] - lines[0] + 1
            strips = widget.render_lines(
                Region(left - region.x, top - region.y, visible.width, height)
            )
            for y in lines:
                _fill(chops[y], [x for x in cuts[y] if left <= x <= right], strips[y - top])
                if None not in chops[y].values():
                    unfilled.remove(y)
        return cast("Sequence[Mapping[int, Strip]]", chops)


def _fill(chops: dict[int, Strip | None], cuts: list[int], strip: Strip) -> None:
    """Divide `strip` at `cuts`, and put its pieces where `chops` has none yet."""
    pieces = strip.divide([x - cuts[0] for x in cuts[1:]])
    for x, piece in zip(cuts, pieces, strict=False):
        if chops[x] is None:
            chops[x] = piece


def use_occlusion(screen: Screen[Any]) -> None:
    """Give a screen that is not shown yet an `OcclusionCompositor`."""
    screen._compositor = OcclusionCompositor()  # noqa: SLF001 - Textual offers no hook
