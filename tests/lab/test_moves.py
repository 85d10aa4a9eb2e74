"""Single moves of the lab, its choices, undo and branches."""

import re
from pathlib import Path

import pytest

from paxos_engine import Lab, LabError
from paxos_engine.roles.events import Admitted, HeartbeatHeard, Lost
from paxos_engine.scenarios import WRONG_RULES
from tests.lab.playing import assert_saves_and_repeats, press


def test_a_duplicate_is_listed_before_it_arrives():
    lab = Lab()
    lab.do("double accept L1->A1")
    row = lab.choices()[0]
    assert row.is_new
    assert [message.is_copy for message in row.messages] == [False, True, False, False, False]
    lab.do(row.messages[0].move())
    assert [(c.kind, c.is_new, len(c.messages)) for c in lab.choices()[:2]] == [
        ("accepted", True, 2),
        ("accept", False, 4),
    ]


@pytest.mark.parametrize("verb", ["fail", "pause", "crash", "power-cut"])
def test_messages_to_a_node_are_hidden_while_it_is_down(verb):
    lab = Lab()
    lab.do(f"{verb} A1")
    assert "A1" not in lab.choices()[0].receivers
    lab.do("recover A1")
    assert "A1" in lab.choices()[0].receivers


def test_heartbeats_deliver_themselves_and_obey_partitions():
    lab = Lab()
    entries = lab.do("partition A3", "wait 0.25 s")
    assert {e.node for e in entries if isinstance(e.event, HeartbeatHeard)} == {"A1", "A2", "L2"}
    assert {choice.kind for choice in lab.choices()} <= {"accept", "request", "wait"}


def test_only_waiting_takes_time_and_the_row_says_what_comes():
    lab = Lab()
    began = lab.now
    press(lab, "> > > p")
    assert lab.now == began
    for text in ("until L2 tries to lead", "until L2 asks for promises again"):
        assert lab.choices()[-1].text == text
        lab.do("wait")
        assert (lab.choices()[0].text, lab.choices()[0].is_new) == ("prepare 2.L2", True)


def test_a_slow_disk_holds_the_vote_until_the_wait():
    lab = Lab()
    lab.do("slow-disks 0.01 s", "deliver accept L1->A1")
    assert lab.choices()[-1].text == "until A1 has written to its disk"
    lab.do("wait")
    assert lab.choices()[0].kind == "accepted"


def test_a_hostile_network_loses_messages_while_running_on():
    entries = Lab().do("network hostile", "run-on 1 s")
    assert "loss" in [e.event.reason for e in entries if isinstance(e.event, Lost)]


def test_running_on_says_why_it_gets_nowhere():
    lab = Lab.from_scenario("S04")
    lab.do("submit X at L1", "lose accept *->*", "run-on")
    assert "no timers" in lab.outcome
    lab = Lab()
    lab.do("fail L1,L2", "run-on")
    assert lab.outcome == "There is still no answer to 1 command."


def test_a_written_off_leader_counts_again_when_it_is_back():
    lab = Lab()
    lab.do("fail L2", "write-off L2")
    assert lab.written_off == ("L2",)
    with pytest.raises(LabError, match="would be left"):
        lab.do("wipe L1")
    lab.do("recover L2")
    assert lab.written_off == ()


@pytest.mark.parametrize(
    "move",
    [
        *("", "dance", "fail A9", "claim L1", "claim A1", "recover A1", "cut A1->A1", "rules none"),
        *("deliver promise *->*", "lose accept *->* id L1.999", "wait 1000 s", "fail A1,A1"),
        *("hold accept *->*\nrecover A1", "wipe A1\nrestart A1", "submit \ud800 at L1"),
    ],
    ids=ascii,
)
def test_an_impossible_move_changes_nothing(move):
    lab = Lab()
    with pytest.raises(LabError):
        lab.do(move)
    assert (lab.moves, lab.entries) == ((), [])
    assert lab.do("run-on") == Lab().do("run-on")


def test_any_value_survives_saving(tmp_path):
    values = ["it's", 'a "b" \\', "x at L2", "by C1", " two  spaces ", "é😀\x7f\x1b\r", "#", ""]
    lab = Lab()
    lab.submit(*values)
    lab.do("run-on")
    assert [*lab.chosen().values()] == ["X", *values]
    assert_saves_and_repeats(lab, tmp_path / "a  name.1")


def test_only_another_move_after_an_undo_starts_a_branch():
    lab = press(Lab(), "> >")
    moves = lab.moves
    assert [lab.undo(), lab.undo(), lab.undo()] == [True, True, False]
    press(lab, ">")
    assert [branch.moves for branch in lab.branches()] == [moves]
    lab.undo()
    press(lab, "L")
    assert [(b.name, b.is_current, b.differences) for b in lab.branches()] == [
        ("A", False, ((2, "X", "proposed by L1"),)),
        ("B", True, ((2, "", "nothing chosen"),)),
    ]
    lab.switch("A")
    assert lab.moves == moves


@pytest.mark.slow
def test_undo_through_snapshots_restores_the_same_events(monkeypatch):
    monkeypatch.setattr("paxos_engine.lab.playthrough.SNAPSHOT_SPACING", 10)
    lab = press(Lab(), ". L p T > > > > space")
    moves = lab.moves
    entries = lab.entries.copy()
    for count in reversed(range(len(moves))):
        lab.rewind(count)
        lab.go_to(moves)
        assert lab.entries == entries


def test_replay_finds_messages_whose_ids_have_shifted():
    moves = press(Lab.single(), "T > > >").moves
    lab = Lab.single()
    lab.do("claim L1", "lose prepare *->*")
    assert lab.replay([*moves, "recover A1"]) == [4]
    assert lab.chosen() == {1: "X"}


def test_every_rule_can_be_switched_on_and_off():
    lab = Lab()
    for name in WRONG_RULES:
        lab.do(f"rules {name}")
        assert lab.wrong_rule == name
        assert lab.role("L1").quorums.phase2 == (1 if name == "half-is-enough" else 2)
    assert lab.do("rules right", "run-on") == Lab().do("run-on")


@pytest.mark.slow
def test_the_examples_in_the_manual_print_what_it_says(capsys):
    page = (Path(__file__).parents[2] / "docs/reference/lab.md").read_text()
    examples = re.findall(r"```python\n([^`]*)```\n\n```text\n([^`]*)```", page)
    assert examples
    for code, output in examples:
        exec(code, {})
        assert capsys.readouterr().out == output


def test_progress_can_cancel_a_move_and_does_not_change_its_events():
    def cancel(done, total):
        if done > total / 2:
            raise InterruptedError

    lab = Lab()
    reports = []
    with pytest.raises(InterruptedError):
        lab.do("fail A1", "run-on 1 s", progress=cancel)
    assert (lab.moves, lab.entries, lab.status("A1")) == ((), [], "up")
    entries = lab.do("run-on 1 s", progress=lambda *report: reports.append(report))
    assert entries == Lab().do("run-on 1 s")
    assert reports == sorted(reports)
    assert 500 < reports[-1][0] <= reports[-1][1] == 1000


@pytest.mark.parametrize("node", ["A1", "L2", "L1"])
def test_run_on_admits_a_new_disk_and_the_branch_can_be_saved_and_undone(node, tmp_path):
    lab = Lab()
    for move in (f"wipe {node}", f"new-disk {node}", "run-on"):
        lab.do(move)
    assert [entry.node for entry in lab.entries if isinstance(entry.event, Admitted)] == [node]
    assert_saves_and_repeats(lab, tmp_path / "disk.toml")
    lab.rewind(1)
    assert lab.needs_disk(node)


def test_the_list_of_moves_sets_numbers_apart():
    lab = Lab()
    for move in ("deliver accept L1->A1", "submit 'set x 1' at L1"):
        lab.do(move)
    texts = {choice.text for choice in lab.choices()}
    assert {"accept #2 X 1.L1", "accepted #2 (1.L1)", "accept #3 set x 1 (1.L1)"} <= texts


def test_an_empty_promise_in_the_list_names_the_instances_that_it_covers() -> None:
    lab = Lab()
    lab.do("run-on", "claim L2", "deliver prepare L2->*")
    [promises] = [choice for choice in lab.choices() if choice.kind == "promise"]
    assert re.search(r"nothing accepted from #\d on", promises.text)
