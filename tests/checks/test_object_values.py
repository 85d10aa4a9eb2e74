"""The copies of one object are not taken for several values because their addresses differ."""

import json

import pytest

from tests.checks.foreign_logs import judged_plain
from tests.checks.plain_logs import accepted, overruled, promised
from tests.checks.voting_runs import Run, plain_files
from tests.work_budget import seeds

COMMAND = "<__main__.Command object at 0x7f3a5c1d2e5%s>"


def votes_for_copies(text=COMMAND, instance=0):
    return accepted("a", 1, text % "a", instance) + accepted("b", 1, text % "b", instance)


@pytest.mark.parametrize(
    "text",
    [
        COMMAND,
        "<kv.Put object at 0x000001F3A5C1D2E%s>",
        "Put(key='k', done=<function reply at 0x7f3a5c1d2e5%s>)",
        "#<Kv::Put:0x000055d0c8a3b2f%s @key=1>",
        "kv.Store$Put@1b6d358%s",
        "Put[data=[B@1b6d358%s]",
    ],
)
def test_copies_of_an_object_are_not_checked(text):
    judgement = judged_plain(promised("ab", 1) + votes_for_copies(text))
    assert judgement.verdict == "not checked"
    assert judgement.why_unchecked.startswith("line 3: the value seems to hold the address")
    assert judgement.why_unchecked.endswith("differs between commands, such as its id")


@pytest.mark.parametrize("text", ["0x7f3%s", "write at 0x1%s", "C1@1234567%s", "a.Lee@cafe%s.org"])
def test_other_hexadecimal_numbers_tell_values_apart(text):
    assert judged_plain(votes_for_copies(text)).verdict == "violated"


@pytest.mark.parametrize(
    ("harm", "kind"),
    [
        (promised("c", 2) + accepted("c", 1, COMMAND % "c"), "accepted lower"),
        (accepted("c", 2, "<__main__.NoOp object at 0x7f3a5c1d2e50>"), "overrules chosen"),
    ],
)
def test_a_violation_that_needs_no_address_is_the_only_one(harm, kind):
    assert [it.kind for it in judged_plain(votes_for_copies() + harm).violations] == [kind]


def test_nodes_that_share_their_objects_get_a_verdict():
    one, other = COMMAND % 0, COMMAND % 8
    assert judged_plain(overruled(old=one, new=one)).verdict == "safe"
    assert judged_plain(overruled(old=one, new=other)).verdict == "violated"
    assert judged_plain(accepted("a", 1, one) + accepted("bc", 1, other)).verdict == "violated"


def test_forked_processes_may_use_one_address_by_chance():
    copies = votes_for_copies(instance=1) + votes_for_copies(instance=2)
    assert judged_plain(accepted("ab", 1, COMMAND % 0) + copies).verdict == "not checked"


def test_other_values_say_nothing_about_shared_objects():
    no_ops = accepted("abc", 1, None, instance=1)
    assert judged_plain(no_ops + votes_for_copies()).verdict == "not checked"


def test_a_node_may_vote_for_two_copies():
    votes = accepted("a", 1, COMMAND % 0) + accepted("a", 1, COMMAND % 8)
    assert judged_plain(votes).verdict == "not checked"


@seeds(20, 1_000)
def test_a_correct_run_is_not_violated_by_its_addresses(seeds):
    for seed in seeds:
        run = Run(seed)
        lines = [json.loads(line) for file in plain_files(run, run.steps) for line in file]
        for line in lines:
            if "value" in line:
                line["value"] = [COMMAND % run.rng.getrandbits(20)]
        judgement = judged_plain(lines, acceptors=len(run.nodes), phase2=run.phase2)
        assert judgement.verdict != "violated", seed
