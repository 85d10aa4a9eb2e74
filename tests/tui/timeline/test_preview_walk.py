"""After a random jump, each thing in each pane is what the exact view shows, or is marked."""

import random
import re
from collections.abc import Iterator

import pytest

from paxos_engine import TraceFile
from paxos_engine.trace.view.holdings import Holding, runs_of
from paxos_tui.picture.heads import heads
from paxos_tui.picture.instances import instance_row
from paxos_tui.picture.nodes.pane import PanePainter
from paxos_tui.picture.parts import GLYPHS, text_of
from paxos_tui.picture.status import active_faults, status_sentences
from paxos_tui.timeline import previewing
from paxos_tui.timeline.timeline import RecordedTimeline, Timeline
from tests.tui.driving import ConsoleDriver, lines_of
from tests.tui.timeline.previews import (
    eventful_run,
    open_held,
    save,
    shrink_previews,
    with_violation,
)

MARK = re.compile(r"\?|not read yet|\bseen\b", re.IGNORECASE)
WIDTH = 160
NEWEST = 30
"""Rows that are compared in each list, which is more than a pane shows."""

type Things = Iterator[tuple[tuple[object, ...], str]]
"""What a pane says, each with a key whose first item names the pane."""


def top_and_status(console: ConsoleDriver, timeline: Timeline) -> Things:
    view = timeline.view
    yield ("top", "faults"), ", ".join(active_faults(view))
    if timeline.verdict.violation:
        yield ("top", "verdict"), "NOT SAFE"
    for sentence in status_sentences(view):
        yield ("status", sentence.text), sentence.text
    yield ("progress",), f"{timeline.seq} {view.now} {timeline.entry}"


def column_heads(console: ConsoleDriver, timeline: Timeline) -> Things:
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


def instance_table(console: ConsoleDriver, timeline: Timeline) -> Things:
    view = timeline.view
    columns = console.app.main.picture.columns
    newest = console.view.highest_instance
    for instance in range(newest, max(0, newest - NEWEST), -1):
        row = text_of(instance_row(view, instance, columns)).ljust(WIDTH)
        yield from ((("table", instance, name), row[x]) for name, x in columns.positions.items())
        label = row[columns.label_x :].strip()
        for piece in [label] if MARK.search(label) else label.split("  "):
            yield ("table", instance, piece), piece


def message_log(console: ConsoleDriver, timeline: Timeline) -> Things:
    """The rows are marked, because they may be regrouped. Their messages must be right."""
    rows = [row for row in timeline.log.ladder().rows if row.what != "arrival"]
    for row in filter(timeline.log.shows, rows):
        for message in row.until(timeline.seq):
            if message.seq > timeline.seq - 300:
                fate = message.fate_at(timeline.seq)
                yield ("log", message.seq), f"{message.sender} {message.to} {message.body} {fate}"


def node_panes(console: ConsoleDriver, timeline: Timeline) -> Things:
    view = timeline.view
    newest = console.view.highest_instance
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
        for run in runs_of(view, node):  # the lines of instances, which are joined to fit
            text = f"{run.holding.name} {run.number} {run.votes}"
            for instance in range(max(run.first, newest - NEWEST), run.last + 1):
                is_marked = run.is_stale or run.holding is Holding.UNSEEN
                yield ("nodes", node.name, instance), "seen" if is_marked else text


def side_lists(console: ConsoleDriver, timeline: Timeline) -> Things:
    for name in ("log", "gaps", "disks", "clients", "state", "hearts", "node"):
        table = console.pane(name)
        table.invalidate()
        table.load(timeline.view)
        if table.is_unread(timeline.view):
            assert text_of(list(table.line(1, WIDTH).parts)) == "not read yet"
            continue
        for number in range(
            table.row_count() if name == "state" else min(NEWEST, table.row_count())
        ):
            parts = table.row(number, WIDTH)
            key = parts[0].text.strip() if name in ("state", "node") else number
            if name == "hearts" and len(parts) > 2:  # and each mark of the strip by itself
                strip = enumerate(text_of(parts[3:]))
                yield from (((f"list {name}", key, x), mark) for x, mark in strip)
                parts = parts[:3]
            yield (f"list {name}", key), " ".join(text_of(parts).split())


PANES = (top_and_status, column_heads, instance_table, message_log, node_panes, side_lists)


def differences(console: ConsoleDriver, exact: Timeline) -> tuple[list[str], set[object]]:
    """Return the unmarked things that `exact` does not show, and the panes with ones it does."""
    shown = dict(thing for pane in PANES for thing in pane(console, console.app.timeline))
    right = dict(thing for pane in PANES for thing in pane(console, exact))
    claims = {key: text for key, text in shown.items() if not MARK.search(text)}
    wrong = [
        f"{key}: {text!r}, not {right.get(key)!r}"
        for key, text in claims.items()
        if text.strip() != right.get(key, "").strip()
    ]
    return wrong, {key[0] for key in claims}


async def jump_at_random(console: ConsoleDriver, rng: random.Random, exact: Timeline) -> None:
    last = exact.cursor.index.place.entry
    share = rng.uniform(0.1, 1)
    targets = (
        f"event {int(share * last.seq)}",
        f"{share * last.t:.3f}s",
        f"{int(share * exact.latest.highest_instance)}",
    )
    await console.press("#")
    await console.type(rng.choice(targets))
    await console.until(lambda: not console.app.timeline.is_seeking)


async def walk(seed: int, episodes: int, jumps: int, monkeypatch, tmp_path) -> set[object]:
    rng = random.Random(seed)
    shrink_previews(monkeypatch, lead_in=rng.choice((800, 1_500)))
    if seed % 3 == 2:  # as in a file that is too long to be counted in time
        monkeypatch.setattr(previewing, "MAX_COUNTED_CHUNKS", 0)
        monkeypatch.setattr(previewing.PreviewingTimeline, "_count_lines", lambda self: False)
    entries = eventful_run(seed, episodes)
    suffix = (".jsonl", ".gz", ".zst")[seed // 3 % 3]
    path = save(tmp_path / f"run{suffix}", with_violation(entries, len(entries) // 2))
    exact = RecordedTimeline(TraceFile(path), "")
    while exact.cursor.work(2_000):
        pass
    wrong = []
    compared = set()
    async with open_held(path, (200, 50)) as console:
        for _ in range(jumps):
            await jump_at_random(console, rng, exact)
            await console.press(*rng.choices(("up", "down", "left", "right"), k=rng.randrange(3)))
            timeline = console.app.timeline
            if timeline.view.is_preview:
                assert not timeline.verdict.is_good
                rows = [line for line in console.ladder() if line and "── later" not in line]
                assert all(row.endswith(" ?") for row in rows), rows
                for widget in (
                    console.app.main.picture._activity,
                    console.app.main.picture._gap_summary,
                ):
                    assert "not read yet" in "".join(lines_of(widget))
                exact.go_to_event(timeline.seq)
                exact.finish_seek()
                found, panes = differences(console, exact)
                wrong += [f"event {timeline.seq} {text}" for text in found]
                compared |= panes
    assert not wrong, "\n".join(wrong)
    return compared


async def test_a_short_walk(monkeypatch, tmp_path) -> None:
    compared = await walk(0, 6, 3, monkeypatch, tmp_path)
    assert compared >= {"heads", "table", "log", "nodes", "status", "list log"}


@pytest.mark.slow
@pytest.mark.parametrize(
    "seed", [1, 2, 3, *(pytest.param(it, marks=pytest.mark.soak) for it in range(4, 40))]
)
async def test_a_long_walk(seed, monkeypatch, tmp_path) -> None:
    compared = await walk(seed, 24, 20, monkeypatch, tmp_path)
    assert compared >= {"heads", "table", "nodes", "status", "list log", "list state"}
