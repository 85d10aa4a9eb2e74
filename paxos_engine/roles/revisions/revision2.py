"""How leaders fetched a snapshot or a log up to revision 2."""

from typing import Any

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.history.snapshot import Snapshot
from paxos_engine.roles.history.transfer import TRANSFER_STALLS, SnapshotFetch, SnapshotSender
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.learner import Learner


class ForgetfulSender(SnapshotSender):
    """Keeps no log for the peers that fetch a snapshot."""

    def _keep_log_after(self, snapshot: Snapshot, peer: str, now: float) -> None:
        """Let it be compacted."""


class StopAndWaitLearner(Learner):
    """Fetches with one request in flight, and allows the sender of a large snapshot no pause."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._window = 1
        self._sender = ForgetfulSender()

    def _keeps_fetching(self, fetch: SnapshotFetch, now: float) -> bool:
        return now <= self._last_chunk_at + TRANSFER_STALLS * self._timing.catch_up_after

    def _continue_after(self, fetch: SnapshotFetch, now: float, effects: Effects) -> None:
        """Leave the log after the snapshot to the next catch-up."""


class Revision2Leader(PaxosLeader):
    """Has no window of requests when it fetches a snapshot or a log."""

    def __init__(self, *arguments: Any, **options: Any) -> None:
        options["learner"] = StopAndWaitLearner
        super().__init__(*arguments, **options)
