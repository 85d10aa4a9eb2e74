"""The stories that the lab exists to tell."""

import pytest

from paxos_engine.checks.agreement import ONE_VALUE
from paxos_engine.lab import Lab, LabError
from paxos_engine.roles.events import Applied, GapFilled, Sent
from paxos_engine.roles.messages import KINDS
from tests.lab.playing import assert_saves_and_repeats, press


def test_the_default_start_has_one_accept_under_way():
    accept, wait = Lab().choices()
    assert (accept.text, accept.receivers) == ("accept #2 X 1.L1", ("A1", "A2", "A3", "L2"))
    assert wait.text == "until L1 sends an accept again"


def test_a_saved_branch_has_its_wrong_rule_from_the_first_line(tmp_path):
    lab = press(Lab("own-value"), ".")
    (path,) = lab.save(tmp_path / "branch.toml")
    for at in (None, 0, lab.begins, lab.begins + 1):
        assert Lab.from_scenario(path, at).wrong_rule == "own-value"


def test_the_takeover_finds_a_value_that_one_acceptor_has(tmp_path):
    lab = press(Lab(), ". L p T > > > > space")
    assert [e.event.outcome for e in lab.entries if isinstance(e.event, GapFilled)] == ["found"]
    assert (lab.chosen(), lab.unanswered, lab.violations) == ({2: "X"}, 0, [])
    assert_saves_and_repeats(lab, tmp_path / "found")


def test_the_takeover_misses_the_value_and_another_takes_the_instance():
    lab = press(Lab(), ". L p T l > > s > > > space")
    assert (lab.chosen(), lab.unanswered, lab.violations) == ({2: "Y", 3: "X"}, 0, [])


def test_a_leader_that_ignores_reports_gets_two_values_chosen(tmp_path):
    lab = press(Lab("own-value"), ". . L p T > > >")
    assert ONE_VALUE in [violation.rule for violation in lab.violations]
    assert_saves_and_repeats(lab, tmp_path / "broken")
    assert lab.switch_rules("") == []
    assert not lab.violations
    assert [(b.wrong_rule, b.violation, b.differences) for b in lab.branches()] == [
        ("own-value", ONE_VALUE, ((2, "X and no-op", "both chosen"),)),
        ("", "", ((2, "X", "proposed by L1"),)),
    ]
    lab.switch("A")
    assert lab.violations


def test_the_second_proposer_adopts_the_value(tmp_path):
    lab = Lab.single()
    assert [choice.move() for choice in lab.choices()] == ["claim L1", "claim L2"]
    press(lab, "T > > . L L T >")
    assert lab.choices()[0].text == "promise 1.L2: X from A1"
    assert [(str(a.promised), str(a.accepted)) for a in lab.acceptors()] == [
        ("1.L2", "1.L1"),
        ("1.L2", "None"),
        ("1.L2", "None"),
    ]
    press(lab, "> > >")
    assert (lab.chosen(), lab.violations) == ({1: "X"}, [])
    events = [entry.event for entry in (*lab.history(), *lab.entries)]
    sent = {KINDS[type(event.body)] for event in events if isinstance(event, Sent)}
    assert sent == {"prepare", "promise", "accept", "accepted"}
    assert [event.expired for event in events if isinstance(event, Applied)] == [False]
    with pytest.raises(LabError, match="already knows"):
        lab.do("claim L2")
    assert_saves_and_repeats(lab, tmp_path / "adopt")


def test_two_proposers_duel():
    lab = press(Lab.single(), "T > >")
    for loser in ["L1", "L2"] * 3:
        press(lab, "T > >")
        lab.do(f"deliver accept {loser}->*", "deliver nack *->*")
    assert lab.chosen() == {}
    lab.do("run-on")
    assert (lab.chosen(), lab.violations) == ({1: "X"}, [])


def test_a_textbook_leader_still_wants_its_value_after_a_restart():
    lab = Lab.single("own-value")
    lab.do("claim L1", "run-on", "power-cut L2", "restart L2", "claim L2", "run-on", "run-on")
    assert lab.checker.agreement.disputed[1].value == "Y"
