"""Scenarios and lessons judge a variant by its outcomes."""

from functools import cache

import pytest

from paxos_engine import RIGHT, Lab, write_trace
from paxos_engine.lab.search import SAFETY_RULES
from paxos_engine.roles.quorum import Quorums
from paxos_engine.scenarios.variant_file import load_variant
from paxos_engine.variants.scripts import built_in_scripts, play_script
from tests.tui.command import call
from tests.variant_files import write_variant, write_wrong_rule
from tests.variants.samples import SkipsRounds, write_sample


@cache
def scripts():
    return {script.name: script for script in built_in_scripts(RIGHT)}


def play(name, file):
    return play_script(scripts()[name], load_variant(file).classes)


@pytest.mark.quick_one_in(28)
@pytest.mark.parametrize("rule", SAFETY_RULES)
def test_a_script_exposes_each_unsafe_rule_as_a_variant(rule, tmp_path):
    variant = load_variant(write_wrong_rule(tmp_path, rule)).classes
    likeliest_first = sorted(
        scripts().values(),
        key=lambda script: (script.scenario.wrong_rule != rule, not script.is_single),
    )
    runs = (play_script(script, variant).run for script in likeliest_first)
    harmful = next(run for run in runs if run.harm)
    write_trace(tmp_path / "harm.jsonl", harmful.recording)
    assert call("check", str(tmp_path / "harm.jsonl")).returncode == 1


def test_the_recording_of_a_scenario_opens_in_the_lab(tmp_path):
    file = write_wrong_rule(tmp_path, "own-value")
    run = play("scenario S06", file).run
    write_trace(tmp_path / "harm.jsonl", run.recording)
    lab = Lab.from_recording(tmp_path / "harm.jsonl", max(run.harm.evidence), wrong_rule=file)
    assert lab.wrong_rule == "own-value.py"


def test_a_script_that_does_not_fit_counts_for_nothing(tmp_path):
    result = play("scenario S13", write_sample(tmp_path, SkipsRounds))
    assert (result.run.harm, result.error, result.stuck) == (None, "", "")


def test_acceptors_that_stop_at_their_own_assertion_are_stuck(tmp_path):
    result = play("scenario S19", write_wrong_rule(tmp_path, "no-duplicates"))
    assert result.stuck == "its assertions stop 2 of 3 acceptors, leaving no quorum"


@pytest.mark.parametrize(
    ("field", "body"),
    [
        ("acceptor_protocol", "def may_accept(self, number): typo"),
        ("acceptor_protocol", "def transition(self, message): return False"),  # our assertion
        ("acceptor", "def _vote(self, *given): assert self.name != 'A1'; super()._vote(*given)"),
    ],
)
def test_other_exceptions_are_errors(field, body, tmp_path):
    result = play("scenario S19", write_variant(tmp_path, field, body))
    assert result.error.startswith("mine.py")
    assert not result.stuck


def test_only_scripts_for_the_cluster_and_the_whole_variant_are_played(tmp_path):
    body = "def _propose_more(self, now, effects): pass"  # the textbook leader has its own
    variant = load_variant(write_variant(tmp_path, "leader", body)).classes
    chosen = built_in_scripts(variant, Quorums.majorities(("A1", "A2", "A3", "A4", "A5")))
    assert {(script.scenario.start.acceptors, script.is_single) for script in chosen} == {
        (5, False)
    }
