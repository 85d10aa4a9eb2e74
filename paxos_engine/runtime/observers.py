"""The trace of a running cluster and its lossless readers: the safety checker and the recorder."""

import logging
from collections.abc import Callable
from typing import Any, Final

from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.checks.watch import SafetyWatch
from paxos_engine.faults.plan import FaultPlan
from paxos_engine.roles.events import Header, Violation
from paxos_engine.runner import THREADS, Runner
from paxos_engine.runtime.config import ClusterConfig
from paxos_engine.runtime.failures import VIOLATION_LOGGER
from paxos_engine.storage.anchored_path import AnchoredPath
from paxos_engine.storage.machine_record import KEY_VALUE_STORE
from paxos_engine.trace.hub import CountingTrace, Trace
from paxos_engine.trace.level import TraceLevel
from paxos_engine.trace.recording.files import compressor
from paxos_engine.trace.recording.instance_index import InstanceIndex
from paxos_engine.trace.recording.recorder import Recorder
from paxos_engine.trace.version import TRACE_VERSION

MAX_BACKLOG: Final = 200_000
"""The backlog of the checker or recorder, in entries, at which new commands have to wait."""

_log = logging.getLogger(VIOLATION_LOGGER)


class Observers:
    """The trace of one cluster, and its lossless readers, each on its own thread.

    Args:
        config: supplies the trace level and the header.
        ports: the port of each node.
        faults: the initial fault plan.
        clock: returns the seconds since the cluster was created.
        machine: the name of the state machine; see `make_header`.
        record: the file to record the trace to, if any.

    Raises:
        RecorderError: the recording cannot be written.
    """

    def __init__(
        self,
        config: ClusterConfig,
        ports: dict[str, int],
        faults: FaultPlan,
        clock: Callable[[], float],
        machine: str,
        record: AnchoredPath | None,
    ) -> None:
        header = make_header(config, ports, faults.to_dict(), machine)
        self.level = config.trace_level
        counting = self.level is TraceLevel.COUNTERS
        self.trace = CountingTrace(header, clock) if counting else Trace(header, clock)
        self.checker = SafetyChecker(config.shape.quorums, self.level)
        self.violation: Violation | None = None
        self.archive: InstanceIndex | None = None
        self.recorder: Recorder | None = None
        self.watch = SafetyWatch(self.trace.reader(), self.checker, self._violated)
        if record is not None:
            if compressor(record.path) is None:  # a compressed file is not seekable
                self.archive = InstanceIndex(record.path, self.trace.header)
            self.recorder = Recorder(record.path, self.trace.reader(), index=self.archive)

    @property
    def traces_messages(self) -> bool:
        """Whether the trace includes message events."""
        return self.level is TraceLevel.EVERYTHING

    @property
    def counts(self) -> dict[str, dict[str, int]]:
        """Node -> event name -> count at trace level counters; empty at other levels."""
        if not isinstance(self.trace, CountingTrace):
            return {}
        return {node: dict(counts) for node, counts in list(self.trace.counts.items())}

    @property
    def keeping_up(self) -> bool:
        """Whether the backlogs are small enough to admit new commands."""
        backlog = self.watch.backlog
        if self.recorder is not None:
            backlog = max(backlog, self.recorder.backlog)
        return backlog < MAX_BACKLOG

    def start(self, runner: Runner = THREADS) -> None:
        """Start the checker and recorder threads."""
        if self.checker.rules:
            self.watch.start(runner)
        if self.recorder is not None:
            self.recorder.start(runner)

    def stop(self) -> None:
        """Process the remaining entries and stop the threads; safe without `start`."""
        self.watch.stop()
        if self.recorder is not None:
            self.recorder.stop()

    def _violated(self, violation: Violation) -> None:
        self.violation = violation
        self.trace.publish("checker", violation)
        _log.error("%s", "\n".join(self.watch.explanation))


def make_header(
    config: ClusterConfig, ports: dict[str, int], faults: dict[str, Any], machine: str
) -> Header:
    """Build the header, the first entry of the trace.

    `machine` is the name that a data directory records, or empty if that is unknown.
    """
    protocol = config.shape
    return Header(
        acceptors=protocol.acceptor_names,
        leaders=protocol.leader_names,
        quorum=(protocol.quorums.phase1, protocol.quorums.phase2),
        mode=config.mode,
        seed=config.seed,
        faults=faults,
        ports=ports,
        retain=config.retain,
        command=config.command,
        version=TRACE_VERSION,
        level=config.trace_level.value,
        has_own_machine=machine != KEY_VALUE_STORE if machine else None,
    )
