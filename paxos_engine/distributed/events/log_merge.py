"""`LogMerge`: the causal merge for finished logs, whose ids are opaque and whose nodes are several.

Memory: a hash for each message that was sent, because a copy may arrive at any later time.
"""

import math
from collections import deque
from collections.abc import Iterable, Mapping
from typing import Final, NamedTuple

from paxos_engine.distributed.events.merge import ARRIVALS, CausalMerge, Stream
from paxos_engine.distributed.events.msgpack_codec import TimedEvent
from paxos_engine.distributed.events.process_files import NETWORK_EVENTS
from paxos_engine.roles import events as ev
from paxos_engine.trace.recording.line_decoder import place_text
from paxos_engine.trace.recording.reader import MERGE_NODE

_ANY_FILE: Final = "\0"
"""What an arrival waits for while no file has shown a line of its sender."""


class SourceLine(NamedTuple):
    """Where a merged entry comes from."""

    file: str
    line: int


class LogMerge(CausalMerge):
    """Merges one stream for each process. An arrival waits until a `sent` with its id is merged.

    If all files wait or have ended, a `sent` is missing. A `Skipped` then says that the order is
    unknown, and the merge goes on.

    Args:
        header: describes the cluster.
        files: the name of each process's first file.
    """

    def __init__(self, header: ev.Header, files: Iterable[str]) -> None:
        super().__init__(header, files)
        self.sources: deque[SourceLine] = deque()  # of the drained entries; the caller pops them
        self.unordered = ""  # why the order between the files is unknown from some entry on
        self._source = SourceLine(next(iter(self._streams)), 1)
        self._lines: dict[str, deque[SourceLine]] = {name: deque() for name in self._streams}
        self._servers = frozenset((*header.acceptors, *header.leaders))
        self._file_of: dict[str, str] = {}
        self._sent: set[int] = set()
        self._addressed: set[str] = set()
        self._absent: set[str] = set()  # senders that no file had when all files waited
        self._is_split = False

    @property
    def file_of(self) -> Mapping[str, str]:
        """The first file of each node's process. It grows as lines are fed."""
        return self._file_of

    @property
    def silent_nodes(self) -> list[str]:
        """The acceptors and leaders that were sent messages, and have no line so far."""
        return sorted((self._addressed & self._servers) - self._file_of.keys())

    def feed_lines(
        self, file: str, lines: Iterable[tuple[SourceLine, TimedEvent]], is_last: bool
    ) -> None:
        """Queue the next events of the process that begins with `file`, each with its source."""
        stream = self._streams[file]
        stream.complete_until = math.inf if is_last else -math.inf
        sources = self._lines[file]
        for source, timed in lines:
            _, node, event = timed
            is_elsewhere = self._file_of.get(node) != file
            if is_elsewhere and type(event) not in NETWORK_EVENTS:
                self._place_node(node, stream)
            stream.queue.append(timed)
            if type(event) is not ev.Skipped:
                sources.append(source)

    def lose_order(self, reason: str) -> None:
        """Say, once, that the order between the files is unknown from here on."""
        if not self.unordered:
            self.unordered = reason
            self._append(MERGE_NODE, ev.Skipped(1, reason))

    def _place_node(self, node: str, stream: Stream) -> None:
        first = self._file_of.setdefault(node, stream.name)
        self._absent.discard(node)
        if first != stream.name and node in self._servers and not self._is_split:
            self._is_split = True
            reason = (
                f"{node} writes to both {first} and {stream.name}, so the order of its lines is"
                " unknown: a new file should begin with a `restarted` for each of its nodes"
            )
            stream.queue.append((-math.inf, "trace", ev.Skipped(1, reason, (node,))))

    def _awaited_sender(self, event: ev.Event) -> str:
        if type(event) not in ARRIVALS:
            return ""
        assert isinstance(event, ARRIVALS)
        if hash((event.from_, event.message)) in self._sent:
            return ""
        file = self._file_of.get(event.from_)
        if file is None:
            is_hopeless = event.from_ in self._absent
        else:
            is_hopeless = self._has_ended(self._streams[file])
        is_excused = self.unordered or type(event) is not ev.Delivered
        return "" if is_hopeless and is_excused else file or _ANY_FILE

    def _give_up(self, blocked: Mapping[str, list[tuple[float, str]]]) -> bool:
        """Merge one arrival without its `sent` if no file can go on; return whether to continue."""
        waiting = [self._streams[name] for heads in blocked.values() for _, name in heads]
        unfinished = [stream for stream in self._streams.values() if not self._has_ended(stream)]
        if not waiting or len(waiting) < len(unfinished):
            return False
        if not all(self._awaited_sender(stream.queue[0][2]) for stream in waiting):
            return True  # its sender's file has ended meanwhile
        stream = min(waiting, key=self._hope)
        arrival = stream.queue[0][2]
        assert isinstance(arrival, ARRIVALS)
        if type(arrival) is ev.Delivered:
            place = place_text(*self._lines[stream.name][0])
            self.lose_order(f"{place}: {self._why_unsent(arrival)}")
        if arrival.from_ not in self._file_of:
            self._absent.add(arrival.from_)
        self._merge_next(stream)
        return True

    def _hope(self, stream: Stream) -> tuple[bool, bool, float]:
        """Rank a waiting file: the lowest is the least likely to wait only for another one."""
        t, _, arrival = stream.queue[0]
        assert isinstance(arrival, ARRIVALS)
        file = self._file_of.get(arrival.from_)
        may_come = file is not None and not self._has_ended(self._streams[file])
        return type(arrival) is ev.Delivered, may_come, t

    def _why_unsent(self, delivered: ev.Delivered) -> str:
        message = f"{delivered.message!r:.60} from {delivered.from_!r:.60}"
        file = self._file_of.get(delivered.from_)
        if file is None:
            return (
                f"{message} arrives, but no file has a line of that node: is one missing? If not,"
                ' call each node by one name, as in "node": "A1" and "from": "A1"'
            )
        cause = f"is {file} cut short? If not, " if self._has_ended(self._streams[file]) else ""
        return (
            f"{message} arrives without a `sent` before it: {cause}the sender should write `sent`"
            ' before it sends, and the receiver `delivered` with the same id, as in "node": "L1",'
            ' "message": "A1.7", "from": "A1"'
        )

    @staticmethod
    def _has_ended(stream: Stream) -> bool:
        return not stream.queue and stream.complete_until == math.inf

    def _merge_next(self, stream: Stream) -> None:
        t, node, event = stream.queue.popleft()
        self._advance_clock(t)
        self._source = self._lines[stream.name].popleft()
        if type(event) is ev.Sent or type(event) is ev.SentOwn:
            self._sent.add(hash((node, event.message)))
            self._addressed.add(event.to)
        elif type(event) is ev.ValueChosen and not self.header.is_foreign:
            return  # the merge says itself which vote completes a quorum in its order
        self._publish(node, event)

    def _append(self, node: str, event: ev.Event) -> None:
        super()._append(node, event)
        self.sources.append(self._source)
