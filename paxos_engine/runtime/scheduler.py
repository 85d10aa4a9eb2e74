"""Schedules the turns of nodes that share a thread, favouring a command's critical path.

A reply needs only a quorum of acceptors, not the slowest acceptor or the followers. Running every
node before the reply would lose that advantage. So the other nodes are deferred while a command is
in progress. They then handle their backlog in one turn, which is cheaper than a turn per message.
"""

from collections.abc import Sequence
from typing import Final

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.runtime.node import RunningNode

MAX_DEFERRAL: Final = 0.005
"""The longest deferral of a node, in seconds; far below any protocol timeout."""


class TurnScheduler:
    """Picks which of the nodes on one thread get a turn next.

    Args:
        nodes: all nodes of the thread.
        protocol: the protocol configuration.
    """

    def __init__(self, nodes: Sequence[RunningNode], protocol: ProtocolConfig) -> None:
        self.nodes: Final = nodes
        # Thrifty accepts rotate through the quorums, so every acceptor is on the critical path.
        self._acceptors = protocol.acceptors if protocol.thrifty else protocol.quorums.phase2
        self._max_unread_bytes = protocol.room // 8
        self._is_quiet = False  # no critical node was runnable at the last pick
        self._deferred_since: dict[RunningNode, float] = {}  # in seconds
        self._sent_at_last_turn = dict.fromkeys(nodes, 0)  # total bytes sent by all nodes

    def pick(self, runnable: list[RunningNode], now: float) -> list[RunningNode]:
        """Return the runnable nodes that get a turn now; an empty list means a short sleep.

        When the critical nodes go idle, a command may just have been answered, so the loop sleeps
        once to give the caller the GIL for its next command. The deferred nodes then run one at a
        time, so that the next command waits for at most one turn.
        """
        sent = sum([node.pump.bytes_sent for node in self.nodes])
        critical = self.critical_nodes()
        urgent = [node for node in runnable if node in critical or not self._defer(node, now, sent)]
        if not urgent and not self._is_quiet:
            self._is_quiet = True
            return []
        self._is_quiet = not urgent
        turns = urgent or runnable[:1]
        for node in turns:
            self._deferred_since.pop(node, None)
            self._sent_at_last_turn[node] = sent
        return turns

    def critical_nodes(self) -> list[RunningNode]:
        """Return the live nodes that a reply needs: client, non-following leaders and a quorum."""
        found = []
        acceptors = 0
        for node in self.nodes:
            role = node.node.role
            if node.node.status != "up":
                continue
            if isinstance(role, PaxosAcceptor):
                if role.is_joining:
                    continue
                acceptors += 1
                if acceptors > self._acceptors:
                    continue
            elif isinstance(role, PaxosLeader) and role.state is LeaderState.FOLLOWING:
                continue
            found.append(node)
        return found

    def _defer(self, node: RunningNode, now: float, sent: int) -> bool:
        """Defer a non-critical node if that is harmless; return whether it was deferred.

        Its timers must not run late, and its socket buffer must not overflow: all bytes sent since
        its last turn may still be there, while the client already has its replies and sends more.
        """
        since = self._deferred_since.setdefault(node, now)
        unread = sent - self._sent_at_last_turn[node]
        return now < since + MAX_DEFERRAL and unread <= self._max_unread_bytes
