"""The plan in an event is parsed into the rules that it was written from."""

import json

import pytest

from paxos_engine.faults.plan import FaultPlan
from paxos_engine.faults.profiles import PROFILES, LinkFaults
from paxos_engine.faults.rules import CALM, FaultRules


def test_every_kind_of_fault_survives_a_recording() -> None:
    plan = FaultPlan()
    plan.set_profile("lossy")
    plan.set_link("L1", "A2", LinkFaults(delay=1))
    plan.partition([("L2", "A3")])
    plan.cut("A1", "L1")
    plan.set_disk_delay(0.5)
    plan.set_disk_delay(2, ["A1"])
    rules = FaultRules.from_trace(json.loads(json.dumps(plan.to_dict())))
    assert rules == plan.rules
    assert rules.link_faults("L1", "A2").delay == 1
    assert rules.link_faults("A2", "L1") == PROFILES["lossy"]
    assert rules.sides(["L1", "L2", "A1", "A3"]) == [["L2", "A3"], ["L1", "A1"]]
    assert rules.summary() == (
        "custom, partition A3,L2, cut A1->L1, disks 0.5 s slow, disk of A1 2 s slow"
    )


def test_a_header_without_a_plan_has_no_faults() -> None:
    rules = FaultRules.from_trace({})
    assert rules == CALM
    assert not rules.has_adversary


def test_another_version_keeps_its_name_for_a_profile() -> None:
    rules = FaultRules.from_trace({"profile": "stormy", "everywhere": {"loss": 0.5, "burst": 3}})
    assert (rules.profile, rules.everywhere.loss) == ("stormy", 0.5)


@pytest.mark.parametrize("plan", [{"groups": 5}, {"cuts": [["L1"]]}, {"everywhere": {"loss": 7}}])
def test_a_damaged_plan_is_not_shown_as_calm(plan) -> None:
    assert FaultRules.from_trace(plan).summary() == "unknown"
