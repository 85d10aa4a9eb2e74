"""`explore --rule FILE.py` judges a variant by its outcomes."""

import json
import re
from contextlib import chdir
from pathlib import Path

import pytest

from paxos_engine import read_trace
from paxos_engine.roles import events as ev
from tests.tui.command import call
from tests.variant_files import (
    ALL_PROMISE_ONE_VOTES,
    EXAMPLES,
    GRID,
    ONE_PROMISES_ALL_VOTE,
    OWN_VALUE,
    write_variant,
)

SAFE = str(EXAMPLES / "free_choice.py")
TINY = ("--rounds", "1", "--acceptors", "2")


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path: Path):
    with chdir(tmp_path):
        yield


def judge(file: str, *options: str) -> tuple[int, dict]:
    code, out, err = call("explore", "--rule", file, "--json", "--jobs", "1", *options)
    assert not err
    return code, json.loads(out)


def search(file: str, *options: str) -> tuple[int, str]:
    code, out, err = call("explore", "--rule", file, "--exhaustive", "--rounds", "1", *options)
    return code, out + err


def learned_values(file: str) -> set:
    return {entry.event.value for entry in read_trace(file) if isinstance(entry.event, ev.Learned)}


@pytest.mark.slow
def test_the_safe_example_departs_from_a_rule_and_no_tool_sees_harm() -> None:
    one_run = ("--runs", "1", "--seed", "2", "--acceptors", "4", "--record", "warning.jsonl")
    code, report = judge(SAFE, *one_run)
    assert (code, report["verdict"]) == (0, "no harm found")
    (warning,) = report["leads"]
    assert (warning["rule"], warning["seeds"]) == (
        "what is proposed is what the promises demand",
        [2],
    )

    checked = call("check", "warning.jsonl")
    assert checked.returncode == 0
    assert warning["rule"] in " ".join(checked.stdout.split())
    assert "no messages" not in checked.stdout
    explained = call("explain", "warning.jsonl", "--instance", "2").stdout
    assert "Unlike in the built-in Paxos, L2 proposed a no-op" in explained
    told = explained + call("replay", "warning.jsonl", "--ladder", "--width", "200").stdout
    for danger in ("WRONG", "may have been chosen", "had to", "BROKEN", "broken"):
        assert danger not in told


def test_no_harm_comes_with_what_was_searched() -> None:
    code, out, _ = call("explore", "--rule", SAFE, *TINY, "--runs", "1", "--seed", "3")
    text = " ".join(out.split())
    assert code == 0
    assert "overrides leader_protocol.value_to_propose" in text
    assert "2 acceptors, 2 leaders, 1 round each, no crash: all " in text
    assert "1 random run with faults, seed 3" in text
    assert "not tried --new-disks, --small-pages, --liveness" in text
    assert text.endswith("verdict no harm found in what was searched, which is no proof")
    assert max(map(len, out.replace(SAFE, "").splitlines())) <= 80


def test_an_unsafe_variant_gets_a_counterexample_that_ends_in_the_harm(tmp_path: Path) -> None:
    code, report = judge(
        write_variant(tmp_path, "leader_protocol", OWN_VALUE), *TINY, "--runs", "1"
    )
    finding = report["finding"]
    assert (code, report["verdict"]) == (1, "unsafe")
    assert finding["story"][-2].endswith("learns X")
    assert finding["story"][-1].endswith("learns the no-op")
    assert len(learned_values(finding["file"])) == 2
    assert call("check", finding["file"]).returncode == 1


@pytest.mark.slow
def test_harm_beyond_one_instance_is_found_and_reported_from_a_random_run(tmp_path: Path) -> None:
    body = """
        def value_to_propose(self, own):
            return type(own)("C1", 99, "invented") if self.instance == 2 else own
    """
    file = write_variant(tmp_path, "leader_protocol", body)
    code, report = judge(file, "--runs", "1", "--seed", "3", "--acceptors", "2")
    finding = report["finding"]
    assert (code, finding["broken"]) == (1, "what is chosen was submitted")
    assert "accepts C1#99 'invented' for #2" in finding["story"][-1]
    assert len(next(iter(read_trace(finding["file"]))).event.acceptors) == 2, "as was asked for"
    assert not any("open session" in step for step in finding["story"])


@pytest.mark.slow
def test_the_unsafe_example_needs_the_search_with_two_rounds() -> None:
    code, report = judge(str(EXAMPLES / "one_number.py"))
    assert (code, report["verdict"]) == (1, "unsafe")
    assert [it["verdict"] for it in report["searches"]] == [*["safe"] * 4, "violated"]
    assert {value.value for value in learned_values(report["finding"]["file"])} == {"X", "Y"}


@pytest.mark.slow
def test_chains_of_takeovers_find_harm_that_needs_five_acceptors(
    tmp_path: Path, monkeypatch
) -> None:
    # Scenario S05 would find it first, and the contended chains have only three acceptors.
    monkeypatch.setattr("paxos_engine.variants.judge.built_in_scripts", lambda *_: [])
    monkeypatch.setattr("paxos_engine.variants.chains.RUNS_PER_CONTENDED_CHAIN", 500)
    body = """
        def value_to_propose(self, own):
            votes = [promise.report for promise in self.promises.values() if promise.report]
            values = [vote.value for vote in votes]
            votes.sort(key=lambda vote: (values.count(vote.value), vote.number))
            return votes[-1].value if votes else own
    """
    file = write_variant(tmp_path, "leader_protocol", body)
    code, report = judge(file, "--rounds", "1")
    assert (code, report["verdict"], report["runs"]) == (1, "unsafe", 0)
    played = call("play", report["finding"]["file"], "--rule", file, "--headless")
    assert 'as expected, broken: "at most one value is chosen"' in played.stdout


@pytest.mark.slow
def test_the_example_that_stalls_is_stuck() -> None:
    one_run = ("--runs", "1", "--seed", "28", "--record", "run.jsonl")
    code, report = judge(str(EXAMPLES / "votes_once.py"), *one_run)
    assert (code, report["verdict"]) == (1, "stuck")


@pytest.mark.slow
def test_a_stall_is_shrunk_and_compared_with_the_built_in_rules() -> None:
    _, report = judge(str(EXAMPLES / "votes_once.py"), "--runs", "1", "--seed", "28")
    *_, last_steps, end = report["finding"]["story"]
    assert "refuses the accept" in last_steps
    assert end.endswith("has no answer. The built-in rules finish this run")


@pytest.mark.slow
def test_a_step_that_repeats_is_told_once_and_commands_are_counted(tmp_path: Path) -> None:
    body = "def may_promise(self, number): return number > self.promised"
    _, report = judge(write_variant(tmp_path, "acceptor_protocol", body), "--runs=1", "--seed=49")
    setting, *_, last_steps, end = report["finding"]["story"]
    assert re.search(r"refuses the prepare 1\.L1 .* names 1\.L1 \(\d\d+ times\)$", last_steps)
    assert last_steps.count("refuses") == 1
    assert " 1 command, " in setting
    assert "1 command of C1 has no answer" in end


@pytest.mark.slow
@pytest.mark.parametrize("body", [ALL_PROMISE_ONE_VOTES, ONE_PROMISES_ALL_VOTE])
def test_votes_are_counted_by_the_quorums_of_the_variant(body: str, tmp_path: Path) -> None:
    judge(write_variant(tmp_path, "leader", body), "--runs=1", "--acceptors=3", "--record=r.jsonl")
    header = next(iter(read_trace("r.jsonl"))).event
    assert header.quorum == ((3, 1) if body is ALL_PROMISE_ONE_VOTES else (1, 3))


@pytest.mark.parametrize(
    ("field", "body", "said"),
    [
        ("leader_protocol", GRID, "mine.py cannot be judged: A2+A4 is a quorum and A3+A4 is none"),
        ("machine", "pass", "mine.py cannot be judged: it replaces the state machine"),
        ("leader_protocol", "def value_to_propse(self, own): pass", "Mine overrides nothing"),
        ("leader_protocol", "def value_to_propose(self, own) pass", "mine.py:4: SyntaxError: "),
        ("leader_protocol", "import no_such_module", "mine.py:4: ModuleNotFoundError: "),
        ("leader_protocol", "raise SystemExit(3)", "mine.py:4: SystemExit: 3"),
        ("leader_protocol", "def is_quorum(self, a, b): 1 / 0", "mine.py:4: ZeroDivisionError"),
        ("leader_protocol", "def value_to_propose(self, own): typo", "mine.py:4: NameError: "),
        ("leader_protocol", "def value_to_propose(self): pass", "mine.py makes propose fail at "),
        ("acceptor", "def start(self, now): typo", "mine.py:4: NameError: "),
    ],
)
@pytest.mark.quick_one_in(15)
@pytest.mark.parametrize("how", [("--exhaustive", "--rounds", "1"), ("--runs", "1")])
def test_what_cannot_be_judged_gets_one_line(field, body, said, how, tmp_path: Path) -> None:
    file = write_variant(tmp_path, field, body)
    code, out, err = call("explore", "--rule", file, "--acceptors", "4", *how)
    assert (code, out) == (2, "")
    assert said in err
    assert err.count("\n") == 1


@pytest.mark.parametrize(
    ("content", "said"),
    [
        (None, "cannot read mine.py: No such file"),
        (b"", "mine.py must set RULES"),
        ("RULES = 1".encode("utf-16"), "mine.py is not text in UTF-8"),
        (b"from paxos_engine import *\nRULES = Rules(leader=int)", "subclass of RIGHT.leader"),
    ],
)
def test_a_file_without_rules_gets_one_line(content: bytes | None, said: str) -> None:
    if content is not None:
        Path("mine.py").write_bytes(content)
    code, _, err = call("explore", "--rule", "mine.py")
    assert code == 2
    assert said in err


def test_a_variant_that_is_not_deterministic_is_refused(tmp_path: Path) -> None:
    body = """
        jumps = iter(range(1, 10**6))
        def next_number(self):
            number = super().next_number()
            return number._replace(round=number.round + next(self.jumps))
    """
    code, _, err = call("explore", "--rule", write_variant(tmp_path, "election", body), "--runs=1")
    assert code == 2
    assert "seed 0 gave two different runs" in err


COUNTS = """
    def receive(self, envelope, now):
        self.seen = getattr(self, "seen", 0) + 1
        return super().receive(envelope, now)
"""
A2_IS_SILENT = """
    def receive(self, envelope, now):
        effects = super().receive(envelope, now)
        if self.name == "A2":
            effects.messages.clear()
        return effects
"""
VOTES_FOR_A1 = """
    def propose(self, own):
        self.voters.append("A1")
        return super().propose(own)
"""


@pytest.mark.quick_one_in(2)
@pytest.mark.parametrize(
    ("field", "body", "said"),
    [
        ("acceptor", COUNTS, "the state of A1 grows with each repeated message"),
        ("acceptor", A2_IS_SILENT, "A2 behaves unlike A1"),
        ("leader_protocol", VOTES_FOR_A1, "its leaders count votes that they have not received"),
    ],
)
def test_the_search_refuses_what_it_would_get_wrong(field, body, said, tmp_path: Path) -> None:
    code, text = search(write_variant(tmp_path, field, body), "--acceptors", "2", "--no-crashes")
    assert code == 2
    assert f"the exhaustive search cannot judge mine.py: {said}" in text


@pytest.mark.slow
def test_old_promises_are_searched_only_if_the_variant_reacts_to_them(tmp_path: Path) -> None:
    cluster = ("--exhaustive", "--acceptors=2", "--phase1=1", "--phase2=2", "--max-states=30000")
    counts_any = "def _is_ours(self, promise): return promise.last is None"
    assert judge_search(write_variant(tmp_path, "phase_one", counts_any), cluster)[0] == "violated"

    tiny = ("--exhaustive", "--acceptors=1")
    changes_nothing = "def tick(self, now): return super().tick(now)"
    usual = judge_search(SAFE, tiny)
    assert judge_search(write_variant(tmp_path, "leader", changes_nothing), tiny) == usual


def judge_search(file: str, options: tuple[str, ...]) -> tuple[str, int]:
    (result,) = json.loads(call("explore", "--rule", file, "--json", *options).stdout)["searches"]
    return result["verdict"], result["states"]


@pytest.mark.slow
def test_a_search_that_is_left_out_or_cut_short_is_not_complete(tmp_path: Path) -> None:
    code, report = judge(write_variant(tmp_path, "acceptor", COUNTS), *TINY, "--runs", "1")
    assert (code, report["verdict"], report["complete"]) == (3, "not checked", False)
    code, text = search(SAFE, "--max-states", "10")
    assert code == 3
    assert "NOT COMPLETE" in text
