"""Proves that a goal can no longer be met, and says why. Without a proof, a task counts as open."""

from collections.abc import Iterable, Iterator

from paxos_engine.checks.agreement import ONE_VALUE
from paxos_engine.lab import Lab
from paxos_engine.lab.choices import short_value
from paxos_engine.lab.move_effects import describe_effects
from paxos_engine.lessons.possible_outcomes import PossibleOutcomes, Proposal, Undecided
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Message
from paxos_engine.scenarios.model import Expectations
from paxos_engine.scenarios.patterns import EventPattern
from paxos_engine.scenarios.single import INSTANCE
from paxos_engine.trace.value_text import value_text


def describe_dead_end(goal: Expectations, lab: Lab) -> str:
    """Return what has put `goal` out of reach, or "" unless it is certain that something has.

    The sentences are meant for the first such position, and say what its last move did.
    """
    if contradiction := next(_contradictions(goal, lab), ""):
        return f"{contradiction}."
    if impossibility := next(_impossibilities(goal, lab), ""):
        last_move = lab.entries[lab.offsets[-2] :] if lab.moves else []
        effects = describe_effects(last_move, single=lab.is_single)
        return " ".join(f"{text}." for text in [*effects[:1], impossibility])
    return ""


def messages_sent(lab: Lab) -> dict[str, Message]:
    """Return every message of a lab's run by its id, as `EventPattern.matches` needs them."""
    events = (entry.event for entry in (*lab.history(), *lab.entries))
    return {event.message: event.body for event in events if isinstance(event, ev.Sent)}


def _contradictions(goal: Expectations, lab: Lab) -> Iterator[str]:
    """Yield what has happened although the goal forbids it."""
    for instance, wanted in goal.chosen.items():
        chosen = lab.checker.agreement.chosen(instance)
        if chosen is not None and value_text(chosen) != wanted:
            yield f"{_describe_choice(instance, lab)}, but the task needs {wanted}"
    for value in goal.unanswered:
        _, check = lab.check(Expectations(goal.line, unanswered=(value,)))
        if not check.met:
            yield f"The client has its answer for {value}, which the task forbids"
    if goal.never:
        yield from _forbidden_events(goal.never, lab)


def _forbidden_events(patterns: Iterable[EventPattern], lab: Lab) -> Iterator[str]:
    messages = messages_sent(lab)
    for pattern in patterns:
        for entry in lab.entries:
            if pattern.matches(entry, messages):
                yield f"{_describe_event(entry, pattern, lab)}, which the task forbids"


def _describe_event(entry: ev.Entry, pattern: EventPattern, lab: Lab) -> str:
    """Describe an event as the lab does, or else in the words of the pattern that it matches."""
    if isinstance(entry.event, ev.ValueChosen):
        return _describe_choice(entry.event.instance, lab)
    effects = describe_effects([entry], single=lab.is_single)
    return effects[0] if effects else pattern.text.replace("*", entry.node, 1)


def _describe_choice(instance: int, lab: Lab) -> str:
    value = lab.checker.agreement.chosen(instance)
    where = "" if lab.is_single else f" in #{instance}"
    return f"{'A value' if value is None else short_value(value)} is chosen{where}"


def _impossibilities(goal: Expectations, lab: Lab) -> Iterator[str]:
    """Yield what the goal needs, but can no longer be proposed, chosen or learned."""
    try:
        future = PossibleOutcomes(lab)
    except Undecided:
        return
    choosable = [value_text(value) for value in future.choosable]
    if goal.violates == ONE_VALUE and len(choosable) < 2:
        yield f"Now {f'only {choosable[0]}' if choosable else 'no value'} can be chosen"
    if INSTANCE in goal.chosen and goal.chosen[INSTANCE] not in choosable:
        yield f"Now {goal.chosen[INSTANCE]} cannot be chosen"
    possible = {ev.Proposed: future.proposable, ev.Learned: future.learnable}
    for pattern in goal.see:
        if pattern.event in possible and not _may_match(pattern, possible[pattern.event]):
            has_happened = any(pattern.matches(entry, {}) for entry in lab.entries)
            if not has_happened:
                leaders = " and ".join(sorted(pattern.nodes)) or "the leaders"
                verb = "propose" if pattern.event is ev.Proposed else "learn"
                yield f"Now {leaders} cannot {verb} {dict(pattern.filters).get('value', 'a value')}"


def _may_match(pattern: EventPattern, proposals: Iterable[Proposal]) -> bool:
    """Return whether one of `proposals` has the pattern's leader and value."""
    wanted = dict(pattern.filters).get("value")
    return any(
        wanted in (None, value_text(value))
        for number, value in proposals
        if not pattern.nodes or number.leader in pattern.nodes
    )
