"""The console, attached to a cluster of real processes."""

import contextlib
import os
import re
import shutil
import signal
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from paxos_engine import Explanation
from paxos_engine.distributed.attach.attached import AttachedCluster
from paxos_engine.roles.events import Sent
from paxos_engine.roles.messages import Request
from paxos_engine.why.cause import Cause
from paxos_engine.why.reason import because
from paxos_tui.commands.reports.check import check_file
from paxos_tui.console.actions import ACTIONS, CHANGING_GROUPS, PALETTE_ACTIONS
from paxos_tui.console.handlers.processes import left_down_text
from paxos_tui.console.restrictions import READ_ONLY
from paxos_tui.console.widgets.do import Do
from paxos_tui.timeline import sources
from paxos_tui.timeline.attached import AttachedTimeline
from paxos_tui.timeline.timeline import Timeline
from tests.distributed.contact import lasting_contact
from tests.distributed.harness import LocalCluster
from tests.tui.driving import ConsoleDriver, new_console, open_console, open_trace, recorded
from tests.tui.scripted_views import HEADER, view_of
from tests.tui.slow_driving import is_flying


@contextlib.asynccontextmanager
async def attach(nodes: LocalCluster, **options: Any) -> AsyncIterator[ConsoleDriver]:
    cluster = AttachedCluster(nodes.directory, **options)
    app = new_console(cluster, timeline=AttachedTimeline(cluster))
    async with app.run_test(size=(120, 36)) as pilot:
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted and console.view.primaries)
        yield console


async def kill_the_primary(console: ConsoleDriver, nodes: LocalCluster) -> str:
    await console.submit("set x 1")
    await console.wait_for_text("request set x 1")
    await console.wait_for_answers(1)
    primary = nodes.wait_until_ready()
    pid = nodes.status(primary).pid
    backup = {"L1": "L2", "L2": "L1"}[primary]
    await console.press(*("nC" if primary == "L2" else "C"))
    await console.wait_for_question(f"Kill the process of {primary}")
    await console.press("enter")
    await console.wait_for_text(f"{primary} goes down: killed by SIGKILL")
    await console.until(lambda: console.view.primaries == [backup])
    with pytest.raises(ProcessLookupError):
        os.kill(pid, 0)
    return primary


async def use_the_other_keys(console: ConsoleDriver) -> None:
    console.app.dialogs.show_status("")
    await console.go_up_to("accepted #2")
    assert "chosen" in await console.why("enter")
    await console.send("\x1b1")
    assert console.last_message().startswith("Ignored 1")
    await console.press("s", "escape")
    assert not console.app.timeline.is_now
    await console.submit("incr apples")
    await console.wait_for_text("request incr apples")
    assert console.app.timeline.is_now
    await console.press("up", "1")
    await console.wait_for_node("A1", "failed")
    await console.press("1", "d")
    await console.wait_for_text("DISKS SLOW")
    assert console.top().split()[-1] == "SAFE"
    for key in "DFOIL%":
        console.app.dialogs.show_status("")
        await console.press(key)
        assert "available when attached" in console.last_message()
        assert ("paxos-tui replace" in console.last_message()) == (key == "D")


async def try_every_change(console: ConsoleDriver) -> None:
    app = console.app
    assert "read-only" in console.top()
    assert not {"submit", "fail", "recover", "partition"} & {*" ".join(console.footer()).split()}
    palette = {command.title: command for command in app.get_system_commands(app.screen)}
    changes = [a for a in (*ACTIONS, *PALETTE_ACTIONS) if a.group in CHANGING_GROUPS]
    assert all("read-only" in palette[a.title].help for a in changes if a.title in palette)
    for action in changes:
        app.dialogs.show_status("")
        app.action_do(action.name, *action.args)
        assert console.last_message() == f"{READ_ONLY}."
    by_mouse = Do("nodes.recover_all")
    for attempt in (
        lambda: console.press_at_once("r"),
        palette["recover all"].callback,
        lambda: app.main.post_message(by_mouse),
    ):
        app.dialogs.show_status("")
        attempt()
        await console.until(lambda: console.last_message() == f"{READ_ONLY}.")
    with pytest.raises(PermissionError):
        app.cluster.crash("A1")


@pytest.mark.real_time
async def test_one_console_kills_the_primary_and_a_read_only_one_cannot_restart_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sources, "RECENT", 20)  # so that looking back needs the archive
    record = tmp_path / "run.jsonl"
    with (
        lasting_contact(),
        LocalCluster(tmp_path / "c", leaders=2, acceptors=1, clients=1) as nodes,
    ):
        async with attach(nodes, record=record) as console:
            killed = await kill_the_primary(console, nodes)
            await use_the_other_keys(console)
            await console.press("end", "minus")
            assert "cannot be slowed" in console.last_message()
            await console.go_up_to("request incr apples")
            await console.press(*["minus"] * 6, "space")
            await console.until(lambda: is_flying(console, "incr apples"))
            assert "SLOW MOTION" in console.top()
        assert left_down_text(console.app.cluster).startswith(f"{killed} is still down")
        assert check_file(record).verdict == "safe"
        async with attach(nodes, readonly=True) as console:
            await console.wait_for_node(killed, "crashed")
            await try_every_change(console)
        assert nodes.status(killed).status == "crashed"


@pytest.mark.slow
@pytest.mark.real_time
@pytest.mark.parametrize("fault", ["gone", "frozen"])
async def test_a_quorum_out_of_reach_is_named_and_no_cause_is_denied(tmp_path, fault) -> None:
    here = LocalCluster(tmp_path / "here", leaders=1, acceptors=3, clients=1)
    there = LocalCluster(shutil.copytree(here.directory, tmp_path / "there"))
    with contextlib.ExitStack() as stack:
        stack.push(here).start("L1", "C1", "A1")
        stack.push(there).start("A2", "A3")
        async with attach(here) as console:
            await console.submit("set x 1")
            await console.wait_for_answers(1)
            if fault == "gone":
                there.stop()
            else:
                for pid in [there.status(name).pid for name in ("A2", "A3")]:
                    stack.callback(os.kill, pid, signal.SIGCONT)
                    os.kill(pid, signal.SIGSTOP)
            await console.wait_for_status("This console reaches no quorum. A2 ")
            await console.submit("set y 1")
            await console.until(lambda: re.search(r"has waited [\d.]+ s\.", console.status()))
            await console.resize(80, 24)
            await console.wait_for_text("This console reaches no quorum.")
            both = r"A2 and A3 are unreachable\. 'set y 1' has waited|A3 is unresponsive: silent"
            await console.until(lambda: re.search(both, console.screen()))
            explanation = await console.why("E")
            assert "has waited for its answer" in explanation
            assert not re.search("have to wait|can answer", explanation)


def is_request(event) -> bool:
    return isinstance(event, Sent) and isinstance(event.body, Request)


@pytest.mark.parametrize("key", ["E", "enter"])
async def test_no_explanation_reassures_while_no_quorum_is_reached(key, monkeypatch) -> None:
    entries = recorded("load")
    requests = (at for at, it in enumerate(entries) if is_request(it.event))
    async with open_trace(entries[: max(requests) + 1]) as console:
        usual = await console.why(key)
        pane = console.app.main.why
        selected = pane.event
        monkeypatch.setattr(Timeline, "reaches_no_quorum", True)
        monkeypatch.setattr(type(console.app.timeline), "notes", ["A2 is unresponsive"])
        await console.until(lambda: pane.text != usual)
        assert pane.event == selected > 0
        shortened = pane.text
        await console.press("escape", "end")
        assert await console.why(key) == shortened
    for reassurance in ("a leader can answer it", "You only have to wait"):
        assert reassurance in usual
        assert reassurance not in shortened
    assert "has waited for its answer" in shortened
    assert set(shortened.splitlines()) < set(usual.splitlines())


@pytest.mark.parametrize(
    ("kind", "remedy", "fact"),
    [
        ("leader gone", (), "L1 no longer leads."),
        ("leader cut off", (), "L1 reaches 1 of 3 acceptors, and needs 2."),
        ("duel", ("fail", "L1"), "so nobody leads for long: rounds 1 to 5 in 2 s."),
    ],
)
async def test_without_a_quorum_no_takeover_or_winner_is_promised(kind, remedy, fact, monkeypatch):
    reach = {"leader": "L1", "count": 1, "total": 3, "needed": 2}
    duel = {"leaders": ("L1", "L2"), "first": 1, "last": 5, "seconds": "2 s"}
    title, *reasons = Cause(because(kind, **reach, **duel), remedy).lines
    async with open_console((80, 24)) as console:
        monkeypatch.setattr(Timeline, "reaches_no_quorum", True)
        console.app.handlers.explain._show(Explanation(title, tuple(reasons), remedy))
        [sentence] = console.app.main.why.sentences
        assert sentence.endswith(fact)
        assert "Press" not in console.app.main.why.text


@pytest.mark.parametrize("silent", [2, 3, 9])
async def test_the_waiting_command_fits_beside_silent_acceptors(silent, monkeypatch):
    notes = [f"A{n + 1} is unresponsive: silent for 12 s" for n in range(silent)]
    async with open_console((80, 24)) as console:
        await console.press("1", "2", "3")
        await console.submit("set y 2")
        await console.wait_for_status("has waited")
        monkeypatch.setattr(Timeline, "reaches_no_quorum", True)
        monkeypatch.setattr(type(console.app.timeline), "notes", notes)
        await console.wait_for_text("This console reaches no quorum.")
        assert re.search(r"'set y 2' has waited .* needed\.", console.screen())
        first = next(line for line in console.screen().splitlines() if notes[0] in line)
        assert ("…" in first) == (notes[-1] not in console.screen())


@pytest.mark.parametrize(
    ("statuses", "is_warned"),
    [
        ("up up unreachable", False),
        ("up unreachable unreachable", True),
        ("up unresponsive unresponsive", True),
        ("up crashed unreachable", True),
        ("failed failed unreachable", False),  # the trace shows that
    ],
)
def test_the_warning_needs_silent_acceptors_that_decide_the_quorum(statuses, is_warned) -> None:
    view = view_of((0.0, "cluster", HEADER))
    by_name = dict(zip(HEADER.acceptors, statuses.split(), strict=True))
    timeline = Mock(latest=view, cluster=Mock(acceptors=list(by_name), status=by_name.get))
    assert AttachedTimeline.reaches_no_quorum.fget(timeline) is is_warned


@pytest.mark.slow
@pytest.mark.real_time
async def test_the_log_says_ordered_and_q_says_that_a_command_may_still_take_effect(tmp_path):
    with lasting_contact(), LocalCluster(tmp_path, leaders=1, acceptors=1, clients=1) as nodes:
        async with attach(nodes) as console:
            await console.submit("sett x 5")
            await console.until(lambda: re.search(r"reply #\d+ ordered", console.screen()))
            await console.press("1")
            await console.wait_for_node("A1", "failed")
            await console.submit("set x 5")
            await console.tap("q")
            await console.wait_for_question("no answer yet, and may or may not take effect.")
