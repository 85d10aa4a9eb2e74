"""Where a guess about a plain log decides the verdict, it is not checked, and the advice works."""

import json
import random
import re

import pytest

from paxos_engine import judge_trace
from tests.checks.foreign_logs import judged_plain, outcome
from tests.checks.plain_logs import accepted, chosen, decided, overruled, promised, random_lines
from tests.trace.other_program import HEADER, encoded
from tests.work_budget import seeds

# --- the size of the cluster ---------------------------------------------------------------------

DECIDED_ON_TWO_VOTES = promised("abc", 1) + accepted("ab", 1) + decided("abcde")
OTHER_DECIDERS = accepted("abc", 1, instance=1) + decided("ade", instance=1)


def advised_sizes(judgement):
    return [int(size) for size in re.findall(r"--acceptors (\d+)", judgement.why_unchecked)]


@pytest.mark.parametrize(
    ("lines", "with_five", "with_three"),
    [
        (DECIDED_ON_TWO_VOTES, "not checked", "safe"),
        (
            accepted("a", 1) + accepted("b", 2) + decided("a") + OTHER_DECIDERS,
            "not checked",
            "departs",
        ),
        (accepted("ab", 1) + accepted("c", 2, "y") + OTHER_DECIDERS, "not checked", "violated"),
    ],
)
def test_nodes_that_only_decide_may_be_acceptors(lines, with_five, with_three):
    judgement = judged_plain(lines)
    assert (outcome(judgement), advised_sizes(judgement)) == ("not checked", [5, 3])
    assert outcome(judged_plain(lines, acceptors=5)) == with_five
    assert outcome(judged_plain(lines, acceptors=3)) == with_three


@pytest.mark.parametrize(
    ("lines", "options", "verdict"),
    [
        (promised("abc", 1) + accepted("ab", 1) + decided("de"), {}, "safe"),
        (accepted("ab", 1) + decided("abc"), {}, "safe"),
        (OTHER_DECIDERS, {}, "safe"),
        (DECIDED_ON_TWO_VOTES, {"phase2": 2}, "safe"),
        (OTHER_DECIDERS + accepted("c", 2, "y", 1), {}, "violated"),
        (DECIDED_ON_TWO_VOTES + decided("e", "y"), {}, "violated"),
    ],
    ids=[
        "learners",
        "a third node",
        "enough votes",
        "a given quorum",
        "overruled",
        "two decisions",
    ],
)
def test_a_verdict_that_no_size_changes_stays(lines, options, verdict):
    assert judged_plain(lines, **options).verdict == verdict


@seeds(150, 10_000)
def test_the_size_is_asked_for_exactly_if_it_changes_the_verdict(seeds):
    for seed in seeds:
        rng = random.Random(seed)
        lines = random_lines(rng, "xxxxxy") + accepted("abc", 1, instance=2)
        lines += decided("ade", instance=2)
        options = {"votes_only": rng.random() < 0.3, "phase2": rng.choice([None, None, 2, 3])}
        judgement = judged_plain(lines, **options)
        sizes = [5, judgement.plain.acceptors]
        outcomes = {outcome(judged_plain(lines, acceptors=size, **options)) for size in sizes}
        assert advised_sizes(judgement) == (sizes if len(outcomes) > 1 else []), seed
        assert outcome(judgement) == ("not checked" if len(outcomes) > 1 else min(outcomes)), seed


def test_the_library_takes_the_size_too(tmp_path):
    path = tmp_path / "log.jsonl"
    path.write_text("\n".join(map(json.dumps, DECIDED_ON_TWO_VOTES)))
    assert judge_trace(path).verdict == "not checked"
    assert judge_trace(path, acceptors=3).verdict == "safe"
    path.write_bytes(b"".join(encoded([HEADER])))
    with pytest.raises(ValueError, match="acceptors is for a plain log"):
        judge_trace(path, acceptors=3)


# --- values that a logger has emptied ------------------------------------------------------------


@pytest.mark.parametrize("value", [{}, [], "[object Object]"])
@pytest.mark.parametrize(
    "more", [[], accepted("ab", 1, None, 1), promised("a", 0)], ids=["alone", "no-op", "departure"]
)
def test_a_log_of_emptied_values_is_not_checked(value, more):
    judgement = judged_plain(overruled(old=value, new=value) + more)
    assert outcome(judgement) == "not checked"
    assert judgement.why_unchecked.startswith(f"every command is logged as {json.dumps(value)}")


@pytest.mark.parametrize("values", [[""], [0], ["{}"], [[{}]], [None], ["x", {}], [{}, "x"]])
def test_any_other_values_can_be_safe(values):
    lines = [line for at, value in enumerate(values) for line in accepted("ab", 1, value, at)]
    assert judged_plain(lines).verdict == "safe"


def test_emptied_values_hide_no_other_finding():
    assert judged_plain(overruled(old={}, new=None)).verdict == "violated"
    assert "no quorum" in judged_plain(accepted("a", 1, {}) + decided("a", {})).why_unchecked


# --- a promise whose instance has another name ---------------------------------------------------


def promise_with(**fields):
    return [promised("a", 2, None)[0] | {"pid": 7} | fields]


@pytest.mark.parametrize("key", ["slot", "fromInstance", "from_slot", "LogIndex", "inst"])
@pytest.mark.parametrize("instance", [1, "1", 1.0, -1])
def test_a_violation_that_rests_on_an_unread_field_is_not_checked(key, instance):
    judgement = judged_plain(promise_with(**{key: instance}) + accepted("ab", 1))
    assert judgement.verdict == "not checked"
    assert judgement.why_unchecked.startswith(f"line 1: the verdict depends on whether {key!r}")


@pytest.mark.parametrize(
    ("fields", "verdict"),
    [({"instance": 1}, "safe"), ({"from_instance": 1}, "safe"), ({"from_instance": 0}, "violated")],
)
def test_each_advice_about_an_unread_field_gives_a_verdict(fields, verdict):
    assert judged_plain(promise_with(slot=1, **fields) + accepted("ab", 1)).verdict == verdict


def test_either_of_two_fields_may_be_the_instance():
    why = judged_plain(promise_with(log_index=0, slot=1) + accepted("ab", 1)).why_unchecked
    assert "'log_index' or 'slot'" in why


@pytest.mark.parametrize(
    ("lines", "kind"),
    [
        (promise_with(slot=0) + accepted("a", 1), "accepted lower"),
        (promise_with(slot="9" * 5_000) + accepted("a", 1), "accepted lower"),
        (promise_with(slot=1) + accepted("a", 1, instance=None), "accepted lower"),
        (promise_with(slot=1) + promised("b", 2, None) + accepted("ab", 1), "accepted lower"),
        (promise_with(slot=1) + accepted("ab", 1) + accepted("c", 2, "y"), "overrules chosen"),
    ],
    ids=["its own slot", "no instance", "a single decree", "another promise", "another rule"],
)
def test_a_violation_that_holds_either_way_is_the_only_one(lines, kind):
    assert [found.kind for found in judged_plain(lines).violations] == [kind]


@pytest.mark.parametrize(
    ("promise", "below"),
    [
        ({"ballot": 2}, promised("a", 1)),
        ({"ballot": [1, 2]}, accepted("a", [1, 1])),
    ],
    ids=["a promise", "a vote in the same round"],
)
def test_a_departure_is_not_checked_only_if_it_rests_on_an_unread_field(promise, below):
    def judged(slot, **options):
        vote = accepted("b", promise["ballot"])
        return judged_plain(promise_with(slot=slot, **promise) + below + vote, **options)

    assert judged(1).why_unchecked.startswith("line 1: the verdict depends on whether 'slot'")
    assert outcome(judged(0)) == "departs"
    assert judged(1, votes_only=True).verdict == "safe"


def test_an_unread_field_leaves_a_safe_log_safe():
    assert judged_plain(chosen() + promise_with(slot=1)).verdict == "safe"
