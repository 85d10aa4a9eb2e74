"""A variant in the lab, in recordings and in saved branches, none of which loads it by itself."""

from dataclasses import replace
from pathlib import Path

import pytest

from paxos_engine import RIGHT, Lab, read_past, simulation
from paxos_engine.lab import LabError, break_it
from paxos_engine.scenarios.variant_file import load_variant
from tests.tui.command import call
from tests.variant_files import GRID, ONE_PROMISES_ALL_VOTE, OWN_VALUE, write_variant

TAKEOVER = (
    "deliver accept L1->A1,A2",
    "fail L1",
    "claim L2",
    "deliver prepare L2->A2,A3",
    "deliver promise A2,A3->L2",
)

LEAVES_A_MARK = f"{OWN_VALUE}\nopen(__file__ + '.ran', 'w').close()"


def test_a_departure_is_only_a_warning_until_it_does_harm(tmp_path: Path) -> None:
    lab = Lab(write_variant(tmp_path, "leader_protocol", OWN_VALUE))
    lab.do(*TAKEOVER)
    assert not lab.violations
    assert [warning.kind for warning in lab.checker.leads] == ["report ignored"]
    lab.do("deliver accept L2->A2,A3")
    assert [violation.kind for violation in lab.violations] == ["two values"]
    lab.switch_rules("")
    assert not lab.violations
    lab.switch_rules("mine.py")
    assert lab.violations


@pytest.mark.slow
def test_the_search_of_the_lab_goes_on_to_the_harm(tmp_path: Path) -> None:
    *_, result = break_it(Lab(write_variant(tmp_path, "leader_protocol", OWN_VALUE)))
    assert result.first.violation.kind in ("two values", "learned another")
    assert result.summary.startswith("Under mine.py, two values are chosen")


def test_a_variant_keeps_state_of_its_own_across_switches_and_undo(tmp_path: Path) -> None:
    body = """
        def __init__(self, *arguments, **options):
            super().__init__(*arguments, **options)
            self.seen = []
        def receive(self, envelope, now):
            self.seen.append(envelope.sender)
            self.last = envelope.sender
            return super().receive(envelope, now)
    """
    lab = Lab(write_variant(tmp_path, "acceptor", body))
    lab.do("deliver accept L1->A1")
    role = lab.fork().role("A1")
    assert (role.seen[-1], role.last) == ("L1", "L1")
    lab.undo()
    assert lab.role("A1").seen == []
    lab.do("rules right", "run-on")
    assert not lab.unanswered


def test_a_majority_chooses_nothing_if_the_variant_needs_all_votes(tmp_path: Path) -> None:
    lab = Lab.single(write_variant(tmp_path, "leader", ONE_PROMISES_ALL_VOTE))
    lab.do("claim L1", "deliver prepare L1->A1", "deliver promise A1->L1")
    lab.do("deliver accept L1->A1,A2", "claim L2", "deliver prepare L2->A3")
    lab.do("deliver promise A3->L2", "deliver accept L2->A1,A2,A3")
    assert {str(state.value.value) for state in lab.acceptors()} == {"Y"}
    assert not lab.violations


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize(
    ("field", "body", "move"),
    [
        ("acceptor_protocol", "def may_accept(self, number): typo", "deliver accept L1->A1"),
        ("acceptor", "def restore(self, records, mark): typo", "crash A1"),
        ("leader", "def restore(self, records, mark): typo", "crash L2\nrestart L2"),
    ],
)
def test_a_move_in_which_a_variant_raises_is_refused(field, body, move, tmp_path: Path) -> None:
    lab = Lab(write_variant(tmp_path, field, body))
    with pytest.raises(LabError, match=r"^mine\.py:4: NameError: name 'typo' is not defined$"):
        lab.do(move)
    assert not lab.entries
    with pytest.raises(LabError, match=r"mine\.py:4: NameError"):
        list(break_it(lab))


def test_a_constructor_that_raises_is_found_before_the_lab_opens(tmp_path: Path) -> None:
    with pytest.raises(LabError, match=r"mine\.py:4: NameError"):
        Lab(write_variant(tmp_path, "acceptor", "def __init__(self, *_, **__): typo"))


def test_the_lab_refuses_a_grid(tmp_path: Path) -> None:
    with pytest.raises(LabError, match="only counts acceptors"):
        Lab(write_variant(tmp_path, "leader_protocol", GRID), acceptors=4)


def test_a_saved_branch_names_the_file_and_does_not_run_it(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    lab = Lab(write_variant(tmp_path, "leader_protocol", OWN_VALUE, "My Variant.py"))
    lab.do(*TAKEOVER, "deliver accept L2->A2,A3")
    lab.save("branch.toml")
    write_variant(tmp_path, "leader_protocol", LEAVES_A_MARK, "My Variant.py")

    code, _, err = call("play", "branch.toml", "--headless")
    assert code == 2
    assert "play them with --rule 'My Variant.py'" in err
    with pytest.raises(LabError, match="need the variant"):  # as the site opens a link
        Lab.from_export(lab.export("link")[0], "the link")
    assert not list(tmp_path.glob("*.ran"))

    code, out, _ = call("play", "branch.toml", "--headless", "--rule", "My Variant.py")
    assert code == 0
    assert 'as expected, broken: "at most one value is chosen"' in out
    assert list(tmp_path.glob("*.ran"))


def test_a_recording_names_the_file_and_does_not_run_it(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    file = write_variant(tmp_path, "leader_protocol", OWN_VALUE)
    simulation.record_run(3, Path("run.jsonl"), load_variant(file).classes)
    write_variant(tmp_path, "leader_protocol", LEAVES_A_MARK)

    with pytest.raises(LabError, match=r"under the variant mine\.py: give that file with --rule"):
        Lab.from_recording("run.jsonl")
    assert not list(tmp_path.glob("*.ran"))

    lab = Lab.from_recording("run.jsonl", wrong_rule="mine.py")
    assert lab.wrong_rule == "mine.py"
    lab.do("run-on")
    lab.save("branch.toml")
    assert call("play", "branch.toml", "--headless").returncode == 2
    assert call("play", "branch.toml", "--headless", "--rule", "mine.py").returncode == 0


def test_rules_without_a_file_continue_their_recording(tmp_path: Path) -> None:
    class Mine(RIGHT.leader_protocol):
        pass

    rules = replace(RIGHT, leader_protocol=Mine)
    simulation.record_run(3, tmp_path / "run.jsonl", rules)
    lab = Lab.from_past(read_past(tmp_path / "run.jsonl", rules))
    assert lab.choices()
    assert lab.rules.classes == rules
