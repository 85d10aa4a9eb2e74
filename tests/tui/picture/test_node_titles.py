"""A pane's title has the node's state and number, and says whose heartbeats it hears."""

import re

import pytest

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import HeartbeatReply
from paxos_engine.roles.values import ZERO
from paxos_tui.picture.nodes.line import leader_paint, number_part
from tests.tui.picture.pane_feeder import FIRST, SECOND, PaneFeeder, squeezed


@pytest.fixture
def feeder():
    return PaneFeeder()


def title(feeder, name, width=70, **options):
    """Return the words of a title, without its rule and its heartbeats."""
    text = squeezed(feeder.pane(name, width, 1, **options)[0])
    return " ".join(re.sub("[─┃╻·]", "", text).split())


def strip(feeder, name, width=70):
    """Return the heartbeats of a title: | for each that arrived, and · for each missed one."""
    text = squeezed(feeder.pane(name, width, 1)[0])
    return re.sub("[┃╻]", "|", re.sub("[^┃╻·]", "", text))


def paints(feeder, name, pattern):
    (line,) = feeder.pane(name, height=1)
    return {part.paint for part in line.parts if re.search(pattern, part.text)}


def test_an_acceptor_has_its_highest_promise_and_says_while_it_is_not_synced(feeder):
    assert title(feeder, "A1") == "A1 no promise"
    feeder.promise("A1")
    assert title(feeder, "A1") == "A1 promised 1.L2 not synced"
    assert title(feeder, "A1", width=24) == "A1 promised 1.L2 ▫"
    assert title(feeder, "A1", width=18) == "A1 1.L2 ▫"
    feeder.sync("A1")
    assert title(feeder, "A1") == "A1 promised 1.L2"
    assert title(feeder, "A1", width=18) == "A1 1.L2"


def test_a_node_that_is_down_has_the_promise_that_it_would_come_back_with(feeder):
    feeder.promise("A1")
    feeder.sync("A1")
    feeder.promise("A1", SECOND)
    feeder.emit("A1", ev.Crashed("power cut", ""))
    assert title(feeder, "A1") == "A1 NO POWER promised 1.L2"
    assert title(feeder, "A1", width=22) == "A1 NO POWER 1.L2"
    assert paints(feeder, "A1", "promised|L2") == {"dim"}
    feeder.emit("A1", ev.Crashed("wipe", ""))
    assert title(feeder, "A1") == "A1 WIPED"


def test_a_promise_is_only_last_seen_after_missed_events_until_the_acceptor_names_it(feeder):
    feeder.promise("A1")
    feeder.miss_events()
    assert title(feeder, "A1") == "A1 not seen last seen 1.L2"
    assert title(feeder, "A2") == "A2 not seen promise not seen"
    for name, promised in (("A1", SECOND), ("A2", ZERO)):
        feeder.emit(name, ev.Recovered())
        feeder.send(name, HeartbeatReply(FIRST, promised), "L2")
    assert title(feeder, "A1") == "A1 promised 2.L1"
    assert title(feeder, "A2") == "A2 no promise"


def test_a_narrow_title_does_not_pass_off_an_old_promise_as_the_present_one(feeder):
    feeder.promise("A1")
    feeder.miss_events()
    feeder.emit("A1", ev.Recovered())
    assert title(feeder, "A1", width=18) == "A1 1.L2?"


def test_a_leader_has_a_number_only_while_it_leads_or_tries_to(feeder):
    assert title(feeder, "L2") == "L2 backup"
    feeder.emit("L2", ev.Prepared(FIRST, 1, None, "takeover", mark=1))
    assert title(feeder, "L2") == "L2 prepares 1.L2 not synced"
    feeder.sync("L2")
    feeder.lead()
    assert title(feeder, "L2") == "L2★ primary 1.L2"
    feeder.emit("L2", ev.Yielded(SECOND, ""))
    assert title(feeder, "L2") == "L2 backup"


def test_a_primary_keeps_its_claim_in_a_failure_and_loses_it_in_a_crash(feeder):
    feeder.lead()
    feeder.emit("L2", ev.FellSilent(FIRST, (), 3))
    assert title(feeder, "L2") == "L2★ no quorum 1.L2"
    feeder.emit("L2", ev.Failed())
    assert title(feeder, "L2") == "L2 DOWN primary 1.L2"
    feeder.emit("L2", ev.Crashed("crash", ""))
    assert title(feeder, "L2") == "L2 CRASHED"
    feeder.emit("L1", ev.Prepared(SECOND, 1, None, "takeover"), ev.Failed())
    assert title(feeder, "L1") == "L1 DOWN 2.L1"


def test_without_elections_a_leader_is_a_proposer(feeder):
    feeder.lead()
    assert title(feeder, "L2", has_elections=False) == "L2 phase 2 1.L2"
    assert title(feeder, "L2", has_elections=False, has_phases=False) == "L2 1.L2"


def test_only_the_selected_node_is_marked(feeder):
    assert title(feeder, "L1", is_selected=True) == "▸L1 backup"


def test_a_node_hears_the_leaders_whose_heartbeats_have_reached_it_lately(feeder):
    feeder.lead("L2")
    feeder.lead("L1", SECOND)
    feeder.beat("L2", "A1", "A2", "L1")
    feeder.beat("L1", "A1", number=SECOND)
    assert title(feeder, "A1") == "A1 no promise hears L1 L2"
    assert title(feeder, "A2") == "A2 no promise hears L2"
    assert title(feeder, "A3") == "A3 no promise hears no primary"
    assert title(feeder, "L1") == "L1★ primary 2.L1 hears L2"
    assert title(feeder, "L2") == "L2★ primary 1.L2"
    feeder.now = 5.0
    assert title(feeder, "A1") == "A1 no promise hears no primary"


def test_a_node_is_not_said_to_hear_nobody_if_its_heartbeats_may_be_among_the_missed_events(feeder):
    feeder.miss_events()
    feeder.beat("L2", "A1")
    feeder.emit("A2", ev.Recovered())
    assert title(feeder, "A1").endswith("hears L2")
    assert "hears" not in title(feeder, "A2")


def test_a_node_that_is_down_hears_nothing_and_a_crashed_one_remembers_no_heartbeat(feeder):
    feeder.beat("L2", "A1", "A2")
    feeder.emit("A1", ev.Failed())
    feeder.emit("A2", ev.Crashed("crash", ""))
    assert title(feeder, "A1") == "A1 DOWN no promise"
    assert (strip(feeder, "A1"), strip(feeder, "A2")) == ("|", "")
    assert paints(feeder, "A1", "[┃╻]") == {"dim"}


def test_a_narrow_title_drops_old_heartbeats_first_and_never_cuts_a_name(feeder):
    for beat in range(5):
        feeder.now = beat / 5
        feeder.beat("L2", *([] if beat == 3 else ["A1"]))
    assert strip(feeder, "A1") == "|||·|"
    for width in range(18, 40):
        assert title(feeder, "A1", width) in ("A1 no promise", "A1 no promise hears L2")
        assert "|||·|".endswith(strip(feeder, "A1", width))
    assert title(feeder, "A1", width=30) == "A1 no promise hears L2"


def test_the_numbers_and_heartbeats_of_a_leader_have_one_colour(feeder):
    feeder.promise("A1", FIRST)
    feeder.promise("A2", SECOND)
    feeder.beat("L2", "A1")
    feeder.beat("L1", "A2", number=SECOND)
    assert paints(feeder, "A1", r"1\.L2|[┃╻]") == {number_part(FIRST).paint}
    assert paints(feeder, "A2", r"2\.L1|[┃╻]") == {number_part(SECOND).paint}
    assert len({leader_paint(rank) for rank in range(1, 5)}) == 4
    assert leader_paint(9)
