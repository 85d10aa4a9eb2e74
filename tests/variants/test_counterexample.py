"""The steps of a counterexample have every message that it needs, and fold what repeats."""

import random
import re
from itertools import pairwise

import pytest

from paxos_engine import RIGHT
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Heartbeat
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.scenarios.variant_file import load_variant
from paxos_engine.variants.counterexample import describe_run
from paxos_engine.variants.repeats import fold_repeats
from paxos_engine.variants.scripts import built_in_scripts, play_script
from tests.variant_files import write_variant

TRUSTS_HEARTBEATS = """
    def _on_heartbeat(self, sender, heartbeat, now, effects):
        from paxos_engine.roles.messages import Decision, Envelope
        decision = Decision(self.number, ((1, heartbeat.chosen_up_to),))
        self.learner.on_votes(Envelope("", sender, self.name, decision), decision, effects)
        super()._on_heartbeat(sender, heartbeat, now, effects)
"""


@pytest.mark.slow
def test_the_heartbeat_that_causes_the_harm_is_a_step(tmp_path):
    variant = load_variant(write_variant(tmp_path, "leader", TRUSTS_HEARTBEATS)).classes
    script = next(script for script in built_in_scripts(RIGHT) if script.name == "scenario S27")
    run = play_script(script, variant).run
    opening, *_, last = describe_run(run.recording, run.harm, script.scenario.start)
    assert opening.startswith("L1 leads under 1.L1, #1 holds the session of C1")
    assert last.endswith(
        "receives a heartbeat under 2.L2 (chosen up to #4) from L2, learns C1#2 'get k' for #4"
    )


def random_heartbeats(rng):
    """Return a trace of heartbeats, numbered by their round, and those that each node knows of."""
    nodes = [f"L{rank}" for rank in range(1, 6)]
    knows = {node: set() for node in nodes}
    events = []
    in_flight = []
    for count in range(1, 30):
        sender, to = rng.sample(nodes, 2)
        body = Heartbeat(ProposalNumber(count, 1), 0)
        events.append((sender, ev.Sent(f"m{count}", to, body, 0)))
        in_flight.append((count, sender, to, knows[sender] | {count}))
        if rng.random() < 0.6:
            number, sender, to, carried = in_flight.pop(rng.randrange(len(in_flight)))
            events.append((to, ev.Delivered(f"m{number}", sender)))
            knows[to] |= carried
    events.append(("L1", ev.Dropped(1)))
    return [ev.Entry(seq, 0.0, *happening) for seq, happening in enumerate(events, 1)], knows


@pytest.mark.parametrize("seed", range(20))
def test_exactly_the_messages_that_can_have_led_to_the_harm_are_steps(seed):
    entries, knows = random_heartbeats(random.Random(seed))
    text = " ".join(describe_run(entries, ev.Violation("harm", (entries[-1].seq,))))
    assert set(map(int, re.findall(r"heartbeat under (\d+)", text))) == knows["L1"]


def test_a_repeated_step_and_a_repeated_sequence_say_how_often():
    steps = ["a", *["b"] * 75, *["c", "d"] * 3, "c"]
    assert fold_repeats(steps, "; ") == ["a", "b (75 times)", "[c; d] (3 times)", "c"]


def unfold(text):
    body, _, count = text.removesuffix(" times)").partition(" (")
    return body.strip("[]").split("; ") * int(count or 1)


@pytest.mark.parametrize("seed", range(20))
def test_folding_loses_no_step_and_leaves_no_equal_neighbours(seed):
    rng = random.Random(seed)
    steps = []
    for _ in range(8):
        steps += rng.choices("abc", k=rng.randint(1, 4)) * rng.choice((1, 1, 2, 30))
    folded = fold_repeats(steps, "; ")
    assert [step for text in folded for step in unfold(text)] == steps
    assert all(one != other for one, other in pairwise(folded))
