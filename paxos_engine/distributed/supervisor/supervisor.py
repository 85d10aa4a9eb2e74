"""The supervisor: runs this machine's nodes as child processes, and serves their control ports."""

import contextlib
import logging
import math
import secrets
import shlex
import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final

import msgspec
import zmq

from paxos_engine.distributed.address import unresolved_names
from paxos_engine.distributed.advice_text import how_to_accept
from paxos_engine.distributed.control import (
    Control,
    ControlRequest,
    GetSettings,
    GetStatus,
    NodeStatus,
    ReadEvents,
    ReplaceDisk,
    Restart,
    SetFaults,
)
from paxos_engine.distributed.disk_worker import find_hanging, hanging_refusal
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.listen_files import write_listen_host
from paxos_engine.distributed.node_store import LostDisk, NodeStore, is_disk_error
from paxos_engine.distributed.ownership import hand_over_in_background, handing_over, service_user
from paxos_engine.distributed.process.drain import DRAIN_SECONDS
from paxos_engine.distributed.process.identity_check import shares_port
from paxos_engine.distributed.rpc import Caller, RpcError, RpcServer
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.distributed.stop_request import StopRequest
from paxos_engine.distributed.supervisor import preflight
from paxos_engine.distributed.supervisor.child import STOP_SECONDS, Child
from paxos_engine.distributed.supervisor.deferred import Deferred, DeferredReplies
from paxos_engine.distributed.supervisor.ip_versions import VersionMismatchWarner
from paxos_engine.distributed.supervisor.launcher import INHERITED, Launcher, NodeOutput
from paxos_engine.distributed.supervisor.machine_trial import check_machine
from paxos_engine.distributed.supervisor.node_files import NodeFiles
from paxos_engine.distributed.supervisor.twins import check_no_twins
from paxos_engine.distributed.transport import READABLE, Listeners
from paxos_engine.runtime.leader_alignment import align_leaders
from paxos_engine.runtime.openfiles import allow_open_files
from paxos_engine.storage.disk import InUse, StorageError
from paxos_engine.wire.pump import PortInUse

TICK_MILLISECONDS: Final = 50

START_SECONDS: Final = 5.0
"""How long a node whose disk hangs may keep the others from being ready."""

KILL_SECONDS: Final = 0.4
"""How long a stop waits for killed processes. One that waits for a disk may not end."""

NOTICE_SECONDS: Final = 1.0
"""How long a drain may take before the log explains the wait."""

UNREACHABLE_SECONDS: Final = 2.0
"""How long a peer must be unreachable before that is logged."""

FILES_PER_NODE: Final = 12

LINGER_SECONDS: Final = 3.0
"""How long a supervisor outlives its last node, so that waiting programs learn what broke it."""

_log = logging.getLogger(__name__)


class NodeFailure(Exception):
    """A node could not start, or all nodes are broken; the message is one line."""


class Supervisor:
    """Runs the nodes `names`, or by default all whose addresses belong to this machine.

    They listen on the IP address `listen`, or by default on their addresses in the cluster file.
    Their log, and what they print, goes to `output`.
    """

    def __init__(
        self,
        spec: ClusterSpec,
        key: ClusterKey,
        names: Sequence[str] = (),
        listen: str = "",
        output: NodeOutput = INHERITED,
    ) -> None:
        self.names = preflight.select_nodes(spec, names, listen)
        self._spec = spec.with_listen(self.names, listen)
        self._listen = listen
        self._key = key
        self._id = secrets.token_hex(8)
        self._ip_versions = VersionMismatchWarner(spec, self.names, listen)
        self._children: dict[Child, RpcServer] = {}
        self._replies: DeferredReplies  # exists during `run`
        self._output = output
        self._launcher = Launcher(output)
        self.stop_request = StopRequest()
        self._listeners: Listeners | None = None

    @property
    def started_names(self) -> list[str]:
        """The nodes that have read their disks."""
        nodes = [child.status for child in self._children]
        return [node.name for node in nodes if node.status not in ("starting", "broken")]

    def stop(self) -> None:
        """Make `run` stop the nodes and return; safe in a signal handler or another thread.

        The client nodes first answer the commands that they have, unless it is called again.
        """
        self.stop_request.on_signal()

    def run(
        self,
        on_ready: Callable[[], None],
        *,
        new: bool = False,
        accept_damaged_tail: bool = False,
        accept_new_results: bool = False,
    ) -> None:
        """Run the nodes until `stop`.

        Args:
            on_ready: called once every node listens, apart from those whose disks hang or fail.
            new: create the disks.
            accept_damaged_tail: see `read_log`.
            accept_new_results: see `ClusterConfig`. It covers only the first start of each leader.

        Raises:
            ConfigError: the cluster file differs from that of the peers, or has a mistake; or
                the trial of the state machine failed or was stopped, so no disks were made.
            StorageError: a disk is missing or unusable, or a node is already running.
            PortInUse: a node cannot listen on its address.
            NodeFailure: a node could not start, or all are broken.
        """
        spec = self._spec
        key = self._key
        allow_open_files(FILES_PER_NODE * len(spec.nodes))
        # A port that is taken here gets a refusal of its own, which says more.
        startable = [name for name in self.names if preflight.can_listen(spec, name)]
        check_no_twins(spec, key, startable, new=new)
        with preflight.advising(spec, key), contextlib.ExitStack() as resources:
            resources.enter_context(handing_over(spec.directory, service_user(spec.directory)))
            self._replies = resources.enter_context(contextlib.closing(DeferredReplies()))
            node_files = self._open_files(resources, new=new)
            for name in self.names:
                write_listen_host(spec.directory, name, spec.nodes[name], self._listen)
            steps = how_to_accept(spec, self.names)
            if accept_new_results and spec.machine:
                if 0 < len(set(spec.leaders) & set(self.names)) < len(spec.leaders):
                    _log.warning("this up runs only some leaders, so follow these steps: %s", steps)
                # The disk of a node that has a preflight left hangs or fails.
                names = [files.name for files in node_files if files.preflight is None]
                _align_leaders(spec, names)
            listeners = resources.enter_context(contextlib.closing(Listeners(key)))
            self._listeners = listeners
            launcher = resources.enter_context(contextlib.closing(self._launcher))
            resources.callback(self._stop_children)
            new_child = partial(
                Child, spec, key, accept_new_results=accept_new_results, how_to_accept=steps
            )
            for files in node_files:
                server = RpcServer(listeners, spec, files.name, "control", ControlRequest)
                self._children[new_child(files, accept_damaged_tail, launcher)] = server
            if self._start_children():
                hand_over_in_background(spec.directory)
                on_ready()
                self._watch_children()
            self._drain_clients()
        _log.info("stopped")

    def _open_files(self, resources: contextlib.ExitStack, *, new: bool) -> list[NodeFiles]:
        """Lock and check the nodes' files. For a disk that hangs or fails, its start does that."""
        spec = self._spec
        hanging = find_hanging(spec, spec.nodes)
        if hanging and new:
            raise StorageError(hanging_refusal(hanging))
        trial = partial(check_machine, spec, self.names, self._output, self.stop_request)
        check = partial(
            preflight.check_disks, spec, self._key, hanging=hanging, new=new, before_create=trial
        )
        node_files: list[NodeFiles] = []
        resources.callback(_close_files, node_files)
        usable = []
        try:
            for name in self.names:
                store = NodeStore(spec, name)
                files = NodeFiles(spec, store, self._replies.wake)
                node_files.append(files)
                if name not in hanging and _try_lock(store, new=new):
                    usable.append(store)
                else:
                    files.preflight = partial(check, [store])
            preflight.check_not_retired(spec)
            preflight.check_addresses(spec, self.names)
        except InUse, PortInUse:
            preflight.check_not_held(spec, self._key, self.names)
            raise
        check(usable)
        return node_files

    def _start_children(self) -> bool:
        """Start all nodes and wait for them; return False if `stop` came first."""
        for child in self._children:
            child.start()
        deadline = time.monotonic() + START_SECONDS
        while not self.stop_request.is_set:
            nodes = self._serve()
            for child, node in zip(self._children, nodes, strict=True):
                if node.disk_lost:
                    raise LostDisk(f"{node.name} cannot start: {node.reason}", node.name)
                if node.disk_error and not _all_broken(nodes):
                    continue
                if node.status == "broken" or (child.will_restart and not self.stop_request.is_set):
                    raise NodeFailure(f"{node.name} cannot start: {node.reason}")
            late = [node for node in nodes if node.status == "starting"]
            only_hanging = len(late) < len(nodes) and all(node.hanging_disk for node in late)
            if not late or (only_hanging and time.monotonic() >= deadline):
                return True
        return False

    def _watch_children(self) -> None:
        log = _ChangeLog(self._spec)
        while not self.stop_request.is_set:
            nodes = self._serve()
            log.update(nodes)
            if _all_broken(nodes) and self._linger():
                problem = f"every node here is broken ({nodes[0].name}: {nodes[0].reason})"
                lost = [node.name for node in nodes if node.disk_lost]
                raise LostDisk(problem, *lost) if lost else NodeFailure(problem)

    def _linger(self) -> bool:
        """Serve requests for a little longer; return whether all nodes are still broken."""
        deadline = time.monotonic() + LINGER_SECONDS
        while not self.stop_request.is_set and time.monotonic() < deadline:
            if not _all_broken(self._serve()):
                return False
        return True

    def _drain_clients(self) -> None:
        """Stop the client nodes first, because their commands may need the other nodes here."""
        clients = [child for child in self._children if child.name in self._spec.clients]
        for child in clients:
            child.begin_stop()
        notice_at = time.monotonic() + NOTICE_SECONDS
        while not self.stop_request.is_urgent and (
            names := [c.name for c in clients if c.status.pid]
        ):
            if time.monotonic() >= notice_at:
                notice_at = math.inf
                _log.info(
                    "waiting up to %g s for the commands of %s; a second signal stops at once",
                    DRAIN_SECONDS,
                    " ".join(names),
                )
            self._serve()

    def _serve(self) -> list[NodeStatus]:
        """Handle reports and requests for at most one tick; return the status of each node."""
        assert self._listeners is not None
        self._listeners.reserve.tick()
        self._ip_versions.check()
        ready = self._wait_for_work()
        self._launcher.poll()  # also without nodes, or a dead fork server would stay readable
        for child, server in self._children.items():
            child.read_reports()
            child.tick()
            if server.socket in ready:
                server.serve(partial(self._handle, child))
        self._replies.tick()
        return [child.status for child in self._children]

    def _wait_for_work(self) -> set[object]:
        """Wait for a request, a disk, the end of a node or the tick; return what is readable.

        Reports wake nobody: each node sends ten a second, and they are read before any request.
        """
        poller = zmq.Poller()
        for server in self._children.values():
            poller.register(server.socket, READABLE)
        poller.register(self._replies.fileno(), READABLE)
        if (exits := self._launcher.descriptor) is not None:
            poller.register(exits, READABLE)
        return {source for source, _ in poller.poll(TICK_MILLISECONDS)}

    def _handle(self, child: Child, caller: Caller, request: ControlRequest) -> None:
        self._replies.add(self._children[child], caller, self._answer(child, request))

    def _answer(self, child: Child, request: ControlRequest) -> Deferred[object]:
        match request:
            case GetSettings():
                return self._spec.settings
            case GetStatus():
                if request.lease is not None:
                    child.lease.request(request.lease)
                child.read_reports()  # earlier requests may have taken long
                status = yield from child.status_with_disks()
                return msgspec.structs.replace(status, supervisor_id=self._id)
            case Restart() | Control("recover") if self.stop_request.is_set:
                raise RpcError(f"the paxos-tui up of {child.name} is stopping")
            case Restart():
                child.lease.check(request.owner)
                yield from child.restart(force=request.force)
            case ReplaceDisk():
                yield from child.replace_disk(request.number)
            case ReadEvents():
                return (yield from child.read_events(request))
            case Control():
                yield from child.control(request.action)
            case SetFaults():
                child.set_faults(request)
        return child.status

    def _stop_children(self) -> None:
        for child in self._children:
            child.terminate()
        self._wait_for_children(STOP_SECONDS)
        for child in self._children:
            child.kill()
        self._wait_for_children(KILL_SECONDS)

    def _wait_for_children(self, timeout: float) -> None:
        deadline = time.monotonic() + timeout
        for child in self._children:
            child.wait(max(0.0, deadline - time.monotonic()))


def _try_lock(store: NodeStore, *, new: bool) -> bool:
    """Lock a node's files; return False if its disk fails. A first start needs every disk."""
    try:
        store.renew_lock()
        store.check_readable()
    except LostDisk:
        pass  # `check_disks` reports that, after the checks that come first
    except StorageError as error:
        if new or not is_disk_error(error):
            raise
        return False
    return True


def _align_leaders(spec: ClusterSpec, names: Sequence[str]) -> None:
    """Apply `align_leaders` to the leaders among `names`, whose files must be locked."""
    _log.warning("--accept-new-results is given: leave it out from the next start on")
    with contextlib.ExitStack() as resources:
        disks = []
        for name in (name for name in spec.leaders if name in names):
            store = resources.enter_context(contextlib.closing(NodeStore(spec, name)))
            with contextlib.suppress(StorageError):  # the node's own start reports it
                disks.append(store.open_disk())
        align_leaders(disks)


def _close_files(node_files: Sequence[NodeFiles]) -> None:
    for files in node_files:
        files.begin_close()
    for files in node_files:
        files.disk.join()


def _all_broken(nodes: Sequence[NodeStatus]) -> bool:
    return all(node.status == "broken" for node in nodes)


class _ChangeLog:
    """Logs each change of a node's status, of the primary, and of which peers are reachable."""

    def __init__(self, spec: ClusterSpec) -> None:
        self._spec = spec
        self._last = {name: NodeStatus(name, "starting") for name in spec.nodes}
        self._unreachable_since: dict[str, float] = {}
        self._logged_unreachable: set[str] = set()

    def update(self, nodes: Sequence[NodeStatus]) -> None:
        for node in nodes:
            self._log_node(node, self._last[node.name])
            self._last[node.name] = node
        self._log_peers(nodes)

    def _log_node(self, node: NodeStatus, last: NodeStatus) -> None:
        has_new_fault = node.has_log_fault and node.log_state != last.log_state
        if node.status != last.status or has_new_fault:
            level = logging.WARNING if node.reason else logging.INFO
            detail = node.reason or (f"pid {node.pid}" if node.pid else "no process yet")
            _log.log(level, "%s: %s (%s)", node.name, node.status, detail)
        directory = shlex.quote(str(self._spec.directory))
        if has_new_fault:
            _log.warning(
                "%s no longer votes or answers. Before you stop anything, run paxos-tui backup %s"
                " FILE --without-quorum",
                node.name,
                directory,
            )
        if node.disk_lost and not last.disk_lost:
            _log.warning("paxos-tui status %s says what helps %s", directory, node.name)
        elif node.status == "broken" != last.status:
            _log.warning("once that is mended, run paxos-tui restart %s %s", directory, node.name)
        if node.joining and not last.joining:
            _log.info("%s waits to be admitted with its new disk", node.name)
        if last.joining and node.takes_part:
            _log.info("%s is admitted", node.name)
        if node.leading != last.leading:
            _log.info("%s %s", node.name, "is the primary" if node.leading else "no longer leads")
        if node.refusal and not last.refusal:
            _log.warning("%s refused %s", node.name, node.refusal)
        if node.size_error and not last.size_error:
            _log.warning("%s cannot take a snapshot: %s", node.name, node.size_error)
        if node.log_full and not last.log_full:
            _log.warning(
                "the log of %s is full: it waits for snapshots of other leaders", node.name
            )

    def _log_peers(self, nodes: Sequence[NodeStatus]) -> None:
        now = time.monotonic()
        since = {p: self._unreachable_since.get(p, now) for n in nodes for p in n.unreachable}
        self._unreachable_since = since
        for peer, at in since.items():
            if now - at >= UNREACHABLE_SECONDS and peer not in self._logged_unreachable:
                self._logged_unreachable.add(peer)
                address = self._spec.nodes[peer]
                problems = unresolved_names([address.host], TICK_MILLISECONDS / 1000)
                guess = "it is down, cut off, or has another key"
                if shares_port(self._spec, peer):
                    guess = "it is down, cut off, or has another key or address"
                reason = problems.get(address.host, guess)
                _log.warning("cannot reach %s at %s: %s", peer, address, reason)
        if all(node.status == "up" for node in nodes):  # a node that is down reports no peers
            for peer in sorted(self._logged_unreachable - since.keys()):
                self._logged_unreachable.remove(peer)
                _log.info("%s is reachable again", peer)
