"""The user's code in the lab."""

from dataclasses import replace
from pathlib import Path

import pytest

from benchmarks.grading.paxos_variants import Edits
from paxos_engine.checks.agreement import ONE_VALUE
from paxos_engine.grader.lab import rules_of
from paxos_engine.lab import Lab, LabError
from paxos_engine.lab.choices import move_for
from paxos_engine.lab.search import break_it
from paxos_engine.roles.assembly.rule_set import USER_CODE
from paxos_engine.scenarios import ScenarioError, perform, read_scenario
from tests.grader.files import (
    INTEGERS,
    REPEATED_PROMISE,
    SHARES_NUMBERS,
    SKIPS_PHASE_ONE,
    TIMEOUT_BODY,
    line_with,
    loaded,
)

pytestmark = pytest.mark.usefixtures("forked_children")


@pytest.mark.slow
@pytest.mark.parametrize("edits", [SKIPS_PHASE_ONE, SHARES_NUMBERS])
def test_only_outcomes_count_for_another_style(tmp_path: Path, edits: Edits) -> None:
    with loaded(tmp_path, edits) as program:
        lab = Lab.single(rules_of(program))
        *_, result = break_it(lab, max_tries=10)
        assert result.best is None
        lab.do("claim L1", "run-on")
        assert (lab.chosen(), lab.violations) == ({1: "X"}, [])


@pytest.mark.parametrize(
    ("edits", "shown", "spelled"), [(INTEGERS, "7", "7"), ({}, "(1,1)", "1.L1")]
)
def test_numbers_read_as_the_code_wrote_them_also_after_a_crash(
    tmp_path: Path, edits: Edits, shown: str, spelled: str
) -> None:
    with loaded(tmp_path, edits) as program:
        lab = Lab.single(rules_of(program))
        lab.do("claim L1")
        assert f" number {shown} id " in move_for("deliver", lab.pending())
        lab.do(f"deliver prepare L1->* number {spelled}", "run-on", "power-cut A1", "restart A1")
        number = lab.role("A1").highest
        assert (str(number), number.leader, lab.chosen()) == (shown, "L1", {1: "X"})
        lab.rewind(1)
        lab.do(move_for("deliver", lab.pending()))
        lab.switch_rules("")
        assert str(lab.role("A1").highest) == "1.L1"


@pytest.mark.slow
def test_break_it_finds_two_values_in_the_users_code(tmp_path: Path) -> None:
    with loaded(tmp_path, REPEATED_PROMISE) as program:
        *_, result = break_it(Lab.single(rules_of(program)))
    assert result.summary.startswith("Under your code, two values are chosen")


def test_two_values_under_one_number_are_both_chosen(tmp_path: Path) -> None:
    with loaded(
        tmp_path, {"self.round, self.node.rank": "1, 1", "value or self": "self"}
    ) as program:
        lab = Lab.single(rules_of(program))
        lab.do("claim L1", "run-on")
        lab.do("claim L2", "run-on")
        assert [violation.rule for violation in lab.violations] == [ONE_VALUE]
        assert lab.violations[0].text.endswith("X was chosen under (1,1), and Y under (1,1)")


@pytest.mark.slow
def test_an_exception_breaks_only_its_node_until_the_undo(tmp_path: Path) -> None:
    edits = {
        TIMEOUT_BODY: "self.round += 1 // (self.node.rank - 1)",
        "saved or 0": "saved.x if saved else 0",
    }
    with loaded(tmp_path, edits) as program:
        lab = Lab.single(rules_of(program))
        (*_, last) = lab.do("claim L1")
        assert last.event.kind.startswith(f"line {line_with(program.path, '1 //')}: ZeroDivision")
        lab.do("claim L2", "crash L2", "restart L2")
        assert [lab.status(name) for name in ("L1", "L2", "A1")] == ["broken", "broken", "up"]
        lab.rewind(0)
        assert lab.status("L1") == "up"


@pytest.mark.slow
def test_the_same_moves_play_under_the_built_in_rules_and_back(tmp_path: Path) -> None:
    with loaded(tmp_path, {"len(node.acceptors) // 2 + 1": "1"}) as program:
        lab = Lab.single(rules_of(program))
        for move in ("claim L1", "deliver prepare L1->A1", "deliver promise A1->L1"):
            lab.do(move)
        lab.do("deliver accept L1->A1", "deliver accepted A1->L1")
        assert lab.violations
        with pytest.raises(LabError, match="cannot take over"):
            lab.do("rules right")
        assert (len(lab.switch_rules("")), lab.violations) == (1, [])
        lab.switch("A")
        assert (lab.wrong_rule, len(lab.violations)) == (USER_CODE, 1)
        for start in (
            lambda: Lab(rules_of(program)),
            lambda: Lab.single(rules_of(program), leaders=4),
        ):
            with pytest.raises(LabError, match="your code"):
                start()


@pytest.mark.slow
def test_two_labs_run_two_programs_and_others_know_neither(tmp_path: Path) -> None:
    (tmp_path / "other").mkdir()
    lonely = {"len(node.acceptors) // 2 + 1": "9"}
    with loaded(tmp_path, {}) as right, loaded(tmp_path / "other", lonely) as stuck:
        labs = [Lab.single(rules_of(program)) for program in (right, stuck)]
        for lab in labs:
            lab.do("claim L1", "run-on")
        assert [lab.chosen() for lab in labs] == [{1: "X"}, {}]
        plain = Lab.single()
        for switch in (plain.switch_rules, lambda name: plain.do(f"rules {name}")):
            with pytest.raises(LabError, match="need your own Paxos"):
                switch(USER_CODE)
        assert (plain.branch, plain.wrong_rule) == ("A", "")


@pytest.mark.slow
def test_a_saved_branch_continues_with_the_code_that_the_caller_gives(tmp_path: Path) -> None:
    start = 'id = "i"\ntitle = "t"\nquestion = "q"\nanswer = "a"\n[start]\nfrom = "{}"\n'
    steps = '[[step]]\ndo = ["rules your-code"]\n[[step]]\ndo = ["claim L1"]\n'
    (tmp_path / "first.toml").write_text(start.format("single") + steps)
    (tmp_path / "next.toml").write_text(
        start.format("first.toml") + 'after = 2\n[[step]]\ndo = ["run-on"]\n'
    )
    scenario = read_scenario(tmp_path / "next.toml")
    with pytest.raises(ScenarioError, match=r"first.toml:\d+: these moves need your own Paxos"):
        perform(scenario)
    with loaded(tmp_path, {}) as program:
        lab = Lab.from_scenario(replace(scenario, code=rules_of(program)), after=1)
        assert (lab.rules.is_user_code, lab.chosen()) == (True, {1: "X"})
