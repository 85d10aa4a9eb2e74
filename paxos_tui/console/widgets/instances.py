"""The instance tables: one for all nodes, and one for the selected node."""

import re
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import ClassVar, Final, Self

from rich.cells import cell_len
from textual import events

from paxos_engine import CellState, ClusterView, Value, words
from paxos_engine.trace.pending import NOT_SEEN as VALUE_NOT_SEEN
from paxos_engine.trace.view.coverage import NO_OP
from paxos_engine.trace.view.holdings import Run, own_cell, runs_of
from paxos_engine.trace.view.resync import NOT_READ
from paxos_tui.console.widgets.do import Do
from paxos_tui.console.widgets.drawn import InPreview
from paxos_tui.console.widgets.instance_rows import InstanceRow, InstanceRows
from paxos_tui.console.widgets.line_table import STOPPED, LineTable, column
from paxos_tui.folding.notable_commands import NotableCommands
from paxos_tui.picture.columns import Columns, lay_out
from paxos_tui.picture.headings import heading_room, pane_heading
from paxos_tui.picture.instances import (
    GONE,
    NOT_SEEN,
    SHARE,
    cell_sign,
    instance_legend,
    instance_row,
    row_glyphs,
)
from paxos_tui.picture.parts import GLYPHS, Glyphs, Part, width_of
from paxos_tui.picture.status import GRACE_SECONDS
from paxos_tui.picture.stretch_layout import divide, subdivide
from paxos_tui.picture.stretch_remarks import outage_remark
from paxos_tui.picture.stretches import stretch_row
from paxos_tui.text import fit, visible
from paxos_tui.timeline.timeline import Timeline

TITLE: Final = "instance table"

PROPOSALS_PER_ROW: Final = 4
"""Notable proposals that are looked up for each row, since not all of them are chosen."""


def value_text(value: Value | None, width: int) -> str:
    """Return `value` escaped and truncated for display, or "" for None."""
    return "" if value is None else visible(words(value), width)


def _contains(outer: range, inner: range) -> bool:
    return outer.start <= inner.start and inner.stop <= outer.stop


class InstanceTable(LineTable):
    """Base of the tables with a row for every instance that has been touched."""

    CHRONOLOGICAL: ClassVar = True
    glyphs: Glyphs = GLYPHS
    _selected_version: int | None = None  # of the view in which `select` was called

    def row_count(self) -> int:
        """Return how many instances have been touched."""
        return self.view.highest_instance if self.view is not None else 0

    def instance_of_row(self, number: int) -> int:
        """Return the instance in row `number`."""
        return self.row_count() - number

    def reveal(self, instance: int) -> int:
        """Return the number of the row of `instance`, which has one from now on."""
        return self.row_count() - instance

    @property
    def instance_at_cursor(self) -> int:
        """The instance under the cursor; 0 while there is none."""
        return self.instance_of_row(self.cursor) if self.row_count() else 0

    def select(self, instance: int) -> None:
        """Put the cursor on an instance, and scroll to it."""
        if self.view is not None and 1 <= instance <= self.view.highest_instance:
            number = self.reveal(instance)
            self.action_move(self.cursor - number)
            self._selected_version = self.view.version

    def bookmark(self) -> Callable[[], None]:
        """Return a function that selects the same instance again."""
        return partial(self.select, self.instance_at_cursor)

    def show(self, view: ClusterView) -> Self:
        """Paint `view`. Unless the user works in the table, a selection ends when time moves."""
        if self._selected_version not in (None, view.version):
            self._selected_version = None
            if not self._is_active:
                self.go_to_newest()
        return super().show(view)

    def on_click(self, event: events.Click) -> None:
        """Explain the instance on a double click."""
        position = event.get_content_offset(self)
        if event.chain == 2 and position is not None and position.y > 0:
            self.post_message(Do("why.here"))


class Instances(InstanceTable):
    """A table of each instance's state, with one column per node.

    When a load has made more instances than fit, rows are stretches of them. While the table does
    not follow, the stretches keep their bounds, and the user can open them.
    """

    HEADING_MARGIN: ClassVar[int] = 0  # a rule runs to the edge

    columns: Columns = lay_out(["L1"], 80)
    startup_instance = 0  # a lesson leaves out the value of this instance

    def __init__(self, name: str) -> None:
        super().__init__(name)
        self._commands: NotableCommands | None = None  # None before a load, and in a preview
        self._violated: list[int] = []
        self._typed: dict[int, Value] = {}
        self._stretches: list[range] = []  # empty while each instance has a row
        self._opened: dict[range, list[range]] = {}  # the parts of each; none for instances
        self._rows = InstanceRows({})

    # --- the rows ------------------------------------------------------------------------

    def set_run(self, timeline: Timeline) -> None:
        """Take what a view does not know: which commands are load, and the checker's verdict."""
        is_scripted = timeline.takes_moves or timeline.header.is_scripted
        commands = timeline.notable_commands
        has_load = commands.load_seq <= timeline.seq and not is_scripted
        self._commands = commands if has_load and not timeline.view.is_preview else None
        violation = timeline.verdict.violation if has_load else None
        named = dict(violation.fields).get("instance", "") if violation else ""
        self._violated = [int(named)] if re.fullmatch(r"[0-9]{1,19}", named) else []

    def load(self, view: ClusterView) -> None:
        """Divide the instances among the rows, unless the user is reading those."""
        super().load(view)
        if self._stretches:
            has_gone_back = view.highest_instance < self._stretches[-1].start
            if has_gone_back or self._commands is None:
                self.follow = True
                self.set_reactive(LineTable.cursor, 0)  # a repaint would find stale rows
        if self.follow:
            self._opened.clear()
            self._stretches = self._divide(view)
        self._rows = InstanceRows(view.matrix.conflicts)
        if not self._stretches:
            self._rows.add_each(range(1, view.highest_instance + 1))
        self._add_rows(self._stretches, depth=0)

    def _add_rows(self, stretches: list[range], depth: int) -> None:
        for stretch in stretches:
            if len(stretch) > 1:
                self._rows.add_stretch(stretch, depth)
            if parts := self._opened.get(stretch):
                self._add_rows(parts, depth + 1)
            elif len(stretch) == 1 or stretch in self._opened:
                self._rows.add_each(stretch)

    def _divide(self, view: ClusterView) -> list[range]:
        room = self.size.height - 1
        if self._commands is None or not 0 < room < view.highest_instance:
            return []
        self._typed = self._typed_values(view, view.highest_instance, PROPOSALS_PER_ROW * room)
        return divide(view, room, self._typed, self._violated)

    def _typed_values(self, view: ClusterView, last: int, max_count: int) -> dict[int, Value]:
        """Return the chosen values that are no load, of the newest proposals up to `last`."""
        assert self._commands is not None
        values = {}
        for instance, number, value in self._commands.latest_proposals(last, max_count):
            decision = view.matrix.coverage.chosen.span_of(instance)
            if decision is not None and decision.label == number:
                values[instance] = value
        return values

    def row_count(self) -> int:
        """Return how many rows there are: an instance with two chosen values has two."""
        return self._rows.count

    @staticmethod
    def rows_since(view: ClusterView, instance: int) -> int:
        """Return how many rows `instance` and the later ones take."""
        rows = InstanceRows(view.matrix.conflicts)
        rows.add_each(range(min(instance, view.highest_instance + 1), view.highest_instance + 1))
        return rows.count

    def instance_of_row(self, number: int) -> int:
        """Return the first instance in row `number`."""
        return self._rows.row(number).instances.start

    def fingerprint(self, view: ClusterView) -> object:
        """Return a value that changes with the instances, their rows and the column layout."""
        return (
            view.matrix.version,
            [(node.applied_up_to, node.floor, node.status) for node in view.nodes.values()],
            view.incidents.version,
            view.incidents.progress.settled_up_to,
            self._stretches,
            self._rows.count,
            self.columns,
            self.startup_instance,
            view.now // 1 if view.pending else 0,
        )

    def _update(self) -> None:
        if self.view is not None:
            self.invalidate()
            self.show(self.view)

    # --- opening and closing stretches ---------------------------------------------------

    @property
    def stretch_at_cursor(self) -> range | None:
        """The instances that the row under the cursor sums up; None if it shows one."""
        row = self._rows.row(self.cursor) if self._rows.count else None
        return row.instances if row is not None and row.is_stretch else None

    def open_stretch(self) -> bool:
        """Open the stretch at the cursor by one level; return whether it was closed."""
        stretch = self.stretch_at_cursor
        if self.view is None or stretch is None or stretch in self._opened:
            return False
        self._typed |= self._typed_values(self.view, stretch[-1], PROPOSALS_PER_ROW * len(stretch))
        parts = subdivide(self.view, stretch, self._typed)
        self._opened[stretch] = parts
        self._update()
        shown = max(1, min(len(parts), self.size.height - 2))
        self.action_move(shown)  # brings the first rows into view
        self.action_move(-shown)
        return True

    @property
    def has_open_stretch(self) -> bool:
        """Whether any stretch is open."""
        return bool(self._opened)

    def close_stretch(self) -> None:
        """Close the innermost stretch around the cursor, or else the one that was opened last."""
        here = self._rows.row(self.cursor).instances
        around = [opened for opened in self._opened if _contains(opened, here)]
        stretch = min(around, key=len) if around else next(reversed(self._opened))
        for opened in [it for it in self._opened if _contains(stretch, it)]:
            del self._opened[opened]
        self._update()
        self.scroll_home(animate=False, immediate=True, force=True)
        self.action_move(self.cursor - self._rows.number_of(stretch.start))

    def reveal(self, instance: int) -> int:
        """Return the number of the row of `instance`, after opening the stretches around it."""
        self.go_to_newest()
        self.action_move(-self._rows.number_of(instance))
        while self.open_stretch():
            self.action_move(self.cursor - self._rows.number_of(instance))
        return self._rows.number_of(instance)

    # --- moving --------------------------------------------------------------------------

    @property
    def is_stopped(self) -> bool:
        """Whether there are newer instances than those on the screen, or may be at any moment."""
        return not self.follow if self._stretches else super().is_stopped

    def action_move(self, rows: int) -> None:
        """Move the cursor down by `rows`. On the last row, the stretches close and follow again."""
        super().action_move(rows)
        self._update()

    def go_to_newest(self) -> None:
        """Close all stretches, and follow new instances."""
        super().go_to_newest()
        self._update()

    def on_resize(self) -> None:
        """Keep the newest row in view, and fit the stretches to the new height."""
        if self.follow:
            self.go_to_newest()
        elif self._stretches and not self._opened:
            instance = self.instance_at_cursor
            self.go_to_newest()
            self.action_move(-self._rows.number_of(instance))

    def on_click(self, event: events.Click) -> None:
        """Open the stretch under the mouse."""
        position = event.get_content_offset(self)
        if event.chain == 1 and position is not None and position.y > 0:
            self.open_stretch()

    def on_mouse_scroll_up(self, event: events.MouseScrollUp) -> None:
        """Move up among stretches."""
        self._turn_wheel(event, -1)

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        """Move down among stretches."""
        self._turn_wheel(event, 1)

    def _turn_wheel(self, event: events.MouseEvent, rows: int) -> None:
        """Move the cursor, because stretches that fit leave nothing to scroll."""
        if self._stretches:
            event.prevent_default().stop()
            self.focus()
            self.action_move(rows)

    # --- painting ------------------------------------------------------------------------

    def heading(self, width: int) -> list[Part]:
        """Return the title, the keys that apply, and the glyph legend."""
        inline = [Part(f" {STOPPED} ", "doubt")] if self.is_stopped else []
        if inline and not self.has_focus:
            inline.insert(0, Part(" "))
        room = heading_room(TITLE, width) - width_of(inline)
        hints = self._hints()
        while len("  ".join(hints)) > room and hints:
            del hints[0]
        room -= sum(len(hint) + 2 for hint in hints)
        used = self._legend_glyphs()
        legend = instance_legend(used, self.glyphs, room, verbose=width >= 100)
        right = "  ".join(filter(None, (legend, *hints)))
        return pane_heading(TITLE, width, right, inline, active=self.has_focus)

    def _legend_glyphs(self) -> set[str]:
        """Return the glyphs to explain. Under a load, those that only flash by are left out."""
        assert self.view is not None
        numbers = self.rows_on_screen()
        used = {SHARE} if self._stretches else set()
        if self._commands is not None and self.follow and self._rows.count:
            last = self.view.incidents.progress.overdue_up_to
            numbers = [number for number in numbers if self.instance_of_row(number) <= last]
            used |= {self.glyphs.knows, self.glyphs.accepted}
        return used | self._glyphs_in(numbers)

    def row_in_preview(self, view: ClusterView, number: int) -> InPreview:
        """Vouch for an instance whose command was seen from its submission to a prompt answer.

        Any other may lack a remark, such as that it was proposed again, or has waited for a quorum.
        """
        instance = self.instance_of_row(number)
        if view.chosen_value(instance) is None:
            return InPreview.RIGHT  # its label has the mark
        answers = (it for it in view.answers if it.instance == instance)
        is_prompt = any(it.value != VALUE_NOT_SEEN and it.seconds < GRACE_SECONDS for it in answers)
        has_story = view.matrix.coverage.origins.span_of(instance) or outage_remark(view, instance)
        return InPreview.RIGHT if is_prompt and not has_story else InPreview.DOUBTFUL

    def _hints(self) -> list[str]:
        if self.shows_preview:
            return [f"? and other rows: {NOT_READ}"]
        if not self._stretches:
            return []
        if not self._is_active:
            return ["click to open"]
        if self.follow:
            return ["↑ selects" if self.glyphs is GLYPHS else "<up> selects", "enter opens"]
        is_closed = self.stretch_at_cursor not in (None, *self._opened)
        enter = "enter opens" if is_closed else "enter explains"
        return [enter, "escape closes"] if self._opened else [enter]

    @property
    def glyphs_at_cursor(self) -> str:
        """The glyphs that the explanation of the selected row has to define."""
        return "".join(self._glyphs_in([self.cursor]))

    def _glyphs_in(self, numbers: list[int]) -> set[str]:
        view = self.view
        assert view is not None
        used = set()
        for number in numbers if self._rows.count else ():
            row = self._rows.row(number)
            instance = row.instances.start
            if self._is_counted(row):
                used |= {self.glyphs.knows, self.glyphs.accepted}
                if any(instance <= node.floor for node in view.acceptors):
                    used.add(self.glyphs.compacted)
                outvoted = view.matrix.coverage.outvoted.values()
                if any(it.count_in([row.instances]) == len(row.instances) for it in outvoted):
                    used.add(self.glyphs.differs)
            elif view.is_kept(instance):
                drawn = row_glyphs(view, instance, self.columns, self.glyphs, row.which)
                used |= {glyph for _, glyph, _ in drawn}
        return used

    def _is_counted(self, row: InstanceRow) -> bool:
        """Return whether a row is drawn from counts, which outlive the cells."""
        assert self.view is not None
        instance = row.instances.start
        if row.is_stretch or not self._stretches:
            return row.is_stretch
        if self.follow:  # a frame must not wait for cells from the recording
            return instance < self.view.matrix.oldest
        return not self.view.is_kept(instance)

    def row(self, number: int, width: int) -> list[Part]:
        """Return the row of one instance, or of a stretch."""
        view = self.view
        assert view is not None
        row = self._rows.row(number)
        instance = row.instances.start
        columns = replace(self.columns, width=width)
        if self._is_counted(row):
            value = None if row.is_stretch else self._typed.get(instance)
            prefix = f"{self.glyphs.alive * row.depth} ".lstrip()
            return stretch_row(view, row.instances, columns, self.glyphs, value, prefix=prefix)
        note = "used at startup" if instance == self.startup_instance else ""
        origin = view.matrix.coverage.origins.span_of(instance) if self._stretches else None
        finder = origin.label if origin is not None and origin.label != NO_OP else ""
        outage = outage_remark(view, instance) if self._stretches else ""
        return instance_row(
            view, instance, columns, self.glyphs, row.which, note=note, finder=finder, outage=outage
        )


class NodeTable(InstanceTable):
    """A table of what one node knows of each instance, with the node's counters."""

    IN_PREVIEW = InPreview.RIGHT

    node = "L1"
    _runs: Sequence[Run] = ()

    def load(self, view: ClusterView) -> None:
        """Read what the node has, once for all rows."""
        super().load(view)
        self._runs = runs_of(view, view.nodes[self.node]) if self.node in view.nodes else ()

    def fingerprint(self, view: ClusterView) -> object:
        """Return a value that changes with the instances and the selected node."""
        return (view.matrix.version, self.node, self._runs)

    def row_count(self) -> int:
        """Return the node's last instance. It knows nothing of later ones."""
        return self._runs[-1].last if self._runs else 0

    def focus_on(self, node: str) -> None:
        """Show another node."""
        self.node = node

    def heading(self, width: int) -> list[Part]:
        """Return the names of the columns."""
        return [column("instance", 8), column("state", 11), column("number", 8), Part("value")]

    def row(self, number: int, width: int) -> list[Part]:
        """Return the row of one instance on this node."""
        assert self.view is not None
        instance = self.instance_of_row(number)
        name = column(f"#{instance}", 8, "strong")
        if instance > self.view.before_trace and not self.view.is_kept(instance):
            return [name, Part(GONE, "dim")]
        node = self.view.nodes[self.node]
        cell = own_cell(self.view, node, self._runs, instance)
        is_vote = node.role == "acceptor"
        is_unsynced = is_vote and instance in self.view.matrix.unsynced_values(self.node)
        glyph, paint = cell_sign(cell.state, self.glyphs, is_leader=node.role == "leader")
        if is_unsynced:
            glyph = self.glyphs.unsynced
            paint = "fault"
        remark = "  not synced" if is_unsynced else ""
        free = max(1, width - 33 - len(remark))
        is_older = cell.state is CellState.UNSEEN and instance <= self.view.before_trace
        text = NOT_SEEN if is_older else value_text(self.view.as_typed(cell.value), free)
        return [
            name,
            column(f"{glyph} {cell.state.value}", 11, paint),
            column(cell.number_text, 8, "plain"),
            Part(fit(text, min(free, cell_len(text))), paint),
            Part(remark, "dim"),
        ]

    def subtitle(self) -> str:
        """Return the node's counters, or in a preview the warning that rows may be missing."""
        if self.view is None or self.node not in self.view.nodes:
            return ""
        if self.view.is_preview:
            return f"other rows: {NOT_READ}"
        node = self.view.nodes[self.node]
        names = {name: name for name in ("learned", "promised", "accepted")} | {"rejected": "nacks"}
        counts = node.counters
        return "  ".join(f"{label} {counts[name]}" for name, label in names.items() if counts[name])
