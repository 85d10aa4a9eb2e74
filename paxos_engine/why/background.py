"""The background of an event: the explanation of its instance, command, takeover or node."""

from collections.abc import Sequence
from typing import Final

from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.trace.milestones import instance_of
from paxos_engine.trace.value_text import with_typed_commands
from paxos_engine.trace.view.reachability import votes_needed
from paxos_engine.trace.violation_text import textbook_text
from paxos_engine.why.admission import explain_step
from paxos_engine.why.command import explain_command
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.instance import explain_instance
from paxos_engine.why.journeys import Journey
from paxos_engine.why.network import explain_network
from paxos_engine.why.node import explain_node, missed_heartbeats
from paxos_engine.why.opening.phrases import command_text
from paxos_engine.why.reason import Explanation, because
from paxos_engine.why.sentences import textbook
from paxos_engine.why.takeover import explain_nack, explain_takeover, was_primary_at

MAX_INSTANCES_SCANNED: Final = 1_000
"""Instances of one interval that are searched for a second value."""


def background_of_event(evidence: Evidence, entry: ev.Entry) -> Explanation | None:
    """Explain the instance, command, takeover or node that an event concerns, if any."""
    found = explain_step(evidence, entry) or _of_event(evidence, entry)
    return found or _of_node(evidence, entry.node)


def background_of_message(evidence: Evidence, journey: Journey) -> Explanation | None:
    """Explain what a message concerns, even if its sending is not among the entries."""
    if journey.sent is not None:
        return background_of_event(evidence, journey.sent)
    return _of_contents(evidence, journey.body) or _of_node(evidence, journey.sender)


def _of_node(evidence: Evidence, name: str) -> Explanation | None:
    node = evidence.view.nodes.get(name)
    return explain_node(evidence, name) if node is not None and node.role != "client" else None


def _of_instance(evidence: Evidence, instance: int) -> Explanation | None:
    # Another program's log, or a variant, may name an instance that cannot exist.
    return explain_instance(evidence, instance) if instance >= 1 else None


def _of_event(evidence: Evidence, entry: ev.Entry) -> Explanation | None:
    match entry.event:
        case ev.Sent(_, to, body):
            return _of_message(evidence, entry, to, body)
        case ev.Rejected(instance, number, promised):
            return explain_nack(evidence, entry, instance, number, promised)
        case ev.Prepared(_, first, last) | ev.Promised(_, first, last) if last is not None:
            return _of_instance(evidence, first)
        case (
            ev.Prepared(number)
            | ev.Promised(number)
            | ev.BecamePrimary(number)
            | ev.PromiseDropped(number)
            | ev.Admitted(number=number)
        ):
            return explain_takeover(evidence, number)
        case (
            ev.Submitted(client, sequence)
            | ev.Retried(client, sequence)
            | ev.Answered(client, sequence)
        ):
            return explain_command(evidence, client, sequence)
        case ev.Suspected():
            title = because("tries to lead", [entry], leader=entry.node)
            return Explanation(title, (missed_heartbeats(evidence, entry.node, entry),))
        case ev.Header(acceptors, leaders):
            needed = votes_needed(evidence.view)
            fields = {"acceptors": acceptors, "leaders": leaders, "needed": needed}
            return Explanation(because("begins", [entry], **fields))
        case ev.FaultsChanged() as change:
            return explain_network(evidence, entry, change)
        case ev.Violation(rule, shown, text) as violation:
            if evidence.wording.is_textbook:
                rule = textbook.RULES.get(rule, rule)
                text = textbook_text(violation)
            text = with_typed_commands(text, evidence.is_typed)
            lines = because("what broke", text=text or rule)._replace(events=shown)
            return Explanation(because("rule broken", [entry], rule=rule), (lines,))
    about = instance_of(entry)
    return _of_instance(evidence, about) if about is not None else None


def _of_message(
    evidence: Evidence, entry: ev.Entry, to: str, body: msg.Message
) -> Explanation | None:
    match body:
        case msg.Nack(number, instance, promised):
            return explain_nack(evidence, entry, instance, number, promised)
        case msg.Redirect():
            return _redirect(evidence, entry, body)
        case msg.PreVote():
            title = because("asks who leads", [entry], leader=entry.node)
            return Explanation(title, (because("one hears it", leader=entry.node),))
        case msg.PreVoteReply():
            return Explanation(because("one hears it", leader=to))
        case msg.CatchUpRequest(first, last) if first < last:
            return Explanation(because("has to catch up", leader=entry.node))
        case msg.CatchUpReply() if body.entries or body.compacted >= body.first:
            return Explanation(because("has to catch up", leader=to))
        case msg.CatchUpRequest() | msg.CatchUpReply():  # it may be a poll for an open instance
            return Explanation(because("when a leader asks"))
    return _of_contents(evidence, body)


def _of_contents(evidence: Evidence, body: msg.Message) -> Explanation | None:
    match body:
        case msg.Prepare(_, first, last) | msg.Promise(_, first, last) if last is not None:
            return _of_instance(evidence, first)
        case msg.Prepare(number) | msg.Promise(number):
            return explain_takeover(evidence, number)
        case msg.Request() | msg.Requests():
            first_command = body.commands[0]
            return explain_command(evidence, first_command.client, first_command.sequence)
        case msg.Reply(client, sequence):
            return explain_command(evidence, client, sequence)
        case msg.Replies(replies=replies):
            return explain_command(evidence, replies[0].client, replies[0].sequence)
        case msg.Accept(instance=instance):
            return _of_instance(evidence, instance)
        case msg.Accepts(first=first, values=values):
            return _of_several(evidence, [(first, first + len(values) - 1)])
        case msg.Accepted(intervals=intervals) | msg.Decision(intervals=intervals):
            return _of_several(evidence, intervals)
    return None


def _of_several(evidence: Evidence, intervals: Sequence[tuple[int, int]]) -> Explanation | None:
    """Explain the instance that has two chosen values, or else the last one."""
    instances = (
        at for low, high in intervals for at in range(low, high + 1)[:MAX_INSTANCES_SCANNED]
    )
    disputed = (at for at in instances if len(evidence.view.chosen_values(at)) > 1)
    return _of_instance(evidence, next(disputed, intervals[-1][1]))


def _redirect(evidence: Evidence, entry: ev.Entry, redirect: msg.Redirect) -> Explanation:
    """Explain why a leader has redirected a client, and whether the client still waits.

    The evidence may reach beyond the sending, so the leader's present state is no reason for it.
    """
    led = was_primary_at(evidence, entry)
    primary = redirect.primary
    if redirect.held:
        kind = "held"
    elif primary not in (None, entry.node):
        kind = "redirect"
    elif not led:
        kind = "no leader known"
    else:
        kind = "in hand" if primary else "cannot take it"
    client = redirect.client
    sequence = redirect.sequence
    fields = {"client": client, "command": command_text(sequence)}
    title = because(kind, [entry], leader=entry.node, other=primary, **fields)
    outcome = explain_command(evidence, client, sequence).title
    return Explanation(title, () if outcome.kind == "not seen" else (outcome,))
