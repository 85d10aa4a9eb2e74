"""Gives the events and messages of a trace the results that the program got; see `shown_result`."""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import Final

from msgspec.structs import replace

from paxos_engine.roles import events as ev
from paxos_engine.roles.history.machine import OK
from paxos_engine.roles.history.store_commands import ORDERED, shown_result
from paxos_engine.roles.messages import Message, Replies, Reply
from paxos_engine.trace.view.instance_sets import InstanceBitmap

_WITH_RESULTS: Final[set[type]] = {Reply, Replies, ev.Answered, ev.Applied, ev.Sent}


class ShownResults:
    """Follows a trace to reword its results, since a reply does not carry its command.

    It rewords nothing unless the header says that the machine is the key-value store.
    """

    def __init__(self) -> None:
        self.has_store = False
        self._ordered: defaultdict[str, InstanceBitmap] = defaultdict(InstanceBitmap)  # by client

    def copy_from(self, source: ShownResults) -> None:
        """Take over the state of `source`."""
        self.has_store = source.has_store
        self._ordered.update((client, known.copy()) for client, known in source._ordered.items())

    def observe(self, entry: ev.Entry, event: ev.Header | ev.Submitted | ev.Applied) -> None:
        """Note the machine or a command. A trace may begin after the submission."""
        if isinstance(event, ev.Header):
            self.has_store = event.has_store
            return
        command = event.command
        if self.has_store and command and shown_result(command.value, OK.result) == ORDERED:
            self._ordered[command.client].add(command.sequence)

    def reword[T: ev.Event | Message](self, item: T) -> T:
        """Return an event or a message with the results that the program gets."""
        if type(item) not in _WITH_RESULTS or not self.has_store:
            return item
        match item:
            case Reply() | ev.Answered() if item.result == OK.result:
                if item.sequence in self._ordered.get(item.client, ()):
                    return replace(item, result=ORDERED)
            case Replies(replies):
                return replace(item, replies=tuple(map(self.reword, replies)))
            case ev.Sent(body=Reply() | Replies() as body):
                return replace(item, body=self.reword(body))
            case ev.Applied(command=command, result=result) if command and result:
                return replace(item, result=shown_result(command.value, result))
        return item


def with_shown_results(entries: Iterable[ev.Entry]) -> Iterator[ev.Entry]:
    """Yield the entries of a trace, which begin with its header, with reworded results."""
    results = ShownResults()
    for entry in entries:
        if isinstance(entry.event, ev.Header | ev.Submitted | ev.Applied):
            results.observe(entry, entry.event)
        yield replace(entry, event=results.reword(entry.event))
