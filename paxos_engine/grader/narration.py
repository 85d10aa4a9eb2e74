"""Puts a counterexample into words: each step, and the one step to look at."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from paxos_engine.grader.blame.cause import find_cause
from paxos_engine.grader.blame.evidence import Cause, Evidence, message_name
from paxos_engine.grader.blame.invented import invention_breach
from paxos_engine.grader.cited_rules import CitedRule
from paxos_engine.grader.counterexample import Counterexample, Move, Played, Run, replay
from paxos_engine.grader.log.causes import LOG_RULES, log_breach, log_cause
from paxos_engine.grader.log.repeats import Repeat, find_repeats
from paxos_engine.grader.messages import CRASH, TIMEOUT, Message, Number, method_name, number_text
from paxos_engine.grader.program import NodeText, Program
from paxos_engine.grader.steps import Step


@dataclass(frozen=True, slots=True)
class StepText:
    """One step of a counterexample.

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
        rule: what a correct Paxos does instead, if the counterexample is unsafe.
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
    rule: CitedRule | None
    detail: str
    before: NodeText | None
    after: NodeText | None
    crashes: tuple[tuple[int, NodeText | None], ...]
    kind: str
    related: tuple[int, ...]

    @property
    def where(self) -> str:
        """The call in words. In a counterexample, `__init__` runs only after a crash."""
        return "in __init__, after a restart" if self.method == "__init__" else f"in {self.method}"


class BrokenRule(NamedTuple):
    """A step, counted from 1, and the rule that it breaks; in a log, with the slot if known."""

    step: int
    rule: CitedRule
    slot: int = 0


@dataclass(frozen=True, slots=True)
class Narration:
    """A counterexample with its moves, their words, its focus, and the first breach of a rule.

    For a log, it ends with what is chosen in each of its `slots`, and what is `applied`.
    The report folds its `repeats`.
    """

    counterexample: Counterexample
    moves: Sequence[Move]
    steps: Sequence[StepText]
    focus: Focus
    breach: BrokenRule | None
    has_report: bool
    slots: dict[int, list[str]] = field(default_factory=dict)
    applied: dict[str, list[str]] = field(default_factory=dict)
    repeats: Sequence[Repeat] = ()


def narrate(program: Program, counterexample: Counterexample) -> Narration:
    """Play a counterexample and describe it."""
    run = replay(program, counterexample)
    steps = list(step_texts(program, run.played))
    has_report = any(_reports_text(move.message) for move in run.network)
    if program.is_log:
        first = log_breach(program, run)
        breach = first and BrokenRule(first.step, LOG_RULES[first.rule], first.slot)
        focus = _focus(program, run, log_cause(program, counterexample, run, first))
        marked = {focus.step, first.step} if first else {focus.step}
        repeats = find_repeats(run.played[: len(counterexample.moves)], marked)
        slots = {slot: run.log.chosen.get(slot, []) for slot in run.slots}
        applied = {name: run.log.applied[name] for name in run.proposers}
        return Narration(
            counterexample, run.moves, steps, focus, breach, has_report, slots, applied, repeats
        )
    evidence = Evidence(program, run.played, counterexample.acceptors)
    found = None
    if counterexample.fault.breaks_validity:
        found = invention_breach(evidence)
    elif counterexample.fault.is_unsafe:
        found = evidence.rules.first_breach(run.played)
    cause = find_cause(evidence, counterexample)
    cause = cause._replace(lines=cause.lines or run.played[cause.step - 1].step.lines[-1:])
    focus = _focus(program, run, cause)
    breach = found and BrokenRule(found.step, found.rule)
    return Narration(counterexample, run.moves, steps, focus, breach, has_report)


def step_texts(program: Program, played: Sequence[Played]) -> Iterator[StepText]:
    """Yield each step in words."""
    delivered: set[Move] = set()
    decided: set[int] = set()  # the slots with a chosen value
    senders: dict[Number, set[str]] = {}  # a number that only one proposer uses tells the sender
    for move, *_ in played:
        if move.sender.startswith("L"):
            senders.setdefault(move.message.number, set()).add(move.sender)
    for number, (move, _, step, chosen) in enumerate(played, 1):
        if move.message == CRASH:
            event = "crashes and restarts"
        elif move.message == TIMEOUT:
            event = "times out"
        elif not move.sender:
            event = f"gets request {move.message.value}"
        else:
            event = f"gets {message_text(move.message)}"
            if senders.get(move.message.number) != {move.sender}:
                event += f" from {move.sender}"
            if move in delivered:
                event += " again"
        slot = move.message.slot
        note = f"{chosen} is chosen{' too' if slot in decided else ''}" if chosen else ""
        if not program.reads(move.message):
            note = "there is no on_nack"
        delivered.add(move)
        if chosen:
            decided.add(slot)
        printed = tuple(step.printed.splitlines())
        yield StepText(number, move.node, event, _sends(step), step.lines, printed, note)


def _sends(step: Step) -> tuple[tuple[str, int], ...]:
    if step.error:
        return (("fails", step.error_line),)
    # To apply a command again is a fault, while other repeats are only noise.
    shown = [
        send
        for index, send in enumerate(step.sent)
        if send.message.kind == "apply" or send not in step.sent[:index]
    ]
    return tuple((_action_text(sent), line) for sent, line in shown)


def _action_text(sent: Message) -> str:
    verb = {"learn": "learns", "apply": "applies"}.get(sent.kind)
    return f"{verb} {sent.value}" if verb else f"sends {message_text(sent)}"


def message_text(message: Message) -> str:
    """Format a message, with its numbers as the code wrote them."""
    words = [message_name(message)]
    if message.slot:
        words.append(f"#{message.slot}")
    if message.kind == "accept":
        words.append(message.value)
    if reports := _reports_text(message):
        words.append(f"[{reports}]")
    return " ".join(words)


def _reports_text(message: Message) -> str:
    """Format the votes that a promise reports. The result is empty for any other message."""
    if message.kind == "promise" and message.reports_vote:
        return f"{number_text(message.voted)} {message.value or None}"
    votes = (f"#{slot} {number_text(number)} {command}" for slot, number, command in message.votes)
    return ", ".join(votes)


def _focus(program: Program, run: Run, cause: Cause) -> Focus:
    played = run.played
    number, kind, detail, lines, rule = cause
    move, before, step, _ = played[number - 1]
    line, *related = lines or (0,)
    crashes = tuple(
        (count, program.describe(other.before))
        for count, other in enumerate(played, 1)
        if other.move == Move(move.node, "", CRASH) and count != number
    )
    states = program.describe(before), program.describe(step.after)
    method = method_name(move.input)
    others = tuple(related)
    return Focus(number, move.node, method, line, rule, detail, *states, crashes, kind, others)
