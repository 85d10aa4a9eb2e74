"""A leader's own lines: which acceptors it hears, and what it does about its gaps."""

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
from tests.tui.picture.pane_feeder import FIRST, SECOND, PaneFeeder, squeezed


@pytest.fixture
def feeder():
    return PaneFeeder()


def answer(feeder, *peers):
    """Let L2 send a heartbeat, which `peers` answer."""
    feeder.beat("L2")
    for peer in peers:
        feeder.send(peer, HeartbeatReply(FIRST, FIRST), "L2")


def hears(feeder, name="L2", width=70):
    return next((line for line in feeder.body(name, width) if line.startswith("hears")), None)


def gap_line(feeder, name="L1", **options):
    """Return the text of the line on gaps, and the instance that `Enter` explains there."""
    lines = [line for line in feeder.pane(name, **options) if "gap" in squeezed(line)]
    return next(((squeezed(line), line.gap) for line in lines), None)


def test_a_primary_needs_the_answers_of_a_phase_2_quorum_of_acceptors(feeder):
    feeder.lead()
    answer(feeder, "L1")
    assert hears(feeder) == "hears no acceptor, but needs 3"
    answer(feeder, "A4", "A1")
    assert hears(feeder) == "hears A1 A4, but needs 3"
    answer(feeder, "A2")
    assert hears(feeder) == "hears A1 A2 A4: a quorum"
    assert hears(feeder, "L1") is None


def test_an_answer_counts_only_for_some_heartbeats(feeder):
    feeder.lead()
    feeder.now = 10.0
    answer(feeder, "A1")
    feeder.now += (HEARD_INTERVALS - 0.5) * DEFAULT_INTERVAL
    answer(feeder, "A2")
    assert hears(feeder) == "hears A1 A2, but needs 3"
    feeder.now += DEFAULT_INTERVAL
    assert hears(feeder) == "hears A2, but needs 3"


def test_a_primary_that_has_fallen_silent_claims_no_quorum(feeder):
    feeder.lead()
    feeder.emit("L2", ev.FellSilent(FIRST, (), 3))
    answer(feeder, "A1", "A2", "A3")
    assert hears(feeder) == "hears A1 A2 A3"


def test_an_acceptor_whose_new_disk_waits_is_no_part_of_a_quorum(feeder):
    feeder.lead()
    feeder.emit("A3", ev.Crashed("wipe", ""), ev.NewDisk(2), ev.Restarted(None, 0, 0, 1, disk=2))
    answer(feeder, "A1", "A2")
    feeder.send("A3", Rejoin(2), "L2")
    assert hears(feeder) == "hears A1 A2, but needs 3"


def test_a_narrow_line_counts_the_acceptors_and_keeps_its_verdict(feeder):
    feeder.lead()
    answer(feeder)
    assert hears(feeder, width=28) == "hears 0, but needs 3"
    answer(feeder, "A1", "A2", "A3", "A4")
    assert hears(feeder, width=18) == "hears 4: a quorum"


def test_nothing_is_said_of_answers_that_the_trace_cannot_have(feeder):
    feeder.lead()
    assert hears(feeder) is None, "there are no heartbeats to answer"
    brief = PaneFeeder(level="protocol")
    brief.lead()
    brief.emit("A1", ev.HeartbeatHeard(FIRST, "L2"))
    assert hears(brief) is None


def test_after_missed_events_a_quorum_is_missed_only_when_its_answers_are_overdue(feeder):
    feeder.miss_events()
    for _ in range(HEARD_INTERVALS):
        answer(feeder, "A1")
        assert hears(feeder) is None
    answer(feeder, "A1")
    assert hears(feeder) == "hears A1, but needs 3"
    feeder.miss_events()
    answer(feeder, "A1", "A2", "A3")
    assert hears(feeder) == "hears A1 A2 A3: a quorum"


def test_only_a_running_leader_of_a_log_has_a_line_on_gaps(feeder):
    feeder.emit("L2", ev.GapFound(1, "missed"))
    assert gap_line(feeder) == ("no gaps", 0)
    assert gap_line(feeder, "A1") is None
    assert gap_line(feeder, has_elections=False) is None
    feeder.miss_events()
    assert gap_line(feeder) == ("no gaps seen", 0)
    feeder.emit("L1", ev.Crashed("crash", ""))
    assert gap_line(feeder) is None


def test_a_leader_waits_for_its_oldest_hole_then_asks_and_then_has_fetched_it(feeder):
    feeder.learn("L1", 1, 4, 6)
    assert gap_line(feeder) == ("gap #2…3: waits", 2)
    feeder.emit("L1", ev.GapFound(2, "missed"), ev.GapFound(3, "missed"))
    assert gap_line(feeder) == ("gap #2…3: asks L2", 2)
    feeder.learn("L1", 2, 3, source="catch-up")
    assert gap_line(feeder) == ("gap #5: waits", 5)
    feeder.learn("L1", 5, source="catch-up")
    assert gap_line(feeder) == ("gaps in #2…5: fetched from L2", 2)


def test_a_leader_with_several_peers_is_not_said_to_ask_a_certain_one():
    feeder = PaneFeeder(leaders=("L1", "L2", "L3"))
    feeder.emit("L1", ev.GapFound(1, "missed"))
    assert gap_line(feeder) == ("gap #1: asks a peer", 1)
    assert gap_line(feeder, "L2") == ("no gaps", 0)


def test_a_leader_without_peers_fills_its_gaps_itself():
    feeder = PaneFeeder(leaders=("L1",))
    feeder.emit("L1", ev.GapFound(1, "takeover"), ev.GapFilled(1, "takeover", "own", NOOP))
    assert gap_line(feeder) == ("gap #1: proposed again", 1)


def test_the_line_has_the_oldest_open_gap_or_else_the_latest(feeder):
    feeder.emit("L1", *(ev.GapFound(instance, "takeover") for instance in (1, 2, 3)))
    feeder.emit("L1", ev.GapFilled(1, "takeover", "own", NOOP))
    assert gap_line(feeder) == ("gap #2: proposes a value", 2)
    feeder.emit("L1", ev.GapFilled(2, "takeover", "found", NOOP))
    feeder.emit("L1", ev.GapFilled(3, "takeover", "no-op", NOOP))
    assert gap_line(feeder) == ("gap #3: filled with a no-op", 3)
    feeder.emit("L1", ev.GapFound(4, "takeover"), ev.Yielded(SECOND, ""))
    assert gap_line(feeder) == ("gap #4: left to the next primary", 4)


def test_the_sign_of_a_gap_has_one_meaning_in_the_table_and_in_a_pane(feeder):
    feeder.lead()
    feeder.propose("L2", 2)
    assert feeder.instances("L2")[0] == "#1 ◇ open", "although no later instance is chosen"
    feeder.choose(2)
    assert feeder.view.cell("L1", 2).state is CellState.EMPTY, "it knows no later instance"
    assert cell_glyph(feeder.view, "L1", 1, GLYPHS)[0] == "◇"

    _, in_legend = LEGEND["gap"]
    (in_guide,) = (entry.meaning for entry in guide.SIGNS if entry.name == "◇")
    (in_key,) = (text for text in map(squeezed, key_lines(70, 9, GLYPHS)) if "◇" in text)
    for meaning in (in_legend, in_guide, in_key):
        assert meaning.endswith("a later one is in use")
