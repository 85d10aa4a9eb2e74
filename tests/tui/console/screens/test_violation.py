"""A broken rule on a running cluster stops the screen, with the evidence."""

import pytest

from paxos_engine.checks.agreement import ONE_VALUE
from paxos_tui.console.screens.help import ViolationScreen
from tests.runtime.fake_violations import FAR, choose_twice
from tests.tui.driving import open_console


@pytest.mark.slow
async def test_two_quorums_that_conflict_stop_the_screen_with_the_votes() -> None:
    async with open_console() as console:
        await console.press("exclamation_mark")
        await console.wait_for_status("No invariant is violated here.")
        await console.submit("before")
        await console.wait_for_answers(1)
        choose_twice(console.cluster)
        await console.until(lambda: isinstance(console.app.screen, ViolationScreen))
        await console.wait_for_question(f"Violated: {ONE_VALUE}")
        for acceptor, value, number in (("A1", "one", "50.L1"), ("A5", "another", "51.L2")):
            vote = f"{acceptor} accepts C1#7 '{value}' for instance {FAR} under {number}"
            assert vote in console.question_text()
        broken = f" NOT SAFE: #{FAR} has two chosen values "
        assert console.top().endswith(broken)
        await console.close()

        stopped_at = console.app.timeline.seq  # the cluster runs on, and the view stands still
        await console.until(console.cluster.submit("after").done)
        await console.wait_for_text(" s AGO ")
        assert (console.app.timeline.seq, console.view.answered) == (stopped_at, 1)
        await console.press("end")
        await console.wait_for_answers(2)
        assert console.top().endswith(broken)
        await console.press("exclamation_mark")
        await console.wait_for_question(f"Violated: {ONE_VALUE}")
        assert console.top().endswith(broken)
        await console.close()
        await console.press("comma")  # one event before, nothing was broken
        assert "NOT SAFE" not in console.top()
