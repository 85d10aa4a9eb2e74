"""The answer that a client reports is one that it was sent.

`ReplyResultCheck` judges the `answered` event, which proves nothing if the message said otherwise.

Memory: the replies to unanswered commands.
"""

from paxos_engine.checks.base import InvariantCheck, violated
from paxos_engine.checks.results import RIGHT_RESULT
from paxos_engine.roles.events import Answered, Entry, Sent, Submitted, Violation
from paxos_engine.roles.messages import Replies, Reply


class SentReplyCheck(InvariantCheck):
    """Extends the rule of `ReplyResultCheck` to the messages that leaders send.

    Replies may differ: a retry can open a second session. An answer needs no reply, because the
    client of another program may live in its leader.
    """

    watches = (Submitted, Answered, Reply, Replies)
    needs_messages = True

    def __init__(self) -> None:
        # (client, sequence) -> each different reply, with the `seq` of its entry
        self._replies: dict[tuple[str, int], dict[Reply, int]] = {}

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        event = entry.event
        if type(event) is Sent:
            if type(event.body) is Reply:
                self._add(event.body, entry.seq)
            elif type(event.body) is Replies:
                for reply in event.body.replies:
                    self._add(reply, entry.seq)
        elif type(event) is Submitted:
            self._replies.setdefault((event.client, event.sequence), {})
        elif type(event) is Answered:
            return self._check_answer(entry, event)
        return None

    def _add(self, reply: Reply, seq: int) -> None:
        replies = self._replies.get((reply.client, reply.sequence))
        if replies is not None:
            replies[reply] = seq

    def _check_answer(self, entry: Entry, event: Answered) -> Violation | None:
        replies = self._replies.pop((event.client, event.sequence), None)
        if not replies or event.outcome != "chosen":
            return None
        if Reply(event.client, event.sequence, event.instance, event.result) in replies:
            return None
        answer = repr(event.result)
        return violated(entry, RIGHT_RESULT, "answer unsent", *replies.values(), answer=answer)
