"""Plays a lab as the console's keys do, or at random."""

import contextlib
import random
from pathlib import Path

from paxos_engine.lab import Lab, LabError
from paxos_engine.lab.choices import move_for
from paxos_engine.scenarios import perform, read_scenario


def press(lab: Lab, keys: str) -> Lab:
    """Press keys. The cursor stays on its row until that is empty, or until `T` or `s`."""
    cursor = None
    for key in keys.split():
        choices = lab.choices()
        row = next((choice for choice in choices if choice.key == cursor), choices[0])
        cursor = row.key if key in ".l" else None
        match key:
            case "." | "l":
                lab.do(row.messages[0].move("deliver" if key == "." else "lose"))
            case ">" | "L":
                lab.do(row.move("deliver" if key == ">" else "lose"))
            case "p":
                lab.do(f"fail {lab.primary}")
            case "T":
                lab.take_over()
            case "s":
                lab.submit("Y")
            case "space":
                lab.do("run-on")
    return lab


def random_move(lab: Lab, rng: random.Random) -> None:
    """Try one move of any kind. It may be impossible."""
    config = lab.config
    leader = rng.choice(config.leader_names)
    node, other = rng.sample([*config.leader_names, *config.acceptor_names], 2)
    moves = [
        *(f"{verb} {node}" for verb in ("fail", "crash", "power-cut", "pause", "wipe")),
        f"new-disk {node}", f"wipe {node}\nnew-disk {node}",
        *[f"recover {node}", f"claim {leader}"] * 4,
        *(f"submit '{text}' at {leader}" for text in (f"set k {rng.randrange(9)}", "get k")),
        f"power-cut {node}\nrestart {node}", f"tear {node} 0.5", f"clock {leader} 2",
        f"fill-gaps {leader}", f"write-off {leader}", f"partition {node},{other}", "heal",
        f"cut {node}->{other}", "slow-disks 0.01 s", "network hostile", "wait", "run-on 0.1 s",
    ]  # fmt: skip
    if (pending := lab.pending()) and rng.random() < 0.6:
        verb = rng.choice(["deliver"] * 4 + ["lose", "double"])
        moves = [move_for(verb, rng.sample(pending, rng.randint(1, min(4, len(pending)))))]
    with contextlib.suppress(LabError):
        lab.do(rng.choice(moves))


def assert_saves_and_repeats(lab: Lab, path: Path) -> None:
    """Save the lab, play the file, and compare all events after the cut."""
    played = perform(read_scenario(lab.save(path)[0]))
    assert played.good, played.verdict
    assert played.begins == lab.begins
    assert [entry for entry in played.entries if entry.seq > lab.begins] == lab.entries
