"""Heartbeat strips move with every beat, and show exactly the beats that were missed."""

import re
from collections.abc import Callable, Iterator
from itertools import pairwise

import pytest

from paxos_engine import ClusterView, Entry, Event, ProposalNumber
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Heartbeat
from paxos_engine.trace.view.nodeview import MAX_HEARTBEATS
from paxos_tui.picture.heartbeats import (
    heartbeat_clock,
    heartbeat_step,
    heartbeat_strip,
    labelled_strip,
)
from paxos_tui.picture.parts import ASCII, GLYPHS, Glyphs
from tests.tui.driving import open_console, recorded

NUMBER = ProposalNumber(1, 1)
Delay = Callable[[str, int], float | None]


def beating(
    beats: int,
    delay: Delay = lambda node, beat: 0.001,
    every: float = 0.2,
    level: str = "everything",
) -> ClusterView:
    """Return the view after L1 has sent `beats` heartbeats; a delay of None loses one."""

    def events() -> Iterator[tuple[float, str, Event]]:
        yield 0.0, "cluster", ev.Header(("A1", "A2"), ("L1",), (2, 2), "multi", 0, {}, level=level)
        for beat in range(beats):
            t = 0.03 + beat * every
            if level == "everything":
                yield t, "L1", ev.Sent(f"L1:{beat}", "A1", Heartbeat(NUMBER, 0), 0)
            for node in ("A1", "A2"):
                if (late := delay(node, beat)) is not None:
                    yield t + late, node, ev.HeartbeatHeard(NUMBER, "L1")

    view = ClusterView()
    view.apply_all(
        Entry(seq, *item) for seq, item in enumerate(sorted(events(), key=lambda e: e[0]))
    )
    return view


def strip(view: ClusterView, node: str, width: int, glyphs: Glyphs = GLYPHS) -> str:
    parts = heartbeat_strip(view.nodes[node], heartbeat_clock(view), width, glyphs)
    return "".join(part.text for part in parts)


def misses(view: ClusterView, node: str, width: int = 8) -> str:
    return strip(view, node, width).replace("┃", "╻")


@pytest.mark.parametrize("every", [0.05, 0.2, 0.4, 1.0])
@pytest.mark.parametrize("glyphs", [GLYPHS, ASCII])
def test_a_healthy_strip_changes_with_every_beat(every: float, glyphs: Glyphs) -> None:
    views = [beating(count, every=every) for count in range(10, 22)]
    for before, after in pairwise(views):
        assert heartbeat_step(before) != heartbeat_step(after)
        assert strip(before, "A1", 4, glyphs) != strip(after, "A1", 4, glyphs)


def test_nothing_steps_between_two_beats() -> None:
    view = beating(10)
    before = heartbeat_step(view), strip(view, "A1", 6)
    view.advance(view.now + 0.19)
    assert (heartbeat_step(view), strip(view, "A1", 6)) == before


@pytest.mark.parametrize("every", [0.05, 0.2, 1.0])
def test_each_lost_beat_is_one_dot(every: float) -> None:
    lost = {("A2", 13), ("A2", 16), ("A2", 17)}
    view = beating(20, lambda *beat: None if beat in lost else 0.001, every)
    assert (misses(view, "A1"), misses(view, "A2")) == ("╻╻╻╻╻╻╻╻", "╻·╻╻··╻╻")


def test_a_late_beat_is_not_a_missed_one() -> None:
    view = beating(20, lambda node, beat: 0.15 if beat % 3 == 1 else 0.001)
    assert misses(view, "A1") == "╻╻╻╻╻╻╻╻"


def test_a_silent_primary_adds_a_dot_for_each_beat_that_is_due() -> None:
    view = beating(20)
    view.advance(view.now + 0.75)
    assert misses(view, "L1") == misses(view, "A1") == "╻╻╻╻╻···"
    view.advance(1e9)
    assert misses(view, "A1") == "········"


def test_a_node_that_never_heard_a_beat_has_missed_those_that_were_sent() -> None:
    view = beating(6, lambda node, beat: None if node == "A2" else 0.001)
    view.advance(view.now + 0.15)
    assert (misses(view, "A1"), misses(view, "A2")) == ("  ╻╻╻╻╻╻", "  ······")


def test_without_messages_the_primary_beats_while_the_first_acceptor_hears_nothing() -> None:
    view = beating(
        20, lambda node, beat: None if node == "A1" and beat > 15 else 0.001, 0.2, "protocol"
    )
    assert (misses(view, "L1"), misses(view, "A1")) == ("╻╻╻╻╻╻╻╻", "╻╻╻╻╻···")


def test_beats_that_are_forgotten_or_were_not_seen_are_not_missed() -> None:
    view = beating(MAX_HEARTBEATS + 9)
    assert misses(view, "A1", MAX_HEARTBEATS + 9) == " " * 9 + "╻" * MAX_HEARTBEATS
    view.apply(Entry(9_000, view.now + 1, "trace", ev.Skipped(100)))
    view.apply(Entry(9_101, view.now, "A1", ev.HeartbeatHeard(NUMBER, "L1")))
    assert misses(view, "A1") == "       ╻"


@pytest.mark.parametrize(
    ("width", "labels"),
    [(6, ["L1+2", "L2", "L1"]), (4, ["1+2", "L2", "L1"]), (2, ["+", "2", "1"])],
)
def test_a_strip_names_all_leaders_that_it_hears_at_any_width(width, labels) -> None:
    view = ClusterView()
    view.apply_all(recorded("two_primaries"))
    view.apply(Entry(99_999, view.now, "A1", ev.HeartbeatHeard(NUMBER, "L1")))
    for node, label in zip(view.acceptors[:3], labels, strict=True):
        parts = labelled_strip(node, heartbeat_clock(view), width, ASCII)
        assert parts[0].text == label
        assert sum(len(part.text) for part in parts) == width


@pytest.mark.slow
async def test_the_strips_name_their_leaders_for_as_long_as_the_network_is_split() -> None:
    async with open_console(size=(80, 24)) as console:

        def labels() -> list[str]:
            return re.findall(r"(L\d)[╻┃·]", console.screen())

        assert not labels()
        await console.press("x")
        await console.until(lambda: labels() == ["L1", "L2", "L2", "L2", "L1", "L1", "L1"])
        await console.press("h")
        await console.until(lambda: not labels())
