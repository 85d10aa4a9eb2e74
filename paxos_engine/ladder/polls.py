"""Tells the polls of a leader that hears no primary from the requests of one that is behind."""

from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import CatchUpReply, CatchUpRequest


class PollFilter:
    """Recognises polls and their empty replies, which repeat for as long as an outage lasts.

    A poll is an ordinary catch-up request, but no `CatchUpAsked` event announces it.
    """

    def __init__(self) -> None:
        self._announced: set[str] = set()  # leaders whose next request is no poll
        self._catching_up: set[str] = set()  # leaders whose last request was no poll

    def copy_from(self, source: PollFilter) -> None:
        """Take over the state of `source`."""
        self._announced = source._announced.copy()
        self._catching_up = source._catching_up.copy()

    def on_catch_up(self, entry: ev.Entry, event: ev.CatchUpAsked) -> None:
        """Note that the leader knows that it is behind."""
        self._announced.add(entry.node)

    def observe(self, sender: str, event: ev.Sent) -> bool:
        """Track a sent message; return whether it is a poll, or a reply to one without news."""
        body = event.body
        if type(body) is CatchUpReply:
            return not (body.entries or body.compacted or event.to in self._catching_up)
        if type(body) is not CatchUpRequest:
            return False
        may_be_poll = event.cause == "timer" and body.first == body.last
        if may_be_poll and sender not in self._announced:
            self._catching_up.discard(sender)
            return True
        self._announced.discard(sender)
        self._catching_up.add(sender)
        return False
