"""Writes every input of every node of a running cluster to the journal.

The writer has its own thread. Nodes never wait for it: if it lags too far, the journal has a hole.
"""

from __future__ import annotations

import logging
from collections import deque
from collections.abc import Sequence
from typing import Final

from paxos_engine.journal.form import encode
from paxos_engine.journal.past import SPACING, Past
from paxos_engine.journal.player import PlayedNode
from paxos_engine.journal.scribe import Moment, Scribe, Written
from paxos_engine.journal.seldom import Seldom
from paxos_engine.journal.setting import Setting
from paxos_engine.journal.squeeze import squeeze
from paxos_engine.roles.assembly import Shape
from paxos_engine.roles.events import Entry, TurnsTaken
from paxos_engine.roles.machine import KeyValueStore, error_text
from paxos_engine.runtime.config import ClusterConfig
from paxos_engine.runtime.node import RunningNode
from paxos_engine.trace.hub import Trace
from paxos_engine.trace.level import TraceLevel
from paxos_engine.trace.poller import Poller
from paxos_engine.wire.pump import MessagePump

POLL_SECONDS: Final = 0.1

RARELY: Final = 100
"""A node spends at most one part in this many of its time on taking checkpoints.

More frequent checkpoints make seeking faster, because replay starts at the preceding checkpoint.
"""

_log = logging.getLogger(__name__)


class Memory:
    """Collects the nodes' inputs and writes them to the `Past` and to the recording.

    Args:
        run_config: the configuration needed to replay the run.
        trace: the nodes' events. The checker reads them and passes them to `add_entries`, because
            ordering them a second time would cost as much as writing them.
        past_bytes: the disk space for the `Past`; 0 disables it.
        records: whether the trace is being recorded, and so must carry the inputs.
    """

    def __init__(self, setting: Setting, trace: Trace, past_bytes: int, *, records: bool) -> None:
        self.past = Past(setting, past_bytes) if past_bytes else None
        self.error = ""  # why nothing more is written
        self._setting = setting
        self._places = {name: at for at, name in enumerate(setting.nodes)}
        self._copies = [Seldom(RARELY) for _ in setting.nodes]
        self._due = SPACING
        self._trace = trace
        self._said: deque[Sequence[Entry]] = deque()
        self._records = records
        self._has_told = False
        self._scribe = Scribe(setting.nodes)
        self._poller = Poller("paxos-memory", POLL_SECONDS, self._write, self._on_failure)

    def follow(self, running: RunningNode, pump: MessagePump) -> None:
        """Start journaling a node's inputs; call this before its first turn."""
        running.node.write = self._scribe.writer(running.node.name)
        pump.letters = running.node.letters
        if self.past is not None:
            running.after_each = self._after_turn

    def take(self, entries: Sequence[Entry]) -> None:
        """Queue new trace entries for the writer thread."""
        if self.past is not None:
            self._said.append(entries)

    def start(self) -> None:
        """Start the writer thread."""
        self._poller.start()

    def stop(self) -> None:
        """Write the remaining inputs of the stopped nodes, and join the thread if started."""
        self._poller.stop()

    def end(self) -> None:
        """Write the last trace entries; call this after the checker has stopped."""
        self._poller.poll()

    def _after_turn(self, running: RunningNode) -> None:
        """Checkpoint a node if a checkpoint is due; runs on the node's thread."""
        at = self._places[running.node.name]
        # it has no later turn for a checkpoint
        stands_still = running.node.standing == "paused"
        if self.error or not (self._scribe.wants(at) or stands_still):
            return
        copies = self._copies[at]
        if copies.may or stands_still:
            copies.begin()
            try:
                node = PlayedNode.like(running.node, self._setting, *running.outside)
            except Exception as error:  # the node itself is fine
                self._poller.fail(error)
                return
            self._scribe.keep(at, Moment(self._trace.next_seq, node))
            copies.end()

    def _on_failure(self, error: Exception) -> None:
        self.error = f"the inputs of the nodes are no longer recorded: {error_text(error)}"
        if self.past is not None:
            self.past.error = self.error

    def _write(self) -> None:
        said = [self._said.popleft() for _ in range(len(self._said))]
        entries = said[0] if len(said) == 1 else [entry for part in said for entry in part]
        written = self._scribe.drain()
        if self.error:
            return
        if self._records and written:
            self._tell(written)
        if self.past is not None and (entries or written):
            known_error = self.past.error
            self.past.take(written, entries)
            if self.past.error and not known_error:
                _log.warning("the past is incomplete: %s", self.past.error)
            if self.past.newest >= self._due:
                self._due = self.past.newest + SPACING
                self._scribe.want_moments()

    def _tell(self, written: Sequence[Written]) -> None:
        """Publish the inputs as a `TurnsTaken` event, for the recording."""
        given = [(at, what) for at, what in written if not isinstance(what, Moment)]
        setting = None if self._has_told else self._setting.to_plain()
        self._has_told = True
        self._trace.publish("cluster", TurnsTaken(squeeze(encode(given)), setting))


def memory_of(
    config: ClusterConfig, shape: Shape, trace: Trace, written_off: tuple[str, ...]
) -> Memory | None:
    """Return the cluster's journal writer, or None if no journal is wanted or possible.

    A custom state machine is never replayed, because it may have side effects.
    """
    wanted = config.past_bytes or config.record is not None
    if (
        not wanted
        or config.machine is not KeyValueStore
        or config.trace_level is TraceLevel.COUNTERS
    ):
        return None
    setting = Setting(
        shape,
        disks="memory" if config.data_dir is None else "disk",
        coalesce_bytes=config.coalesce_bytes,
        allow_empty=config.allow_empty_disk,
        tells_messages=config.trace_level is TraceLevel.EVERYTHING,
        written_off=written_off,
    )
    return Memory(setting, trace, config.past_bytes, records=config.record is not None)
