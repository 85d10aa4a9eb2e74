"""Puts the story of a fault into words: each step, and the one step to look at."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from paxos_engine.grader.alone.rules import Rule
from paxos_engine.grader.blame.cause import find_cause
from paxos_engine.grader.blame.evidence import Evidence, message_name
from paxos_engine.grader.program import NodeText, Program
from paxos_engine.grader.steps import (
    CRASH,
    NO_NUMBER,
    TIMEOUT,
    Message,
    Step,
    method_name,
    number_text,
)
from paxos_engine.grader.story import Fault, Move, Played, Story, replay


@dataclass(frozen=True, slots=True)
class StepText:
    """One step of a story.

    Args:
        step: its number, from 1.
        node: the node that runs.
        event: what happens to the node.
        sends: what the node does, each with its line.
        lines: the lines that ran.
        printed: the lines that it printed.
        note: what the step means for the cluster, or empty.
    """

    step: int
    node: str
    event: str
    sends: tuple[tuple[str, int], ...]
    lines: tuple[int, ...]
    printed: tuple[str, ...]
    note: str


@dataclass(frozen=True, slots=True)
class Focus:
    """The step to look at.

    Args:
        step: its number.
        node: the node that runs.
        method: the method that was called.
        line: the line to look at, or 0. It may have run earlier, as one that sets a quorum has.
        rule: what a correct Paxos does instead, if the story is unsafe.
        detail: the cause in one sentence.
        before: the node before the step, unless the child has ended.
        after: the node after the step.
        crashes: each crash of the node, as its step and the node before it.
        kind: a fixed name for the mistake.
        related: other lines that have a part in it.
    """

    step: int
    node: str
    method: str
    line: int
    rule: str
    detail: str
    before: NodeText | None
    after: NodeText | None
    crashes: tuple[tuple[int, NodeText | None], ...]
    kind: str
    related: tuple[int, ...]

    @property
    def where(self) -> str:
        """The call in words. In a story, `__init__` runs only after a crash."""
        return "in __init__, after a restart" if self.method == "__init__" else f"in {self.method}"


@dataclass(frozen=True, slots=True)
class Narration:
    """A story with its moves, their words, its focus, and the step that first breaks a rule."""

    story: Story
    moves: Sequence[Move]
    steps: Sequence[StepText]
    focus: Focus
    breach: tuple[int, Rule] | None
    has_report: bool


def narrate(program: Program, story: Story) -> Narration:
    """Play a story and describe it."""
    run = replay(program, story)
    evidence = Evidence(program, run.played, story.acceptors)
    is_unsafe = story.fault in (Fault.TWO_VALUES, Fault.NOT_CHOSEN)
    found = evidence.rules.first_breach(run.played) if is_unsafe else None
    steps, focus = list(step_texts(program, run.played)), _focus(evidence, story)
    has_report = any(_reports_vote(sent.message) for sent in evidence.sent("promise"))
    breach = found and (found[0], found[1].rule)
    return Narration(story, run.moves, steps, focus, breach, has_report)


def step_texts(program: Program, played: Sequence[Played]) -> Iterator[StepText]:
    """Yield each step in words."""
    delivered: set[Move] = set()
    has_chosen = False
    senders: dict[object, set[str]] = {}  # a number that only one proposer uses tells the sender
    for each in played:
        if each.move.sender.startswith("L"):
            senders.setdefault(each.move.message[1], set()).add(each.move.sender)
    for number, (move, _, step, chosen) in enumerate(played, 1):
        if move.message == CRASH:
            event = "crashes and restarts"
        elif move.message == TIMEOUT:
            event = "times out"
        else:
            event = f"gets {message_text(move.message)}"
            event += "" if senders.get(move.message[1]) == {move.sender} else f" from {move.sender}"
            event += " again" if move in delivered else ""
        note = f"{chosen} is chosen{' too' if has_chosen else ''}" if chosen else ""
        if move.message[0] == "nack" and not program.has_on_nack:
            note = "there is no on_nack"
        delivered.add(move)
        has_chosen = has_chosen or bool(chosen)
        printed = tuple(step.printed.splitlines())
        yield StepText(number, move.node, event, _sends(step), step.lines, printed, note)


def _sends(step: Step) -> tuple[tuple[str, int], ...]:
    if step.error:
        return (("fails", step.error_line),)
    return tuple(
        (f"learns {sent[1]}" if sent[0] == "learn" else f"sends {message_text(sent)}", line)
        for sent, line in dict.fromkeys(step.sent)
    )


def message_text(message: Message) -> str:
    """Format a message, with its numbers as the code wrote them."""
    if message[0] == "accept":
        return f"{message_name(message)} {message[2]}"
    if message[0] == "promise" and _reports_vote(message):
        return f"{message_name(message)} [{number_text(message[2])} {message[3]}]"
    return message_name(message)


def _reports_vote(promise: Message) -> bool:
    return promise[3] is not None or promise[2] > NO_NUMBER


def _focus(evidence: Evidence, story: Story) -> Focus:
    program, played = evidence.program, evidence.played
    number, kind, detail, lines, rule = find_cause(evidence, story)
    move, before, step, _ = played[number - 1]
    line, *related = lines or (0, *step.lines)[-1:]
    crashes = tuple(
        (n, program.describe(each.before))
        for n, each in enumerate(played, 1)
        if each.move == Move(move.node, "", CRASH) and n != number
    )
    states = program.describe(before), program.describe(step.after)
    method = method_name(move.input)
    others = tuple(related)
    return Focus(number, move.node, method, line, rule, detail, *states, crashes, kind, others)
