"""Detects values that were wrongly learned, applied or reported to a client as chosen."""

from collections.abc import Iterator

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import NOOP, Command, Value, commands_of
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.reason import Reason, because


def false_decisions(evidence: Evidence, instance: int) -> Iterator[list[Reason]]:
    """Yield the first invalid learn, apply and reply in `instance`, if any."""
    if evidence.view.skipped:
        return  # the justification may be among the skipped events
    learned = (
        learned_wrongly(evidence, *learned) for learned in evidence.about(instance, ev.Learned)
    )
    answered = (
        answered_wrongly(evidence, *answered) for answered in evidence.about(instance, ev.Answered)
    )
    for found in (learned, _applied(evidence, instance), answered):
        if reason := next(filter(None, found), None):
            yield [reason]


def learned_wrongly(evidence: Evidence, entry: ev.Entry, learned: ev.Learned) -> Reason | None:
    """Explain why the votes that a leader counted were no durable quorum; else None."""
    if learned.source != "votes" or evidence.view.skipped:
        return None
    needed = evidence.quorum[1]
    voters = tuple(sorted(set(learned.voters)))
    which = {"instance": learned.instance, "number": learned.number}
    fields = {"leader": entry.node, "value": learned.value, **which}
    if not voters:
        return because("learned of itself", [entry], **fields)
    if len(voters) < needed:
        sizes = {"count": len(voters), "needed": needed}
        return because("learned too early", [entry], acceptors=voters, **sizes, **fields)
    counted = _counted_votes(evidence, entry, learned)
    if mistaken := {
        name: vote for name, (vote, value) in counted.items() if value != learned.value
    }:
        names = tuple(sorted(mistaken))
        return because("mistook votes", [*mistaken.values(), entry], acceptors=names, **fields)
    synced = evidence.votes_for(learned.instance, learned.number, learned.value)
    on_disk = {name for name, vote in synced.items() if vote.since.seq < entry.seq}
    if early := {name: vote for name, (vote, _) in counted.items() if name not in on_disk}:
        names = tuple(sorted(early))
        return because("answered too early", [*early.values(), entry], acceptors=names, **fields)
    return None


def _counted_votes(
    evidence: Evidence, entry: ev.Entry, learned: ev.Learned
) -> dict[str, tuple[ev.Entry, Value]]:
    """Return the latest vote under the learned number of each acceptor that the leader counted."""
    return {
        found.node: (found, event.value)
        for found, event in evidence.about(learned.instance, ev.AcceptedValue)
        if event.number == learned.number and found.seq < entry.seq and found.node in learned.voters
    }


def _applied(evidence: Evidence, instance: int) -> Iterator[Reason]:
    """Find commands that were applied prematurely, twice, or not at all."""
    chosen = [value for _, value in evidence.view.chosen_values(instance)]
    learned = {entry.node for entry, _ in evidence.about(instance, ev.Learned)}
    for entry, applied in evidence.about(instance, ev.Applied):
        command = applied.command
        fields = {"leader": entry.node, "instance": instance, "value": command or NOOP}
        done = [command] if command is not None else []
        if entry.node not in learned and not any(
            list(commands_of(value)) == done or command in commands_of(value) for value in chosen
        ):
            yield because("applied too early", [entry], **fields)
        if reason := applied_wrongly(evidence, entry, applied):
            yield reason


def applied_wrongly(evidence: Evidence, entry: ev.Entry, applied: ev.Applied) -> Reason | None:
    """Report a command that was applied twice, out of order or wrongly deduplicated; else None."""
    command = applied.command
    if command is None or command.opens_session or applied.expired or evidence.view.skipped:
        return None  # a client may open one session after the other
    fields = {"leader": entry.node, "instance": applied.instance, "value": command}
    earlier = _earlier_application(evidence, entry, command)
    if applied.took_effect and earlier is not None:
        event = earlier.event
        assert isinstance(event, ev.Applied), "that is what was looked for"
        return because("applied twice", [earlier, entry], earlier=event.instance, **fields)
    if applied.duplicate_of is not None and evidence.is_whole and not _was_applied(evidence, entry):
        return because("never applied", [entry], **fields)
    if applied.took_effect and _is_ordered(evidence, command):
        return _overtaken(evidence, entry, applied.instance, command)
    return None


def _overtaken(
    evidence: Evidence, entry: ev.Entry, instance: int, command: Command
) -> Reason | None:
    """Report a command of an ordered session that took effect after the next one; else None."""
    batch = commands_of(evidence.view.chosen_value(instance) or NOOP)
    ahead = batch[: batch.index(command)] if command in batch else ()
    for found, later in evidence.of_command(command.client, command.sequence + 1, ev.Applied):
        is_ahead = (
            later.command in ahead if later.instance == instance else later.instance < instance
        )
        if is_ahead and later.took_effect and found.node == entry.node:
            fields = {"value": command, "other": later.command, "client": command.client}
            place = {"leader": entry.node, "instance": instance, "earlier": later.instance}
            return because("applied after a later one", [found, entry], **fields, **place)
    return None


def _is_ordered(evidence: Evidence, command: Command) -> bool:
    """Return whether the entries show that the session of `command` was opened as ordered."""
    openings = (event.command for _, event in evidence.about(command.session, ev.Applied))
    return any(it and it.client == command.client and it.opens_ordered_session for it in openings)


def _earlier_application(evidence: Evidence, entry: ev.Entry, command: Command) -> ev.Entry | None:
    """Return the entry in which this leader applied `command` in another instance, if any."""
    for found, event in evidence.of_command(command.client, command.sequence, ev.Applied):
        is_earlier = found.node == entry.node and found.seq < entry.seq
        is_elsewhere = event.instance != getattr(entry.event, "instance", 0)
        if is_earlier and is_elsewhere and event.took_effect:
            return found
    return None


def _was_applied(evidence: Evidence, entry: ev.Entry) -> bool:
    """Return whether any leader applied the command of `entry` earlier."""
    command = getattr(entry.event, "command", None)
    assert isinstance(command, Command), "only commands are applied twice"
    applied = evidence.of_command(command.client, command.sequence, ev.Applied)
    return any(found.seq < entry.seq and event.took_effect for found, event in applied)


def answered_wrongly(evidence: Evidence, entry: ev.Entry, answered: ev.Answered) -> Reason | None:
    """Report a reply that cites an instance which lacks its command; else None."""
    instance = answered.instance
    key = (answered.client, answered.sequence)
    values = [value for _, value in evidence.view.chosen_values(instance)]
    if not values or answered.outcome != "chosen" or evidence.view.skipped:
        return None
    values += [event.value for _, event in evidence.about(instance, ev.Learned)]
    held = {(command.client, command.sequence) for v in values for command in commands_of(v)}
    asked = [event.command for _, event in evidence.of_command(*key, ev.Submitted)]
    if key in held or not asked:
        return None
    fields = {"client": answered.client, "value": asked[0], "instance": instance}
    return because("answered from here", [entry], **fields)
