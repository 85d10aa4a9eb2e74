"""Chains of takeovers reach promises that disagree, whichever class a variant replaces."""

from __future__ import annotations

import random
from functools import partial

import pytest

from paxos_engine import RIGHT, Lab
from paxos_engine.lab.takeovers import play_random_branch
from paxos_engine.roles.quorum import Quorums
from paxos_engine.scenarios.variant_file import load_variant
from paxos_engine.simulation import local_players
from paxos_engine.variants.chains import chain_searches, savable_branch
from tests.variant_files import OWN_VALUE, write_variant
from tests.variants.samples import PrefersCommands, RestoresFirstVote, write_sample


def first_finding(file, quorums=None):
    variant = load_variant(file)
    search = chain_searches(variant.classes, 1000, quorums)[0]
    lab = search.open_lab(variant)
    findings = (search.try_chain(lab, 0, index) for index in range(search.chains))
    return lab, next(filter(None, findings))


@pytest.mark.quick_one_in(2)
@pytest.mark.parametrize("sample", [RestoresFirstVote, PrefersCommands])
def test_contended_chains_choose_two_values(sample, tmp_path):
    lab, finding = first_finding(write_sample(tmp_path, sample))
    assert finding.violation.kind == "two values"
    branch = savable_branch(lab, finding)
    assert branch.violations
    branch.switch_rules("")
    assert not branch.violations


@pytest.mark.parametrize(
    "chains",
    [4, pytest.param(60, marks=pytest.mark.slow), pytest.param(2000, marks=pytest.mark.soak)],
)
def test_the_right_rules_keep_every_invariant_in_contended_chains(chains):
    start = Lab(leaders=3)
    for seed in range(chains):
        lab = start.fork()
        play_random_branch(lab, random.Random(seed), lambda lab: False, contended=True)
        assert not lab.violations
        assert {lab.status(name) for name in ("A1", "A2", "A3", "L1", "L2", "L3")} == {"up"}


def test_the_state_of_a_variant_has_seen_the_opening(tmp_path):
    body = """
        kinds = ()
        def receive(self, envelope, now):
            self.kinds += (type(envelope.message).__name__,)
            return super().receive(envelope, now)
    """
    variant = load_variant(write_variant(tmp_path, "acceptor", body))
    contended, ordinary = chain_searches(variant.classes, 1000)
    for search in (contended, ordinary):
        assert "Prepare" in search.open_lab(variant).role("A1").kinds


def test_chains_use_the_given_quorums_which_no_saved_branch_has(tmp_path):
    quorums = Quorums(("A1", "A2", "A3", "A4"), 3, 2)
    lab, finding = first_finding(write_variant(tmp_path, "leader_protocol", OWN_VALUE), quorums)
    assert lab.config.quorums == quorums
    assert savable_branch(lab, finding) is None


@pytest.mark.slow
@pytest.mark.real_time
def test_workers_find_the_chain_that_one_process_finds_first(tmp_path):
    file = write_sample(tmp_path, PrefersCommands)
    _, expected = first_finding(file)
    variant = load_variant(file)
    search = chain_searches(variant.classes, 1000)[0]
    with local_players(2, partial(load_variant, file)) as workers:
        *harmless, found = search.play(variant, 0, workers.executor)
    assert not any(harmless)
    assert found == expected
    assert search.try_chain(search.open_lab(variant), 0, len(harmless)) == found


def test_a_single_run_has_no_chains():
    assert chain_searches(RIGHT, 1) == []
