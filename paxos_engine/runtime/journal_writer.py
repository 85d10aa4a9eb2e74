"""Writes every input of every node of a running cluster to the journal.

The writer has its own thread. Nodes never wait for it: if it lags too far, the journal has a hole.
"""

from collections import deque
from collections.abc import Sequence
from functools import partial
from typing import Final

from paxos_engine.checks.run_state import NetworkState, RunState
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.journal.codec import compress_block, encode
from paxos_engine.journal.input_queue import InputQueue, NodeCheckpoint, QueueItem
from paxos_engine.journal.past import CHECKPOINT_SPACING, STATE_SPACING_RATIO, Past
from paxos_engine.journal.replay_node import ReplayNode
from paxos_engine.journal.run_config import RunConfig
from paxos_engine.journal.throttle import Throttle
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Entry, TurnsTaken
from paxos_engine.roles.history.machine import KeyValueStore, error_text
from paxos_engine.runner import THREADS, Runner
from paxos_engine.runtime.config import ClusterConfig
from paxos_engine.runtime.node import RunningNode
from paxos_engine.runtime.observers import Observers
from paxos_engine.trace.hub import Trace
from paxos_engine.trace.level import TraceLevel
from paxos_engine.trace.poller import Poller
from paxos_engine.wire.pump import MessagePump

POLL_SECONDS: Final = 0.1

STATE_TIME_RATIO: Final = 25
"""The checker's thread spends at most one part in this many of its time on copies for the lab."""

CHECKPOINT_TIME_RATIO: Final = 100
"""A node spends at most one part in this many of its time on taking checkpoints.

More frequent checkpoints make seeking faster, because replay starts at the preceding checkpoint.
"""


class JournalWriter:
    """Collects the nodes' inputs and writes them to the `Past` and to the recording.

    Args:
        run_config: the configuration needed to replay the run.
        trace: the nodes' events. The checker reads them and passes them to `add_entries`, because
            ordering them a second time would cost as much as writing them.
        past_bytes: the disk space for the `Past`; 0 disables it.
        records: whether the trace is being recorded, and so must carry the inputs.
    """

    def __init__(
        self, run_config: RunConfig, trace: Trace, past_bytes: int, *, records: bool
    ) -> None:
        self.past = Past(run_config, past_bytes) if past_bytes else None
        self.error = ""  # why nothing more is written
        self._run_config = run_config
        self._node_index = {name: index for index, name in enumerate(run_config.nodes)}
        self._throttles = [Throttle(CHECKPOINT_TIME_RATIO) for _ in run_config.nodes]
        self._next_checkpoint_seq = CHECKPOINT_SPACING
        self._network = NetworkState()
        self._next_state_seq = CHECKPOINT_SPACING
        self._state_throttle = Throttle(STATE_TIME_RATIO)
        self._trace = trace
        self._pending_entries: deque[Sequence[Entry]] = deque()
        self._records = records
        self._config_published = False
        self._input_queue = InputQueue(run_config.nodes)
        self._poller = Poller("paxos-memory", POLL_SECONDS, self._write, self._on_failure)

    def attach(self, running: RunningNode, pump: MessagePump) -> None:
        """Start journaling a node's inputs; call this before its first turn."""
        running.node.on_input = self._input_queue.writer(running.node.name)
        pump.payloads = running.node.payloads
        if self.past is not None:
            running.after_each = self._after_turn

    def follow(self, observers: Observers) -> None:
        """Take the trace entries from the checker's thread, if there is a `Past` to keep them."""
        if self.past is not None:
            observers.watch.on_checked = partial(self.add_entries, observers.checker)

    def add_entries(self, checker: SafetyChecker, entries: Sequence[Entry]) -> None:
        """Queue entries that `checker` has just seen, and copy it for the lab if that is due."""
        if self.past is None:
            return
        self._pending_entries.append(entries)
        if self._run_config.tells_messages:
            self._network.observe_all(entries)
            seq = entries[-1].seq
            # A checker that has stopped has not seen every entry.
            if self._next_state_seq <= seq <= checker.events and self._state_throttle.may:
                self._state_throttle.begin()
                self.past.add_state(seq, RunState(checker, self._network).copy())
                self._state_throttle.end()
                self._next_state_seq = seq + STATE_SPACING_RATIO * CHECKPOINT_SPACING

    def start(self, runner: Runner = THREADS) -> None:
        """Start the writer thread."""
        if self.past is not None:
            self.past.runner = runner
        self._poller.start(runner)

    def stop(self) -> None:
        """Write the remaining inputs of the stopped nodes, and join the thread if started."""
        self._poller.stop()

    def flush(self) -> None:
        """Write the last trace entries; call this after the checker has stopped."""
        self._poller.poll()

    def _after_turn(self, running: RunningNode) -> None:
        """Checkpoint a node if a checkpoint is due; runs on the node's thread."""
        index = self._node_index[running.node.name]
        # it has no later turn for a checkpoint
        is_paused = running.node.status == "paused"
        if self.error or not (self._input_queue.wants_checkpoint(index) or is_paused):
            return
        throttle = self._throttles[index]
        if throttle.may or is_paused:
            throttle.begin()
            try:
                node = ReplayNode.from_node(
                    running.node, self._run_config, *running.transport_state
                )
            except Exception as error:  # the node itself is fine
                self._poller.fail(error)
                return
            self._input_queue.add_checkpoint(index, NodeCheckpoint(self._trace.next_seq, node))
            throttle.end()

    def _on_failure(self, error: Exception) -> None:
        self.error = f"the inputs of the nodes are no longer recorded: {error_text(error)}"
        if self.past is not None:
            self.past.error = self.error

    def _write(self) -> None:
        batches = [self._pending_entries.popleft() for _ in range(len(self._pending_entries))]
        entries = batches[0] if len(batches) == 1 else [entry for part in batches for entry in part]
        written = self._input_queue.drain()
        if self.error:
            return
        if self._records and written:
            self._publish_inputs(written)
        if self.past is not None and (entries or written):
            self.past.take(written, entries)
            if self.past.newest >= self._next_checkpoint_seq:
                self._next_checkpoint_seq = self.past.newest + CHECKPOINT_SPACING
                self._input_queue.request_checkpoints()

    def _publish_inputs(self, written: Sequence[QueueItem]) -> None:
        """Publish the inputs as a `TurnsTaken` event, for the recording."""
        inputs = [(index, item) for index, item in written if not isinstance(item, NodeCheckpoint)]
        run_config = None if self._config_published else self._run_config.to_plain()
        self._config_published = True
        self._trace.publish("cluster", TurnsTaken(compress_block(encode(inputs)), run_config))


def make_journal_writer(
    config: ClusterConfig, protocol: ProtocolConfig, trace: Trace, written_off: tuple[str, ...]
) -> JournalWriter | None:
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
    run_config = RunConfig(
        protocol,
        disks="memory" if config.data_dir is None else "disk",
        coalesce_bytes=config.coalesce_bytes,
        allow_empty=config.allow_empty_disk,
        tells_messages=config.trace_level is TraceLevel.EVERYTHING,
        written_off=written_off,
    )
    return JournalWriter(run_config, trace, config.past_bytes, records=config.record is not None)
