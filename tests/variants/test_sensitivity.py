"""How much the whole search finds, as `docs/reference/variants.md` reports it."""

import json

import pytest

from paxos_engine import Lab
from paxos_engine.scenarios import WRONG_RULES
from tests.tui.command import call
from tests.variant_files import write_wrong_rule
from tests.variants.samples import (
    SAFE,
    UNSAFE,
    CommitsByHeartbeat,
    RepeatsItsVoteBeforeTheSync,
    ReportsAtMost32Votes,
    write_sample,
)

pytestmark = pytest.mark.real_time

NOT_FOUND = (
    CommitsByHeartbeat,
    RepeatsItsVoteBeforeTheSync,
    ReportsAtMost32Votes,
)
"""The unsafe variants for which the search has found no harm."""


def judge(file, folder, *options):
    code, out, err = call("explore", "--rule", file, "--json", "--save", str(folder), *options)
    assert not err
    return code, json.loads(out)


@pytest.mark.soak
@pytest.mark.parametrize("rule", WRONG_RULES)
def test_every_wrong_rule_is_unsafe_or_stuck(rule, tmp_path):
    code, report = judge(write_wrong_rule(tmp_path, rule), tmp_path)
    expected = "unsafe" if WRONG_RULES[rule].breaks == "safety" else "stuck"
    assert (code, report["verdict"]) == (1, expected)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rule", "seed"),
    [("claim-at-once", 116), ("never-again", 0), ("beat-unheard", 32), ("quorum-of-nacks", 8)],
)
def test_a_default_seed_is_stuck_under_each_rule_that_costs_progress(rule, seed, tmp_path):
    one_run = ("--runs=1", f"--seed={seed}", f"--record={tmp_path / 'run.jsonl'}")
    _, report = judge(write_wrong_rule(tmp_path, rule), tmp_path, *one_run)
    assert report["verdict"] == "stuck"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("rule", "verdict"), [("lease-read", "unsafe"), ("no-duplicates", "stuck")]
)
def test_a_scenario_gives_the_verdict_and_its_counterexample(rule, verdict, tmp_path):
    code, report = judge(write_wrong_rule(tmp_path, rule), tmp_path, "--runs=2", "--jobs=1")
    assert (code, report["verdict"]) == (1, verdict)
    assert report["finding"]["heading"].startswith("A counterexample from scenario ")
    assert report["finding"]["story"]


@pytest.mark.soak
@pytest.mark.parametrize("sample", UNSAFE)
def test_no_unsafe_variant_passes(sample, tmp_path):
    file = write_sample(tmp_path, sample)
    code, report = judge(file, tmp_path, "--rounds=1", "--runs=120")
    if report["verdict"] != "unsafe":
        code, report = judge(file, tmp_path, "--rounds=1")
    assert code in (1, 3)
    assert report["verdict"] == "unsafe" or sample in NOT_FOUND


def test_the_variant_that_the_search_misses_is_unsafe(tmp_path):
    lab = Lab(write_sample(tmp_path, CommitsByHeartbeat), leaders=3)
    lab.do("deliver accept L1->L3", "hold heartbeat L2->*", "claim L2")
    lab.do("deliver prepare L2->A2,A3", "deliver promise A2,A3->L2", "submit Y at L2")
    lab.do("deliver accept L2->A2,A3,L1", "deliver accepted A2,A3->L1", "wait 0.21 s")
    assert lab.violations[0].kind == "learned another"


@pytest.mark.parametrize(
    "options",
    [
        pytest.param(("--runs=8", "--rounds=1", "--jobs=1"), marks=pytest.mark.slow, id="small"),
        pytest.param((), marks=pytest.mark.soak, id="default"),
    ],
)
@pytest.mark.parametrize("sample", SAFE)
def test_a_safe_variant_raises_no_alarm(sample, options, tmp_path):
    _, report = judge(write_sample(tmp_path, sample), tmp_path, *options)
    assert report["verdict"] in ("no harm found", "not checked")
    assert report["scripts"]
    assert report["contended_takeovers"]["branches"]
