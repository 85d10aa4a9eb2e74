"""Tries a user's state machine in a process of its own, because a supervisor never imports it."""

import contextlib
import logging
import os
import signal
from collections.abc import Sequence
from multiprocessing.connection import Connection, Pipe

import msgspec

from paxos_engine.distributed.process.node_process import REPORT_SECONDS
from paxos_engine.distributed.process.trial_process import TRIAL, Trial
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.distributed.stop_request import StopRequest
from paxos_engine.distributed.supervisor.child import STOP_SECONDS, exit_reason
from paxos_engine.distributed.supervisor.launcher import LaunchedProcess, Launcher, NodeOutput
from paxos_engine.runtime.config import ConfigError

_log = logging.getLogger(__name__)


def check_machine(
    spec: ClusterSpec, names: Sequence[str], output: NodeOutput, stop: StopRequest
) -> None:
    """Try the user's machine if `names` has a leader. Once a disk exists, its name is final.

    Raises:
        ConfigError: the machine cannot run, or `stop` was set meanwhile.
    """
    leaders = [name for name in names if name in spec.leaders]
    if not (spec.machine and leaders):
        return
    trial = Trial(os.fsencode(spec.directory), spec.to_toml(), leaders)
    ours, theirs = Pipe()
    # Not the nodes' launcher: closing this one also ends the processes that the machine starts.
    with ours, contextlib.closing(Launcher(output)) as launcher:
        with theirs:
            process = launcher.launch(TRIAL, theirs.fileno())
        answer = _ask(process, ours, trial, stop)
        process.wait(STOP_SECONDS)  # for the machine's exit handlers
        if answer is None:  # let an import that still runs clean up
            process.send_signal(signal.SIGINT)
            process.wait(STOP_SECONDS)
        is_lingering = process.returncode is None
        process.send_signal(signal.SIGKILL)
        process.wait(STOP_SECONDS)  # until its ports and locks are free
    if stop.is_set:
        raise ConfigError(
            f"stopped while trying the machine {spec.machine}: no disks were made, so the next"
            " start needs --new again"
        )
    if answer is None:
        ending = "its process has ended"
        if process.returncode:
            ending += f" ({exit_reason(process.returncode)})"
        raise ConfigError(f"the machine {spec.machine} cannot be loaded: {ending}")
    if (refusal := msgspec.msgpack.decode(answer)) is not None:
        raise ConfigError(refusal)
    if is_lingering:
        _log.warning("%s is slow to exit: start any threads of it with daemon=True", spec.machine)


def _ask(
    process: LaunchedProcess, channel: Connection, trial: Trial, stop: StopRequest
) -> bytes | None:
    """Return the answer to `trial`; None if the process ends or `stop` is set before it."""
    with contextlib.suppress(EOFError, ConnectionError):
        channel.send_bytes(msgspec.msgpack.encode(trial))
        # A worker that the machine has forked may keep the channel open after a crash.
        while process.returncode is None and not (channel.poll() or stop.is_set):
            process.wait(REPORT_SECONDS)
        if channel.poll():
            return channel.recv_bytes()
    return None
