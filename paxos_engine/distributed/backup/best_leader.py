"""Finds the leaders that a backup should read: without a quorum, those with the longest history.

Whatever a leader has applied was chosen, also if its disk is gone or new. Without a quorum, nobody
can tell whether more was chosen.
"""

import contextlib
import time
from collections.abc import Sequence
from typing import Final

import zmq

from paxos_engine.distributed.backup.target_instance import Unavailable
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.process.history_service import PRESENT, HistoryPage, ReadHistory
from paxos_engine.distributed.rpc import POLL_MILLISECONDS, RpcClient, RpcError, addresses_text
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.distributed.state_hashes import any_differ, remembered_difference
from paxos_engine.distributed.status import ROUND_SECONDS, StatusPoller
from paxos_engine.runtime.config import ConfigError

STRAGGLER_SECONDS: Final = 2.0
"""How long the other leaders get once one has a history, which may end with its process."""


def choose_state(spec: ClusterSpec, key: ClusterKey, leaders: Sequence[str]) -> str:
    """Return the one of `leaders` to read, preferably the primary; empty if none differ."""
    with StatusPoller(spec, key, spec.nodes) as poller:
        nodes = poller.poll(ROUND_SECONDS)
    if not (any_differ(nodes) or remembered_difference(nodes)):
        return ""
    candidates = [node for node in nodes if node.name in leaders]
    return max(candidates, key=lambda node: (node.leading, node.applied or 0)).name


def ask_leaders(spec: ClusterSpec, key: ClusterKey, timeout: float) -> dict[str, int]:
    """Return the last instance that each leader has applied, of those that answer.

    The leaders are asked themselves, because the reports to their supervisors lag.

    Raises:
        Unavailable: none with any history answered within `timeout` seconds.
        ConfigError: they run with a different cluster file.
    """
    applied: dict[str, int] = {}
    refusal = ""
    deadline = time.monotonic() + timeout
    with contextlib.ExitStack() as sockets:
        waiting = [sockets.enter_context(RpcClient(spec, key, n, "service")) for n in spec.leaders]
        asked: set[RpcClient] = set()
        while waiting and time.monotonic() < deadline:
            poller = zmq.Poller()
            for leader in waiting:
                if not leader.is_connected():
                    asked.discard(leader)
                elif leader not in asked and leader.send(ReadHistory(PRESENT), is_exempt=True):
                    asked.add(leader)
                poller.register(leader.socket, zmq.POLLIN)
            poller.poll(POLL_MILLISECONDS)
            for leader in list(waiting):
                try:
                    if (response := leader.receive()) is None:
                        continue
                    applied[leader.node] = response.result(HistoryPage).position[0] - 1
                except RpcError as error:
                    refusal = str(error)
                waiting.remove(leader)
            if any(applied.values()):
                deadline = min(deadline, time.monotonic() + STRAGGLER_SECONDS)
    if any(applied.values()):
        return applied
    if refusal:
        raise ConfigError(refusal)
    # An empty backup must not pass for a rescue, or replace an older one.
    raise Unavailable(
        "no leader that answers has any history"
        if applied
        else f"no leader has answered for {timeout:g} s ({addresses_text(waiting)})"
    )
