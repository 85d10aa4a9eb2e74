"""A plain log is read as people write it, and judged by the order of each node's own lines."""

import gzip
import itertools
import json
import random

import pytest

from paxos_engine import judge_trace
from paxos_engine.checks.safety import MAX_VIOLATIONS
from paxos_engine.checks.voting import cluster_size, instances
from paxos_engine.checks.voting.cluster_size import ClusterSizeError
from paxos_engine.trace.recording.plain.lines import is_plain_log
from tests.checks.foreign_logs import judged_plain, outcome
from tests.checks.plain_logs import (
    accepted,
    chosen,
    decided,
    overruled,
    promised,
    promised_from,
    random_lines,
)
from tests.checks.voting_runs import Run, plain_files
from tests.trace.other_program import HEADER, encoded
from tests.work_budget import seeds


def kinds(judgement):
    found = [*judgement.violations, *(it.violation for it in judgement.departures)]
    return [finding.kind for finding in found]


SAFE = {
    "one value": chosen(),
    "a value that cannot be chosen": accepted("a", 1) + promised("bc", 2) + accepted("b", 2, "y"),
    "a promise for all bars it": accepted("a", 1) + promised("bc", 2, None) + accepted("b", 2, "y"),
    "a higher vote bars it": accepted("a", 1) + accepted("bc", 2, "y"),
    "a promise for another instance": promised("a", 5, 1) + chosen(),
    "a decision stored as a vote": chosen() + promised("c", 5) + decided("c") + accepted("c", 1),
    "a shared whole number": promised("c", 1) + chosen() + accepted("c", 1),
    "a repeated promise and vote": chosen() + chosen(),
    "a lower vote in another instance": chosen(2) + accepted("a", 1, "y", 1),
    "a lower vote that repeats a decision": chosen() + chosen(2) + accepted("a", 1),
    "two votes under a shared number": accepted("ab", [1, 2]) + accepted("a", [1, 1]),
}

VIOLATED = [
    ("accepted lower", promised("a", 2) + accepted("a", 1)),
    ("accepted lower", promised("a", 2, None) + promised("a", 1) + accepted("a", 1)),
    ("accepted lower", promised("a", 2) + promised("a", 1, None) + accepted("a", 1)),
    ("accepted lower", chosen() + promised("c", 5) + accepted("c", 1) + decided("c")),
    ("accepted lower", promised("a", [1, 1]) + promised("a", [1, 2]) + accepted("a", [1, 1])),
    (
        "accepted lower",
        promised("a", [1, 2])
        + accepted("a", [1, 1])
        + promised("b", [1, 1])
        + promised("b", [1, 2]),
    ),
    ("number shared", accepted("a", 1) + accepted("b", 1, "y")),
    ("overrules chosen", overruled()),
    ("overrules chosen", accepted("c", 2, "y") + accepted("c", 3) + chosen()),
    ("overrules chosen", accepted("c", 3) + accepted("c", 2, "y") + chosen()),
    ("overrules chosen", chosen(3) + accepted("c", 2, "y") + accepted("cd", 1) + accepted("e", 1)),
    ("learned another", chosen() + decided("c", "y")),
    ("learned another", decided("c", "y") + accepted("ab", 1)),
    ("learned two", decided("a") + decided("b", "y")),
]

DEPARTS = [
    ("accepted below vote", accepted("abc", [1, 2]) + accepted("a", [1, 1], "y")),
    ("accepted below vote", chosen(2) + accepted("c", 2) + accepted("c", 1, "y")),
    (
        "accepted below vote",
        promised("a", [1, 1]) + chosen([1, 2]) + accepted("c", [1, 2]) + accepted("c", [1, 1]),
    ),
    ("promised lower", chosen(2) + promised("a", 1)),
    ("promised lower", chosen([1, 2]) + promised("a", [1, 1])),
    ("promised lower", chosen(2) + promised("a", 1, None)),
    ("promised lower", chosen() + promised("a", 3, None) + promised("a", 2)),
    ("promised lower", chosen() + promised("a", 3, None) + promised("a", 2, None)),
    ("accepted lower rank", promised("c", [1, 2]) + chosen([1, 1]) + accepted("c", [1, 1])),
    ("learned from mixed votes", accepted("a", 1) + accepted("b", 2) + decided("b")),
    ("learned unvoted no-op", chosen() + decided("a", None, 1)),
]

NOT_CHECKED = [
    ("no quorum has voted for it. That is a bug, unless", accepted("a", 1) + decided("a")),
    ("no quorum has voted", accepted("a", 1) + decided("abc") + accepted("bc", 1)),
    (
        "may still be chosen under 1. That",
        promised("ab", 1) + accepted("a", 1) + accepted("b", 2, "y"),
    ),
    ("log the promises too", accepted("a", 1) + accepted("b", 2, "y")),
    ("no line is a vote", promised("abc", 1) + decided("a")),
    ("line 6: the ballot [2, 1] cannot be compared with 1 (line 1)", overruled(1, [2, 1])),
    ("unclear whether 'n10' is above 'n9'", overruled([1, "n10"], [1, "n9"])),
    ("'ballot' is 'n1-3', but should be", chosen("n1-3")),
    ("'ballot' is {", chosen({"round": 1})),
    ("'ballot' is True", chosen(True)),
    ("line 6: 'instance' is missing", chosen() + accepted("c", 1, instance=None)),
    ("'instance' is 'k'", accepted("c", 1, instance="k")),
    ("lacks 'node', which", [{"event": "accepted"}]),
    ("; accepted lacks 'value'", [{"event": "accepted"}]),
    ("line 6: this is not JSON: each event should be one", [*chosen(), b"{'event': 'accepted'}\n"]),
    (
        "line 6: this event is wrapped in 'fields', but the one in line 1 is not",
        [*chosen(), {"fields": accepted("c", 2, "y")[0]}],
    ),
    ("line 6: this is the header", [*chosen(), *encoded([HEADER])]),
    ("line 6: this is no text in UTF-8", [*chosen(), json.dumps(chosen()[0]).encode("utf-16")]),
    ("damaged at line 6: it ends in the middle", [*chosen(), b'{"node": "c", "ev']),
]


def layouts(lines):
    """Return the same log as one file, as a file for each node, and as those joined backwards."""
    nodes = sorted({line["node"] for line in lines})
    files = [[line for line in lines if line["node"] == node] for node in nodes]
    return [lines], files, [[line for file in reversed(files) for line in file]]


@pytest.mark.parametrize("name", SAFE)
def test_what_breaks_no_rule_is_safe(name):
    for files in layouts(SAFE[name]):
        assert judged_plain(*files).verdict == "safe"


@pytest.mark.parametrize(("kind", "lines"), VIOLATED)
def test_a_violation_is_found_in_any_layout(kind, lines):
    assert kind in kinds(judged_plain(lines, phase2=2))
    for files in layouts(lines):
        assert judged_plain(*files, phase2=2).verdict == "violated"


@pytest.mark.parametrize(("kind", "lines"), DEPARTS)
def test_a_departure_has_its_lines_and_can_be_made_a_warning(kind, lines):
    judgement = judged_plain(lines)
    assert (outcome(judgement), kinds(judgement)) == ("departs", [kind])
    assert judgement.departures[0].proof[-1].line == len(lines)
    lenient = judged_plain(lines, votes_only=True)
    assert (lenient.verdict, [warning.kind for warning in lenient.leads]) == ("safe", [kind])


@pytest.mark.parametrize(("reason", "lines"), NOT_CHECKED)
def test_what_cannot_be_judged_is_not_checked_and_says_why(reason, lines):
    judgement = judged_plain(lines, votes_only=True)
    assert judgement.verdict == "not checked"
    assert reason in judgement.why_unchecked


@pytest.mark.parametrize(
    ("lines", "places"),
    [
        (accepted("a", 1) + accepted("b", 1, "y"), "line 1 and line 2"),
        (accepted("ab", 1) + accepted("bc", 1, "y"), "line 1 and line 3"),
        (accepted("ab", 1) + accepted("ac", 1, "y"), "line 1 and line 3"),
        (promised("c", 2) + accepted("c", 1) + accepted("b", 1, "y"), "line 2 and line 3"),
    ],
    ids=["two nodes", "both chosen", "one node", "behind another violation"],
)
def test_two_proposers_are_the_first_cause_of_two_values_under_one_ballot(lines, places):
    first, *_ = judged_plain(lines).plain.possible_causes.splitlines()
    assert f"({places}). Most often, two proposers use the same ballot: give each its own" in first


def test_a_ballot_that_is_shared_in_another_instance_is_no_cause_of_the_violation():
    shared = accepted("a", 5, "p", instance=1) + accepted("b", 5, "q", instance=1)
    judgement = judged_plain(accepted("ab", 1) + accepted("bc", 2, "y") + shared)
    assert "number shared" in [violation.kind for violation in judgement.violations[1:]]
    assert judgement.plain.possible_causes == ""


def test_a_second_run_under_the_same_ballot_is_named_as_a_possible_cause():
    causes = judged_plain(chosen() + chosen(value="y")).plain.possible_causes
    assert "(line 3 and line 8)" in causes
    assert "several runs" in causes


@pytest.mark.parametrize(
    "files",
    [
        [overruled()],
        [accepted("ab", 1) + decided("a") + decided("b", "y")],
        [promised("c", 3), overruled()],
        [promised("a", [1, "n9"]) + promised("a", [1, "n10"]) + decided("a") + decided("b", "y")],
    ],
    ids=["ascending", "two nodes", "files in unknown order", "ballots in unknown order"],
)
def test_no_causes_are_named_unless_a_node_surely_contradicts_itself(files):
    judgement = judged_plain(*files)
    assert (judgement.verdict, judgement.plain.possible_causes) == ("violated", "")


def in_each_order_of_files(lines):
    """Yield the judgements of a log with a file for each node."""
    files = [[line for line in lines if line["node"] == node] for node in "abc"]
    return itertools.starmap(judged_plain, itertools.permutations(files))


@pytest.mark.parametrize(
    ("count", "second_deciders"), [(1, ""), (1, "b"), (1, "c"), (MAX_VIOLATIONS + 1, "")]
)
def test_a_decision_with_a_quorum_is_not_blamed_in_any_order_of_files(count, second_deciders):
    lines = []
    for instance in range(count):
        lines += accepted("ac", 1, "x", instance) + decided("a", "x", instance)
        lines += accepted("ab", 2, "y", instance) + decided(second_deciders, "y", instance)
    leads = {kinds(judgement)[0] for judgement in in_each_order_of_files(lines)}
    assert leads == {"two values"}


@pytest.mark.parametrize(("value", "instance"), [("z", 0), ("x", 1)])
def test_a_decision_without_a_quorum_is_still_blamed_beside_two_values(value, instance):
    first = decided("a", value, instance) + accepted("ab", 2, "y", instance)
    second = accepted("ab", 2, "y") + accepted("cd", 1)
    judgement = judged_plain(first, second, acceptors=4, phase2=2)
    assert kinds(judgement)[0] == "two values"
    assert "learned another" in kinds(judgement)


@pytest.mark.parametrize(("value", "lead"), [("y", "learned two"), ("x", "accepted lower")])
def test_a_vote_is_a_copy_only_of_its_own_nodes_decision(value, lead):
    lines = decided("a") + decided("b", "y") + promised("b", 2) + accepted("b", 1, value)
    assert {kinds(judged_plain(*files))[0] for files in layouts(lines)} == {lead}


@pytest.mark.parametrize("second_ballot", [2, 1], ids=["two ballots", "a shared ballot"])
def test_two_chosen_values_lead_although_their_decisions_stand_first(second_ballot):
    lines = decided("p") + decided("q", "y") + accepted("ab", 1)
    lines += accepted("bc", second_ballot, "y")
    for files in layouts(lines):
        judgement = judged_plain(*files)
        assert (kinds(judgement)[0], len(judgement.proof)) == ("two values", 4)


def test_a_shared_ballot_chooses_the_value_with_a_quorum_whichever_is_read_first():
    lines = accepted("a", 1, "z") + accepted("bc", 1) + accepted("ab", 2, "y")
    assert {kinds(judgement)[0] for judgement in in_each_order_of_files(lines)} == {"two values"}


def test_of_two_decisions_the_one_without_a_quorum_is_blamed():
    lines = decided("p") + decided("q", "y") + accepted("ab", 1)
    for files in layouts(lines):
        assert judged_plain(*files).violations[0].text.startswith('q decided "y"')


def test_the_leading_violation_is_kept_among_too_many():
    many = [line for at in range(MAX_VIOLATIONS + 1) for line in accepted("c", 1, instance=at + 1)]
    lines = promised("c", 2, None) + many + accepted("ab", 1) + accepted("ab", 2, "y")
    judgement = judged_plain(lines)
    assert kinds(judgement)[0] == "two values"
    assert (len(judgement.violations), judgement.omitted_violations) == (MAX_VIOLATIONS, 3)


@seeds(100, 10_000)
def test_the_order_of_lines_between_nodes_changes_neither_verdict_nor_cause(seeds, monkeypatch):
    monkeypatch.setattr(instances, "MAX_UNPACKED", 1)

    def cause(files):
        judgement = judged_plain(*files)
        instance = judgement.plain.table[0][0] if judgement.violations else None
        return outcome(judgement), tuple(kinds(judgement)[:1]), instance

    for seed in seeds:
        lines = random_lines(random.Random(seed))
        assert len(set(map(cause, layouts(lines)))) == 1, seed


def test_a_disagreement_counts_even_beside_a_malformed_line():
    malformed = {"node": "c", "event": "decided"}
    assert judged_plain([malformed, *overruled()]).verdict == "not checked"
    assert judged_plain([malformed, *chosen(), *decided("c", "y")]).verdict == "violated"


def test_a_violation_counts_although_a_file_is_cut():
    assert judged_plain([*overruled(), b'{"node": "c", "ev']).verdict == "violated"


@pytest.mark.parametrize(
    ("low", "high"),
    [
        (9, 10), (-1, 0), (1.5, 2), (2**70, 2**70 + 1), ("9", "10"), ([1, 9], [2, 0]),
        ([1, "b"], [2, "a"]), ("3.2", "3.10"), ("(9, 2)", "(10, 1)"), ("9:n2", "10:n1"),
        ("1.L2", "2.L1"), ("3-1", "3-2"), ("3_1", "3_2"), ([1, "9"], [1, "10"]),
    ],
)  # fmt: skip
def test_ballots_are_ordered_as_their_programs_order_them(low, high, monkeypatch):
    monkeypatch.setattr(instances, "MAX_UNPACKED", 1)
    elsewhere = promised("a", low, 1)  # so that instance 0 is packed in between
    assert kinds(judged_plain(chosen(low) + elsewhere + accepted("c", high, "y"))) == [
        "overrules chosen"
    ]
    assert judged_plain(chosen(high) + elsewhere + accepted("c", low, "y")).verdict == "safe"


@pytest.mark.parametrize(
    ("one", "other", "verdict"),
    [
        ({"a": 1, "b": [2.0]}, {"b": [2], "a": 1}, "safe"),
        (1, 1.0, "safe"),
        ("\ud800", "\ud800", "safe"),
        (1, "1", "violated"),
        (1, True, "violated"),
        (None, "null", "violated"),
        ([1, 2], [2, 1], "violated"),
    ],
)
def test_values_are_compared_as_json(one, other, verdict):
    assert judged_plain(accepted("a", 1, one) + accepted("b", 1, other)).verdict == verdict


def test_a_line_over_the_limit_is_named_and_never_decoded_whole(monkeypatch):
    monkeypatch.setattr("paxos_engine.trace.recording.plain.log.MAX_PLAIN_LINE_BYTES", 1 << 20)
    long_vote = accepted("c", 2, "y" * (1 << 20))
    why = judged_plain(chosen() + long_vote).why_unchecked
    assert why.startswith("damaged at line 6: the line is longer than 1 MiB")
    assert judged_plain(overruled() + long_vote).verdict == "violated"


def test_a_log_without_instances_is_a_single_decree():
    lines = [{key: it for key, it in line.items() if key != "instance"} for line in overruled()]
    (violation,) = judged_plain(lines).violations
    assert violation.text == 'c accepted "y" under 2, although "x" is chosen under 1'


def test_what_loggers_add_changes_nothing():
    def logged(count, line):
        line = {"Level": "INFO", "time": "noon", "seq": 7} | {
            k.title(): it for k, it in line.items()
        }
        line["Event"] = {"decided": "Learned"}.get(line["Event"], line["Event"].upper())
        prefix = ["\ufeff", "INFO:root:", ""][count % 3]
        return f"{prefix}{json.dumps(line)}\r\n".encode()

    noise = [b"event=accepted {up}\n", b"\n", {"msg": "hello"}, {"event": "gc"}, {"event": "gc"}]
    judgement = judged_plain([*noise, *(logged(*it) for it in enumerate(overruled()))])
    assert [proof.line for proof in judgement.proof] == [8, 9, 13]
    assert (judgement.other_lines, judgement.plain.unknown_events) == (2, {"gc": 2})
    assert (judgement.plain.promises, judgement.plain.votes, judgement.plain.decisions) == (4, 3, 1)


def test_the_acceptors_are_those_that_promise_or_vote_and_at_least_three():
    def size(lines, **options):
        judgement = judged_plain(lines, **options)
        return judgement.plain.acceptors, judgement.header.quorum[1]

    assert size(accepted("a", 1)) == (3, 2)
    assert size(accepted([0, "0", 1], 1) + promised("cd", 1) + decided("xyz")) == (4, 3)
    assert size(accepted("a", 1), acceptors=1) == (1, 1)
    assert size(chosen(), acceptors=5) == (5, 3)
    assert size(chosen(), phase2=1) == (3, 1)


def test_a_size_that_cannot_be_is_refused(monkeypatch):
    for options in ({"acceptors": 1}, {"phase2": 4}):
        with pytest.raises(ClusterSizeError):
            judged_plain(chosen(), **options)
    monkeypatch.setattr(cluster_size, "MAX_ACCEPTORS", 1)
    with pytest.raises(ClusterSizeError, match="give each one name"):
        judged_plain(chosen())


def test_the_table_stays_small_and_keeps_the_ballots_of_the_violation():
    duel = [line for ballot in range(3, 500) for line in promised("abc", ballot)]
    table = judged_plain(overruled() + duel + accepted("a", 1, "z", 1)).plain.table
    assert table[0] == ["instance 0", "a", "b", "c"]
    assert ["accepted 1", '"x"', '"x"', "-"] in table
    assert ["accepted 2", "-", "-", '"y"'] in table
    assert (len(table), table[-1]) == (11, ["(other ballots are left out)"])


def test_long_values_are_shown_where_they_differ():
    judgement = judged_plain(overruled(old="-" * 5_000 + "old", new="-" * 5_000 + "new"))
    assert ["accepted 2", "-", "-", "v2"] in judgement.plain.table
    assert [value[-4:] for value in judgement.plain.legend.values()] == ['old"', 'new"']
    assert 'new" for' in judgement.violations[0].text
    assert len(judgement.violations[0].text) < 200


def test_the_library_reads_a_compressed_plain_log(tmp_path):
    path = tmp_path / "log.jsonl.gz"
    path.write_bytes(gzip.compress("\n".join(map(json.dumps, overruled())).encode()))
    assert judge_trace(path).verdict == "violated"


def test_a_header_makes_a_file_one_of_the_full_form():
    plain = [f"{json.dumps(line)}\n".encode() for line in chosen()]
    assert is_plain_log([*[b"hello\n"] * 2_000, *plain])
    assert is_plain_log(encoded(chosen()))
    assert not is_plain_log([b'{"event": "starting"}\n', *encoded([HEADER])])
    assert not is_plain_log(encoded([{"event": "accepted", "number": [1, "L1"]}]))


@seeds(40, 3_000)
def test_a_garbled_log_gets_a_verdict_and_no_exception(seeds):
    run = Run(0, length=60)
    lines = [line for file in plain_files(run, run.steps) for line in file]
    oddities = [
        None,
        True,
        [],
        {},
        [[1]],
        "",
        "\0",
        "\ud800",
        1e308,
        -(10**30),
        "9" * 5_000,
        [1, "a"],
    ]
    for seed in seeds:
        rng = random.Random(seed)
        garbled = list(lines)
        for index in rng.sample(range(len(lines)), 2):
            line = json.loads(lines[index])
            changed = json.dumps(line | {rng.choice(list(line)): rng.choice(oddities)}).encode()
            at = rng.randrange(len(changed))
            torn = changed[:at] + rng.randbytes(1) + changed[at + 1 :]
            garbled[index] = rng.choice([changed, changed, torn]) + b"\n"
        judgement = judged_plain(garbled)
        assert judgement.entries + judgement.left_out >= len(lines) - 2
        assert bool(judgement.proof) or judgement.verdict != "violated"


@pytest.mark.parametrize("first", [1, "1", 1.0, pytest.param(10**400, id="huge")])
def test_a_promise_binds_only_from_its_first_instance_on(first):
    lines = chosen() + promised_from("c", 2, first)
    assert judged_plain(lines + accepted("c", 1)).verdict == "safe"
    judgement = judged_plain(lines + accepted("c", 1, "y", int(first)))
    assert kinds(judgement) == ["accepted lower"]
    assert judgement.proof[0].text == f"c promised 2 from instance {int(first)} on"


@pytest.mark.parametrize("first", ["next", 1.5, True, [1]])
def test_a_malformed_first_instance_is_named(first):
    why = judged_plain(chosen() + promised_from("c", 2, first)).why_unchecked
    assert why.startswith("line 6: 'from_instance' is ")


def test_a_first_instance_excuses_no_vote_for_a_single_value():
    lines = promised_from("a", 2, 1) + accepted("a", 1, "x", None)
    assert kinds(judged_plain(lines)) == ["accepted lower"]


def test_the_table_leaves_out_a_promise_for_later_instances():
    lines = overruled() + promised_from("a", 3, 0) + promised_from("a", 4, 1)
    labels = [row[0] for row in judged_plain(lines).plain.table]
    assert "promised 3" in labels
    assert "promised 4" not in labels


@seeds(150, 5_000)
def test_a_promise_from_an_instance_on_is_judged_like_one_for_each_of_them(seeds):
    for seed in seeds:
        rng = random.Random(seed)
        ranged = []
        single = []
        for _ in range(4):
            ballot = rng.randint(1, 3)
            first = rng.randrange(4)
            if rng.random() < 0.4:
                ranged += promised_from("a", ballot, first)
                single += [promised("a", ballot, instance)[0] for instance in range(first, 4)]
            else:
                lines = rng.choice([promised, accepted])("a", ballot, instance=first)
                ranged += lines
                single += lines
        assert kinds(judged_plain(ranged)) == kinds(judged_plain(single)), seed


def promised_both(nodes, ballot, instance, first):
    return [line | {"from_instance": first} for line in promised(nodes, ballot, instance)]


@pytest.mark.parametrize(("instance", "first"), [(0, 2), ("0", 2), (2, 2), (-1, 1)])
def test_a_promise_with_an_instance_and_a_range_is_not_checked(instance, first):
    lines = chosen() + promised_both("c", 2, instance, first) + accepted("c", 1, "y", 3)
    judgement = judged_plain(lines)
    assert judgement.verdict == "not checked"
    assert judgement.why_unchecked.startswith("line 6: promised has both 'instance' and 'from_inst")


@pytest.mark.parametrize("first", [0, -1, None, "5", "next", True, 2])
def test_an_unset_or_lower_first_instance_beside_an_instance_is_ignored(first):
    lines = chosen() + promised_both("c", 2, 3, first)
    assert judged_plain(lines).verdict == "safe"
    assert kinds(judged_plain(lines + accepted("c", 1, "y", 3))) == ["accepted lower"]


def test_an_ambiguous_promise_hides_no_proven_violation_and_invents_none():
    assert kinds(judged_plain(promised_both("c", 1, 0, 2) + overruled())) == ["overrules chosen"]
    broken_either_way = promised_both("c", 2, 2, 2) + accepted("c", 1, "y", 2)
    assert kinds(judged_plain(broken_either_way)) == ["accepted lower"]
    kept_as_a_range = promised_both("c", 2, 0, 2) + accepted("c", 1, "y", 0)
    assert judged_plain(kept_as_a_range).verdict == "not checked"


def test_only_a_decision_without_a_quorum_may_be_from_before_the_run():
    cause = "unless a file is missing or cut short, or the decision is from before the run"
    judgement = judged_plain(decided("abc", ["a", "b", "c"], -1) + chosen())
    assert judgement.verdict == "not checked"
    assert cause in judgement.why_unchecked
    overruling = promised("ab", 1) + accepted("a", 1) + accepted("b", 2, "y")
    assert "before the run" not in judged_plain(overruling).why_unchecked


def table_of(lines, **options):
    return {label: cells for label, *cells in judged_plain(lines, **options).plain.table}


def test_a_cell_shows_two_values_of_a_node_whether_or_not_they_are_cited():
    lines = accepted("ab", 1) + accepted("ab", 1, "a long value")
    assert table_of(lines)["accepted 1"] == ['"x", v1', '"x", v1']
    assert "(other values are left out)" not in table_of(lines + lines)
    assert "(other values are left out)" in table_of(lines + accepted("b", 1, "z"))
    assert table_of(decided("a") + decided("a", "y"))["decided"] == ['"x", "y"']


def test_the_table_keeps_the_whole_ballot_of_a_cited_vote():
    later = [line for ballot in range(2, 10) for line in accepted("bc", ballot)]
    early = accepted("a", 1) + decided("a")
    table = table_of(promised("bc", 1) + decided("bc") + later + early)
    assert table["promised 1"] == ["-", "yes", "yes"]
    assert table["accepted 1"] == ['"x"', "-", "-"]
    remark = "(a node's votes after its own decision do not count)"
    assert remark in table
    assert remark not in table_of(early + promised("a", 2))


def test_the_table_grows_for_the_ballots_that_are_cited():
    votes = [line for node in range(8) for line in accepted([node], node)]
    table = table_of(votes + decided([0]), acceptors=17)
    assert all(f"accepted {ballot}" in table for ballot in range(8))


@pytest.mark.parametrize("outbid", ["ab", "c"])
def test_the_causes_say_how_to_log_a_lower_node_that_wins(outbid):
    def run(sign):
        winner = [3, sign]
        return promised(outbid, [3, 2 * sign]) + promised("ab", winner) + accepted("abc", winner)

    assert "as in [3, -2]" in judged_plain(run(1)).plain.possible_causes
    assert judged_plain(run(-1)).verdict == "safe"
