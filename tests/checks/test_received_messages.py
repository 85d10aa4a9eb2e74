"""A received message that is named like a promise or vote is not taken for its receiver's own."""

import json

import pytest

from tests.checks.foreign_logs import judged_plain
from tests.checks.plain_logs import accepted, chosen, decided, overruled, promised
from tests.checks.voting_runs import Run, plain_files, votes_below_its_promise
from tests.work_budget import seeds


def received(lines, by="c", key="from"):
    return [line | {"node": by, key: line["node"]} for line in lines]


@pytest.mark.parametrize("key", ["from", "src", "source", "sender", "peer", "acceptor"])
def test_late_answers_are_no_votes_below_a_promise(key):
    judgement = judged_plain(chosen() + promised("c", 2) + received(accepted("ab", 1), key=key))
    assert judgement.verdict == "not checked"
    assert judgement.why_unchecked.startswith("line 7: this 'accepted' repeats a line of its")


def test_a_received_promise_does_not_bind_its_receiver():
    promises = promised("ab", 2)
    judgement = judged_plain(chosen() + promises + received(promises) + accepted("c", 1))
    assert judgement.verdict == "not checked"
    assert judgement.why_unchecked.startswith("line 8: this 'promised' repeats")


def test_a_received_vote_completes_no_quorum():
    votes = accepted("ab", 1) + accepted("a", 1, "z", instance=1)
    judgement = judged_plain(votes + received(votes) + decided("c", "z", instance=1))
    assert "no quorum has voted for it" in judgement.why_unchecked


@pytest.mark.parametrize("unset", [{}, {"from": None}])
@pytest.mark.parametrize(("new", "verdict"), [("x", "safe"), ("y", "violated")])
def test_messages_that_make_no_difference_are_other_output(new, verdict, unset):
    own = [line | unset for line in overruled(new=new)]
    judgement = judged_plain(own + received(accepted("ab", 1), by="leader"))
    assert (judgement.verdict, judgement.header.acceptors) == (verdict, ("a", "b", "c"))
    assert (judgement.plain.votes, judgement.other_lines) == (3, 2)


@pytest.mark.parametrize("senders", ["a", "ad"], ids=["one leader", "a sender without a vote"])
def test_a_vote_with_a_sender_may_still_break_a_promise(senders):
    judgement = judged_plain(chosen() + promised("c", 2) + received(accepted(senders, 1)))
    assert judgement.verdict == "violated"
    assert "a received message or a refusal" in judgement.plain.possible_causes


def test_a_promise_to_two_leaders_that_share_a_ballot_binds():
    promises = promised("ab", 2)
    assert judged_plain(promises + received(promises) + accepted("c", 1)).verdict == "violated"


def test_a_decision_with_a_sender_counts():
    lines = accepted("ab", 1) + decided("ab") + received(decided("ab"))
    assert judged_plain(lines).plain.decisions == 4


def test_a_misspelt_vote_is_not_called_a_copy_of_its_senders_line():
    misspelt = accepted("c", 2, "y")[0] | {"event": "acepted", "from": "a"}
    judgement = judged_plain([*chosen(), misspelt, *received(accepted("ab", 1), by="a")])
    assert judgement.why_unchecked.startswith("line 6: 'acepted' has the fields of a vote")


def with_its_leader(line):
    is_asked = "ballot" in line and line["ballot"][1] != line["node"]
    return line | {"from": line["ballot"][1]} if is_asked else line


@seeds(20, 1_000)
def test_naming_the_leader_changes_nothing_in_the_judgement(seeds):
    for seed in seeds:
        run = Run(seed)
        for steps in filter(None, [run.steps, votes_below_its_promise(run)]):
            lines = [json.loads(line) for file in plain_files(run, steps, list) for line in file]
            assert judged_plain(map(with_its_leader, lines)) == judged_plain(lines), seed


@seeds(20, 1_000)
def test_a_correct_run_is_not_violated_by_the_answers_to_its_leaders(seeds):
    for seed in seeds:
        run = Run(seed, designs=())
        lines = [json.loads(line) for file in plain_files(run, run.steps, list) for line in file]
        if any(line["event"] == "decided" for line in lines):
            for answer in [line for line in lines if line["event"] in ("promised", "accepted")]:
                lines += received([answer], by=answer["ballot"][1])
        assert judged_plain(lines, acceptors=len(run.nodes)).verdict != "violated", seed
