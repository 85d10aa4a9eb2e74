"""Whenever the console says to press a key, pressing it does what the console says."""

import random
import re

import pytest

from paxos_engine import Explanation
from paxos_engine.why.reason import because
from tests.tui.driving import open_console, painted, play
from tests.work_budget import seeds


async def advise(console, verb, *nodes):
    reason = because(f"help: {verb}", nodes=nodes)
    console.app.handlers.explain._show(Explanation(reason, remedy=(verb, *nodes)))
    await console.next_frame()


async def test_advice_stays_until_all_its_keys_are_pressed():
    async with open_console((80, 24)) as console:
        await play(console, "1 2 3 4")
        await console.submit("set x 1")
        await console.wait_for_status("has waited")
        for key, left in [("E", "1 and 2"), ("h", "1 and 2"), ("1", "2")]:
            await play(console, key)
            assert f"Press {left}." in painted(console)
        await play(console, "2")
        await console.wait_for_answers(1)
        await console.next_frame()
        assert not console.app.main.is_explaining


@pytest.mark.quick_one_in(6)
@pytest.mark.parametrize(
    ("fault", "remedy", "advice", "keys"),
    [
        ("a", ["calm"], "Press a.", "a"),
        ("1 2", ["recover", "A1", "A2"], "Press 1 and 2.", "r"),
        ("1 2 3", ["recover", "A1", "A2", "A3"], "Press 1, 2 and 3.", "r"),
        ("2", ["recover", "A1", "A2"], "Press 2.", "2"),
        ("[", ["recover", "L1"], "Press [.", "f"),
        ("v", ["resume", "L1"], "Press r.", "r"),
        ("", ["fill gaps"], "Press g.", "r g"),
        ("x", ["heal"], "Press h.", "r h"),
        ("d", ["fast disks"], "Press d.", "g d"),
        ("", ["fail", "L1"], "Press [.", "r ["),
        ("[", ["write off", "L1"], "Press F.", "F escape F enter"),
        ("[", ["write off", "L1"], "Press F.", "r"),
        ("D yes", ["new disk", "L1"], "Press D.", "r D"),
    ],
)
async def test_each_remedy_is_advised_until_it_is_applied(fault, remedy, advice, keys):
    async with open_console((80, 24)) as console:
        main = console.app.main
        await play(console, fault)
        await advise(console, *remedy)
        for key in keys.split():
            assert main.is_explaining
            assert advice in main.why.text
            await play(console, key)
        assert not main.is_explaining


async def test_any_advice_names_only_the_keys_left_and_closes_only_after_a_key():
    async with open_console((80, 24)) as console:
        await play(console, "1 2")
        await advise(console, "recover", "A1", "A2")
        for key, left in [("1", "2"), ("1", "1 and 2"), ("2", "1")]:
            await play(console, key)
            assert f"Press {left}." in painted(console)
        await advise(console, "recover", "A1")
        console.cluster.recover("A1")
        await console.until(lambda: "Press 1." not in painted(console))
        assert console.app.main.is_explaining


async def test_advice_follows_the_selected_node():
    async with open_console((80, 24)) as console:
        await play(console, "D yes e")
        assert "Press D." in painted(console)
        await advise(console, "new disk", "L1")  # unlike that of a node, it stays after n
        await play(console, "n")
        assert "Select L1 with n, and press D." in painted(console)


async def test_a_new_disk_that_would_be_refused_is_advised_nowhere():
    async with open_console((80, 24)) as console:
        await play(console, "n n D yes n D yes r e")
        assert "press D" in console.last_message()
        assert "D new disk" in painted(console)
        for keys in ["n D yes", "r", "f", "1", "I r", "f"]:
            await play(console, keys)
            assert "that takes 3 acceptors with their disks, and 2" in console.last_message(), keys
            assert not re.search(r"\bD\b", painted(console)), keys
        assert console.app.timeline.takes_moves


@pytest.mark.slow
async def test_the_past_is_explained_without_a_key_that_would_undo_its_remedy():
    async with open_console((80, 24)) as console:
        await play(console, "1 2 3")
        await console.submit("set x 1")
        await console.wait_for_status("has waited")
        waiting = console.app.timeline.seq
        await play(console, "r")
        console.app.action_do("time.event", waiting)
        await play(console, "E")
        assert "Bring A1 back." in painted(console)
        assert "Press 1" not in painted(console)


@pytest.mark.slow
@seeds(3, 60)
async def test_advised_keys_bring_nodes_back_after_random_keys(seeds):
    followed = 0
    for seed in seeds:
        rng = random.Random(seed)
        async with open_console((80, 24)) as console:
            for _ in range(5):
                await play(console, " ".join(["r", *rng.sample("12345", rng.randint(3, 5))]))
                await console.submit("incr n")
                others = rng.choices([*"12345rhngE", "left", "tab"], k=rng.randrange(4))
                await play(console, " ".join(["E", *others]))
                if advice := re.search(r"Press (\d(?:(?:,| and) \d)*)\.", painted(console)):
                    keys = re.findall(r"\d", advice[1])
                    left = [key for key in keys if console.cluster.is_failed(f"A{key}")]
                    assert left, seed
                    await play(console, " ".join(left))
                    assert not any(console.cluster.is_failed(f"A{key}") for key in keys), seed
                    assert advice[0] not in painted(console), seed
                    followed += 1
    assert followed > len(seeds)


async def follow_gap_guide(console):
    """Press what the guide says, check that it steps on, and return the keys."""
    await console.wait_for_status("Gap #")
    advice = re.search(r"Press (.*) to step on", console.status())
    if advice:
        before = console.position
        await play(console, advice[1].replace(", then", ""))
        assert console.position > before, painted(console)
    return advice and advice[1]


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    ("keys", "advised"),
    [
        ("@", "right"),
        ("@ @", "down"),
        ("l s", "right"),
        ("enter", "escape, then down"),
        ("/ z z", "enter, then right"),
        ("/ z z enter", "right"),
        ("/ a c c enter", "down"),
        ("c", "down"),
    ],
)
async def test_the_guide_of_a_gap_names_a_key_that_steps_on(keys, advised):
    async with open_console((80, 24)) as console:
        await console.press("G")
        await console.wait_for_status("to step on")
        await play(console, keys)
        assert await follow_gap_guide(console) == advised


@pytest.mark.slow
@seeds(4, 60)
async def test_the_guide_of_a_gap_holds_after_random_keys(seeds):
    keys = [*"@zenmc/", "tab", "shift+tab", "enter", "escape", "up", "left"]
    advised = set()
    for seed in seeds:
        rng = random.Random(seed)
        async with open_console(rng.choice([(80, 24), (200, 50)])) as console:
            await console.press("G")
            await console.wait_for_status("to step on")
            for _ in range(6):
                await play(console, " ".join(rng.choices(keys, k=2)))
                advised.add(await follow_gap_guide(console))
    assert {"right", "down"} <= advised
