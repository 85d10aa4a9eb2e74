"""Parses the lab's moves, and adapts them to a run whose message ids are different.

Any change to a branch renumbers its later messages, so they are matched by their content.
"""

import shlex
from collections import Counter
from dataclasses import replace
from functools import lru_cache

from paxos_engine.lab.choices import move_for
from paxos_engine.scenarios.actions import Action, MessageAction, parse_action
from paxos_engine.scenarios.lab_world import LabWorld
from paxos_engine.scenarios.parser import MAX_LINE_CHARACTERS
from paxos_engine.scenarios.patterns import PatternError
from paxos_engine.simulation.cut import LabError


def actions_of(move: str) -> list[str]:
    """Split a move into its actions, one on each line."""
    return [line for line in move.split("\n") if line.strip()]


@lru_cache(maxsize=1024)
def parse_line(line: str) -> Action:
    """Parse one action. Raises LabError."""
    if len(line) > MAX_LINE_CHARACTERS:
        raise LabError(f"a move has at most {MAX_LINE_CHARACTERS:,} characters")
    try:
        line.encode()
        return parse_action(line, in_lab=True)
    except UnicodeEncodeError as error:
        raise LabError("this text is not valid Unicode") from error
    except PatternError as error:
        raise LabError(str(error)) from error


def submit_move(value: str, leader: str, client: str = "C1") -> str:
    """Format the move that submits `value` verbatim."""
    if "\n" in value:
        raise LabError("a value in the lab must fit on one line")
    return f"submit {shlex.quote(value)} at {leader}" + ("" if client == "C1" else f" by {client}")


def match_by_content(line: str, world: LabWorld) -> str:
    """Replace the message ids in an action with those of the most similar held messages."""
    action = parse_line(line)
    if not isinstance(action, MessageAction) or not action.pattern.ids:
        return line
    pattern = action.pattern
    if len(world.held_matching(action)) == len(pattern.ids):
        return line
    any_number = tuple(condition for condition in pattern.filters if condition[0] != "number")
    for filters in (pattern.filters, any_number):
        relaxed = replace(action, pattern=replace(pattern, ids=(), filters=filters))
        wanted = Counter(message_id.partition(".")[0] for message_id in pattern.ids)
        # Take one message on each link before a second on any.
        on_link: Counter[tuple[str, str]] = Counter()
        ranked = []
        for envelope in world.held_matching(relaxed):
            on_link[envelope.sender, envelope.to] += 1
            ranked.append((on_link[envelope.sender, envelope.to], envelope))
        picked = []
        for _, envelope in sorted(ranked, key=lambda pair: pair[0]):
            wanted[envelope.sender] -= 1
            if wanted[envelope.sender] >= 0:
                picked.append(envelope)
        if picked:
            return move_for(action.verb, picked)
    return line
