"""The Promela model: its rules, its runner and the results from SPIN."""

import importlib.util
import re
import subprocess
import sys
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest

from tests.work_budget import one_in

DOCS = Path(__file__).parent.parent / "docs"
RUNNER = DOCS / "model" / "run.py"
MODEL = (DOCS / "model" / "paxos.pml").read_text(encoding="utf-8")
WRONG_RULES = (DOCS / "model" / "wrong_rules.h").read_text(encoding="utf-8")
RULES_PAGE = (DOCS / "reference/rules.md").read_text(encoding="utf-8")
NEW_DISK_MODEL = (DOCS / "model" / "new_disk.pml").read_text(encoding="utf-8")


def _load() -> ModuleType:
    spec = importlib.util.spec_from_file_location("paxos_model", RUNNER)
    assert spec is not None
    assert spec.loader is not None
    module = importlib.util.module_from_spec(spec)
    sys.modules[spec.name] = module  # dataclasses look their module up there
    spec.loader.exec_module(module)
    return module


model = _load()
TOOLS = model.find_tools()
needs_spin = pytest.mark.skipif(isinstance(TOOLS, str), reason=str(TOOLS))
MEMORY_MB = 512
SHORTEST_PATH = {
    "LastReplyOnly": 14,
    "MostCommonReport": 20,
    "OnlyMajorityReports": 14,
    "IgnoresReports": 14,
    "ReportsPromised": 14,
    "AcceptsBelowPromise": 14,
    "AcceptKeepsThePromise": 20,
    "ComparesPortWithCount": 14,
    "PromiseMayFall": 14,
    "CountsMessages": 14,
    "QuorumsDoNotMeet": 10,
    "ReusesNumber": 12,
    "NoOpWithoutPhaseOne": 10,
    "ForgetsPromise": 15,
    "ForgetsVote": 15,
    "WipedVotesAgain": 15,
}
"""The fewest steps to two chosen values under each wrong rule."""


def run(*arguments: str, path: str | None = None) -> subprocess.CompletedProcess[str]:
    """Run the runner as `make model` does, with another PATH if one is given."""
    return subprocess.run(
        [sys.executable, str(RUNNER), *arguments],
        capture_output=True,
        text=True,
        check=False,
        env=None if path is None else {"PATH": path},
    )


def write_fake_program(folder: Path, name: str, output: str) -> None:
    """Write a script into `folder` that prints one line and exits with status 0."""
    program = folder / name
    program.write_text(f"#!/bin/sh\necho '{output}'\n", encoding="utf-8")
    program.chmod(0o755)


def blocks() -> dict[str, str]:
    """Return the replacement of each wrong rule, by its name."""
    parts = re.split(r"^#(?:el)?if RULE == (\w+)$", WRONG_RULES, flags=re.MULTILINE)
    return dict(zip(parts[1::2], parts[2::2], strict=True))


# ---- The texts -----------------------------------------------------------------------------------


def test_every_wrong_rule_of_the_model_is_searched() -> None:
    assert {case.rule for case in model.WRONG} == set(blocks())
    assert set(re.findall(r"^#define (\w+) +\d+$", WRONG_RULES, re.MULTILINE)) == set(blocks())


def test_every_wrong_rule_for_new_disks_is_searched() -> None:
    rules = set(re.findall(r"^#if RULE == (\w+)$", NEW_DISK_MODEL, re.MULTILINE))
    assert {case.rule for case in model.NEW_DISKS} == {"right", *rules}


@pytest.mark.parametrize("rule", blocks())
def test_a_wrong_rule_replaces_exactly_one_rule_of_the_model(rule: str) -> None:
    replaced = set(re.findall(r"^#undef (\w+)", blocks()[rule], re.MULTILINE))
    defined = set(re.findall(r"^#define (\w+)", blocks()[rule], re.MULTILINE))
    assert replaced == defined
    # What a crash does is one rule in two definitions: whether something is forgotten, and what.
    assert len(replaced - {"forget"}) == 1
    for name in replaced:
        assert re.search(rf"^#define {name}\b", MODEL, re.MULTILINE), name


def test_the_document_quotes_ten_rules() -> None:
    assert RULES_PAGE.count("```promela") == 10


def test_the_model_of_new_disks_explains_each_of_its_wrong_rules() -> None:
    rules = {case.rule for case in model.NEW_DISKS} - {"right"}
    assert [rule for rule in rules if f"`{rule}`" not in NEW_DISK_MODEL] == []


# ---- The runner, without SPIN --------------------------------------------------------------------


def test_the_runner_skips_without_spin(tmp_path: Path) -> None:
    done = run(path=str(tmp_path))
    assert done.stdout == "skipped: spin is not installed (Debian: apt install spin gcc)\n"
    assert (done.returncode, done.stderr) == (0, "")


def test_the_runner_skips_without_a_compiler(tmp_path: Path) -> None:
    write_fake_program(tmp_path, "spin", "Spin Version 6.5.2 -- 6 December 2019")
    done = run(path=str(tmp_path))
    assert done.stdout == "skipped: a C compiler is not installed (Debian: apt install spin gcc)\n"
    assert done.returncode == 0


def test_another_program_of_the_same_name_is_not_taken_for_spin(tmp_path: Path) -> None:
    write_fake_program(tmp_path, "spin", "spin 3.1.2 (a cloud platform)")
    write_fake_program(tmp_path, "cc", "")
    done = run(path=str(tmp_path))
    assert done.stdout.startswith(f"skipped: {tmp_path / 'spin'} is not the model checker SPIN")
    assert done.returncode == 0


def test_a_compiler_that_fails_is_said_in_one_line(tmp_path: Path) -> None:
    write_fake_program(tmp_path, "spin", "Spin Version 6.5.2 -- 6 December 2019")
    (tmp_path / "cc").write_text("#!/bin/sh\necho 'cc: error: no space left'\nexit 1\n")
    (tmp_path / "cc").chmod(0o755)
    done = run("--small", path=str(tmp_path))
    assert done.stderr == "make model: cc failed: cc: error: no space left\n"
    assert done.returncode == 2


COMPLETE = "State-vector 93 byte, depth reached 49, errors: 0\n     4346 states, stored\n"
BROKEN = "depth reached 55, errors: 1\n     3839 states, stored\n\t    3798 nominal states (stored-"
ASSERTED = "pan:1: assertion violated ( !(decided)||(decided==accept[p])) (at depth 55)\n"


@pytest.mark.parametrize(
    ("expected", "printed", "found", "states"),
    [
        ("safe", COMPLETE, "safe", 4346),
        ("broken", COMPLETE, "safe", 4346),
        ("safe", ASSERTED + BROKEN, "broken", 3798),
        ("refuted", ASSERTED + BROKEN, "refuted", 3798),
        ("broken", "pan:1: assertion violated - invalid array index\n" + BROKEN, "mistake", 3798),
        ("broken", "pan:1: invalid end state (at depth 9)\n" + BROKEN, "mistake", 3798),
        ("safe", "error: max search depth too small\n" + COMPLETE, "unfinished", 4346),
        ("safe", "pan: reached -DMEMLIM bound\n" + COMPLETE, "unfinished", 4346),
        ("safe", "Warning: Search not completed\n" + COMPLETE, "unfinished", 4346),
        ("safe", "Killed", "unfinished", 0),
    ],
)
def test_only_the_models_own_assertion_counts_and_only_a_complete_search(
    expected: str, printed: str, found: str, states: int
) -> None:
    verdict = model.read_verdict(model.Case("right", expected), printed, 1.0)
    assert (verdict.found, verdict.states) == (found, states)


def test_a_path_is_told_with_the_names_of_numbers_and_values() -> None:
    text = (
        "     - L1 begins #3\n"
        "         - A2 promises #3, reports #2\n"
        "     = L1 proposes $2 under #3\n"
        " - A1 promises #1, reports #0\n"
        "   - A2 accepts $4 under #2\n"
        "spin: trail ends after 57 steps\n"
    )
    counterexample = model.read_counterexample(model.Case("right", numbers=3), text)
    assert counterexample == (
        "- L1 begins 2.L1",
        "- A2 promises 2.L1, reports 1.L2",
        "= L1 proposes y under 2.L1",
        "- A1 promises 1.L1, reports nothing",
        "- A2 accepts no-op under 1.L2",
    )
    assert model.Verdict("broken", 1, 1.0, counterexample).steps == 4


def test_an_unexpected_verdict_fails_the_run(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(model, "find_tools", lambda: model.Tools("spin", "cc"))
    monkeypatch.setattr(model, "search", lambda *_: model.Verdict("safe", 1, 0.0))
    monkeypatch.setattr(sys, "argv", ["run.py", "--rule", "right", "--small"])
    assert model.main() == 0
    monkeypatch.setattr(sys, "argv", ["run.py", "--rule", "ForgetsVote"])
    assert model.main() == 1
    assert "0 of 1 verdicts are as expected." in capsys.readouterr().out


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("memory", ["0", "-1", "much"])
def test_a_wrong_amount_of_memory_is_refused_in_plain_words(memory: str) -> None:
    done = run(f"--memory={memory}")
    assert f"'{memory}' is no number of megabytes from 1 up" in done.stderr
    assert done.returncode == 2


# ---- The model, with SPIN ------------------------------------------------------------------------


@pytest.fixture
def unoptimized(monkeypatch: pytest.MonkeyPatch) -> None:
    """Compile without optimization, which would take longer than a small search."""
    monkeypatch.setattr(model, "COMPLETE", (*model.COMPLETE, "-O0"))


@pytest.mark.soak
@needs_spin
def test_the_right_rules_never_decide_two_values() -> None:
    """The test of the table searches with two numbers."""
    (case,) = (c for c in model.RIGHT if (c.acceptors, c.numbers) == (3, 3))
    verdict = model.search(case, TOOLS, MEMORY_MB)
    assert verdict.found == "safe"
    assert f"| 3 acceptors, 3 numbers | {verdict.states:,} |" in RULES_PAGE


@pytest.mark.slow
@needs_spin
@pytest.mark.parametrize("case", one_in(7, model.WRONG), ids=lambda case: case.rule)
def test_a_wrong_rule_is_caught_by_a_shortest_path(case: Any) -> None:
    verdict = model.search(case, TOOLS, MEMORY_MB)
    assert verdict.found == case.expected
    if verdict.found == "broken":
        assert verdict.counterexample[-1].startswith("= ")
        assert "is decided after" in verdict.counterexample[-1]
        assert verdict.steps == SHORTEST_PATH[case.rule]


@pytest.mark.soak
@needs_spin
@pytest.mark.parametrize(
    "case", one_in(3, [c for c in model.WRONG if c.numbers == 3]), ids=lambda c: c.rule
)
def test_a_rule_said_to_need_three_numbers_is_not_caught_with_two(case: Any) -> None:
    fewer = model.replace(case, numbers=2)
    assert model.search(fewer, TOOLS, MEMORY_MB).found == "safe"


@pytest.mark.soak
@needs_spin
@pytest.mark.parametrize(
    "case",
    [case for case in model.NEW_DISKS if case.rule == "right"],
    ids=lambda case: f"quorums {case.quorums}, {case.numbers} numbers",
)
def test_new_disks_never_decide_two_values_under_the_right_rules(case: Any) -> None:
    verdict = model.search(case, TOOLS, MEMORY_MB)
    assert verdict.found == "safe"
    quorums = case.quorums.replace("+", " and ")
    assert (
        f"| {case.acceptors} | {quorums} | {case.numbers} | {verdict.states:,} |" in NEW_DISK_MODEL
    )


@pytest.mark.slow
@needs_spin
@pytest.mark.parametrize(
    "case", one_in(6, [c for c in model.NEW_DISKS if c.rule != "right"]), ids=lambda c: c.rule
)
def test_a_wrong_rule_for_new_disks_is_caught_after_an_admission(case: Any) -> None:
    verdict = model.search(case, TOOLS, MEMORY_MB)
    assert verdict.found == case.expected
    assert any("is admitted" in line for line in verdict.counterexample)
    if verdict.found == "broken":
        assert "is decided after" in verdict.counterexample[-1]


@needs_spin
def test_a_rule_that_does_not_exist_is_no_right_one() -> None:
    with pytest.raises(model.ToolError, match="RULE names none of the wrong rules"):
        model.search(model.Case("ForgetsVotes"), TOOLS, MEMORY_MB)


@pytest.mark.slow
@needs_spin
@pytest.mark.usefixtures("unoptimized")
def test_a_search_that_runs_out_of_memory_is_not_called_safe(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(sys, "argv", ["run.py", "--rule", "right", "--small", "--memory", "9"])
    assert model.main() == 1
    assert "unfinished" in capsys.readouterr().out


@pytest.mark.slow
@needs_spin
@pytest.mark.usefixtures("unoptimized")
def test_the_table_says_what_was_expected_found_and_visited(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    rules = ("--rule", "right", "--rule", "QuorumsDoNotMeet")
    monkeypatch.setattr(sys, "argv", ["run.py", "--small", *rules, "--story"])
    assert model.main() == 0
    lines = capsys.readouterr().out.splitlines()
    assert lines[0].split() == [
        "rules", "acceptors", "numbers", "quorums", "expected", "found", "states", "seconds",
        "steps",
    ]  # fmt: skip
    assert lines[1].split()[:6] == ["right", "3", "2", "2+2", "safe", "safe"]
    assert f"| 3 acceptors, 2 numbers | {lines[1].split()[6]} |" in RULES_PAGE
    assert lines[2].split()[:6] == ["QuorumsDoNotMeet", "3", "2", "2+2", "broken", "broken"]
    assert {"    = y is decided after x", "    = x is decided after y"} & set(lines)
    assert lines[-1] == "2 of 2 verdicts are as expected."
