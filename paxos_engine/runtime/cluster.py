"""A whole cluster in this process: leaders, acceptors and a client, in background threads."""

from __future__ import annotations

import contextlib
import itertools
import secrets
from collections.abc import Callable
from concurrent.futures import Future
from dataclasses import replace
from functools import partial
from typing import Any, Literal

from paxos_engine.checks.base import Invariant
from paxos_engine.faults.plan import FaultPlan
from paxos_engine.journal.past import Past
from paxos_engine.node.cycle import Publish
from paxos_engine.node.inputs import FILL_GAPS, GIVE_UP, Call
from paxos_engine.node.node import CRASHES, Status
from paxos_engine.roles.client import PaxosClient
from paxos_engine.roles.effects import Effects, Role
from paxos_engine.roles.events import Answered, Event, FaultsChanged, Violation
from paxos_engine.roles.log import ReplicatedLog
from paxos_engine.roles.messages import Reply
from paxos_engine.runner import THREADS, Runner
from paxos_engine.runtime.config import ClusterConfig
from paxos_engine.runtime.disks import Disks
from paxos_engine.runtime.failures import Failures, OutcomeUnknown
from paxos_engine.runtime.journal_writer import JournalWriter, make_journal_writer
from paxos_engine.runtime.leader_logs import LeaderLogs
from paxos_engine.runtime.lifecycle import Lifecycle
from paxos_engine.runtime.loop import loops_for
from paxos_engine.runtime.network import UdpNetwork
from paxos_engine.runtime.new_disks import NewDisks
from paxos_engine.runtime.node import RunningNode
from paxos_engine.runtime.observers import Observers
from paxos_engine.runtime.openfiles import allow_open_files, files_needed
from paxos_engine.runtime.scheduler import TurnScheduler
from paxos_engine.runtime.submissions import CLIENT, Submissions
from paxos_engine.runtime.subscription import (
    ChosenCommand,
    FromInstance,
    StateReached,
    Subscription,
)
from paxos_engine.runtime.ui_priority import UiPriority
from paxos_engine.runtime.writeoffs import WriteOffs
from paxos_engine.trace.decisions import DecisionDetector
from paxos_engine.trace.view.cluster import ClusterView


class Cluster:
    """A cluster of leaders and acceptors; use it as a context manager, or call `start` and `stop`.

    It can be started only once, and only in the process that made it. After `stop`, or in a forked
    process, make a new one. Unless a method says otherwise, an unknown node raises KeyError.

    Args:
        config: its size and options; by default two leaders and five acceptors.
        clock: a monotonic clock in seconds; by default the system's.
        runner: for this package's own tests, which replace the threads and the clock.

    Attributes:
        nodes: the names of all `leaders` and `acceptors`.
        faults: the `FaultPlan` of the network and the disks.
        trace: the events. `trace.reader()` returns a reader, whose `drain()` returns the entries
            since its last call.

    Raises:
        PortInUse: a fixed port is taken; the text names it.
        RecorderError: the file to record to cannot be written.
        StorageError: the data directory cannot be used; the text says why, and what to do.
        OSError: the system does not allow so many open files.
    """

    def __init__(
        self,
        config: ClusterConfig | None = None,
        *,
        clock: Callable[[], float] | None = None,
        runner: Runner = THREADS,
    ) -> None:
        self.config = config or ClusterConfig()
        self.runner, clock = runner, clock or runner.clock
        began = clock()
        self._clock: Callable[[], float] = lambda: clock() - began
        # Unique client ids: otherwise a reply cached in an earlier run could answer our command.
        run = secrets.token_hex(3) if self.config.data_dir is not None else ""
        protocol = self.config.shape
        self.leaders = list(protocol.leader_names)
        self.acceptors = list(protocol.acceptor_names)
        self.nodes = [*self.leaders, *self.acceptors]
        self.quorums = protocol.quorums
        self._failures = Failures(protocol, self._fail_waiters)
        trace_clock = self._failures.guard_clock(clock, began)
        self.faults = FaultPlan(self.config.seed)
        self.faults.set_profile(self.config.profile)
        allow_open_files(files_needed(self.config))
        everyone = [*self.acceptors, *self.leaders, CLIENT]  # leaders get the higher ports
        with contextlib.ExitStack() as undo:  # cleans up if construction fails
            network = UdpNetwork(everyone, self.config.base_port)
            undo.callback(network.close)
            self._protocol = replace(protocol, run=run, room=network.capacity)
            self.ports = network.ports
            self._disks = Disks(self.config, protocol)
            undo.callback(self._disks.close)
            # Last, so that an existing recording is overwritten only if the cluster can start.
            self._observers = Observers(self.config, self.ports, self.faults.to_dict(), trace_clock)
            undo.callback(self._observers.stop)
            self.trace = self._observers.trace
            self._votes = DecisionDetector(self.quorums.phase2, self.trace.publish)
            self.faults.on_change = self._faults_changed
            self._write_offs = WriteOffs(
                self.leaders,
                self.config.written_off,
                lambda event: self.trace.publish("cluster", event),
                self._broadcast_write_offs,
            )
            publish_client = partial(self.trace.publish, CLIENT)
            self._submissions = Submissions(
                lambda: self._running[CLIENT].post(self._flush_submissions), publish_client
            )
            self._histories = LeaderLogs(self.leaders, lambda name: self._running[name].role)
            publish_messages = self.trace.publish if self._observers.traces_messages else None
            self._pumps = network.pumps(self.config.coalesce_bytes, publish_messages, self.faults)
            self._running: dict[str, RunningNode] = {}
            self._new_disks = NewDisks(self._running, self._disks, self._failures, self._write_offs)
            self._running.update((name, self._new_node(name)) for name in everyone)
            self._journal_writer = self._new_journal_writer()
            scheduler = TurnScheduler([*self._running.values()], self._protocol)
            self.ui_priority = UiPriority(runner)  # lets a UI pause the nodes briefly
            self._observers.watch.yield_cpu = self.ui_priority.wait
            if self.past is not None:
                self.past.set_yield_cpu(self.ui_priority.wait, self.ui_priority.is_user_active)
            self._loops = loops_for(
                scheduler,
                self._clock,
                self.ui_priority,
                shared=not self.config.has_thread_each,
                on_disk=self.config.data_dir is not None,
            )
            self._lifecycle = Lifecycle(
                self._start_all, self._stop_all, self._loops, self._histories
            )
            undo.pop_all()

    # --- lifecycle -----------------------------------------------------------------------

    def start(self) -> Cluster:
        """Start every node, the checker and the recorder. A second call does nothing.

        Raises:
            RuntimeError: it was stopped before, or this process is a fork of the one that made it.
            StateMachineError: the machine failed on the stored snapshot or on a stored command.
        """
        self._lifecycle.start()
        return self

    def stop(self) -> None:
        """Stop all threads, close all sockets and complete the recording; idempotent.

        Unanswered commands end with `OutcomeUnknown`. Then this waits until every subscriber's
        callback has received the remaining commands; to drop them, close the subscription first.
        A subscription without a callback can be read to its end afterwards.

        In a callback this returns at once, and the cluster stops after the callback. Ctrl-C
        interrupts only the waiting: the cluster keeps stopping in the background, and the next
        `stop`, or the exit of the program, waits for it.
        """
        self._lifecycle.stop()

    def __del__(self) -> None:
        # A cluster that was never started still holds its sockets and its data directory.
        if hasattr(self, "_lifecycle"):
            self._lifecycle.stop()

    def __enter__(self) -> Cluster:
        return self.start()

    def __exit__(self, *error: object) -> None:
        self.stop()

    # --- clients -------------------------------------------------------------------------

    def submit(self, value: str | bytes) -> Future[Reply]:
        """Submit a value, and return a future of the reply, which comes once it is applied.

        The value is submitted unchanged, and may have up to 60,000 bytes (text counts as UTF-8).
        If too many commands are in progress, this one waits in memory (see `unanswered`). The
        future raises `OutcomeUnknown` if the cluster stops, fails or gives up before the reply.

        Commands that are in flight together may be reordered, even those of one thread. To keep
        the order, wait for each reply before you submit a command that depends on it.

        The future's `cancel` returns True only if the command has not been sent, and then it never
        takes effect. Otherwise the future gets its outcome as usual. A timeout in `result` cancels
        nothing.

        Callbacks of the future run on a thread that serves nodes, and the nodes wait meanwhile. A
        callback may submit values, break nodes and stop the cluster. It must not wait for another
        answer or for a subscription, or the cluster hangs. What it raises is logged.

        Raises:
            ValueError: the value is too large for a datagram.
            TypeError: it is neither text nor bytes.
            RuntimeError: the cluster runs in another process, which this one was forked from.
        """
        self._lifecycle.refuse_fork()
        return self._submissions.submit(value)

    def submit_then(
        self, value: str | bytes, told: Callable[[Reply | OutcomeUnknown], None]
    ) -> None:
        """Submit a value as `submit` does, and call `told` once, with its outcome.

        This costs less than a future. `told` may do the same as a callback of a future, and what it
        raises is logged. When the cluster stops, a background thread calls `told` for what is
        unanswered; afterwards `told` is called before this returns.

        Raises:
            ValueError: the value is too large for a datagram.
            TypeError: it is neither text nor bytes.
            RuntimeError: the cluster runs in another process, which this one was forked from.
        """
        self._lifecycle.refuse_fork()
        self._submissions.submit_then(value, told)

    @property
    def unanswered(self) -> int:
        """How many commands are unanswered. The more there are, the longer each waits."""
        return self._submissions.unanswered

    def subscribe(
        self,
        callback: Callable[[ChosenCommand | StateReached], None] | None = None,
        *,
        from_instance: FromInstance = 1,
    ) -> Subscription:
        """Return the chosen commands in order, from `from_instance` on; see `Subscription`.

        Args:
            callback: called with each command. It runs on a thread of its own, so it may block.
                What it raises is logged, and the next command follows.
            from_instance: the first instance, or "now" to leave out the history. With "now", the
                subscription gets every command that is submitted after this returns. It may also
                get some that were under way, or that the leaders are recovering after a crash.

        Raises:
            RuntimeError: the cluster runs in another process, which this one was forked from.
        """
        self._lifecycle.refuse_fork()
        return self._histories.subscribe(from_instance, callback)

    def history(self, leader: str) -> list[tuple[int, str | bytes | None]]:
        """Return the history that `leader` knows as (instance, value); None is the no-op."""
        return self._histories.values(leader)

    def applied(self, leader: str) -> tuple[int, str]:
        """Return the last instance that `leader` has applied, and the hash of its state there."""
        log = self._log(leader)
        return log.applied_up_to, log.state

    def kept(self, leader: str) -> int:
        """Return the number of uncompacted instances on `leader`."""
        return self._log(leader).kept

    # --- failures ------------------------------------------------------------------------

    def fail(self, node: str) -> None:
        """Stop a node's sending and receiving; it keeps its memory."""
        self._node(node).fail()

    def pause(self, node: str) -> None:
        """Pause a node until `recover`."""
        self._node(node).pause()

    def crash(self, node: str, kind: str = "crash") -> None:
        """Crash a node. One that has already crashed or broken stays as it is.

        Args:
            node: which one.
            kind: "crash" loses its memory, "power cut" also what is not synced, "wipe" the disk.
                Any disk can be wiped, so ask `may_wipe` first if a leader may be behind.

        Raises:
            ValueError: there is no such kind.
        """
        if kind not in CRASHES:
            raise ValueError(f"there is no crash {kind!r}: choose one of {', '.join(CRASHES)}")
        is_down = self.status(node) in ("crashed", "broken")
        self._node(node).crash(kind)
        if kind != "wipe" or is_down:
            return
        if node in self.leaders and self._write_offs.remaining_without(node):
            self._write_offs.add(node, f"{node} was wiped", by_wipe=True)
        self._new_disks.on_wipe(node, may_vote=self.config.allow_empty_disk)

    def may_wipe(self, node: str) -> None:
        """Raise ValueError if `node` has the last copy of the history; `crash` does not ask."""
        self._node(node)
        self._new_disks.check_wipe(node)

    def new_disk(self, node: str) -> Future[None]:
        """Start a leader or an acceptor that has lost its disk with a new, empty one.

        The node must be wiped, or broken because of its disk; a damaged log is moved aside. Its
        `status` is "joining" until the primary has admitted it, and only then does it vote or lead.
        Commands and subscriptions continue meanwhile. If a node that the admission needs is down
        or cut off, the admission waits for it. With `data_dir`, it also continues after a restart.

        Replace one disk at a time. A leader first fetches the history, so once it is "up" the next
        disk may be replaced. It is then no longer written off. An acceptor's admission compacts
        the history, so a subscriber that is behind gets a `StateReached`.

        Returns:
            A future that is done once the node is admitted. It raises `ClusterFailed` if the
            cluster fails, and RuntimeError if it stops, if this node or too many others are lost,
            or if the history cannot be loaded. Its callbacks may do the same as those of `submit`.

        Raises:
            ValueError: the node needs no new disk, too few nodes are left to admit one, no other
                leader has the history, or an acceptor needs the snapshot of a broken leader.
            RuntimeError: the cluster is not running.
            StorageError: the data directory cannot be written.
        """
        self._lifecycle.refuse_fork()
        self._node(node)
        return self._new_disks.give(node)

    def write_off(self, leader: str) -> None:
        """Stop waiting for the snapshots of a leader that will not come back, until `recover`.

        The logs are then dropped as soon as the snapshots of the other leaders cover them.

        Raises:
            ValueError: it is not a leader, or is up, or is the last one whose snapshots count.
        """
        self.may_write_off(leader)
        self._write_offs.add(leader, f"{leader} is gone for good")

    def may_write_off(self, leader: str) -> None:
        """Raise ValueError, with the reason in one line, if `leader` cannot be written off."""
        up = leader in self.leaders and not self.is_failed(leader)
        self._write_offs.check_add(leader, up)

    @property
    def written_off(self) -> tuple[str, ...]:
        """The leaders that are written off: nothing waits for their snapshots."""
        return self._write_offs.names

    def forgets(self, node: str, kind: str = "crash") -> str:
        """Describe in one line the state that a crash of this kind would lose now."""
        return self._node(node).forgets(kind)

    def recover(self, node: str) -> None:
        """Recover a node: a failed or paused one as it was, a crashed one from its disk.

        Raises:
            ValueError: its disk was wiped or has failed; see `new_disk`.
        """
        running = self._node(node)
        disk = running.disk
        if running.is_wiped and not self.config.allow_empty_disk:
            did, does = ("prepared", "lead") if node in self.leaders else ("voted", "vote")
            raise ValueError(
                f"the disk of {node} was wiped: it may have {did}, so it does not {does} again"
                " without a new disk"
            )
        if running.status == "broken" or (disk.refusal and not disk.wiped):
            raise ValueError(f"{node} stays down: {disk.refusal or 'it broke'}")
        self._write_offs.remove(node, f"{node} comes back")
        running.recover()

    def why_down(self, node: str) -> str:
        """Return why a node is broken; empty if it is not."""
        return self._node(node).node.defect

    def status(self, node: str) -> Status | Literal["joining"]:
        """Return "up", "joining", "failed", "paused", "crashed" or "broken".

        A node is "joining" instead of "up" while its new disk waits to be admitted. It is
        "broken", and stays down, after its disk has failed or its code has raised an exception.
        """
        status = self._node(node).status
        return "joining" if status == "up" and self._new_disks.is_joining(node) else status

    def is_failed(self, node: str) -> bool:
        """Return whether `node` is neither up nor joining."""
        return self._node(node).status != "up"

    def fill_gaps(self) -> None:
        """Fill all gaps now: the primary by phase 1, the other leaders from their peers."""
        self._call_leaders(FILL_GAPS)

    def give_up(self) -> None:
        """Stop waiting for every unanswered command: they end with `OutcomeUnknown`."""
        self._running[CLIENT].post(self._give_up)

    # --- watching ------------------------------------------------------------------------

    @property
    def agreed(self) -> int:
        """How many instances the checker has seen chosen, each with one value."""
        return self._observers.watch.agreed

    @property
    def checked(self) -> str:
        """Why the checker cannot confirm safety; empty while it sees every event."""
        return self._observers.watch.unchecked

    @property
    def checked_rules(self) -> tuple[Invariant, ...]:
        """The rules that are checked; at trace level protocol, without those about messages."""
        return self._observers.checker.rules

    @property
    def checked_events(self) -> int:
        """How many entries of the trace have been checked."""
        return self._observers.watch.events

    @property
    def violation(self) -> Violation | None:
        """The first violation of a safety rule, with its evidence."""
        return self._observers.violation

    @property
    def explanation(self) -> list[str]:
        """The first violation in plain words, line by line; empty while there is none."""
        return self._observers.watch.explanation

    @property
    def recording_error(self) -> str:
        """Why the recording is incomplete, in one line; empty if it is not, or there is none."""
        recorder = self._observers.recorder
        if recorder is None:
            return ""
        return recorder.error or (
            self._journal_writer.error if self._journal_writer is not None else ""
        )

    @property
    def failures(self) -> tuple[str, ...]:
        """The exceptions that stopped a part of the cluster, one line each; normally empty.

        Each is also logged with its traceback, under the logger `paxos_engine`. An exception in a
        node breaks that node. If the checker, the recorder or the journal fails, the cluster
        continues without it; see `checked`, `recording_error` and `Past.error`.

        A failed disk is logged as a warning, and counts here only once too few nodes are left;
        see `why_down`.
        """
        threads = (
            self._observers.watch.error,
            self._journal_writer.error if self._journal_writer else "",
        )
        return (*self._failures.messages, *filter(None, threads))

    @property
    def counters(self) -> dict[str, dict[str, int]]:
        """The event counts of each node: node -> name -> count.

        Messages (`sent`, `received`, `lost` and so on) are counted at every trace level. Other
        events are counted only at trace level counters, where the trace does not have them.
        """
        counted = self._observers.counts
        return {
            name: {**+pump.counts, **counted.get(name, {})} for name, pump in self._pumps.items()
        }

    @property
    def past(self) -> Past | None:
        """The journal, which can replay any earlier moment; None if `past_bytes` is 0."""
        return self._journal_writer.past if self._journal_writer is not None else None

    @property
    def now(self) -> float:
        """Seconds since the cluster was made."""
        return self._clock()

    def new_view(self, kept: int | None = None) -> ClusterView:
        """Return an empty view of this cluster, which reads older history from the recording.

        Args:
            kept: how many instances it keeps at least; None for the usual number.
        """
        archive = self._observers.archive
        if archive is None:
            return ClusterView(kept=kept)
        return ClusterView(archive.block_of, "are read from the recording", kept)

    # --- inside --------------------------------------------------------------------------

    def _start_all(self) -> None:
        self._write_offs.begin()
        self._observers.start(self.runner)
        if self._journal_writer is not None:
            self._journal_writer.start(self.runner)
        try:
            for running in self._running.values():
                running.begin()
            self._histories.on_restored()
            self._new_disks.begin()
            for loop in self._loops:
                loop.start(self.runner)
        except Exception as error:
            self._failures.report("the cluster could not start", error)
            raise

    def _stop_all(self) -> None:
        steps: list[Callable[[], None]] = [loop.stop for loop in self._loops]
        steps += [*(loop.join for loop in self._loops), self._new_disks.close, self._disks.close]
        if self._journal_writer is None:
            steps += [self._observers.stop]
        else:  # the recording needs the last inputs, and the past needs the last events
            steps += [self._journal_writer.stop, self._observers.stop, self._journal_writer.flush]
        # Subscribers come last: they may be slow, or wait for the answer to a command.
        for step in (*steps, self._end_submissions, self._histories.close):
            try:
                step()
            except Exception as error:
                self._failures.report("the cluster did not stop cleanly", error)

    def _end_submissions(self) -> None:
        make_error: Callable[[], OutcomeUnknown] | None = self._failures.fatal
        if make_error is None and self.failures:
            make_error = partial(OutcomeUnknown, f"the cluster has stopped ({self.failures[0]})")
        self._submissions.close(make_error)

    def _fail_waiters(self) -> None:
        """End all commands and subscriptions, because too few nodes are left to answer."""
        assert self._failures.fatal is not None
        self._histories.fail(self._failures.fatal)
        self._new_disks.close()
        client = self._running[CLIENT]
        if client.status == "broken":
            self._end_submissions()
        else:
            client.post(self._abandon_commands)

    def _abandon_commands(self, now: float) -> Effects:
        self._end_submissions()
        return self._give_up(now)

    def _after_leader_turn(self, name: str) -> None:
        self._new_disks.after_turn(name)
        self._histories.notify(name)
        self._failures.check_leader(self._histories.leader(name))

    def _node(self, name: str) -> RunningNode:
        if name not in self.nodes:
            raise KeyError(f"there is no node {name}: choose from {', '.join(self.nodes)}")
        return self._running[name]

    @property
    def _client(self) -> PaxosClient:
        role = self._running[CLIENT].role
        assert isinstance(role, PaxosClient)
        return role

    def _flush_submissions(self, now: float) -> Effects:
        return self._submissions.flush(
            self._client.last_sequence, self._running[CLIENT].node.call, now
        )

    def _give_up(self, now: float) -> Effects:
        self._submissions.give_up()
        return self._running[CLIENT].node.call(GIVE_UP, now)

    def _broadcast_write_offs(self, leaders: tuple[str, ...]) -> None:
        self._call_leaders(Call("write off", leaders))

    def _call_leaders(self, call: Call) -> None:
        """Post `call` to every leader, to run in that leader's next turn."""
        for name in self.leaders:
            running = self._running[name]
            running.post(partial(running.node.call, call))

    def _new_journal_writer(self) -> JournalWriter | None:
        writer = make_journal_writer(
            self.config, self._protocol, self.trace, self._write_offs.names
        )
        if writer is not None:
            writer.follow(self._observers)
            for name, running in self._running.items():
                writer.attach(running, self._pumps[name])
        return writer

    def _new_node(self, name: str) -> RunningNode:
        after_turn = self._after_leader_turn if name in self.leaders else self._new_disks.after_turn
        running = RunningNode(
            self._factory(name),
            self._disks[name],
            self._pumps[name],
            self._publisher(name),
            self._clock,
            admits=self._admits if name == CLIENT else lambda: True,
            after_turn=partial(after_turn, name),
            sync_after=lambda: self.faults.disk_delay_of(name),
            note=self._disks.note(name),
            allow_empty=self.config.allow_empty_disk,
            traces_messages=self._observers.traces_messages,
        )
        running.on_break = self._new_disks.on_break
        return running

    def _factory(self, name: str) -> Callable[[], Role]:
        """Return the factory for a node's role, called at the start and after each crash."""
        incarnations = itertools.count(1)
        return lambda: self._protocol.make(name, next(incarnations), self._write_offs.names)

    def _log(self, leader: str) -> ReplicatedLog:
        return self._histories.log(leader)

    def _faults_changed(self, plan: dict[str, Any], reason: str) -> None:
        self.trace.publish("network", FaultsChanged(plan, reason))

    def _publisher(self, name: str) -> Publish:
        """Return the function through which a node publishes its events."""
        if name == CLIENT:
            return self._publish_client
        return self._votes.publish if name in self.acceptors else self.trace.publish

    def _publish_client(self, node: str, *events: Event) -> None:
        self.trace.publish(node, *events)
        for event in events:
            if type(event) is Answered:
                self._submissions.on_answered(event)

    def _admits(self) -> bool:
        keeps_up = self._observers.keeping_up
        if not keeps_up:
            self._submissions.report_blocked("the recorder or the checker is far behind")
        return keeps_up
