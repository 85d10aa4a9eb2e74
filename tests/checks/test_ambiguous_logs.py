"""A plain log gets the verdict of a clean one, or is "not checked" with the cause."""

import gzip
import json
from itertools import permutations

import pytest

from paxos_engine import judge_trace
from paxos_engine.trace.recording import files as trace_files
from tests.checks.foreign_logs import judged_plain
from tests.checks.plain_logs import accepted, chosen, decided, overruled, promised
from tests.checks.voting_runs import PROVEN_IN_ANY_ORDER, Run, plain_files, with_printed_messages
from tests.work_budget import seeds


def renamed(lines, name, **fields):
    return [line | {"event": name} | fields for line in lines]


def with_key(lines, old, new):
    return [{new if key == old else key: it for key, it in line.items()} for line in lines]


def text_of(lines, form="{}\n"):
    return "".join(form.replace("{}", json.dumps(it, ensure_ascii=False)) for it in lines)


@pytest.fixture
def judged_bytes(tmp_path):
    def judged(data):
        (tmp_path / "log").write_bytes(data)
        return judge_trace(tmp_path / "log")

    return judged


def judged_run(run, files):
    return judged_plain(*files, acceptors=len(run.nodes), phase2=run.phase2)


@pytest.mark.parametrize(
    ("reason", "skipped"),
    [
        ("'accept' has the fields of a vote", renamed(accepted("c", 2, "y"), "accept")),
        ("has the fields of a vote", with_key(accepted("c", 2, "y"), "event", "type")),
        ("has the fields of a decision", with_key(decided("c", "y"), "event", "type")),
        ("the object is not closed", [b'{"node": "c", "ev\n']),
        ("the object is not closed", [b'INFO {"node": "c", "event": "acc\n']),
        ("'acept' has the fields of a vote", renamed(accepted("bc", 2, "y"), "acept")),
        ("'learnt' has the fields of a decision", renamed(decided("c", "y"), "learnt")),
        ("'comited' has the fields", renamed(decided("c", "y"), "comited")),
        ("'accepted_own_value' has", renamed(accepted("c", 2, "y"), "accepted_own_value")),
        ("'acepted' has the fields", renamed(accepted("c", 2, "y"), "acepted", **{"from": "a"})),
        ("has the fields of a promise", renamed(promised("c", 2), "promis") + accepted("c", 1)),
        ('without an "event" has the fields', renamed(accepted("c", 2, "y"), 7)),
        ("this is not JSON", [b"node=c event=accepted instance=0 ballot=2 value=y\n"]),
    ],
)
def test_a_skipped_line_that_may_count_is_not_safe(reason, skipped):
    why = judged_plain(chosen() + skipped).why_unchecked
    assert why.startswith("line 6: ")
    assert reason in why


@pytest.mark.parametrize(
    ("event", "misspelt"),
    [
        ("accepted", renamed(accepted("c", 1), "accept")),
        ("promised", renamed(promised("c", 1), "Event.Promise")),
        ("decided", renamed(decided("c"), "commit")),
        ("decided", with_key(renamed(decided("c"), "decide"), "value", "v")),
    ],
)
def test_a_similar_name_is_a_misspelling_unless_the_log_also_has_the_right_one(event, misspelt):
    others = [line for line in chosen() if line["event"] != event]
    why = judged_plain(misspelt + others).why_unchecked
    assert why.startswith(f'line 1: {misspelt[0]["event"]!r} is no known event: write "{event}"')
    assert judged_plain(misspelt + chosen()).verdict == "safe"
    assert judged_plain(misspelt + overruled()).verdict == "violated"


@pytest.mark.slow
@seeds(10, 300)
def test_printed_messages_change_no_verdict(seeds):
    for seed in seeds:
        run = Run(seed)
        for steps in (run.steps, run.rng.choice(PROVEN_IN_ANY_ORDER)(run) or []):
            files = plain_files(run, steps)
            noisy = judged_run(run, with_printed_messages(run, files))
            assert noisy.verdict == judged_run(run, files).verdict, (seed, noisy.why_unchecked)


def test_ordinary_other_events_are_only_named():
    others = [
        *renamed(promised("a", 9), "heartbeat"),
        *renamed(accepted("c", 2, "y"), "accept", to="a"),
        *renamed(accepted("c", 2, "y"), "got", **{"from": "a"}),
        *renamed(decided("c", "y"), "propose"),
        *renamed(accepted("c", 1), "stored"),
        {"node": "a", "event": "accept", "port": 80},
    ]
    judgement = judged_plain(others + chosen())
    assert (judgement.verdict, judgement.left_out) == ("safe", len(others))
    assert judged_plain(others + overruled()).verdict == "violated"


def test_a_skipped_line_that_may_excuse_a_vote_is_no_proof():
    lines = chosen() + promised("c", 5) + renamed(decided("c"), "decide") + accepted("c", 1)
    assert "line 7: 'decide' has the fields" in judged_plain(lines).why_unchecked


OWN_EVENTS = ["client_request", "timeout", "executed", "rejected", "received", "stored", "done"]


@seeds(4, 300)
def test_own_events_beside_the_right_names_are_listed_and_change_no_verdict(seeds):
    for seed in seeds:
        run = Run(seed)
        for steps in (run.steps, run.rng.choice(PROVEN_IN_ANY_ORDER)(run) or run.steps):
            lines = [json.loads(line) for file in plain_files(run, steps) for line in file]
            verdict = judged_run(run, [lines]).verdict
            known = [line for line in lines if line["event"] != "proposed"]
            for name in OWN_EVENTS:
                own = run.rng.choice(known) | {"event": name}
                if "value" in own:
                    own["value"] = name
                lines.insert(run.rng.randrange(len(lines)), own)
            judgement = judged_run(run, [lines])
            assert judgement.verdict == verdict, seed
            assert judgement.plain.unknown_events.keys() >= set(OWN_EVENTS)


def test_any_name_may_count_in_a_log_without_the_right_one():
    lines = accepted("ab", 1) + renamed(decided("c", "y"), "done")
    assert "'done' has the fields of a decision" in judged_plain(lines).why_unchecked


def misspellings(name):
    """Yield `name` with each letter dropped, doubled, replaced, and swapped with the next."""
    for at, letter in enumerate(name):
        before, after = name[:at], name[at + 1 :]
        yield from (before + typed + after for typed in ("", letter * 2, "x"))
        yield before + after[:1] + letter + after[1:]


@pytest.mark.parametrize("name", ["decided", "chosen", "learned", "committed"])
def test_no_misspelt_decision_hides_a_harm(name):
    for misspelt in misspellings(name):
        lines = chosen() + renamed(decided("c", "y"), misspelt)
        assert judged_plain(lines).verdict != "safe", misspelt


@seeds(6, 300)
def test_no_misspelt_name_for_some_lines_hides_a_harm(seeds):
    for seed in seeds:
        run = Run(seed)
        steps = run.rng.choice(list(PROVEN_IN_ANY_ORDER))(run) or []
        lines = [json.loads(line) for file in plain_files(run, steps) for line in file]
        for line in run.rng.sample(lines, len(lines) // 3):
            line["event"] = run.rng.choice(list(misspellings(line["event"])))
        assert judged_run(run, [lines]).verdict != "safe", seed


@pytest.mark.parametrize("key", ["slot", "idx"])
@pytest.mark.parametrize("content", [int, str])
def test_another_name_for_the_instance_is_no_violation(key, content):
    lines = accepted("ab", 1, "x", content(0)) + accepted("ab", 1, "y", content(1))
    judgement = judged_plain(with_key(lines, "instance", key))
    assert judgement.verdict == "not checked"
    assert f"'{key}' may be the instance" in judgement.why_unchecked


def test_the_numbers_of_a_logger_are_not_taken_for_the_instance():
    for lines in (overruled(), chosen() + decided("c", "y")):
        logged = [
            line | {"instance": None, "ms": count, "pid": ord(line["node"]), "at": len(line)}
            for count, line in enumerate(lines)
        ]
        assert judged_plain(logged).verdict == "violated"


@pytest.mark.parametrize(
    ("verdict", "files"),
    [
        ("not checked", [promised("a", 1) + accepted("a", 1), promised("a", 2)]),
        ("not checked", [promised("a", 2, None), accepted("a", 1)]),
        ("not checked", [chosen() + promised("c", 5) + accepted("c", 1), decided("c")]),
        ("violated", [promised("a", 2) + accepted("a", 1), promised("a", 3)]),
        ("violated", [overruled(), promised("c", 3)]),
        ("violated", [chosen(), decided("a", "y")]),
        ("safe", [chosen(), decided("abc")]),
    ],
)
def test_the_order_of_a_nodes_files_is_unknown(verdict, files):
    for order in permutations(files):
        judgement = judged_plain(*order)
        assert judgement.verdict == verdict
        assert ("has lines in both" in judgement.why_unchecked) == (verdict == "not checked")


def rotated(run, steps):
    cuts = [(lines, run.rng.randint(0, len(lines))) for lines in plain_files(run, steps)]
    files = [part for lines, at in cuts for part in (lines[:at], lines[at:])]
    return run.rng.sample(files, len(files))


@seeds(3, 300)
def test_rotated_files_in_any_order_neither_blame_a_correct_run_nor_hide_a_harm(seeds):
    for seed in seeds:
        run = Run(seed)
        assert not judged_run(run, rotated(run, run.steps)).violations, seed
        files = rotated(run, run.rng.choice(list(PROVEN_IN_ANY_ORDER))(run) or [])
        verdicts = {judged_run(run, order).verdict for order in (files, files[::-1])}
        assert verdicts in ({"violated"}, {"not checked"}), seed


FORMS = [
    "{}\n", "{}\r", "12:00 INFO {}\n", "[INFO] {main} {}\n", "node{id=1}: {}\n",
    "{} (main.go:12)\n", "\x1b[32m{}\x1b[0m\n", '{"trace": 1} {} {"ms": NaN}\n',
]  # fmt: skip


@pytest.mark.parametrize("form", FORMS)
def test_text_around_the_object_changes_nothing(form, judged_bytes):
    assert judged_bytes(text_of(chosen(), form).encode()).verdict == "safe"
    judgement = judged_bytes(text_of(overruled(), form).encode())
    assert [proof.line for proof in judgement.proof] == [3, 4, 8]


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("form", FORMS[:5])
def test_a_last_line_that_is_cut_anywhere_is_not_safe(form, judged_bytes):
    whole = text_of(chosen(), form)
    last = text_of([{"at": {"ms": 1}} | accepted("c", 2, "}")[0]], form)
    for length in range(1, len(last) - 1):
        judgement = judged_bytes((whole + last[:length]).encode())
        assert "line 6: it ends in the middle" in judgement.why_unchecked, length


def test_a_key_in_lower_case_wins_over_a_loggers_own():
    assert judged_plain([line | {"Node": "host"} for line in chosen()]).verdict == "safe"


@pytest.mark.parametrize(
    ("cause", "data"),
    [
        ("inside a field that", text_of({"log": json.dumps(it)} for it in chosen()).encode()),
        ("inside a field that", text_of({"body": it} for it in chosen()).encode()),
        ("several events", json.dumps(chosen()).encode()),
        ("spread over several lines", json.dumps(chosen()[0], indent=1).encode()),
        ("not JSON", repr(chosen()[0]).encode()),
    ],
)
def test_a_log_in_another_layout_gets_the_cause_and_a_plain_example(cause, data, judged_bytes):
    why = judged_bytes(data).why_unchecked
    assert cause in why
    assert '{"node": 0, "event": "promised"' in why


@pytest.mark.parametrize(
    ("low", "high", "is_clear"),
    [
        ("1@10.0.0.10:80", "1@10.0.0.9:80", False),
        ("1@host:10000", "1@host:9000", False),
        ([1, "10.0.0.10"], [1, "10.0.0.9"], False),
        ([1, "n10.local"], [1, "n9.local"], False),
        ("1@10.0.0.8:80", "1@10.0.0.9:80", True),
        ("9@10.0.0.9:80", "10@10.0.0.10:80", True),
        ("(1, 2, 9)", "(1, 2, 10)", True),
    ],
)
def test_ballots_with_addresses_are_ordered_only_where_that_is_clear(low, high, is_clear):
    judgement = judged_plain(overruled(low, high))
    assert judgement.verdict == ("violated" if is_clear else "not checked")
    assert ("it is unclear whether" in judgement.why_unchecked) != is_clear


def test_a_bad_byte_or_number_is_named_where_it_matters_and_ignored_elsewhere(judged_bytes):
    def why(lines):
        return judged_bytes(text_of(lines).encode("latin-1")).why_unchecked

    assert "line 3: the byte 0xE9 is not UTF-8" in why(chosen(value="é"))
    assert "line 3: 'value' has NaN" in why(chosen(value=[float("nan")]))
    assert why([it | {"msg": "é", "rtt": float("inf")} for it in chosen(value=["NaN"])]) == ""


@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be", "utf-32-le", "utf-32-be"])
@pytest.mark.parametrize("mark", ["", "\ufeff"])
def test_a_wide_encoding_gives_the_result_of_utf_8(encoding, mark, judged_bytes, monkeypatch):
    monkeypatch.setattr(trace_files, "READ_BYTES", 101)
    text = text_of(overruled(old="\u010a", new="\U0001f600"), "{}\r\n")
    clean = judged_bytes(text.encode())
    data = (mark + text).encode(encoding)
    assert judged_bytes(data) == clean
    assert judged_bytes(gzip.compress(data)) == clean


@pytest.mark.parametrize("other", ["utf-8", "utf-16-be"])
def test_files_that_are_joined_in_two_encodings_are_not_safe(other):
    start = text_of(chosen()).encode("utf-16-le")
    rest = text_of(accepted("bc", 2, "y")).encode(other)
    assert "only a part of it is in UTF-16" in judged_plain([start, rest]).why_unchecked


@pytest.mark.parametrize(
    "fields", [{}, {"slots": [1]}, {"slot": 1, "instance": 0}, {"slot": 1, "from_instance": 0}]
)
def test_a_field_that_cannot_be_the_missing_instance_excuses_no_violation(fields):
    judgement = judged_plain([promised("a", 2, None)[0] | fields, *accepted("ab", 1)])
    assert judgement.verdict == "violated"
