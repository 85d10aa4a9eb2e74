"""Says what is missing in a stuck story, and what lies behind a broken rule."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import pairwise
from typing import NamedTuple

from msgspec.structs import replace

from paxos_engine.checks.outcomes import without_clients
from paxos_engine.grader.lab import BrokenRule
from paxos_engine.grader.steps import TIMEOUT, Message
from paxos_engine.grader.story import MAX_DELIVERIES, Played, Story
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.violation_text import textbook_text
from paxos_engine.trace.wording import listed


class Stall(NamedTuple):
    """The step at which an attempt on a perfect network stops short.

    Args:
        step: its number in the story.
        kind: the same for attempts that stop in the same way.
        text: what is missing.
    """

    step: int
    kind: str
    text: str


def first_stall(story: Story, played: Sequence[Played]) -> Stall:
    """Return the first stall of those that last: an early attempt may be refused with reason."""
    begins = [n for n in range(len(story.moves), len(played)) if played[n].move.message == TIMEOUT]
    stalls = [_stall(played[a:b], a + 1) for a, b in pairwise([*begins, len(played)])]
    stall = stalls.pop()
    while stalls and stalls[-1].kind == stall.kind:
        stall = stalls.pop()
    return stall


def _stall(attempt: Sequence[Played], first: int) -> Stall:
    proposer = attempt[0].move.node
    requests = _sent(attempt, proposer, "accept") or _sent(attempt, proposer, "prepare")
    if not requests:
        return Stall(first, "silent", f"{proposer} sends nothing when it times out")
    # The last requests of an attempt that was cut off have not arrived.
    request = requests[0 if len(attempt) >= MAX_DELIVERIES else -1]
    kind, number = request[:2]
    answer = ("accepted" if kind == "accept" else "promise", number)
    for n, (move, _, step, _) in enumerate(attempt, first):
        answers = [message[:2] for message, _ in step.sent]
        if move.message == request and answer not in answers:
            text = f"{move.node} does not answer {_name(request)}"
            if ("nack", number) in answers:
                text = f"{move.node} refuses {_name(request)}"
            elif answers:
                text = f"{move.node} answers {_name(request)} with {_name(answers[0])}"
            return Stall(n, kind, text)
    heard = {
        n: each.move.sender
        for n, each in enumerate(attempt, first)
        if each.move.message[:2] == answer
    }
    senders = sorted({*heard.values()})
    if len(senders) < len({each.move.node for each in attempt}) - 1:
        return Stall(first, "endless", f"{proposer} begins an exchange that does not end")
    missing = "does not call node.learn" if kind == "accept" else "sends no accept"
    text = f"{proposer} has got {_name(answer)} from {listed(senders)}, a majority, but {missing}"
    return Stall(max(heard), answer[0], text)


def rule_detail(story: Story, played: Sequence[Played], broken: BrokenRule) -> str:
    """Return how a rule is broken, in terms of the messages that the story shows."""
    played = played[: broken.step]
    found, node = broken.violation, played[-1].move.node
    if found.kind == "too few voters" and (text := _missing_votes(played, story.acceptors)):
        return text
    promised = {_number(message) for message in _sent(played, node, "promise")}
    is_lower = found.kind in ("promised lower", "accepted lower")
    if is_lower and dict(found.fields)["highest"] not in promised:
        text = textbook_text(replace(found, kind=f"{found.kind} than a vote"))
        return f"{text}. Accepting a number also promises it"
    return textbook_text(found, lambda value: without_clients(value).replace("no-op", "None"))


def _missing_votes(played: Sequence[Played], acceptors: int) -> str:
    """Sort a learner's answers into those for its latest number and the others."""
    node, majority = played[-1].move.node, acceptors // 2 + 1
    requests = _sent(played, node, "prepare", "accept")
    if not requests:
        return ""
    number = _number(requests[-1])
    votes = [
        (n, each.move.sender, _number(each.move.message))
        for n, each in enumerate(played, 1)
        if each.move.node == node and each.move.message[0] == "accepted"
    ]
    current = [sender for _, sender, voted in votes if voted == number]
    voters = sorted({*current})
    if len(voters) >= majority:  # it has kept some of them through a crash
        return ""
    who = f"only {listed(voters)}" if voters else "no acceptor"
    sentences = [f"{node} learns with answers for {number} from {who}; it needs {majority}"]
    if len(current) > len(voters):
        sentences.append("An answer that arrives again counts only once")
    sentences += (
        f"The answer of {sender} in step {n} was for {voted}"
        for n, sender, voted in votes
        if voted != number
    )
    return ". ".join(sentences)


def _sent(played: Sequence[Played], node: str, *kinds: str) -> list[Message]:
    sent = (message for each in played if each.move.node == node for message, _ in each.step.sent)
    return [message for message in sent if message[0] in kinds]


def _number(message: Message) -> str:
    return str(ProposalNumber(*message[1]))


def _name(message: Message) -> str:
    return f"{message[0]} {_number(message)}"
