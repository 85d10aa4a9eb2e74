"""Counts the answers to the pre-vote of a backup that wants to take over."""

from collections.abc import Iterator, Sequence

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import PreVote, PreVoteReply
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.reason import Reason, because


def pre_vote_answers(evidence: Evidence, node: NodeView) -> Iterator[Reason]:
    """Say how many acceptors have lately answered a backup, if it has a pre-vote open.

    It counts from the last request but one, since the answers to the last may be under way.
    """
    entries = evidence.after(_last_poll_end(evidence, node))
    if not (requests := _requests(entries, node.name)):
        return
    since = requests[-2:][0]
    answers = _answers(entries, node.name, since)
    fields = {"total": len(evidence.view.acceptors), "needed": max(evidence.quorum), "t": since.t}
    if not answers:
        yield because("pre-vote unanswered", [since], **fields)
        return
    yield because(
        "pre-vote answered",
        [since, *answers.values()],
        acceptors=tuple(it.name for it in evidence.view.acceptors if it.name in answers),
        count=len(answers),
        have="has" if len(answers) == 1 else "have",
        **fields,
    )


def _last_poll_end(evidence: Evidence, node: NodeView) -> int:
    """Return the `seq` before which no pre-vote of the node is known to be still open."""
    kinds = (ev.HeartbeatHeard, ev.Prepared, ev.Yielded)
    ends = [entry.seq for kind in kinds for entry, _ in evidence.of_node(node.name, kind)]
    return max(evidence.view.skipped_at, node.changed.seq if node.changed else 0, *ends)


def _requests(entries: Sequence[ev.Entry], leader: str) -> list[ev.Entry]:
    """Return the first message of each pre-vote that `leader` has sent to the acceptors."""
    sent = [
        (entry, entry.event.to)
        for entry in entries
        if entry.node == leader and type(entry.event) is ev.Sent
        if type(entry.event.body) is PreVote
    ]
    return [entry for entry, to in sent if to == sent[0][1]]


def _answers(entries: Sequence[ev.Entry], leader: str, since: ev.Entry) -> dict[str, ev.Entry]:
    """Return, by acceptor, the last delivery of a pre-vote reply to `leader` after `since`."""
    senders: dict[str, str] = {}  # by message id
    answers = {}
    for entry in entries:
        event = entry.event
        if type(event) is ev.Sent and type(event.body) is PreVoteReply and event.to == leader:
            senders[event.message] = entry.node
        elif type(event) is ev.Delivered and event.message in senders and entry.seq > since.seq:
            answers[senders[event.message]] = entry
    return answers
