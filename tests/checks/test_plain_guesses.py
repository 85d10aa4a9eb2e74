"""Where a guess about a plain log decides the verdict, it is not checked, and the advice works."""

from __future__ import annotations

import json
import random
import re

import pytest

from paxos_engine import judge_trace
from tests.checks.foreign_logs import judged_plain, outcome
from tests.checks.plain_logs import accepted, decided, overruled, promised, random_lines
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
