"""A leader's own lines: which acceptors it hears, and what it does about its gaps."""

from __future__ import annotations

import pytest

from paxos_engine import CellState
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import HeartbeatReply, Rejoin
from paxos_engine.roles.values import NOOP
from paxos_tui.course import guide
from paxos_tui.picture.heartbeats import DEFAULT_INTERVAL, HEARD_INTERVALS
from paxos_tui.picture.instances import cell_glyph
from paxos_tui.picture.legend import LEGEND
from paxos_tui.picture.nodes.key import key_lines
from paxos_tui.picture.parts import GLYPHS
from tests.tui.picture.pane_story import FIRST, SECOND, PaneStory, squeezed


@pytest.fixture
def story():
    return PaneStory()


def answer(story, *peers):
    """Let L2 send a heartbeat, which `peers` answer."""
    story.beat("L2")
    for peer in peers:
        story.send(peer, HeartbeatReply(FIRST, FIRST), "L2")


def hears(story, name="L2", width=70):
    return next((line for line in story.body(name, width) if line.startswith("hears")), None)


def gap_line(story, name="L1", **options):
    """Return the text of the line on gaps, and the instance that `Enter` explains there."""
    lines = [line for line in story.pane(name, **options) if "gap" in squeezed(line)]
    return next(((squeezed(line), line.gap) for line in lines), None)


def test_a_primary_needs_the_answers_of_a_phase_2_quorum_of_acceptors(story):
    story.lead()
    answer(story, "L1")
    assert hears(story) == "hears no acceptor, but needs 3"
    answer(story, "A4", "A1")
    assert hears(story) == "hears A1 A4, but needs 3"
    answer(story, "A2")
    assert hears(story) == "hears A1 A2 A4: a quorum"
    assert hears(story, "L1") is None


def test_an_answer_counts_only_for_some_heartbeats(story):
    story.lead()
    story.now = 10.0
    answer(story, "A1")
    story.now += (HEARD_INTERVALS - 0.5) * DEFAULT_INTERVAL
    answer(story, "A2")
    assert hears(story) == "hears A1 A2, but needs 3"
    story.now += DEFAULT_INTERVAL
    assert hears(story) == "hears A2, but needs 3"


def test_a_primary_that_has_fallen_silent_claims_no_quorum(story):
    story.lead()
    story.emit("L2", ev.FellSilent(FIRST, (), 3))
    answer(story, "A1", "A2", "A3")
    assert hears(story) == "hears A1 A2 A3"


def test_an_acceptor_whose_new_disk_waits_is_no_part_of_a_quorum(story):
    story.lead()
    story.emit("A3", ev.Crashed("wipe", ""), ev.NewDisk(2), ev.Restarted(None, 0, 0, 1, disk=2))
    answer(story, "A1", "A2")
    story.send("A3", Rejoin(2), "L2")
    assert hears(story) == "hears A1 A2, but needs 3"


def test_a_narrow_line_counts_the_acceptors_and_keeps_its_verdict(story):
    story.lead()
    answer(story)
    assert hears(story, width=28) == "hears 0, but needs 3"
    answer(story, "A1", "A2", "A3", "A4")
    assert hears(story, width=18) == "hears 4: a quorum"


def test_nothing_is_said_of_answers_that_the_trace_cannot_have(story):
    story.lead()
    assert hears(story) is None, "there are no heartbeats to answer"
    brief = PaneStory(level="protocol")
    brief.lead()
    brief.emit("A1", ev.HeartbeatHeard(FIRST, "L2"))
    assert hears(brief) is None


def test_after_missed_events_a_quorum_is_missed_only_when_its_answers_are_overdue(story):
    story.miss_events()
    for _ in range(HEARD_INTERVALS):
        answer(story, "A1")
        assert hears(story) is None
    answer(story, "A1")
    assert hears(story) == "hears A1, but needs 3"
    story.miss_events()
    answer(story, "A1", "A2", "A3")
    assert hears(story) == "hears A1 A2 A3: a quorum"


def test_only_a_running_leader_of_a_log_has_a_line_on_gaps(story):
    story.emit("L2", ev.GapFound(1, "missed"))
    assert gap_line(story) == ("no gaps", 0)
    assert gap_line(story, "A1") is None
    assert gap_line(story, has_elections=False) is None
    story.miss_events()
    assert gap_line(story) == ("no gaps seen", 0)
    story.emit("L1", ev.Crashed("crash", ""))
    assert gap_line(story) is None


def test_a_leader_waits_for_its_oldest_hole_then_asks_and_then_has_fetched_it(story):
    story.learn("L1", 1, 4, 6)
    assert gap_line(story) == ("gap #2…3: waits", 2)
    story.emit("L1", ev.GapFound(2, "missed"), ev.GapFound(3, "missed"))
    assert gap_line(story) == ("gap #2…3: asks L2", 2)
    story.learn("L1", 2, 3, source="catch-up")
    assert gap_line(story) == ("gap #5: waits", 5)
    story.learn("L1", 5, source="catch-up")
    assert gap_line(story) == ("gaps in #2…5: fetched from L2", 2)


def test_a_leader_with_several_peers_is_not_said_to_ask_a_certain_one():
    story = PaneStory(leaders=("L1", "L2", "L3"))
    story.emit("L1", ev.GapFound(1, "missed"))
    assert gap_line(story) == ("gap #1: asks a peer", 1)
    assert gap_line(story, "L2") == ("no gaps", 0)


def test_a_leader_without_peers_fills_its_gaps_itself():
    story = PaneStory(leaders=("L1",))
    story.emit("L1", ev.GapFound(1, "takeover"), ev.GapFilled(1, "takeover", "own", NOOP))
    assert gap_line(story) == ("gap #1: proposed again", 1)


def test_the_line_has_the_oldest_open_gap_or_else_the_latest(story):
    story.emit("L1", *(ev.GapFound(instance, "takeover") for instance in (1, 2, 3)))
    story.emit("L1", ev.GapFilled(1, "takeover", "own", NOOP))
    assert gap_line(story) == ("gap #2: proposes a value", 2)
    story.emit("L1", ev.GapFilled(2, "takeover", "found", NOOP))
    story.emit("L1", ev.GapFilled(3, "takeover", "no-op", NOOP))
    assert gap_line(story) == ("gap #3: filled with a no-op", 3)
    story.emit("L1", ev.GapFound(4, "takeover"), ev.Yielded(SECOND, ""))
    assert gap_line(story) == ("gap #4: left to the next primary", 4)


def test_the_sign_of_a_gap_has_one_meaning_in_the_table_and_in_a_pane(story):
    story.lead()
    story.propose("L2", 2)
    assert story.instances("L2")[0] == "#1 ◇ open", "although no later instance is chosen"
    story.choose(2)
    assert story.view.cell("L1", 2).state is CellState.EMPTY, "it knows no later instance"
    assert cell_glyph(story.view, "L1", 1, GLYPHS)[0] == "◇"

    _, in_legend = LEGEND["gap"]
    (in_guide,) = (entry.meaning for entry in guide.SIGNS if entry.name == "◇")
    (in_key,) = (text for text in map(squeezed, key_lines(70, 9, GLYPHS)) if "◇" in text)
    for meaning in (in_legend, in_guide, in_key):
        assert meaning.endswith("a later one is in use")
