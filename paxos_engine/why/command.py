"""Explains the outcome of a command: pending, chosen, applied, answered or unknown."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import takewhile
from typing import Any

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import Command, commands_of
from paxos_engine.trace.commands import AnswerLine
from paxos_engine.why.believed import answered_wrongly, applied_wrongly
from paxos_engine.why.client import client_id
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.proposed import why_found
from paxos_engine.why.reason import Explanation, Outside, Reason, because
from paxos_engine.why.unseen import noting_missing_events
from paxos_engine.why.waits import first_cause, named


@noting_missing_events
def explain_command(evidence: Evidence, client: str, sequence: int) -> Explanation:
    """Explain the outcome of a command, and its meaning for the client.

    Args:
        evidence: the run up to the moment that is asked about.
        client: who submitted it: the name of the node, or the id that its commands carry.
        sequence: its number among those of the client, from 1.
    """
    client = client_id(evidence, client)
    asked = [entry for entry, _ in evidence.of_command(client, sequence, ev.Submitted)]
    pending = evidence.view.pending.get((client, sequence))
    value = _value(evidence, client, sequence)
    if value is None:
        return Explanation(_find_in_history(evidence, client, sequence))
    told = {"client": client, "sequence": sequence, "value": value}
    reasons = [*_way(evidence, client, sequence)]
    if sequence == 0:
        return _session(evidence, asked, told, reasons)
    answer = _answer(evidence, client, sequence)
    if answer is not None:
        came = [entry for entry, _ in evidence.of_command(client, sequence, ev.Answered)]
        return _answered(evidence, [*asked, *came], answer, told, reasons)
    if pending is None:
        return Explanation(because("no answer seen", asked, **told), (*reasons,))
    title = because("waits", asked, t=asked[0].t if asked else pending.since, **told)
    cause = first_cause(evidence.view, pending)
    reasons = [*_way(evidence, client, sequence, in_short=cause.remedy != ())]
    if _applied(evidence, client, sequence):
        reasons.append(because("answer is missing", client=client))
    return Explanation(title, (*reasons, *cause.lines), cause.remedy or ())


def _find_in_history(evidence: Evidence, client: str, sequence: int) -> Reason:
    """Look for a command among the chosen values: it may be from an earlier run."""
    view = evidence.view
    for instance in takewhile(view.is_kept, range(view.highest_instance, 0, -1)):
        for _, value in view.chosen_values(instance):
            for command in commands_of(value):
                if (command.client, command.sequence) == (client, sequence):
                    return because("only chosen", client=client, value=command, instance=instance)
    return because("not seen", client=client, sequence=sequence)


def _value(evidence: Evidence, client: str, sequence: int) -> Command | str | None:
    """Return the command or a label for it; None if the evidence never mentions it."""
    for _, asked in evidence.of_command(client, sequence, ev.Submitted):
        return asked.command
    for _, applied in _applied(evidence, client, sequence):
        return applied.command
    if pending := evidence.view.pending.get((client, sequence)):
        return named(pending)
    answer = _answer(evidence, client, sequence)
    return named(answer) if isinstance(answer, AnswerLine) else None


def _answer(evidence: Evidence, client: str, sequence: int) -> ev.Answered | AnswerLine | None:
    """Return the command's reply, from the entries or else from the view's recent replies."""
    for _, answered in evidence.of_command(client, sequence, ev.Answered):
        return answered
    known = [a for a in evidence.view.answers if (a.client, a.sequence) == (client, sequence)]
    return known[-1] if known else None


def _answered(
    evidence: Evidence,
    entries: list[ev.Entry],
    answer: ev.Answered | AnswerLine,
    told: dict[str, Any],
    reasons: list[Reason],
) -> Explanation:
    """Explain a reply, including the guarantees that remain if the outcome is unknown."""
    if answer.outcome == "chosen":
        result = {"result": _result(answer.result), "instance": answer.instance}
        title = because("answered", entries, seconds=answer.seconds, **result, **told)
        return Explanation(title, (*reasons,))
    if answer.instance:
        title = because("session expired", entries, instance=answer.instance, **told)
        return Explanation(title, (*reasons,))
    title = because("unknown outcome", entries, **told)
    for late, event in _applied(evidence, answer.client, answer.sequence):
        after_all = because("was chosen after all", [late], instance=event.instance)
        return Explanation(title, (after_all,))
    return Explanation(title, (because("may still be chosen"), *reasons))


def _session(
    evidence: Evidence, asked: list[ev.Entry], told: dict[str, Any], reasons: list[Reason]
) -> Explanation:
    """Explain the state of the client's latest request for a session."""
    since = asked[-1].seq if asked else 0
    for node in evidence.view.nodes:
        for entry, opened in evidence.of_node(node, ev.SessionOpened):
            if opened.client == told["client"] and entry.seq > since:
                entries = [*asked[-1:], entry]
                title = because("has session", entries, instance=opened.session, **told)
                return Explanation(title, (*reasons,))
    title = because("wants session" if asked else "no answer seen", asked[-1:], **told)
    pending = [each for each in evidence.view.pending.values() if each.client == told["client"]]
    if not (asked and pending):
        return Explanation(title, (*reasons,))
    # diagnose the command that awaits the session
    cause = first_cause(evidence.view, pending[0])
    reasons = [*_way(evidence, told["client"], 0, in_short=cause.remedy != ())]
    return Explanation(title, (*reasons, *cause.lines), cause.remedy or ())


def _way(
    evidence: Evidence, client: str, sequence: int, in_short: bool = False
) -> Iterator[Reason]:
    """Describe a command's history: submission, retries, application and duplicates.

    `in_short` omits why a leader had to re-propose it, to leave space for the wait cause.
    """
    asked = [entry for entry, _ in evidence.of_command(client, sequence, ev.Submitted)]
    if asked:
        yield because("submitted", asked, t=asked[0].t)
    again = [*evidence.of_command(client, sequence, ev.Retried)]
    if asked and again:  # without the submission, the retry count may be incomplete
        entries = [entry for entry, _ in again]
        times = "once" if len(again) == 1 else f"{len(again)} times"
        yield because("asked again", entries, client=client, times=times)
    applied = _applied(evidence, client, sequence)
    first = next((found for found in applied if _had_effect(found[1])), None)
    if first is not None:
        entry, event = first
        told = {"instance": event.instance, "result": _result(event.result)}
        if event.command is not None and not in_short:
            yield from why_found(evidence, event.instance, event.command)
        yield because("applied", [entry], leader=entry.node, **told)
    wrong = [reason for found in applied if (reason := applied_wrongly(evidence, *found))]
    wrong += [
        reason
        for found in evidence.of_command(client, sequence, ev.Answered)
        if (reason := answered_wrongly(evidence, *found))
    ]
    if wrong:
        yield wrong[0]
        return
    for entry, event in applied:
        if event.duplicate_of is not None:
            yield because("applied once", [entry], again=event.instance)
            return


def _result(result: str | None) -> str:
    return Outside(result) if result else "nothing"


def _had_effect(applied: ev.Applied) -> bool:
    return applied.duplicate_of is None and not applied.expired


def _applied(evidence: Evidence, client: str, sequence: int) -> list[tuple[ev.Entry, ev.Applied]]:
    return [*evidence.of_command(client, sequence, ev.Applied)]
