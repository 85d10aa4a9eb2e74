"""Checks at intervals that a node's next start would find everything that it has synced.

A node that fails the check fails like any other, so recordings need no new input. Its process
stays, since its memory may be the last copy.
"""

import logging
import math
from typing import Final

from paxos_engine.node.node import Node
from paxos_engine.storage.disk import LogFault, LostLog, StorageError

CHECK_SECONDS: Final = 0.5

GRACE_SECONDS: Final = 1.0
"""How long a log may be unchecked, or absent as between a rename and the link back to it."""

_log = logging.getLogger(__name__)


class LogWatch:
    """Watches the log of `node`, on the node's thread. `RunningNode` acts on its `fault`."""

    def __init__(self, node: Node) -> None:
        self.due_at = 0.0 if node.disk.kind == "disk" else None
        self.is_on = True
        self._node = node
        self._fault: LogFault | None = None
        self._absent_since = math.inf

    @property
    def fault(self) -> LogFault | None:
        """Why the node must not vote or answer, if so."""
        error = self._node.error
        return LogFault("lost", str(error)) if isinstance(error, LostLog) else self._fault

    def tick(self, now: float) -> None:
        """Verify the log if that is due."""
        if self.due_at is None or now < self.due_at:
            return
        self.due_at = now + CHECK_SECONDS
        fault = self._verify()
        if fault is None or fault.kind not in ("absent", "unchecked"):
            self._absent_since = math.inf
        elif self._fault is None:
            self._absent_since = min(self._absent_since, now)
            if now - self._absent_since < GRACE_SECONDS:
                return
        self._fault = fault

    def save_memory(self) -> None:
        """Before the node ends, write its memory to a file unless its log is in order.

        A log that is only absent or displaced may be gone too, apart from a hard link elsewhere.
        """
        node = self._node
        if self._verify() is None:
            return
        if node.status == "broken" and not isinstance(node.error, LostLog):
            return  # its memory may be incomplete
        try:
            path = node.disk.save_aside(node.role.checkpoint())
        except StorageError as error:
            _log.error("%s is without its log, and cannot save its memory: %s", node.name, error)
            return
        if path is not None:
            _log.error(
                "%s is without its log, and has saved its memory as %s: to start from that, rename"
                " it to log%s first",
                node.name,
                path,
                path.suffix.removeprefix(".log"),
            )

    def _verify(self) -> LogFault | None:
        # A crashed node has no memory to save, and reads its log again before it votes.
        return self._node.disk.verify() if self.is_on and self._node.status != "crashed" else None
