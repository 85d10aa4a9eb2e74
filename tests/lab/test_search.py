"""Break it: the search for violations, and what it reports."""

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.checks.agreement import ONE_VALUE
from paxos_engine.lab import Lab, LabError
from paxos_engine.lab.search import SAFETY_RULES, break_it
from paxos_engine.lab.shrink import client_violation
from paxos_engine.roles.events import SnapshotMade
from paxos_engine.scenarios.parser import read_scenario
from paxos_engine.scenarios.runner import perform
from tests.runtime.driving import new_cluster

SHORTENED_QUICKLY = ("forget-votes", "highest-sequence")


def first_finding(lab, rule):
    steps = break_it(lab, rule)
    return next(p for p in steps if p.stage in ("looking for two values", "done")).first


def unshortened_finding(lab, rule):
    return next(step.first for step in break_it(lab, rule) if step.first)


def play(lab, finding):
    for move in finding.moves:
        lab.do(move)
    assert finding.violation in [*lab.violations, client_violation(lab)]


@pytest.mark.quick_one_in(30)
@pytest.mark.parametrize(
    ("rule", "find"),
    [
        *(
            (r, first_finding if r in SHORTENED_QUICKLY else unshortened_finding)
            for r in SAFETY_RULES
        ),
        *(
            pytest.param(r, first_finding, marks=pytest.mark.soak)
            for r in SAFETY_RULES
            if r not in SHORTENED_QUICKLY
        ),
    ],
)
def test_each_safety_rule_is_broken_by_moves_that_the_right_rules_survive(rule, find):
    lab = Lab.from_scenario("S32") if rule == "apply-early" else Lab()
    finding = find(lab, rule)
    assert (lab.moves, lab.entries) == ((), [])
    play(lab, finding)
    lab.switch_rules("")
    assert (lab.violations, lab.linearizability()) == ([], None)


@pytest.mark.slow
@pytest.mark.parametrize("start", [Lab, Lab.single])
def test_the_first_violation_is_followed_by_two_values_which_can_be_saved(start, tmp_path):
    lab = start()
    steps = [*break_it(lab, "own-value")]
    end = steps[-1]
    lengths = [len(step.two_values.moves) for step in steps if step.two_values]
    assert lengths == sorted(lengths, reverse=True)
    assert lengths[0] > lengths[-1] <= 10
    assert end.first.violation.rule == "what is proposed is what the promises demand"
    assert end.text == f"Under own-value, two values are chosen after {lengths[-1]} moves."
    play(lab, end.best)
    (path,) = lab.save(tmp_path / "broken.toml")
    assert ONE_VALUE in [violation.rule for violation in perform(read_scenario(path)).violations]
    with pytest.raises(LabError, match="two values are chosen already"):
        break_it(lab)


@pytest.mark.slow
@pytest.mark.parametrize(
    "rule",
    [
        pytest.param(name, marks=() if name == "admit-at-once" else pytest.mark.soak)
        for name, rule in SAFETY_RULES.items()
        if rule.needs_new_disks
    ],
)
def test_a_wrong_rule_about_new_disks_leads_to_two_values(rule):
    lab = Lab()
    *_, end = break_it(lab, rule)
    play(lab, end.two_values)


@pytest.mark.slow
@pytest.mark.parametrize("moves", [["wipe A3"], ["wipe A3", "new-disk A3"]])
def test_a_search_replaces_the_disk_that_is_lost_already(moves):
    lab = Lab()
    lab.do(*moves)
    play(lab, first_finding(lab, "admit-at-once"))


@pytest.mark.slow
def test_a_search_continues_from_faults_and_from_a_first_violation():
    lab = Lab()
    lab.do("fail A1,A2", "partition L1", "slow-disks 0.5 s")
    play(lab, first_finding(lab, "small-quorum"))
    with pytest.raises(LabError, match="broken already"):
        break_it(lab, "")
    *_, end = break_it(lab)
    play(lab, end.two_values)


@pytest.mark.parametrize("mode", ["multi", "classic"])
def test_a_search_begins_in_a_live_cluster(mode):
    with new_cluster(ClusterConfig(mode=mode, past_bytes=1 << 24)) as cluster:
        cluster.submit("set k 5").result(30)
        lab = Lab.from_cluster(cluster)
    play(lab, unshortened_finding(lab, "accept-below"))


@pytest.mark.parametrize("tries", [8, pytest.param(200, marks=pytest.mark.soak)])
def test_under_the_right_rules_it_reports_what_it_tried_also_when_cancelled(tries):
    steps = [*break_it(Lab(), max_tries=tries)]
    assert steps[-1].best is None
    assert steps[2].text == f"Searching: 3 of {tries} branches."
    for step, count in ((steps[2], 3), (steps[-1], tries)):
        assert f"in {count} random branches under the right rules. That is no proof" in step.summary


def test_a_seed_repeats_its_search():
    assert first_finding(Lab(), "answer-first") == first_finding(Lab(), "answer-first")


def test_rules_that_the_search_cannot_expose_are_explained():
    with pytest.raises(LabError, match="only stops progress"):
        break_it(Lab(), "never-again")
    with pytest.raises(LabError, match="own-value"):
        break_it(Lab(), "own-valeu")
    assert "from scenario S32" in next(break_it(Lab(), "apply-early")).summary
    assert "in two instances" in next(break_it(Lab.single(), "apply-twice")).summary
    *_, end = break_it(Lab.single(), "no-floor", max_tries=3)
    assert "needs heartbeats" in end.summary


def test_a_leader_takes_one_snapshot_on_demand():
    lab = Lab()
    events = [entry.event for entry in lab.do("snapshot L1", "snapshot L1")]
    assert [event.applied for event in events if isinstance(event, SnapshotMade)] == [1]
    with pytest.raises(LabError, match="A1 is not a leader"):
        lab.do("snapshot A1")
