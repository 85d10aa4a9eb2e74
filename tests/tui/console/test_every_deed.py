"""Whatever changes a cluster is named wherever its wait or takeover is given a cause.

A new key, move or action fails here until it has a case.
"""

import asyncio
import re
from typing import NamedTuple

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.lab import Lab
from paxos_engine.scenarios.actions import USAGES
from paxos_tui.console.actions import ACTIONS, CHANGING_GROUPS, PALETTE_ACTIONS, resolve
from paxos_tui.console.lab_actions import LAB_ACTIONS
from tests.tui.driving import open_console
from tests.tui.lab_driving import LabDriver, open_lab
from tests.tui.slow_driving import is_flying
from tests.why.places import Places, scripted

CAUSES = {
    "away": r"down(?! when)|paused|wiped|no longer leads|acceptors (are )?up|cannot answer",
    "cut": r"(?<!power )cut|reaches \d of",
    "disks": r"slow",
    "network": r"[Tt]he network (was|is|loses|delays) |network delays",
    "narrow": r"limited to|queue",
    "lost": r"lost by the user",
    "dropped": r"dropped on purpose",
    "held": r"held back on purpose",
    "delayed": r"delayed on purpose",
    "user": r"user's order|user told|replaced by the user",
    "scenario": r"scenario's order|scenario told|replaced by the scenario",
    "clock": r"clock was changed",
    "timeout": r"no heartbeat from",
}
"""The words by which each cause is known."""

DEEDS = {"lost", "dropped", "held", "delayed"}
"""A command is "under way" once a fault is mended, but never while a deed explains its wait."""

UNEXPLAINED = "not known|No recorded fault|lost the lead|wants to replace"


class Case(NamedTuple):
    """What is done, and the causes of the wait and of the takeover that follow, if they do."""

    steps: str
    wait: str = ""
    takeover: str = ""


SUBMIT = "submit X at L1"
SUBMIT_LARGE = f"submit {'x' * 900} at L1"
FAILOVER = {"wait": "away", "takeover": "away timeout"}
CUT_OFF = {"wait": "cut", "takeover": "cut timeout"}


def outage(begin, end, cause):
    takeover = f"{cause} timeout" if cause in ("away", "cut") else ""  # the primary falls silent
    return Case(f"{begin}; {SUBMIT}; 1; {end}", cause, takeover)


ACTION_CASES = {
    "submit": Case(SUBMIT),
    "fail": Case(f"fail L1; {SUBMIT}", **FAILOVER),
    "crash": Case(f"crash L1; {SUBMIT}", **FAILOVER),
    "power-cut": Case(f"power-cut L1; {SUBMIT}", **FAILOVER),
    "pause": Case(f"pause L1; {SUBMIT}", **FAILOVER),
    "tear": Case(f"tear L1 0.5; {SUBMIT}", **FAILOVER),
    "put-back": Case(f"put-back L1 0.5; {SUBMIT}", **FAILOVER),
    "wipe": Case(f"wipe L1; {SUBMIT}", **FAILOVER),
    "write-off": Case(f"fail L1; write-off L1; {SUBMIT}", **FAILOVER),
    "new-disk": Case(f"wipe A1; new-disk A1; {SUBMIT}"),
    "recover": outage("fail A1,A2", "recover A1,A2", "away"),
    "restart": outage("crash A1,A2", "restart A1,A2", "away"),
    "resume": Case(f"pause A1,A2; {SUBMIT}; 0.4; resume A1,A2", "away"),
    "partition": Case(f"partition L1 | L2,A1,A2,A3,C1; {SUBMIT}", **CUT_OFF),
    "heal": outage("partition L1,L2,C1 | A1,A2,A3", "heal", "cut"),
    "cut": outage("cut A1->L1; cut A2->L1; cut A1->L2; cut A2->L2", "heal", "cut"),
    "slow-disks": Case(f"slow-disks 0.4 s; {SUBMIT}", "disks"),
    "bandwidth": Case(f"bandwidth 64 kbit/s; {SUBMIT_LARGE}; 0.6; {SUBMIT_LARGE}", "narrow"),
    "claim": Case(f"claim L2; {SUBMIT}", takeover="ordered"),
    "clock": Case(f"clock L1 0.1; {SUBMIT}", takeover="clock"),
    "fill-gaps": Case(f"{SUBMIT}; fill-gaps L1"),
    "snapshot": Case(f"{SUBMIT}; snapshot L1"),
    "give-up": Case(f"{SUBMIT}; give-up C1"),
    "drop": outage("drop accept,heartbeat L1->*", "release accept L1->*", "dropped")._replace(
        takeover="dropped"
    ),
    "hold": outage("hold accepted *->*", "release accepted *->*", "held"),
    "release": outage("hold reply *->*", "release reply *->*", "held"),
    "deliver": outage("hold request *->*", "deliver request *->*; release request *->*", "held"),
    "lose": Case(
        f"hold request *->*; {SUBMIT}; lose request *->*; release request *->*", "dropped"
    ),
    "delay": Case(f"delay 0.6 s accepted *->*; {SUBMIT}", "delayed"),
    "duplicate": Case(f"duplicate accept *->*; {SUBMIT}"),
    "double": outage("hold request *->*", "double request *->*; release request *->*", "held"),
    "redeliver": Case(f"{SUBMIT}; 0.1; redeliver accept L1->A1"),
    "wait": Case(f"{SUBMIT}; wait 1 s", "held"),
    "run-on": Case(f"{SUBMIT}; run-on"),
    "rules": Case(f"rules apply-twice; {SUBMIT}"),
    "network": Case(f"network hostile; {SUBMIT}", "network"),
}
"""The actions of scenarios and the moves of the lab. L1 leads. A number is a pause in seconds."""

ONLY_IN_LAB = {"wait", "run-on", "rules", "network"}

KEY_CASES = {
    "s": Case("X"),
    "b": Case("b =20"),
    "w": Case("w 0.3s w"),
    "W": Case("W =20 0.3s w"),
    "u": Case("X u"),
    **{str(n): Case(f"{n} {n % 9 + 1} {(n + 1) % 9 + 1} X 1s r", "away") for n in range(1, 10)},
    "left_square_bracket": Case("left_square_bracket X"),
    "right_square_bracket": Case("right_square_bracket X", **FAILOVER),
    **{key: Case(f"{key} X", **FAILOVER) for key in "pfv"},
    **{key: Case(f"{key} enter X", **FAILOVER) for key in "CK"},
    "D": Case("D =yes X", **FAILOVER),
    "F": Case("f X 1s F enter", **FAILOVER),
    "r": Case("1 2 3 X 1s r", "away"),
    "d": Case("d X 2s d", "disks"),
    "a": Case("a X", "network"),
    "A": Case("A X", "network"),
    "x": Case("x X", **CUT_OFF),
    "X": Case("shift+X =L2 X", **CUT_OFF),
    "h": Case("shift+X =A1,A2,A3,A4,A5 X 1s h", "cut"),
    "L": Case("minus X lose lose plus", "lost"),
    "percent_sign": Case("percent_sign X", takeover="user"),
    "g": Case("X g"),
    "G": Case("G 2s", "away cut", "away cut timeout"),
    "make a gap: value found": Case("found 2s", "away cut", "away cut timeout"),
    "new disk": Case("D =yes X 1s D", **FAILOVER),
}
"""The keys of a live cluster, in which L2 leads and is selected. See `take_step`."""

LAB_KEY_CASES = {
    "full_stop": Case("full_stop M =wait_1_s", "held"),
    "greater_than_sign": Case("greater_than_sign M =wait_1_s", "held"),
    "l": Case("l M =wait_1_s", "held"),
    "L": Case("L M =wait_1_s", "held dropped"),
    "asterisk": Case("asterisk M =wait_1_s", "held"),
    "T": Case("T", takeover="user"),
    "space": Case("space"),
    "M": Case("M =claim_L2", takeover="user"),
    "backspace": Case("T backspace"),
    "Z,ctrl+r": Case("T backspace Z", takeover="user"),
}
"""The lab's own keys, while the accepts for X are in flight. Its fault keys make moves."""

LAB_KEYS_WITHOUT_MOVE = {"m", "enter", "S", "semicolon", "R", "B"}
"""`R` and `B` only play moves that have a case."""

CHANGING_KEYS = [
    action.keys or action.title
    for action in (*ACTIONS, *PALETTE_ACTIONS)
    if resolve(action.name)[0] in CHANGING_GROUPS
]


def steps_of(case):
    steps = [step.strip() for step in case.steps.split(";")]
    return [float(step) if step[0].isdigit() else step for step in steps]


async def play_scenario(verb):
    case = ACTION_CASES[verb]
    takeover = case.takeover.replace("ordered", "scenario")
    return scripted(1, *steps_of(case), 3), case._replace(takeover=takeover)


async def play_moves(verb):
    case = ACTION_CASES[verb]
    lab = Lab()
    for step in ("run-on", 1, *steps_of(case), 3):
        lab.do(step if isinstance(step, str) else f"run-on {step} s")
    takeover = case.takeover.replace("ordered", "user")
    return [*lab.history(), *lab.entries], case._replace(takeover=takeover)


async def take_step(console, step):
    """Press a key. `X` submits, `=text` answers a prompt, and `1s` pauses."""
    if step == "X":
        console.cluster.submit("X")
    elif step == "lose":
        await console.until(lambda: is_flying(console, "request"))
        await console.press("L")
        await console.until(lambda: not is_flying(console, "request"))
    elif step == "found":
        await console.press("colon")
        await console.until(lambda: console.app.screen.query("CommandList"))
        console.press_at_once("make a gap: value found")
        await console.until(lambda: console.app.screen.query("CommandList").first().option_count)
        await console.press("enter")
    elif step.startswith("="):
        await console.type(step[1:].replace("_", " "))
    elif re.fullmatch(r"[\d.]+s", step):
        await asyncio.sleep(float(step[:-1]))
    else:
        await console.press(step.removeprefix("shift+"))


async def play_keys(key):
    case = KEY_CASES[key]
    sizes = {"acceptors": 9, "phase1": 7, "phase2": 7} if key.isdigit() else {}
    config = ClusterConfig(past_bytes=1 << 24, seed=1, election_timeout=1.5, **sizes)
    async with open_console((80, 24), config) as console:
        await console.submit("set a 0")
        await console.wait_for_answers(1)
        console.app.main.select_node("L2")
        for step in case.steps.split():
            await take_step(console, step)
        await console.until(lambda: not console.cluster.unanswered)
        await asyncio.sleep(1)
        past = console.cluster.past
        past.wait_for(console.cluster.trace.next_seq - 1)
        return list(past.entries(0, past.newest)), case


async def play_lab_keys(key):
    case = LAB_KEY_CASES[key]
    async with open_lab() as console:
        for step in (*case.steps.split(), "space"):
            await take_step(console, step)
            await console.wait_for_work()
        return [*console.lab.history(), *console.lab.entries], case


PLAYS = [
    *((play_scenario, verb) for verb in USAGES if verb not in ONLY_IN_LAB),
    *((play_moves, verb) for verb in USAGES if verb != "delay"),
    *(pytest.param(play_keys, key, marks=pytest.mark.slow) for key in CHANGING_KEYS),
    *(
        pytest.param(play_lab_keys, action.keys, marks=pytest.mark.slow)
        for action in LAB_ACTIONS
        if action.keys not in LAB_KEYS_WITHOUT_MOVE
    ),
]


def test_every_key_has_a_case():
    """The cases of the keys are slow, and a new key must fail at once."""
    assert set(CHANGING_KEYS) == set(KEY_CASES)
    assert {action.keys for action in LAB_ACTIONS} == {*LAB_KEY_CASES, *LAB_KEYS_WITHOUT_MOVE}


@pytest.mark.slow
async def test_the_lab_of_a_live_cluster_names_the_messages_that_it_holds():
    async with open_console((80, 24)) as console:
        await console.submit("set a 0")
        await console.wait_for_answers(1)
        lab = LabDriver(console.app, console.pilot)
        await lab.keys("O M")
        await lab.type("wait 2 s")
        assert "accepts were held back on purpose" in lab.status()
        text = await lab.why("E")
        assert "accepts were held back on purpose" in text
        assert "only have to wait" not in text


async def test_the_lab_does_not_advise_waiting_before_any_time_has_passed():
    async with open_lab() as console:
        text = await console.why("E")
        assert "only have to wait" not in text
        assert "nothing happens until you make a move" in text


@pytest.mark.parametrize(("play", "name"), PLAYS)
async def test_what_follows_is_put_down_to_what_was_done(play, name):
    entries, case = await play(name)
    places = Places(entries)
    for said, expected in ((places.waits, case.wait), (places.takeovers, case.takeover)):
        is_by_chance = expected == "network"
        assert bool(said) == bool(expected) or is_by_chance, said
        for place, text in said.items():
            named = {cause for cause, words in CAUSES.items() if re.search(words, text)}
            assert not re.search(UNEXPLAINED, text), (place, text)
            assert "under way" not in text or DEEDS.isdisjoint(expected.split()), (place, text)
            assert named, (place, text)
            assert named <= set(expected.split()), (place, text)
