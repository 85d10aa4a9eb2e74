"""Every kind of fault has a row in the table, and all that the row refers to exists."""

from dataclasses import fields

import pytest

from paxos_engine.faults.plan import FaultPlan
from paxos_engine.faults.rules import CALM, FaultRules
from paxos_engine.roles import events as ev
from paxos_engine.trace.view.incidents.kinds import TRAITS, IncidentKind
from paxos_engine.trace.view.incidents.summary import describe, describe_lasting, name_cause
from paxos_engine.why.sentences import SENTENCES
from paxos_tui.picture.status import active_faults
from tests.tui.activity_runs import RunBuilder
from tests.tui.folding.stretches import view_of


def changed(change) -> ev.FaultsChanged:
    plan = FaultPlan(1)
    change(plan)
    return ev.FaultsChanged(plan.to_dict(), "")


EXAMPLES = {
    "down": (ev.Failed(), "A1 is down", []),
    "paused": (ev.Paused(), "A1 is paused", []),
    "wiped": (ev.Crashed("wipe", ""), "A1 is wiped", []),
    "split": (
        changed(lambda plan: plan.partition([["A1"]])),
        "A1 is cut off",
        ["SPLIT: 2 of 3 connected"],
    ),
    "cut links": (
        changed(lambda plan: plan.cut("L2", "A1")),
        "the link from L2 to A1 is cut",
        ["1 LINK CUT"],
    ),
    "bad network": (
        changed(lambda plan: plan.set_profile("lossy")),
        "the network is lossy",
        ["ADVERSARY: LOSSY"],
    ),
    "narrow links": (
        changed(lambda plan: plan.set_bandwidth(250_000)),
        "the links are limited to 2 Mbit/s",
        ["LINKS: 2 Mbit/s"],
    ),
    "slow disk": (
        changed(lambda plan: plan.set_disk_delay(0.5)),
        "every disk is slow",
        ["DISKS SLOW"],
    ),
}


def test_every_kind_has_a_row() -> None:
    assert set(TRAITS) == set(IncidentKind)


@pytest.mark.parametrize("kind", [kind for kind in TRAITS if TRAITS[kind].is_fault])
def test_a_fault_has_its_words_its_label_and_its_remedy(kind: IncidentKind) -> None:
    event, clause, labels = EXAMPLES[kind]
    view = view_of(RunBuilder().leads(0.1, "L2").add(1, "A1", event).entries)
    (incident,) = view.incidents
    assert (incident.kind, describe(incident), list(active_faults(view))) == (kind, clause, labels)
    assert "{" not in describe_lasting(incident) + name_cause([incident.condition])
    assert f"help: {incident.traits.remedy}" in SENTENCES
    assert incident.traits.miss_sentence in SENTENCES
    assert bool(labels) == bool(incident.traits.repair)
    if repair := incident.traits.repair:
        assert repair(view.fault_rules, incident.condition) == CALM


def test_every_fault_rule_is_repaired_by_some_row() -> None:
    plans = [event.plan for event, _, labels in EXAMPLES.values() if labels]
    variants_for_some_nodes = {"links", "disk_delays"}
    for field in fields(FaultRules):
        values = (getattr(FaultRules.from_trace(plan), field.name) for plan in plans)
        is_tried = any(value != getattr(CALM, field.name) for value in values)
        assert is_tried or field.name in variants_for_some_nodes, field.name


def test_misses_have_one_order() -> None:
    ranks = [traits.miss_rank for traits in TRAITS.values() if traits.miss_rank is not None]
    assert len(ranks) == len(set(ranks))
