"""The supervisor's handle on one node: starts, watches, kills and restarts its process."""

import contextlib
import logging
import math
import os
import signal
import time
from concurrent.futures import Future
from multiprocessing.connection import Connection, Pipe
from typing import Final

import msgspec
from msgspec.structs import replace

from paxos_engine.distributed.control import (
    Action,
    Control,
    EventsReply,
    NodeStatus,
    ReadEvents,
    SetFaults,
    Stop,
)
from paxos_engine.distributed.disk_worker import hanging_refusal, hanging_text
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.process import node_process
from paxos_engine.distributed.process.drain import DRAIN_SECONDS, FAREWELL_SECONDS
from paxos_engine.distributed.rpc import RpcError
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.distributed.supervisor.deferred import Deferred
from paxos_engine.distributed.supervisor.launcher import LaunchedProcess, Launcher
from paxos_engine.distributed.supervisor.node_files import NodeFiles
from paxos_engine.distributed.supervisor.restart_lease import RestartLease
from paxos_engine.distributed.supervisor.silence import SilenceTimer
from paxos_engine.distributed.versions import package_version
from paxos_engine.faults.plan import FaultPlan
from paxos_engine.runtime.config import ConfigError
from paxos_engine.storage.disk import StorageError
from paxos_engine.wire import codec

MIN_RESTART_SECONDS: Final = 1.0
MAX_RESTART_SECONDS: Final = 30.0
STABLE_SECONDS: Final = 5.0
"""The restart delay doubles each time that a process ends sooner than this."""

DISK_CHECK_SECONDS: Final = 2.0
"""How often a missing disk is looked for. It must stay the same that long, as a copy takes time."""

STOP_SECONDS: Final = 5.0
"""How long a leader or an acceptor gets to stop before it is killed."""

CLIENT_STOP_SECONDS: Final = DRAIN_SECONDS + FAREWELL_SECONDS + 0.5

STATUS_SECONDS: Final = 0.5
"""How long a status waits for the disk. Callers take a second of silence for a lost machine."""

UNRESPONSIVE_SECONDS: Final = 2.0
MAX_ORDER_BYTES: Final = 64 << 10

_log = logging.getLogger(__name__)


class Child:
    """One supervised node. It restarts by itself unless it broke or was killed on request.

    A node that broke on a missing disk starts again once that is back and sound.
    """

    def __init__(
        self,
        spec: ClusterSpec,
        key: ClusterKey,
        files: NodeFiles,
        accept_damaged_tail: bool,
        launcher: Launcher,
        *,
        accept_new_results: bool = False,
        how_to_accept: str = "",
    ) -> None:
        self.name = files.name
        self.channel: Connection | None = None
        self.lease = RestartLease()
        self._spec = spec
        self._key = key
        self._files = files
        self._accept_damaged_tail = accept_damaged_tail
        self._accept_new_results = accept_new_results
        self._how_to_accept = how_to_accept
        self._launcher = launcher
        self._process: LaunchedProcess | None = None
        self._report = NodeStatus(self.name, "starting")
        self._directory = bytes(spec.directory.resolve())
        self._version = package_version()  # now, because an upgrade may follow
        self._incarnation = 0
        self._counted_start: Future[int] | None = None  # set while a start waits for the disk
        self._is_stopping = False
        self._kill_at = math.inf
        self._starts_again = False  # whether that stop is part of a restart
        self._started_at = 0.0
        self._silence = SilenceTimer()
        self._restart_at = math.inf
        self._restart_delay = MIN_RESTART_SECONDS
        self._faults: SetFaults | None = None
        self._faults_expire_at = math.inf
        self._check_disk_at = 0.0
        self._disk_is_back: Future[bool] | None = None
        self._logged_hang = ""

    @property
    def hanging_disk(self) -> str:
        """The node's directory that does not answer; empty if there is none."""
        return self._report.hanging_disk or self._files.events.hanging or self._files.disk.hanging

    @property
    def status(self) -> NodeStatus:
        """The node's last status report, updated with the state of its process."""
        report = self._report
        now = time.monotonic()
        silence = self._silence.seconds
        if report.status == "up" and silence > UNRESPONSIVE_SECONDS:
            report = NodeStatus(self.name, "unresponsive", f"silent for {silence:.0f} s")
        if silence > node_process.REPORT_SECONDS + self._spec.options.election_timeout:
            report = replace(report, leading=False)
        if directory := self.hanging_disk:
            reason = hanging_text(self.name, directory)
            report = replace(report, reason=reason, hanging_disk=directory)
        pid = None if self._process is None else self._process.pid
        return replace(
            report,
            pid=pid,
            incarnation=self._incarnation,
            clock=now,
            uptime=None if pid is None else now - self._started_at,
            stopping=report.stopping or self._is_stopping or self._starts_again,
            version=self._version,
            wire_version=codec.VERSION,
            lease_owner=self.lease.owner,
            listen=self._spec.listen.get(self.name, ""),
        )

    def status_with_disks(self) -> Deferred[NodeStatus]:
        """Return `status` with the disks that the node knows of, as its files show them now.

        If they are slow, it has the last known ones, and a `reason`: nobody may rely on those.
        """
        status = replace(self.status, directory=self._directory)
        if not status.hanging_disk and self._files.disk.busy_seconds < STATUS_SECONDS:
            completed = self._files.complete(status)
            deadline = time.monotonic() + STATUS_SECONDS
            while not completed.done() and time.monotonic() < deadline:
                yield
            if completed.done():
                return completed.result()
        state = self._files.last_state
        reason = status.reason or "its disk is slow to answer"
        return replace(status, reason=reason, seen=state.seen, disks=state.disks, slow_disk=True)

    @property
    def will_restart(self) -> bool:
        """Whether the process has exited unexpectedly and will be restarted."""
        return self._restart_at < math.inf

    def start(self) -> None:
        """Start the process in a later `tick`; the node is broken if that fails."""
        self._restart_at = math.inf
        self._starts_again = False
        self._disk_is_back = None
        self._report = NodeStatus(self.name, "starting")
        self._counted_start = self._counted_start or self._files.count_start()

    def control(self, action: Action) -> Deferred[None]:
        """Apply a control action; raise RpcError if the node's state does not allow it."""
        _log.info("%s: %s, on request", self.name, action)
        self._check_exit()
        is_killed = self._is_stopping and self._kill_at == math.inf
        # A broken node reports just before it exits, and reads no more orders.
        is_down = self._process is None or is_killed or self._report.status == "broken"
        if action == "kill":
            yield from self._end_process()
        elif action == "recover" and is_down:
            yield from self._end_process()
            if self._process is None:  # otherwise another request has started it meanwhile
                self.start()
        elif action == "recover" and self._report.has_log_fault:
            raise RpcError(f"{self.name} cannot recover: {self._report.reason}")
        else:
            self._send(Control(action))

    def restart(self, *, force: bool) -> Deferred[None]:
        """Stop the process, and start another in a later `tick`; RpcError if it would lack room.

        A broken node always gets a new process. That one trusts nothing that a failed sync may
        have left in memory, because it copies an unsealed log to a new file.
        """
        self._check_exit()
        if not force and self.name not in self._spec.clients:
            self._refuse_if_hanging()
            checked = self._files.check_room(is_sealed=self.status.status == "up")
            while not checked.done():
                self._refuse_if_hanging()
                yield
            checked.result()
        _log.info("%s: restart, on request", self.name)
        self.begin_stop()
        self._starts_again = True

    def begin_stop(self) -> None:
        """Tell the process to exit, a client node after its drain. `tick` kills a late one."""
        self._cancel_start()
        if self._process is None or self._is_stopping:
            return
        self._is_stopping = True
        drains = self.name in self._spec.clients and self._report.status != "starting"
        self._kill_at = time.monotonic() + (CLIENT_STOP_SECONDS if drains else STOP_SECONDS)
        self._order_stop(drain=drains)

    def replace_disk(self, number: int) -> Deferred[None]:
        """Give the node a new disk, and leave it down; RpcError if it runs or that fails."""
        self._check_exit()
        if self.status.is_running:
            raise RpcError(f"{self.name} still runs")
        self._refuse_if_hanging()
        yield from self._end_process()  # one that is starting would only find that the disk is lost
        replaced = self._files.replace_disk(number)
        while not replaced.done():
            yield
        replaced.result()
        if self._report.status in ("broken", "crashed"):  # otherwise it was started meanwhile
            self._report = NodeStatus(self.name, "crashed", "its new disk has not been started")
        self._restart_delay = MIN_RESTART_SECONDS

    def set_faults(self, request: SetFaults) -> None:
        """Apply a fault plan or renew its lease; RpcError if it is invalid."""
        try:
            plan = FaultPlan.from_dict(request.plan)
        except ValueError as error:
            raise RpcError(str(error)) from error
        request = replace(request, plan=plan.to_dict(), reason=request.reason or plan.describe())
        if len(msgspec.msgpack.encode(request)) > MAX_ORDER_BYTES:
            raise RpcError(f"the fault plan is larger than {MAX_ORDER_BYTES >> 10} KiB")
        calm = FaultPlan(plan.seed).to_dict()
        if self.channel and request.plan != (self._faults.plan if self._faults else calm):
            self._send(request)
        self._faults = None if request.plan == calm else request
        self._faults_expire_at = time.monotonic() + request.lease

    def read_events(self, request: ReadEvents) -> Deferred[EventsReply | None]:
        """Read the node's event files, also while it is down; RpcError for an invalid position.

        If they hang, there is no reply, so that a console goes on without this node.
        """
        status = self.status
        plan = self._faults.plan if self._faults else None
        if request.status_only:
            return EventsReply(None, status, plan, time.time())
        if self._files.events.hanging:
            return None
        chunk = self._files.read_events(request)
        while not chunk.done():
            yield
        return EventsReply(chunk.result(), status, plan, time.time())

    def read_reports(self) -> None:
        """Read all waiting reports, so that a busy supervisor does not fall behind its node."""
        self._silence.advance(time.monotonic())
        while self.channel is not None and self.channel.poll():
            try:
                report = msgspec.msgpack.decode(self.channel.recv_bytes(), type=NodeStatus)
            except EOFError, OSError:
                self._close_channel()
                return
            if report.hanging_disk:  # from its watchdog, while the node itself is silent
                self._report = replace(self._report, hanging_disk=report.hanging_disk)
            else:
                self._report = report
                self._silence.reset(time.monotonic())

    def tick(self) -> None:
        """Notice the end of the process, restart it when due, and expire the fault plan."""
        self._check_exit()
        now = time.monotonic()
        if now >= self._kill_at:
            _log.warning("%s has not stopped in time, and is killed", self.name)
            self._send_kill()
        if self._starts_again and self._process is None:
            self._restart_delay = MIN_RESTART_SECONDS
            self.start()
        elif now >= self._restart_at:
            self.start()
        self._finish_start()
        self._watch_disk(now)
        if self._faults is not None and now >= self._faults_expire_at:
            with contextlib.suppress(RpcError):  # tried again at the next tick
                self.set_faults(SetFaults(FaultPlan().to_dict(), reason="the fault plan expired"))

    def terminate(self) -> None:
        """Ask the process to seal its disk and exit, without a drain."""
        self._cancel_start()
        self._order_stop(drain=False)

    def kill(self) -> None:
        """Kill the process, and leave the node down. A hanging disk may keep the process alive."""
        self._cancel_start()
        self._send_kill()

    def wait(self, timeout: float) -> None:
        """Wait at most `timeout` seconds for the process to end. This holds up all other nodes."""
        if self._counted_start is not None:
            self._files.disk.join()
            self._finish_start()
        if self._process is not None:
            self._process.wait(timeout)
            self._check_exit()

    def _send_kill(self) -> None:
        self._kill_at = math.inf
        if self._process is not None:
            self._is_stopping = True
            self._process.send_signal(signal.SIGKILL)

    def _end_process(self) -> Deferred[None]:
        process = self._process
        self.kill()
        deadline = time.monotonic() + STOP_SECONDS
        while process is not None and process is self._process:
            if time.monotonic() >= deadline:
                self._refuse_if_hanging()
                raise RpcError(f"{self.name} was killed, but its process has not ended yet")
            yield

    def _refuse_if_hanging(self) -> None:
        if directory := self.hanging_disk:
            raise RpcError(hanging_refusal({self.name: directory}))

    def _order_stop(self, *, drain: bool) -> None:
        if self._process is None:
            return
        # A drain is ordered without a signal: the node would count it as the second one, if a
        # service manager signals every process.
        if self.name in self._spec.clients:
            with contextlib.suppress(RpcError):  # it is killed when its time is up
                self._send(Stop(drain))
        if not drain:
            self._process.send_signal(signal.SIGTERM)
        self._process.send_signal(signal.SIGCONT)

    def _watch_disk(self, now: float) -> None:
        """Look for a disk that is missing, and find out whether a silent node's disk hangs."""
        awaits_disk = self._process is None and self._report.awaits_disk
        if self._disk_is_back is not None and self._disk_is_back.done():
            if self._disk_is_back.result() and awaits_disk:
                _log.info("the disk of %s is back", self.name)
                self.start()
            self._disk_is_back = None
        elif now >= self._check_disk_at and not self.hanging_disk:
            if awaits_disk and self._disk_is_back is None:
                self._check_disk_at = now + DISK_CHECK_SECONDS
                self._disk_is_back = self._files.look_for_disk()
            elif self._process is not None and self._silence.seconds > STATUS_SECONDS:
                self._check_disk_at = now + DISK_CHECK_SECONDS
                self._files.probe()
        directory = self.hanging_disk
        if directory and not self._logged_hang:
            _log.warning("%s", hanging_text(self.name, directory))
        elif self._logged_hang and not directory:
            _log.info("nothing waits for the disk of %s any more", self.name)
        self._logged_hang = directory

    def _cancel_start(self) -> None:
        self._restart_at = math.inf
        self._starts_again = False
        self._disk_is_back = None
        if self._counted_start is not None:
            self._report = NodeStatus(self.name, "crashed", "stopped")

    def _finish_start(self) -> None:
        counted = self._counted_start
        if counted is None or not counted.done():
            return
        self._counted_start = None
        self._started_at = time.monotonic()
        try:
            self._incarnation = counted.result()
            if self._report.status == "starting":
                self._spawn()
            else:  # it was cancelled, and a console must see every incarnation end
                self._files.record_exit(self._report.reason, self._incarnation)
        except (ConfigError, StorageError, OSError) as error:
            self._report = node_process.broken_status(self.name, str(error), error)
        self._accept_damaged_tail = False  # the user has accepted only the damage known so far
        self._accept_new_results = False  # nor the results of a later edit

    def _spawn(self) -> None:
        # With one seed, leaders would agree on the order of a set, but only until the next `up`.
        own_seed = bool(self._spec.machine) and self.name in self._spec.leaders
        self.channel, theirs = Pipe()
        with theirs:
            self._process = self._launcher.launch(self.name, theirs.fileno(), own_seed=own_seed)
        launch = node_process.Launch(
            os.fsencode(self._spec.directory),
            self._spec.to_toml(),
            self._key,
            self._incarnation,
            self._accept_damaged_tail,
            self._faults,
            dict(self._spec.listen),
            self._accept_new_results,
            self._how_to_accept,
        )
        self.channel.send_bytes(msgspec.msgpack.encode(launch))

    def _send(self, order: Control | SetFaults | Stop) -> None:
        with contextlib.suppress(OSError):
            if self.channel is not None and node_process.can_send(self.channel):
                self.channel.send_bytes(msgspec.msgpack.encode(order))
                return
        raise RpcError(f"{self.name} is {self.status.status}")

    def _close_channel(self) -> None:
        if self.channel is not None:
            self.channel.close()
            self.channel = None

    def _check_exit(self) -> None:
        if self._process is None or (code := self._process.poll()) is None:
            return
        self.read_reports()
        self._close_channel()
        was_ordered = self._is_stopping
        self._is_stopping = False
        self._process = None
        self._kill_at = math.inf
        if self._report.status != "broken":
            self._report = NodeStatus(self.name, "crashed", exit_reason(code))
            if not was_ordered:
                self._schedule_restart()
        self._files.record_exit(self._report.reason, self._incarnation)

    def _schedule_restart(self) -> None:
        now = time.monotonic()
        if now - self._started_at > STABLE_SECONDS:
            self._restart_delay = MIN_RESTART_SECONDS
        self._restart_at = now + self._restart_delay
        self._restart_delay = min(2 * self._restart_delay, MAX_RESTART_SECONDS)


def exit_reason(code: int) -> str:
    """Say how a process with this return code has ended."""
    if code >= 0:
        return f"exited with code {code}" if code else "stopped"
    names = {int(member): member.name for member in signal.Signals}
    return f"killed by {names.get(-code, f'signal {-code}')}"
