"""Builds the parts of a cluster, and starts and stops them in order."""

import contextlib
import itertools
import secrets
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any

from paxos_engine.faults.plan import FaultPlan
from paxos_engine.journal.past import Past
from paxos_engine.node.cycle import Publish
from paxos_engine.node.inputs import GIVE_UP, Call
from paxos_engine.node.rewrites import should_defer_rewrite
from paxos_engine.roles.clients.client import PaxosClient
from paxos_engine.roles.effects import Effects, Role
from paxos_engine.roles.events import Answered, Event, FaultsChanged
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.runner import Runner
from paxos_engine.runtime.config import ClusterConfig
from paxos_engine.runtime.disks import Disks
from paxos_engine.runtime.failures import Failures, OutcomeUnknown
from paxos_engine.runtime.journal_writer import JournalWriter, make_journal_writer
from paxos_engine.runtime.leader_checks import LeaderChecks
from paxos_engine.runtime.leader_logs import LeaderLogs
from paxos_engine.runtime.lifecycle import Lifecycle
from paxos_engine.runtime.loop import loops_for
from paxos_engine.runtime.machine_check import MachineFactory
from paxos_engine.runtime.network import UdpNetwork
from paxos_engine.runtime.new_disks import NewDisks
from paxos_engine.runtime.node import RunningNode
from paxos_engine.runtime.observers import Observers
from paxos_engine.runtime.scheduler import TurnScheduler
from paxos_engine.runtime.shutdown import close_nodes
from paxos_engine.runtime.submissions import CLIENT, Submissions
from paxos_engine.runtime.timer_reports import TimerReports
from paxos_engine.runtime.ui_priority import UiPriority
from paxos_engine.runtime.waits import WaitGuard
from paxos_engine.runtime.writeoffs import WriteOffs
from paxos_engine.storage.anchored_path import AnchoredPath
from paxos_engine.storage.disk import StorageError
from paxos_engine.trace.decisions import DecisionDetector
from paxos_engine.trace.recording.recorder import refuse_busy_recording, refuse_other_file
from paxos_engine.wire.pace import Pace


class Assembly:
    """The network, disks, nodes, threads and observers behind a `Cluster`, connected."""

    timer_reports: dict[str, TimerReports] | None = None  # by leader; only a console wants them

    def __init__(self, config: ClusterConfig, clock: Callable[[], float], runner: Runner) -> None:
        self._config = config
        self._runner = runner
        self.pace = Pace(clock)
        self.clock = self.pace.now
        # Unique client ids: otherwise a reply cached in an earlier run could answer our command.
        run = secrets.token_hex(3) if config.data_dir is not None else ""
        protocol = config.shape
        self.leaders = list(protocol.leader_names)
        self.acceptors = list(protocol.acceptor_names)
        self.quorums = protocol.quorums
        self.waits = WaitGuard()
        self.failures = Failures(protocol, self._fail_waiters, runner)
        trace_clock = self.failures.guard_clock(self.pace)
        everyone = [*self.acceptors, *self.leaders, CLIENT]  # leaders get the higher ports
        self.faults = FaultPlan(config.seed, nodes=everyone)
        self.faults.set_profile(config.profile)
        record = _record_target(config)  # first, so that a refusal leaves no data directory
        _allow_open_files(config, runner)
        with contextlib.ExitStack() as undo:  # cleans up if construction fails
            network = UdpNetwork(everyone, config.base_port, runner)
            undo.callback(network.close)
            self.ports = network.ports
            self.disks = Disks(config, protocol)
            undo.callback(self.disks.close)
            self._leader_checks = LeaderChecks(config, self.disks, self.failures.fail_cluster)
            machine = self._make_first_machine()  # it may call chdir
            self._protocol = replace(machine.install(protocol), run=run, room=network.capacity)
            # Last, so that an existing recording is overwritten only if the cluster can start.
            self.observers = Observers(
                config, self.ports, self.faults, trace_clock, machine.name, record
            )
            undo.callback(self.observers.stop)
            self.trace = self.observers.trace
            self._votes = DecisionDetector(self.quorums.phase2, self.trace.publish)
            self._trace_settings()
            self.write_offs = WriteOffs(
                self.leaders,
                config.written_off,
                lambda event: self.trace.publish("cluster", event),
                lambda leaders: self.call_leaders(Call("write off", leaders)),
            )
            publish_client = partial(self.trace.publish, CLIENT)
            self.submissions = Submissions(
                lambda: self.running[CLIENT].post(self._flush_submissions), publish_client
            )
            self.histories = LeaderLogs(
                self.leaders, lambda name: self.running[name].role, self.waits.before_wait
            )
            publish = self.trace.publish if self.observers.traces_messages else None
            self.pumps = network.pumps(config.coalesce_bytes, publish, self.faults, self.pace)
            self.running: dict[str, RunningNode] = {}
            self.new_disks = NewDisks(self.running, self.disks, self.failures, self.write_offs)
            self.running.update((name, self._new_node(name)) for name in everyone)
            self._journal_writer = self._new_journal_writer()
            scheduler = TurnScheduler(list(self.running.values()), self._protocol)
            self.ui_priority = UiPriority(runner)  # lets a UI pause the nodes briefly
            self._yield_to_ui()
            self.loops = loops_for(
                scheduler,
                self.pace,
                self.ui_priority,
                shared=not config.has_thread_each,
                on_disk=config.data_dir is not None,
                runner=runner,
            )
            if not config.has_thread_each:  # with disks, slices gain nothing and cost throughput
                self.loops[0].between_turns = self.observers.watch.check_slice
            self.lifecycle = self._new_lifecycle()
            undo.pop_all()

    def __del__(self) -> None:
        # A cluster that was never started still holds its sockets and its data directory.
        if hasattr(self, "lifecycle"):
            self.lifecycle.stop()

    @property
    def past(self) -> Past | None:
        """The journal, if one is kept."""
        return self._journal_writer.past if self._journal_writer is not None else None

    @property
    def journal_error(self) -> str:
        """Why the journal has stopped; empty if it has not, or there is none."""
        return self._journal_writer.error if self._journal_writer is not None else ""

    @property
    def errors(self) -> tuple[str, ...]:
        """The exceptions that stopped a part, one line each."""
        threads = (self.observers.watch.error, self.journal_error)
        return (*self.failures.messages, *filter(None, threads))

    def _make_first_machine(self) -> MachineFactory:
        """Call this with the disks open: a machine may use their directory, or empty its files."""
        if self._config.record is not None:  # without disks, only this refuses a second start
            refuse_busy_recording(self._config.record)
        machine = MachineFactory(self._config.machine, len(self.leaders))
        self.disks.admit_machine(machine)
        return machine

    def _trace_settings(self) -> None:
        self.faults.on_change = self._faults_changed
        self.pace.on_switch = partial(self.trace.publish, "cluster")

    def _yield_to_ui(self) -> None:
        self.observers.watch.yield_cpu = self.ui_priority.wait
        if self.past is not None:
            self.past.set_yield_cpu(self.ui_priority.wait, self.ui_priority.is_user_active)

    def _start_all(self) -> None:
        self.waits.loops.update(self.loops)
        self.waits.on_start_or_stop()
        self.write_offs.begin()
        self.observers.start(self._runner)
        if self._journal_writer is not None:
            self._journal_writer.start(self._runner)
        try:
            self._leader_checks.before_replay()
            for running in self.running.values():
                running.begin()
            for name in self.leaders:
                self._leader_checks.note(self.running[name])
            self.disks.record_machine()
            self.histories.on_restored()
            self.new_disks.begin()
            for loop in self.loops:
                loop.start(self._runner)
        except Exception as error:
            self.failures.report("the cluster could not start", error)
            raise

    def _stop_all(self) -> None:
        steps: list[Callable[[], None]] = [self.waits.on_start_or_stop, self.new_disks.begin_stop]
        steps += [loop.stop for loop in self.loops]
        steps += [self._close_nodes, self.failures.await_warnings]
        if self._journal_writer is None:
            steps += [self.observers.stop]
        else:  # the recording needs the last inputs, and the past needs the last events
            steps += [self._journal_writer.stop, self.observers.stop, self._journal_writer.flush]
        steps += [self._end_submissions, self.submissions.ending.log_unanswered]
        # Subscribers come last: they may be slow, or wait for the answer to a command.
        for step in (*steps, self.histories.close):
            self._attempt(step)

    def _can_answer(self) -> bool:
        """Return whether enough nodes are up to answer a command while the caller waits."""
        if not self._runner.has_threads or self.failures.fatal is not None:
            return False
        up = {name for name, running in self.running.items() if running.status == "up"}
        awaited = self.failures.awaited_leaders
        if awaited and awaited.isdisjoint([*up, *self.write_offs.names]):
            return False
        states = [self.histories.leader(name).state for name in self.leaders if name in up]
        needed = self.quorums.phase2
        if LeaderState.PRIMARY not in states:
            needed = max(needed, self.quorums.phase1)
        return CLIENT in up and bool(states) and len(up.intersection(self.acceptors)) >= needed

    def _attempt(self, step: Callable[[], None]) -> None:
        try:
            step()
        except Exception as error:
            self.failures.report("the cluster did not stop cleanly", error)

    def _close_nodes(self) -> None:
        data_dir = self._config.data_dir
        if data_dir is None or not any(loop.has_thread for loop in self.loops):
            for loop in self.loops:
                self._attempt(loop.join)
            self._close_disks()
        elif hanging := close_nodes(self.loops, self._close_disks, self._attempt):
            self.new_disks.close()
            raise StorageError(
                f"the disk of {' '.join(hanging)} does not answer, and {data_dir} stays locked"
                " until it does or the program ends"
            )

    def _close_disks(self) -> None:
        self._attempt(self.new_disks.close)
        self._attempt(self._leader_checks.store)
        self.disks.close()

    def _end_submissions(self) -> None:
        make_error: Callable[[], OutcomeUnknown] | None = self.failures.fatal
        if make_error is None and self.errors:
            make_error = partial(OutcomeUnknown, f"the cluster has stopped ({self.errors[0]})")
        self.submissions.close(make_error)

    def _fail_waiters(self) -> None:
        """End all commands and subscriptions, because the cluster has failed."""
        assert self.failures.fatal is not None
        self.histories.fail(self.failures.fatal)
        self.new_disks.close()
        client = self.running[CLIENT]
        if client.status == "broken":
            self._end_submissions()
        else:
            client.post(self._abandon_commands)

    def _abandon_commands(self, now: float) -> Effects:
        self._end_submissions()
        return self.running[CLIENT].node.call(GIVE_UP, now)

    def _after_leader_turn(self, name: str) -> None:
        self.new_disks.after_turn(name)
        self.histories.notify(name)
        self._leader_checks.note(self.running[name])
        leader = self.histories.leader(name)
        if self.timer_reports is not None:
            self.timer_reports[name].after_turn(leader)
        self.failures.check_leader(leader)
        if self.failures.may_await_leaders(leader):
            self._warn_of_absent_leaders(leader)
        if self._config.allow_empty_disk:  # otherwise a leader without its disk counts as lost
            self.new_disks.check_history(leader)

    def _warn_of_absent_leaders(self, leader: PaxosLeader) -> None:
        # A signal handler may have interrupted the lock's holder, and now waits for this thread.
        if not self.write_offs.lock.acquire(blocking=False):
            return
        try:
            name = leader.name
            counted = (name, *self.write_offs.remaining_without(name))  # none writes itself off
            self.failures.check_full_log(leader, {it: self.running[it].status for it in counted})
            up = [it for it in self.leaders if self.running[it].status == "up"]
            known = max((self.histories.log(it).chosen_up_to for it in up), default=0)
            is_stuck = name in up and leader.history_needed > known
            self.failures.check_missing_history(is_stuck, self.new_disks.history_holders(), up)
        finally:
            self.write_offs.lock.release()
        self.failures.await_new_warning()  # without the lock, because a handler may call `recover`

    def _flush_submissions(self, now: float) -> Effects:
        node = self.running[CLIENT].node
        assert isinstance(node.role, PaxosClient)
        return self.submissions.flush(node.role.last_sequence, node.call, now)

    def give_up(self) -> None:
        """Give up every command that is unanswered now, in the client's next turn."""
        self.submissions.request_give_up()
        self.running[CLIENT].post(self._give_up_requested)

    def _give_up_requested(self, now: float) -> Effects:
        if not self.submissions.give_up():
            return Effects()
        return self.running[CLIENT].node.call(GIVE_UP, now)

    def call_leaders(self, call: Call) -> None:
        """Post `call` to every leader, to run in that leader's next turn."""
        for name in self.leaders:
            running = self.running[name]
            running.post(partial(running.node.call, call))

    def _new_lifecycle(self) -> Lifecycle:
        lifecycle = Lifecycle(
            self._start_all,
            self._stop_all,
            self.loops,
            self.histories,
            self.submissions,
            self._can_answer,
        )
        lifecycle.skip_own_warning = self.failures.skip_own_warning
        return lifecycle

    def _new_journal_writer(self) -> JournalWriter | None:
        writer = make_journal_writer(
            self._config, self._protocol, self.trace, self.write_offs.names
        )
        if writer is not None:
            writer.follow(self.observers)
            for name, running in self.running.items():
                writer.attach(running, self.pumps[name])
        return writer

    def _new_node(self, name: str) -> RunningNode:
        after_turn = self._after_leader_turn if name in self.leaders else self.new_disks.after_turn
        running = RunningNode(
            self._factory(name),
            self.disks[name],
            self.pumps[name],
            self._publisher(name),
            self.clock,
            admits=self._admits if name == CLIENT else lambda: True,
            after_turn=partial(after_turn, name),
            sync_after=lambda: self.faults.disk_delay_of(name),
            note=self.disks.note(name),
            allow_empty=self._config.allow_empty_disk,
            traces_messages=self.observers.traces_messages,
            defers_rewrite=partial(should_defer_rewrite, self._protocol),
            flights=self.pumps[name].flights,
        )
        running.on_break = self.new_disks.on_break
        return running

    def _factory(self, name: str) -> Callable[[], Role]:
        """Return the factory for a node's role, called at the start and after each crash."""
        incarnations = itertools.count(1)

        def make_role() -> Role:
            role = self._protocol.make(name, next(incarnations), self.write_offs.names)
            self._leader_checks.prepare(role)
            return role

        return make_role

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
                self.submissions.on_answered(event)

    def _admits(self) -> bool:
        keeps_up = self.observers.keeping_up
        if not keeps_up:
            self.submissions.report_blocked("the recorder or the checker is far behind")
        return keeps_up


def _record_target(config: ClusterConfig) -> AnchoredPath | None:
    """Return where to record, if anywhere. Raises RecorderError if another file is there."""
    if config.record is None:
        return None
    refuse_other_file(config.record)
    return AnchoredPath(config.record)


def _allow_open_files(config: ClusterConfig, runner: Runner) -> None:
    if runner.has_real_sockets:
        # A browser cannot even import this module.
        from paxos_engine.runtime.openfiles import allow_open_files, files_needed  # noqa: PLC0415

        allow_open_files(files_needed(config))
