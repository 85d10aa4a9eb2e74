"""Plays the user's code in the lab, and asks the checker which step first breaks a rule."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final, NamedTuple

from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.grader.program import Program
from paxos_engine.grader.roles import UserAcceptor, UserProposer, user_message
from paxos_engine.grader.steps import CRASH
from paxos_engine.grader.story import Move, Story
from paxos_engine.lab.choices import move_for
from paxos_engine.lab.lab import Lab
from paxos_engine.roles import events as ev
from paxos_engine.roles.config import Rules
from paxos_engine.roles.messages import Envelope
from paxos_engine.roles.rule_set import USER_CODE, RuleSet

_MESSAGE_KINDS: Final = {
    ev.Prepared: "prepare",
    ev.Promised: "promise",
    ev.Proposed: "accept",
    ev.AcceptedValue: "accepted",
    ev.Learned: "learn",
}


class BrokenRule(NamedTuple):
    """The first step of a story that breaks a rule of our Paxos, which need not be the bug.

    Args:
        step: its number, from 1.
        violation: the invariant, and how it was broken.
        kind: the kind of message that broke it, or empty.
    """

    step: int
    violation: ev.Violation
    kind: str


def rules_of(program: Program) -> RuleSet:
    """Return the program as rules for a lab or a scenario."""
    acceptor = type("UserAcceptor", (UserAcceptor,), {"program": program})
    leader = type("UserProposer", (UserProposer,), {"program": program})
    classes = Rules(acceptor=acceptor, leader=leader)
    return RuleSet(USER_CODE, f"your code in {program.path.name}", classes)


def play_story(program: Program, story: Story, moves: Iterable[Move]) -> Lab:
    """Return a lab in the story's cluster, with one move for each of `moves`."""
    lab = Lab.single(rules_of(program), acceptors=story.acceptors, leaders=story.proposers)
    for move in moves:
        lab.do(*_actions(lab, move))
    return lab


def _actions(lab: Lab, move: Move) -> list[str]:
    if move.message == CRASH:
        return [f"power-cut {move.node}", f"restart {move.node}"]
    if not move.sender:
        return [f"claim {move.node}"]
    wanted = move.message[:2] if move.message[0] == "accepted" else move.message
    sent = [
        Envelope(event.message, entry.node, event.to, event.body)
        for entry in lab.entries
        if isinstance(event := entry.event, ev.Sent)
        and (entry.node, event.to, user_message(event.body)) == (move.sender, move.node, wanted)
    ]
    pending = {envelope.id for envelope in lab.pending()}
    held = [envelope for envelope in sent if envelope.id in pending]
    return [move_for("deliver", held[:1]) if held else move_for("redeliver", sent[:1])]


def first_broken_rule(lab: Lab) -> BrokenRule | None:
    """Check the lab's branch against every invariant, and return the first violation."""
    header = lab.header.event
    assert isinstance(header, ev.Header)
    checker = SafetyChecker.of(header)
    for entry in (*lab.history(), *lab.entries):
        if violation := checker.observe(entry):
            kind = _MESSAGE_KINDS.get(type(entry.event), "")
            return BrokenRule(lab.moves_before(entry.seq), violation, kind)
    return None
