"""The explanation of a blocked command follows the run; the tests read the painted screen."""

import asyncio
import random
import re
from contextlib import asynccontextmanager

import pytest

from paxos_engine.faults.profiles import LinkFaults
from paxos_engine.why.waits import explain_wait
from paxos_tui.console.frame_rate import MAX_INTERVAL
from paxos_tui.picture.status import GRACE_SECONDS, current_outage
from tests.tui.driving import open_console, painted, play
from tests.work_budget import seeds

MIXED_FAULTS = "a 1 2 n n n n C enter n K enter n v"
"""The adversary, two failed acceptors, a crashed one, one without power, and a paused one."""


@asynccontextmanager
async def waiting(faults, keys="E", size=(80, 24)):
    async with open_console(size) as console:
        await console.submit("set x 1")
        await console.wait_for_answers(1)
        await play(console, faults)
        await console.submit("incr x")
        await asyncio.sleep(1)
        await play(console, keys)
        yield console


def pane(console):
    region = console.app.main.why.region
    return "\n".join(painted(console).splitlines()[region.y : region.bottom])


def status(console):
    region = console.app.main._status.region
    return painted(console).splitlines()[region.y : region.bottom]


def first_key(console):
    advice = re.search(r"Press (\S)", pane(console))
    return advice and advice[1]


async def test_the_next_cause_follows_and_the_answer_closes_the_pane():
    async with waiting("x 3 4 5") as console:
        assert first_key(console) == "h"
        await play(console, "h")
        assert "A3, A4 and A5 cannot answer" in pane(console)
        assert "Press 3." in pane(console)
        await play(console, "5")
        await console.until(lambda: not console.app.main.is_explaining)
        assert console.view.answered == 2


async def test_without_a_changed_fault_the_pane_says_that_the_wait_is_over():
    async with waiting("1 2 3", "E h g pagedown") as console:
        console.cluster.recover("A2")
        await console.wait_for_answers(2)
        await asyncio.sleep(0.3)
        assert "C1 no longer waits for its answer to 'incr x'." in pane(console)
        assert not first_key(console)


async def test_the_keys_stay_in_view_below_a_long_explanation():
    async with waiting(MIXED_FAULTS) as console:
        assert "(paused)" in console.app.main.why.text
        assert "Bring" not in pane(console)
        for key in ["down", "pagedown", "pagedown"]:
            await play(console, key)
            assert "Press 1, 2 and 3." in pane(console)


async def test_the_keys_cover_no_selected_sentence_and_a_click_on_them_goes_nowhere():
    async with waiting(MIXED_FAULTS) as console:
        why = console.app.main.why
        await console.pilot.click("#advice")
        await console.next_frame()
        assert console.app.timeline.follows
        while "(paused)" not in why.sentences[why.body.selected]:
            await console.press("down")
        assert "(paused)" in pane(console)


async def test_the_explanation_of_a_request_follows_too():
    async with waiting("1 2 3 4", "up") as console:
        await console.go_up_to("request")
        await play(console, "enter")
        assert "Press 1 and 2." in pane(console)
        await play(console, "1")
        assert "C1 sends" in pane(console)
        assert "Press 2." in pane(console)


async def test_the_selection_the_scroll_position_and_a_visited_text_stay():
    async with waiting("1 2 3") as console:
        why = console.app.main.why
        while "cannot answer" not in why.sentences[why.body.selected]:
            await console.press("down")
        await play(console, "pagedown")
        scrolled = why.scroll_y
        await play(console, "4")
        assert why.sentences[why.body.selected] == "A1, A2, A3 and A4 cannot answer (failed)."
        assert why.scroll_y == scrolled > 0
        await play(console, "enter")
        visited = why.sentences
        console.cluster.recover("A3")
        console.cluster.recover("A4")
        await console.until(lambda: not console.app.timeline.latest.pending)
        await play(console, "down")
        assert why.sentences == visited


async def test_the_pane_turns_to_a_value_that_waits_again():
    async with waiting("1 2 3", "E u") as console:
        assert "no longer waits" in pane(console)
        await console.submit("incr x")
        await asyncio.sleep(1)
        assert "has waited for its answer to 'incr x'" in pane(console)
        assert first_key(console) == "1"


async def test_giving_up_under_a_load_keeps_the_pane_open():
    async with waiting("1 2 3", "E W") as console:
        await console.type("1")
        await play(console, "4 u")
        await asyncio.sleep(2)
        assert "Press 1 and 2." in pane(console)


async def test_a_new_value_closes_the_explanation_of_a_wait_that_is_over():
    async with waiting("1 2 3", "r") as console:
        await console.wait_for_answers(2)
        await console.go_up_to("request incr x")
        await play(console, "enter")
        assert "has waited" in pane(console)
        await console.submit("set y 2")
        assert not console.app.main.is_explaining


@pytest.mark.parametrize(("width", "height"), [(80, 1), (64, 2)])
async def test_the_status_names_a_key_and_keeps_its_height(width, height):
    async with waiting("1 2 3", "w", (width, 24)) as console:
        await asyncio.sleep(2)
        for key, text in [("", "have waited"), ("h", "no partition"), ("4", "A4 failed")]:
            await play(console, key)
            lines = status(console)
            assert text in lines[0]
            assert "Press E." in lines[-1]
            assert len(lines) == height
        await play(console, "E")
        assert len(status(console)) == 1


async def test_a_second_line_shows_the_whole_cause_and_stays_until_the_outage_ends():
    async with waiting("4 x", "") as console:
        await asyncio.sleep(4)
        assert "…" not in "".join(status(console))
        for key, has_hint in [("home", False), ("end", True)]:
            await play(console, key)
            _, second = status(console)
            assert ("Press E." in second) == has_hint
        await play(console, "h")
        await asyncio.sleep(6)
        assert len(status(console)) == 1


async def test_the_status_of_the_lab_names_a_key_too():
    async with waiting("1 2 3", "w O") as console:
        await asyncio.sleep(5)
        assert console.app.timeline.takes_moves
        assert "Press E." in status(console)[-1]
        await play(console, "E")
        assert first_key(console) == "1"


async def test_the_keys_are_pinned_only_if_they_do_not_fit_below_their_sentence():
    async with waiting("1 2 3", size=(120, 36)) as console:
        assert re.search(r"Bring A1 back\..*\n +Press 1\.", pane(console))
        await console.resize(60, 16)
        assert "Bring" not in pane(console)
        assert "Press 1." in pane(console).splitlines()[-1]


async def test_a_slow_commands_reasons_key_and_place_outlast_its_answer():
    async with open_console((80, 24)) as console:
        await console.submit("set x 1")
        await console.wait_for_answers(1)
        console.cluster.faults.set_everywhere(LinkFaults(delay=0.4))
        await console.submit("incr x")
        await asyncio.sleep(0.6)
        await console.press("E", "down", "down", "pagedown")
        why = console.app.main.why
        assert "has waited" in why.text
        selected = why.body.selected
        await console.wait_for_answers(2)
        await asyncio.sleep(0.3)
        assert why.body.selected == selected > 0
        assert why.scroll_y > 0
        await play(console, "pageup pageup")
        assert "C1 no longer waits" in pane(console)
        assert "The network delays" in pane(console)
        assert first_key(console) == "a"


async def test_the_log_tells_an_outage_that_is_over_as_past():
    async with open_console((80, 24)) as console:
        await console.press("W")
        await console.type("4")
        for key in "1231p":
            await console.press(key)
            await asyncio.sleep(2)
        assert re.search(r"A3 is down, earlier with A1 A2 down: no quorum, .* s ", painted(console))


def assert_what_is_over_is_past(console, was_pending):
    """`was_pending` has the commands that waited before the last repaint."""
    view = console.view
    screen = painted(console)
    for partners in re.findall(r"▸ [AL\d ]+ (?:is|are) down, with ([AL\d ]+) down:", screen):
        assert all(map(console.cluster.is_failed, partners.split())), screen
    if not current_outage(view):
        assert not re.search(r"▸ [AL\d ]+ (is|are) (?!.*earlier)[^;\n]*: no quorum", screen), screen
    stale = "has waited for its answer|only have to wait|has not reached C1|It is under way"
    if console.app.main.is_explaining and re.search(stale, pane(console)):
        title = console.app.main.why.reasons[0]
        assert (title.given["client"], title.given["sequence"]) in {*was_pending, *view.pending}, (
            screen
        )


def assert_way_out_is_painted(console):
    view = console.view
    waited = max((view.now - it.since for it in view.pending.values()), default=0)
    if not current_outage(view) or waited < GRACE_SECONDS + MAX_INTERVAL:  # not painted yet
        return
    if not console.app.main.is_explaining:
        assert "Press E" in " ".join(status(console)), painted(console)
        return
    text = pane(console)
    present = explain_wait(view)
    assert present.reasons[0].text in console.app.main.why.sentences, text
    assert not re.search(r"only have to wait|no longer waits|Press a\.", text), text
    assert first_key(console), text
    if remedy := re.search(rf"{re.escape(present.reasons[-1].text)}.*\n(.*)", text):
        assert "Press" in remedy[1], text


async def take_step(console, step):
    was_explaining = console.app.main.is_explaining
    blocked = set(console.view.pending) if current_outage(console.view) else set()
    await (console.submit(step) if " " in step else play(console, step))
    was_pending = set(console.view.pending)
    await asyncio.sleep(0.4)
    assert_way_out_is_painted(console)
    assert_what_is_over_is_past(console, was_pending)
    if was_explaining and current_outage(console.view) and blocked & set(console.view.pending):
        assert console.app.main.is_explaining, painted(console)


@pytest.mark.slow
@pytest.mark.parametrize("size", [(80, 24), (120, 36)])
@seeds(3, 30)
async def test_the_painted_advice_alone_leads_out_of_two_random_outages(seeds, size):
    others = [*"EEwwaup[]xd", "incr x", "set colour " + "dark-blue-" * 9]
    for seed in seeds:
        print("seed", seed)
        rng = random.Random(seed)
        async with open_console(size) as console:
            for _ in range(2):
                up = [key for key in "12345" if not console.cluster.is_failed(f"A{key}")]
                walk = [*rng.sample(up, len(up) - rng.randrange(3)), *rng.choices(others, k=6)]
                rng.shuffle(walk)
                for step in [*walk, "set colour blue", ""]:
                    await take_step(console, step)
                blocked = set(console.view.pending)
                unknown = console.view.unknown
                assert blocked
                for _ in range(60):
                    if blocked.isdisjoint(console.view.pending):
                        break
                    advice = re.search(r"Press (\S)(?! again)", painted(console))
                    await take_step(console, advice[1] if advice else "")
                assert blocked.isdisjoint(console.view.pending), painted(console)
                assert console.view.unknown == unknown
            for step in ["a", "E", "", "", "", "p", "E", "", "", ""]:  # slow, rather than blocked
                await take_step(console, step)


@pytest.mark.slow
@seeds(6, 60)
async def test_after_random_faults_the_pane_is_true_and_its_keys_end_the_wait(seeds):
    faults = [*"1234512345[]xhadn", "n v", "n C enter"]
    for seed in seeds:
        rng = random.Random(seed)
        async with waiting(" ".join(rng.sample("12345", rng.randint(3, 5)))) as console:
            walk = rng.choices(faults, k=6)
            for _ in range(100):
                if not console.app.main.is_explaining:
                    break
                blamed = re.findall(
                    r"(?:[AL]\d(?:,| and)? )+(?:cannot answer|back|(?:is|are) (?:down|paused))",
                    pane(console),
                )
                for node in re.findall(r"[AL]\d", " ".join(blamed)):
                    assert console.cluster.is_failed(node), (seed, pane(console))
                for key in (walk.pop() if walk else first_key(console) or "").split():
                    if key != "enter" or console.app.screen is not console.app.main:
                        await play(console, key)
                await asyncio.sleep(0.5)
            assert console.view.answered == 2, (seed, painted(console))
            assert not console.app.main.is_explaining, seed
