"""Every explanation can be produced at any moment of a run, and the oracle confirms it."""

import random
from collections.abc import Iterator, Sequence

import pytest

from paxos_engine import Entry
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Admit, Rejoin, TakeSnapshot
from paxos_engine.scenarios import WRONG_RULES, Scenario, WrongRule, shipped_scenarios
from paxos_engine.why.cell import explain_cell
from paxos_engine.why.event import explain_event
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.node import explain_node
from paxos_engine.why.reason import Explanation
from paxos_engine.why.sentences import SENTENCES, foreign, openings, stretches, unseen
from paxos_engine.why.takeover import explain_takeover
from paxos_engine.why.waits import explain_wait
from tests.bundled_scenarios import played
from tests.why.oracle import GENERAL_KINDS
from tests.why.oracle_instances import SENTENCE_CHECKS
from tests.why.questions import (
    everything_else,
    false_sentences,
)
from tests.why.random_runs import run
from tests.why.write_golden import explained, is_wrong
from tests.work_budget import one_in, seeds

MESSAGES = (ev.Sent, ev.Delivered, ev.Lost, ev.Duplicated, ev.Delayed, ev.Refused)
"""The events that trace level "protocol" omits."""

PLAYS = [
    pytest.param(scenario, wrong, id=f"{scenario.id}{' wrong' * wrong}")
    for scenario in shipped_scenarios()
    for wrong in (False, True)
    if scenario.wrong_rule or not wrong
]


def moments(entries: Sequence[Entry], seed: int) -> list[int]:
    """Return sample positions in a trace, including its end."""
    return [*sorted(random.Random(seed).sample(range(1, len(entries)), 3)), len(entries)]


def test_each_kind_of_sentence_is_confirmed_by_the_oracle() -> None:
    # test_unseen.py compares the sentences about missing events with the complete run.
    # Those about stretches need a load, and are in test_stretch.py.
    # Those about other programs are in test_foreign.py.
    # Those that open an explanation are in test_openings.py.
    elsewhere = {*unseen.SENTENCES, *stretches.SENTENCES, *foreign.SENTENCES, *openings.SENTENCES}
    assert {*SENTENCES} - elsewhere - GENERAL_KINDS == {*SENTENCE_CHECKS}


@seeds(1, many=60)
def test_what_is_said_of_an_instance_is_true_whatever_happens(seeds: range) -> None:
    for seed in seeds:
        entries = run(seed)
        when = moments(entries, seed)
        assert false_sentences(entries, when) == [], seed
        assert false_sentences(entries, when, known=300) == [], f"{seed}, from the last entries"
        short = [entry for entry in entries if not isinstance(entry.event, MESSAGES)]
        assert false_sentences(short, moments(short, seed)) == [], f"{seed}, without messages"


@pytest.mark.slow
@seeds(1, many=60)
def test_what_is_said_of_nodes_commands_and_events_is_true_whatever_happens(seeds: range) -> None:
    for seed in seeds:
        entries = run(seed)
        when = moments(entries, seed)
        assert false_sentences(entries, when, ask=everything_else) == [], seed
        partly = false_sentences(entries, when, known=300, ask=everything_else)
        assert partly == [], f"{seed}, from the last entries"
        short = [entry for entry in entries if not isinstance(entry.event, MESSAGES)]
        partly = false_sentences(short, moments(short, seed), ask=everything_else)
        assert partly == [], f"{seed}, without messages"


@pytest.mark.slow
@seeds(4, many=60)  # in the fourth run, a leader drops the promise of a replaced disk
def test_what_is_said_of_new_disks_is_true(seeds: range) -> None:
    def admissions(evidence: Evidence, entries: Sequence[Entry]) -> Iterator[Explanation]:
        view = evidence.view
        for node in (*view.leaders, *view.acceptors):
            yield explain_node(evidence, node.name)
            yield explain_cell(evidence, node.name, max(1, node.floor))
        for entry in [*filter(is_admission_step, entries)][-4:]:
            yield explain_event(evidence, entry)
        yield from filter(None, [explain_wait(view)])

    for seed in seeds:
        entries = run(seed, new_disks=True)
        for trace in (entries, [e for e in entries if not isinstance(e.event, MESSAGES)]):
            steps = [at + 1 for at, entry in enumerate(trace) if is_admission_step(entry)]
            when = sorted({*random.Random(seed).sample(steps, min(8, len(steps))), len(trace)})
            assert false_sentences(trace, when, ask=admissions) == [], seed


def is_admission_step(entry: Entry) -> bool:
    """Return whether an entry is about a new disk, or may be."""
    event = entry.event
    if isinstance(event, ev.Sent):
        return isinstance(event.body, Rejoin | TakeSnapshot | Admit)
    is_phase_one = isinstance(event, ev.Prepared) and event.reason == "rejoin"
    kinds = (ev.NewDisk, ev.Admitted, ev.PromiseDropped, ev.SnapshotMade, ev.Restarted)
    return is_phase_one or isinstance(event, kinds)


@pytest.mark.slow
@pytest.mark.parametrize("seed", [3317, 3449, 30_157])
def test_what_is_said_of_takeovers_and_long_waits_is_true(seed: int) -> None:
    """Promises for one instance; a third promise that tells more; a command applied in vain."""

    def takeovers(evidence: Evidence, entries: Sequence[Entry]) -> Iterator[Explanation]:
        yield from everything_else(evidence, entries)
        for number in evidence.view.takeovers.by_number:
            if (explanation := explain_takeover(evidence, number)) is not None:
                yield explanation

    entries = run(seed)
    assert false_sentences(entries, range(377, len(entries), 120), ask=takeovers) == []


@pytest.mark.quick_one_in(8)
@pytest.mark.parametrize("rule", one_in(4, WRONG_RULES.values()), ids=lambda rule: rule.name)
@seeds(1, many=8)
def test_what_is_said_is_true_where_a_rule_is_broken(seeds: range, rule: WrongRule) -> None:
    for seed in seeds:
        entries = run(seed, rule.rules)
        when = moments(entries, seed)
        assert false_sentences(entries, when, foresee=False) == [], seed
        assert false_sentences(entries, when, foresee=False, ask=everything_else) == [], seed


@pytest.mark.quick_one_in(25)
@pytest.mark.parametrize(("scenario", "wrong"), one_in(3, PLAYS))
def test_what_is_said_of_a_scenario_is_true_and_names_what_was_wrong(
    scenario: Scenario, wrong: bool
) -> None:
    performance = played(scenario.id, wrong)
    entries = performance.entries
    when = [len(entries) * part // 4 for part in range(1, 5)]
    assert false_sentences(entries, when, foresee=not wrong) == []
    assert false_sentences(entries, when[1::2], foresee=not wrong, ask=everything_else) == []
    breaks = wrong and WRONG_RULES[scenario.wrong_rule].breaks == "safety"
    assert any(map(is_wrong, explained(performance))) is breaks
