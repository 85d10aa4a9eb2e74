"""`q` asks before it drops commands that the user has entered."""

from textual import events

from paxos_engine import ClusterConfig
from tests.tui.driving import open_console


async def quit_with_q(console):
    await console.tap("q")
    await console.until(lambda: console.app.return_code == 0)


def logged(caplog):
    return [message for message in caplog.messages if "unanswered" in message]


async def test_q_asks_about_a_typed_command_until_it_is_answered(caplog):
    async with open_console((80, 24)) as console:
        console.app.cluster.faults.partition([{"C1"}])
        await console.submit("set a 1")
        await console.until(lambda: console.app.cluster.unanswered)
        await console.tap("q")
        await console.wait_for_question("1 command has no answer yet, and may be lost. Quit anyway")
        console.app.cluster.faults.heal()
        await console.wait_for_question("No command is waiting any more")
        await console.close()
        await quit_with_q(console)
    assert logged(caplog) == []


async def test_pasted_commands_count_before_they_are_submitted_and_are_logged(caplog):
    async with open_console((80, 24)) as console:
        console.app.viewer.is_making_gap = True
        console.press_at_once("s")
        console.app.post_message(events.Paste("incr n\n" * 3))
        console.press_at_once("\r")
        await console.wait_for_question("Submit 3 commands")
        await console.press("enter")
        await console.tap("q")
        await console.wait_for_question("3 commands have no answer yet")
        await quit_with_q(console)
    assert logged(caplog) == ["the console quits with 3 unanswered commands"]


async def test_the_steady_load_does_not_count(caplog):
    async with open_console((80, 24)) as console:
        console.app.cluster.faults.partition([{"C1"}])
        console.app.handlers.submit.start_workload(20)
        await console.until(lambda: console.app.cluster.unanswered)
        await quit_with_q(console)
    assert logged(caplog) == []


async def test_with_a_data_directory_an_unanswered_command_may_still_take_effect(tmp_path):
    async with open_console((80, 24), ClusterConfig(data_dir=tmp_path / "data")) as console:
        console.app.cluster.faults.partition([{"C1"}])
        await console.submit("set a 1")
        await console.tap("q")
        await console.wait_for_question("no answer yet, and may or may not take effect.")
