"""Puts the story of a fault into words: each step, and the one step to look at."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby

from paxos_engine.grader.diagnosis import first_stall, rule_detail
from paxos_engine.grader.lab import first_broken_rule, play_story
from paxos_engine.grader.program import NodeText, Program
from paxos_engine.grader.steps import CRASH, NO_NUMBER, TIMEOUT, Message, Step, method_name
from paxos_engine.grader.story import Fault, Move, Played, Story, replay
from paxos_engine.roles.values import ProposalNumber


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
        line: the line at which it failed or sent the wrong message; else the last that ran, or 0.
        rule: the first rule that is broken, if the story is unsafe.
        detail: how the rule is broken, how the code fails, or what is missing if it is stuck.
        before: the node before the step, unless the child has ended.
        after: the node after the step.
        crashes: each earlier crash of the node, as its step and the node before it.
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


@dataclass(frozen=True, slots=True)
class Narration:
    """A story with its moves, their words, and its focus."""

    story: Story
    moves: Sequence[Move]
    steps: Sequence[StepText]
    focus: Focus


def narrate(program: Program, story: Story) -> Narration:
    """Play a story and describe it."""
    run = replay(program, story)
    return Narration(
        story, run.moves, [*_steps(program, run.played)], _focus(program, story, run.played)
    )


def _steps(program: Program, played: Sequence[Played]) -> Iterator[StepText]:
    delivered: set[Move] = set()
    has_chosen = False
    for number, (move, _, step, chosen) in enumerate(played, 1):
        if move.message == CRASH:
            event = "crashes and restarts"
        elif move.message == TIMEOUT:
            event = "times out"
        else:
            event = f"gets {message_text(move.message)}"
            event += f" from {move.sender}" * (move.sender != f"L{move.message[1][1]}")
            event += " again" * (move in delivered)
        note = f"{chosen} is chosen{' too' * has_chosen}" if chosen else ""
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
        (
            f"learns {message[1]}" if message[0] == "learn" else f"sends {message_text(message)}",
            line,
        )
        for message, line in dict.fromkeys(step.sent)
    )


def message_text(message: Message) -> str:
    """Format a message, with its numbers as the lab shows them."""
    kind, number = message[0], ProposalNumber(*message[1])
    if kind == "accept":
        return f"accept {number} {message[2]}"
    if kind == "promise" and message[2:] != (NO_NUMBER, None):
        return f"promise {number} ({ProposalNumber(*message[2])} {message[3]})"
    return f"{kind} {number}"


def _focus(program: Program, story: Story, played: Sequence[Played]) -> Focus:
    number, rule, detail, kind = len(played), "", played[-1].step.error, ""
    if story.fault is Fault.STUCK:
        number, _, detail = first_stall(story, played)
    elif story.fault is not Fault.ERROR and (
        broken := first_broken_rule(play_story(program, story, story.moves))
    ):
        number, rule, kind = broken.step, broken.violation.rule, broken.kind
        detail = rule_detail(story, played, broken)
    move, before, step, _ = played[number - 1]
    blamed = [line for message, line in step.sent if message[0] == kind]
    others = (*step.lines, *(line for _, line in step.sent))
    line = step.error_line or (0, *others, *blamed)[-1]
    crashes = tuple(
        (n, program.describe(each.before))
        for n, each in enumerate(played[: number - 1], 1)
        if each.move == Move(move.node, "", CRASH)
    )
    states = program.describe(before), program.describe(step.after)
    return Focus(number, move.node, method_name(move.input), line, rule, detail, *states, crashes)


def line_ranges(lines: Sequence[int]) -> str:
    """Format ascending line numbers as in "47, 49-53"."""
    runs = ([n for _, n in run] for _, run in groupby(enumerate(lines), lambda x: x[1] - x[0]))
    return ", ".join(f"{run[0]}-{run[-1]}" if len(run) > 1 else str(run[0]) for run in runs)
