"""The lab's screen, driven by keys and mouse at 80x24."""

import threading
from pathlib import Path

import pytest

from paxos_engine.lab import Lab
from paxos_engine.scenarios import perform, read_scenario
from paxos_tui.console.actions import ACTIONS
from paxos_tui.console.handlers.lab import moves
from paxos_tui.console.lab_actions import LAB_ACTIONS
from paxos_tui.console.screens import work
from paxos_tui.picture.parts import ASCII
from tests.tui.driving import lines_of
from tests.tui.lab_driving import open_lab
from tests.virtual_time import VirtualTime


@pytest.mark.slow
async def test_nine_keys_let_a_takeover_find_the_value() -> None:
    async with open_lab() as console:
        assert console.choices()[0] == "> L1 ─▶[A1] A2 A3 L2 accept #2 X 1.L1"
        await console.moves(". L p T >")
        assert console.acceptors() == [
            "promised 2.L2 2.L2 2.L2",
            "accepted 1.L1 - -",
            "value X - -",
        ]
        assert "X from A1 just sent" in console.choices()[0]
        await console.moves("> > > space")
        assert (console.lab.chosen()[2], console.lab.unanswered) == ("X", 0)
        assert console.top().endswith("  SAFE ")


@pytest.mark.slow
async def test_twelve_keys_let_another_value_take_the_instance() -> None:
    async with open_lab() as console:
        console.press_at_once(".LpTl>>sY\r>>> ")
        await console.until(lambda: len(console.timeline.moves) == 12)
        assert console.lab.chosen() == {2: "Y", 3: "X"}


@pytest.mark.slow
async def test_eight_keys_choose_two_values_under_own_value_and_one_under_the_right_rules() -> None:
    async with open_lab() as console:
        await console.keys("R enter")
        assert "WRONG RULE: own-value" in console.top()
        await console.moves(". . L p T > > >")
        assert "NOT SAFE: #2 has two chosen values" in console.top()
        assert "WRONG RULE" in console.top()
        await console.keys("!")
        assert len(console.view.chosen_values(2)) == 2
        await console.close()
        await console.keys("R enter")
        assert console.top().endswith("  SAFE ")
        assert console.acceptors()[2] == "value X X X"


@pytest.mark.slow
async def test_textbook_the_second_proposer_adopts_the_value() -> None:
    async with open_lab(Lab.single()) as console:
        assert "wants X" in console.choices()[0]
        assert "wants Y" in console.choices()[1]
        await console.moves("T > > . L T > >")
        assert "accept #1 X 1.L2" in console.choices()[0]
        assert "A1" in await console.why("enter")
        await console.moves(">")
        assert "X is chosen" in console.status()
        screen = console.screen().replace("gap filling, heartbeats", "")  # names of panes
        assert not any(word in screen for word in ("C1", "primary", "heartbeat", "lead"))


async def test_textbook_two_proposers_duel() -> None:
    async with open_lab(Lab.single()) as console:
        console.press_at_once("T>>T>j>>>T>j>")
        await console.until(lambda: len(console.timeline.moves) == 11)
        assert "below 2.L1" in console.choices()[0]
        assert console.acceptors()[::2] == ["promised 2.L1 2.L1 2.L1", "value - - -"]
        assert "Nothing is chosen" in console.status()


@pytest.mark.slow
async def test_undo_restores_the_screen_and_a_move_in_the_past_starts_a_branch() -> None:
    async with open_lab() as console:
        await console.keys("right")
        before = console.screen()
        await console.keys(". backspace")
        assert console.screen() == before
        await console.keys("Z space")
        await console.go_up_to("accept #2")
        assert "[A1] A2 A3" in console.choices()[0]
        await console.keys("h")
        assert (console.last_message(), len(console.lab.moves)) == ("There is no partition.", 2)
        await console.keys("L tab")
        assert "branch B, move 1" in console.top()
        await console.wait_for_text("#2  X")
        await console.keys("enter")
        assert "branch A, move 2" in console.top()


@pytest.mark.slow
async def test_the_mouse_selects_and_delivers() -> None:
    async with open_lab() as console:
        pane = console.app.main.lab.choices
        footer = console.app.main.footer
        await console.pilot.double_click(pane, (lines_of(pane)[1].index("A3"), 1))
        await console.until(lambda: console.acceptors()[2] == "value - - X")
        await console.wait_for_work()
        await console.pilot.click(pane, (lines_of(pane)[2].index("A2"), 2))
        await console.pilot.click(footer, (footer.text.index("lose"), 0))
        await console.until(lambda: console.timeline.moves[-1].startswith("lose accept L1->A2 "))
        await console.wait_for_work()
        await console.pilot.double_click(pane, (45, 2))
        await console.until(lambda: console.acceptors()[2] == "value X - X")


@pytest.mark.slow
async def test_every_fault_key_is_a_move_without_a_question() -> None:
    expected = [
        *[("1", "fail A1"), ("1", "recover A1"), ("]", "fail L2"), ("r", "recover L2")],
        *[("p", "fail L1"), ("p", "recover L1"), ("v", "pause L1"), ("v", "resume L1")],
        *[("x", "partition A1,L1 | A2,A3,L2"), ("h", "heal")],
        *[("x", "partition A1,L1 | A2,A3,L2"), ("x", "heal")],
        ("Xa3\r", "partition A3 | A1,A2,L1,L2"),
        *[("a", "network hostile"), ("A", "network calm")],
        *[("d", "slow-disks 0.5 s"), ("d", "slow-disks 0 s"), ("u", "give-up C1")],
        *[("nC", "crash L2"), ("f", "restart L2"), ("K", "power-cut L2"), ("F", "write-off L2")],
        *[("nD", "wipe A1"), ("D", "new-disk A1"), ("Mcut L1->A2\r", "cut L1->A2")],
        ("b2\r", "submit v26.1 at L1\nsubmit v26.2 at L1"),
    ]
    async with open_lab() as console:
        console.press_at_once("".join(keys for keys, _ in expected) + "w")
        await console.wait_for_status("Time stands still in the lab")
        assert [*console.lab.moves] == [move for _, move in expected]
        handlers = console.app.handlers.usual | console.app.handlers.in_lab
        for action in (*ACTIONS, *LAB_ACTIONS):
            handler, _, method = action.name.partition(".")
            assert callable(getattr(handlers[handler](), method))
        assert {"break it", "power cut"} <= console.palette()


@pytest.mark.slow
async def test_a_node_that_refuses_its_log_is_offered_a_new_disk() -> None:
    lab = Lab()
    lab.do("run-on", "put-back A1 0.1", "restart A1")
    async with open_lab(lab) as console:
        console.app.main.select_node("A1")
        await console.wait_for_text("D new disk")
        for key in ("r", "f"):
            await console.keys(key)
            await console.wait_for_status("A1 is broken. Select it and press D")
        await console.keys("D")
        assert (console.lab.moves[-1], console.lab.role("A1").is_joining) == ("new-disk A1", True)


async def test_a_duplicate_is_listed_before_it_arrives_also_in_ascii() -> None:
    async with open_lab(glyphs=ASCII) as console:
        await console.keys("* m down")
        assert "A1*" in console.choices()[0]
        assert console.choices()[2].startswith("> L1 ─▶ A1")
        assert console.choices()[2].endswith("accept #2 X 1.L1 duplicate")
        assert all(line.text.isascii() for line in console.app.main._compositor.render_strips())


@pytest.mark.slow
async def test_break_it_plays_what_it_finds(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(moves, "MOVE_SECONDS", 0)
    async with open_lab() as console:
        await console.keys("B h a l f enter")
        await console.until(lambda: "two chosen values" in console.top())
        assert console.lab.wrong_rule == "half-is-enough"


@pytest.mark.slow
async def test_a_search_shows_progress_and_can_be_cancelled(virtual_time: VirtualTime) -> None:
    virtual_time.call_seconds = 2
    async with open_lab() as console:
        await console.press("B", "home", "enter")
        await console.until(lambda: isinstance(console.app.screen, work.WorkScreen))
        await console.until(lambda: "escape: cancel" in console.app.screen._bar.text)
        await console.keys("escape")
        await console.until(lambda: console.timeline.remark)
        assert "proof" in console.timeline.remark
        assert console.lab.moves == ()


@pytest.mark.slow
async def test_keys_wait_for_a_long_move(virtual_time: VirtualTime) -> None:
    virtual_time.call_seconds = 1
    async with open_lab() as console:
        console.press_at_once("T>")
        await console.wait_for_question("Running the nodes")
        await console.until(lambda: len(console.timeline.moves) == 2)
        assert console.lab.moves[1].startswith("deliver prepare")


@pytest.mark.slow
async def test_saving_asks_before_it_replaces_a_file(tmp_path: Path) -> None:
    path = tmp_path / "mine.toml"
    path.write_text("precious")
    async with open_lab() as console:
        await console.keys("> S")
        await console.type(str(tmp_path / "missing" / "mine"))
        await console.wait_for_question("There is no directory")
        await console.type(str(tmp_path / "mine"))
        await console.wait_for_question("already exists")
        assert path.read_text() == "precious"
        await console.keys("enter")
        await console.wait_for_text("Saved")
    assert perform(read_scenario(path)).good


@pytest.mark.slow
async def test_a_vote_that_a_wrong_rule_forgets_is_not_shown() -> None:
    lab = Lab("forget-votes")
    for move in ("deliver accept L1->A1,A2", "crash A1", "restart A1", "claim L2"):
        lab.do(move)
    async with open_lab(lab) as console:
        assert console.acceptors()[2] == "value - X -"
        await console.go_up_to("A1 is back")
        assert console.acceptors()[2] == "value - X -"
        await console.go_up_to("accepted #2")
        assert console.acceptors()[2] == "value X X -"


@pytest.mark.slow
async def test_a_forgotten_vote_is_not_shown_in_the_middle_of_a_move() -> None:
    lab = Lab("forget-votes")
    lab.do("deliver accept L1->A1,A2", "crash A1", "restart A1", "deliver accept L1->A3", "fail L1")
    async with open_lab(lab) as console:
        await console.go_up_to("A1 is back")
        assert console.acceptors()[2] == "value - X -"
        await console.go_up_to("accepted #2")
        assert console.acceptors()[2] == "value X X -"


@pytest.mark.slow
@pytest.mark.real_time
async def test_a_long_run_shows_how_far_it_is(monkeypatch: pytest.MonkeyPatch) -> None:
    release = threading.Event()
    report = work.Job.report

    def stall(job: work.Job[object], done: int, total: int) -> None:
        report(job, done, total)
        release.wait(30)

    monkeypatch.setattr(work, "QUICK_SECONDS", 0)
    monkeypatch.setattr(work.Job, "report", stall)
    async with open_lab() as console:
        console.press_at_once(" ")
        await console.wait_for_question("Running the nodes")
        await console.until(lambda: "0%" in console.app.screen._bar.text)
        release.set()
        await console.until(lambda: console.timeline.moves == ("run-on",))


@pytest.mark.slow
async def test_a_long_refusal_is_wrapped() -> None:
    async with open_lab() as console:
        status = console.app.main._status
        await console.keys("M")
        await console.type("deliver the first accept to the second acceptor")
        await console.until(lambda: status.size.height > 1)
        assert " ".join(lines_of(status)).split() == console.last_message().split()
        await console.keys(".")
        await console.until(lambda: status.size.height == 1)


@pytest.mark.slow
async def test_textbook_a_proposer_that_tries_again_is_in_phase_1_and_can_fail_there() -> None:
    lab = Lab.single()
    lab.do("claim L1", "deliver prepare *->*", "deliver promise *->*", "claim L1")
    async with open_lab(lab) as console:
        assert "ph. 1" in console.screen()
        await console.moves("p p")
        assert lab.moves[1:] == ("fail L1", "recover L1")
        for key, reason in (("g", "only one instance"), ("w", "its own value")):
            await console.keys(key)
            assert reason in console.last_message()


@pytest.mark.slow
async def test_exports_of_two_branches_do_not_replace_each_other(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PAXOS_TUI_SCREENSHOTS", str(tmp_path))
    async with open_lab() as console:
        await console.keys("1 y backspace 2 y tab")
        await console.wait_for_text("do not differ")
    first, second = (path.read_text(encoding="utf-8") for path in sorted(tmp_path.glob("*.mmd")))
    assert "A1 fails" in first
    assert "A2 fails" in second
