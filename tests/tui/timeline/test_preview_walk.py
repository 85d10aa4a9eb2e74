"""After a random jump, each thing in each pane is what the exact view shows, or is marked.

A console with previews makes the jumps, and a console without goes to the same events. Their
painted lines are compared, and also the parts of a line, because one mark must not excuse all.
"""

import random
import re
from collections.abc import Iterator
from typing import NamedTuple

import pytest

from paxos_engine import TraceFile
from paxos_engine.ladder.rounds import MAX_MESSAGES_PER_ROW
from paxos_engine.trace.view.holdings import Holding, runs_of
from paxos_tui.console.widgets.drawn import Drawn, InPreview
from paxos_tui.console.widgets.instances import Instances
from paxos_tui.console.widgets.node_panes import NodePanes
from paxos_tui.picture.heads import heads
from paxos_tui.picture.instances import instance_row
from paxos_tui.picture.nodes.pane import PanePainter
from paxos_tui.picture.parts import GLYPHS, text_of
from paxos_tui.picture.rows import draw
from paxos_tui.picture.status import active_faults, status_sentences
from paxos_tui.timeline import previewing
from paxos_tui.timeline.timeline import Timeline
from tests.tui.driving import ConsoleDriver, lines_of, open_run
from tests.tui.timeline.previews import (
    LASTING_FAULTS,
    eventful_run,
    lasting_run,
    open_held,
    save,
    shrink_previews,
    with_violation,
)

MARK = re.compile(r"\?|not read yet|being read|\bseen\b", re.IGNORECASE)
SIZE = (200, 50)
WIDTH = 160
NEWEST = 30
"""Rows that are compared in each list, which is more than a pane shows."""

FULL_ROW = ("log", "full")
"""The key that says that a row has not kept all its messages."""

type Things = Iterator[tuple[tuple[object, ...], str]]
"""What a pane says, each with a key whose first item names the pane."""


def top_and_status(console: ConsoleDriver, timeline: Timeline, newest: int) -> Things:
    view = timeline.view
    yield ("top", "faults"), ", ".join(active_faults(view))
    if timeline.verdict.violation:
        yield ("top", "verdict"), "NOT SAFE"
    for sentence in status_sentences(view):
        yield ("status", sentence.text), sentence.text
    yield ("progress",), f"{timeline.seq} {view.now} {timeline.entry}"


def column_heads(console: ConsoleDriver, timeline: Timeline, newest: int) -> Things:
    columns = console.app.main.picture.columns
    names, states, beats, numbers = (
        text_of(it).ljust(WIDTH) for it in heads(timeline.view, columns)
    )
    for name, x in columns.positions.items():
        for title, line in (("name", names), ("state", states), ("number", numbers)):
            words = re.finditer(r"\S+(?: \S+)*", line)
            yield (
                ("heads", title, name),
                next((it[0] for it in words if x in range(*it.span())), ""),
            )
    if "not read yet" not in beats:
        yield from ((("heads", "beats", x), mark) for x, mark in enumerate(beats))


def instance_table(console: ConsoleDriver, timeline: Timeline, newest: int) -> Things:
    view = timeline.view
    columns = console.app.main.picture.columns
    for instance in range(newest, max(0, newest - NEWEST), -1):
        row = text_of(instance_row(view, instance, columns)).ljust(WIDTH)
        yield from ((("table", instance, name), row[x]) for name, x in columns.positions.items())
        label = row[columns.label_x :].strip()
        for piece in [label] if MARK.search(label) else label.split("  "):
            yield ("table", instance, piece), piece


def message_log(console: ConsoleDriver, timeline: Timeline, newest: int) -> Things:
    """The rows are marked, because they may be regrouped. Their messages must be right."""
    rows = [row for row in timeline.log.ladder().rows if row.what != "arrival"]
    for row in filter(timeline.log.shows, rows):
        if len(row.messages) >= MAX_MESSAGES_PER_ROW:
            yield FULL_ROW, "?"
        for message in row.until(timeline.seq):
            if message.seq > timeline.seq - 300:
                fate = message.fate_at(timeline.seq)
                yield ("log", message.seq), f"{message.sender} {message.to} {message.body} {fate}"


def lanes(console: ConsoleDriver, timeline: Timeline, newest: int) -> Things:
    """Whether a node is drawn as down, which also keeps messages to it from looking lost."""
    columns = console.app.main.picture.columns
    for row in filter(timeline.log.shows, timeline.log.ladder().rows):
        recent = [it for it in row.until(timeline.seq) if it.seq > timeline.seq - 300]
        if recent and row.what != "arrival":
            drawn = text_of(draw(row, columns, len(timeline.header.acceptors), timeline.seq))
            for name in (*timeline.header.leaders, *timeline.header.acceptors):
                lane = drawn[columns.positions[name]]
                state = "?" if lane == "?" else f"down: {name in row.setting.down}"
                yield from ((("lanes", it.seq, name), state) for it in recent)


def node_panes(console: ConsoleDriver, timeline: Timeline, newest: int) -> Things:
    view = timeline.view
    for node in (*view.leaders, *view.acceptors):
        title, *lines = PanePainter(view, GLYPHS).pane(node, 70, 12, is_selected=False)
        state, _, heard = re.sub("─+", "─", text_of(list(title.parts))[3:]).partition("─")
        yield ("nodes", node.name, "title"), state
        if words := re.search("[a-z].*[a-z0-9]", heard):
            yield ("nodes", node.name, "heard"), words[0]
        for line in lines:
            if line.parts and line.run is None:
                text = text_of(list(line.parts))
                yield ("nodes", node.name, text), text
        if node.leads:
            proposed = [it.last for it in runs_of(view, node) if it.holding is Holding.PROPOSED]
            is_marked = any("proposals" in text_of(list(line.parts)) for line in lines)
            is_marked |= any(it.holding is Holding.UNSEEN for it in runs_of(view, node)[-1:])
            yield ("nodes", node.name, "last proposal"), "?" if is_marked else f"{proposed[-1:]}"
        for run in runs_of(view, node):  # the lines of instances, which are joined to fit
            text = f"{run.holding.name} {run.number} {run.votes}"
            for instance in range(max(run.first, newest - NEWEST), run.last + 1):
                is_marked = run.is_stale or run.holding is Holding.UNSEEN
                yield ("nodes", node.name, instance), "seen" if is_marked else text


def side_lists(console: ConsoleDriver, timeline: Timeline, newest: int) -> Things:
    """The lists, of which at most one is on the screen."""
    for name in ("log", "gaps", "disks", "clients", "state", "hearts", "node"):
        table = console.pane(name)
        table.invalidate()
        table.load(timeline.view)
        count = table.row_count()
        first = max(0, count - newest) if name == "node" else 0  # a preview may lack later ones
        for number in range(first, count if name == "state" else min(first + NEWEST, count)):
            worth = table.row_in_preview(timeline.view, number)
            if timeline.view.is_preview and worth is not InPreview.RIGHT:
                continue
            parts = table.row(number, WIDTH)
            key = parts[0].text.strip() if name in ("state", "node") else number
            if name == "hearts" and len(parts) > 2:  # and each mark of the strip by itself
                strip = enumerate(text_of(parts[3:]))
                yield from (((f"list {name}", key, x), mark) for x, mark in strip)
                parts = parts[:3]
            yield (f"list {name}", key), " ".join(text_of(parts).split())


def painted_nodes(pane: NodePanes) -> Things:
    """The lines of each node by themselves, because they stand side by side."""
    for box, lines in pane._panes.items():
        for line in lines:
            text = " ".join(text_of(list(line.parts)).split())
            if line.run is None:
                yield ("painted", box.name, text), text
            else:
                yield ("spans", box.name, line.run.first, line.run.last), text


def painted_lines(console: ConsoleDriver, timeline: Timeline, newest: int) -> Things:
    """Every line of every pane on the screen, wherever it stands in its pane."""
    main = console.app.main
    for pane in main.walk_children(Drawn):
        if not (pane.is_on_screen and pane.size):
            continue
        if pane is main.side.nodes:
            yield from painted_nodes(pane)
            continue
        for line in lines_of(pane):
            if pane is main.picture.instances and (name := re.match(r" +#\d+", line)):
                label = line[main.picture.columns.label_x :]  # a mark in a cell does not cover it
                yield ("remarks", name[0]), label
            if pane is main._top:  # between the file's name and the verdict
                yield ("painted", "top"), re.split(r"\.jsonl|NOT CHECKED|NOT SAFE|SAFE", line)[1]
            elif line != "activity chart" and "── later" not in line:  # which are only titles
                yield ("painted", type(pane).__name__, line.strip()), line


PANES = (
    top_and_status, column_heads, instance_table, message_log, lanes, node_panes, painted_lines,
    side_lists,
)  # fmt: skip


class Stop(NamedTuple):
    """A preview, with the key that was pressed in it, and what the console has shown then."""

    seq: int
    newest: int
    key: str
    things: dict[tuple[object, ...], str]
    explanation: str | None  # if the key has changed it


def things_of(console: ConsoleDriver, newest: int) -> dict[tuple[object, ...], str]:
    return dict(thing for pane in PANES for thing in pane(console, console.app.timeline, newest))


async def jump_at_random(console: ConsoleDriver, rng: random.Random, entries) -> None:
    goal = entries[int(rng.uniform(0.3, 1) * len(entries))]
    targets = [f"event {goal.seq}", f"{goal.t:.3f}s"]
    if instance := getattr(goal.event, "instance", 0):
        targets.append(str(instance))
    await console.press("#")
    await console.type(rng.choice(targets))
    await console.until(lambda: not console.app.timeline.is_seeking)


async def visit_previews(path, entries, rng: random.Random, keys: str) -> list[Stop]:
    """Jump once for each of `keys`, and last to the end. An explanation is open until a @."""
    stops = []
    async with open_held(path, SIZE) as console:
        timeline = console.app.timeline
        await console.why("e")
        for count, key in enumerate(keys, 1):
            if count < len(keys):
                await jump_at_random(console, rng, entries)
            else:
                await console.press("end")
                await console.until(lambda: not timeline.is_seeking)
            steps = ("left", "right") if key == "n" else ("up", "down", "left", "right")
            await console.press(*rng.choices(steps, k=rng.randrange(3)))
            before = console.app.main.why.text
            await console.press(key)
            await console.next_frame()
            after = console.app.main.why.text
            newest = timeline.view.highest_instance
            things = things_of(console, newest) if timeline.view.is_preview else {}
            assert not (things and timeline.verdict.is_good)
            # An exact view words its sentences anew once it has read a later violation.
            explanation = after if things and after != before else None
            stops.append(Stop(timeline.seq, newest, key, things, explanation))
    return stops


def is_dropped(key: tuple[object, ...], things) -> bool:
    """Return whether `things` may lack a key: it joins instances differently, or a row is full."""
    return key[0] == "spans" or (key[0] in ("log", "lanes") and FULL_ROW in things)


async def compare(path, stops: list[Stop]) -> set[object]:
    """Require that the exact view has all that is not marked; return the panes that had any."""
    wrong = []
    compared = set()
    async with open_run(TraceFile(path), SIZE) as console:
        if console.app.screen is not console.app.main:  # it opens with the violation
            await console.close()
        await console.press("home")
        await console.why("e")
        for stop in stops:
            await console.press("#")
            await console.type(f"event {stop.seq}")
            await console.press(stop.key)
            await console.next_frame()
            if stop.explanation not in (None, console.app.main.why.text):
                wrong.append(f"event {stop.seq} is explained as {stop.explanation!r}")
            right = things_of(console, stop.newest)
            for key, text in stop.things.items():
                if not MARK.search(text) and (key in right or not is_dropped(key, right)):
                    compared.add(key[0])
                    if text.strip() != right.get(key, "").strip():
                        wrong.append(f"event {stop.seq} {key}: {text!r}, not {right.get(key)!r}")
    assert not wrong, "\n".join(wrong)
    return compared


async def walk(entries, seed: int, keys: str, monkeypatch, tmp_path) -> set[object]:
    rng = random.Random(seed)
    shrink_previews(monkeypatch, lead_in=rng.choice((800, 1_500)) if seed else 600)
    monkeypatch.setattr(Instances, "_divide", one_row_each)
    if seed % 3 == 2:  # as in a file that is too long to be counted in time
        monkeypatch.setattr(previewing, "MAX_COUNTED_CHUNKS", 0)
        monkeypatch.setattr(previewing.PreviewingTimeline, "_count_lines", lambda self: False)
    path = save(tmp_path / f"run{('.jsonl', '.gz', '.zst')[seed // 3 % 3]}", entries)
    return await compare(path, await visit_previews(path, entries, rng, keys))


def one_row_each(table: Instances, view) -> list[range]:
    """Give the exact table a row for each instance, with the remarks that it has under a load."""
    instances = () if view.is_preview else range(1, view.highest_instance + 1)
    return [range(it, it + 1) for it in instances] if table._commands else []


async def test_a_short_walk(monkeypatch, tmp_path) -> None:
    compared = await walk(eventful_run(0, 4), 0, "nn", monkeypatch, tmp_path)
    assert compared >= {"heads", "table", "log", "lanes", "nodes", "status", "painted", "list log"}


@pytest.mark.parametrize("level", ["everything", "protocol"])
@pytest.mark.parametrize("fault", LASTING_FAULTS)
@pytest.mark.slow
async def test_a_walk_through_a_fault_that_began_earlier(fault, level, monkeypatch, tmp_path):
    compared = await walk(lasting_run(fault, level), 0, "nn@n@n", monkeypatch, tmp_path)
    assert compared >= {"heads", "nodes", "painted"}


@pytest.mark.slow
@pytest.mark.parametrize(
    "seed", [1, 2, 3, 4, *(pytest.param(it, marks=pytest.mark.soak) for it in range(5, 40))]
)
async def test_a_long_walk(seed, monkeypatch, tmp_path) -> None:
    entries = eventful_run(seed, 24, "everything" if seed % 4 else "protocol")
    entries = with_violation(entries, len(entries) // 2)
    compared = await walk(entries, seed, "nnn@nn@" + "n" * 9, monkeypatch, tmp_path)
    assert compared >= {"heads", "table", "nodes", "status", "painted", "list state"}
