"""Earlier revisions of the protocol. A recording is replayed under the revision that wrote it.

Like a wrong rule, each is a subclass of the roles. It undoes the changes of the next revision.
Revision 3 needs none: with the parameters of `EarlierConfig`, every timeout repeats everything.
"""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from functools import cache
from typing import Any, Final

from msgspec import structs

from paxos_engine.journal.revision4.roles import Revision4Client, Revision4Leader, Revision4PhaseOne
from paxos_engine.roles.assembly.config import ProtocolConfig, Rules
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.events import Admitted
from paxos_engine.roles.history.snapshot import Snapshot
from paxos_engine.roles.history.transfer import TRANSFER_STALLS, SnapshotFetch, SnapshotSender
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.learner import Learner
from paxos_engine.roles.messages import Admit
from paxos_engine.roles.network.resend import ALWAYS_EAGER
from paxos_engine.roles.new_disks.disks import DiskTable

FIRST_REVISION: Final = 1
"""The protocol up to version 0.3.0, whose recordings name no revision."""

CURRENT_REVISION: Final = 5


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


class Revision1Leader(Revision2Leader):
    """Also begins phase 1 without a probe, and takes an admission without the history."""

    def _request_phase_one(
        self, reason: str, now: float, effects: Effects, admits: DiskTable = ()
    ) -> None:
        self._prepare(reason, now, effects, admits)

    def _has_history(self, floor: int) -> bool:
        return True

    def _on_admit(self, admit: Admit, now: float, effects: Effects) -> None:
        super()._on_admit(admit, now, effects)
        effects.events = [
            structs.replace(event, has_history=False) if type(event) is Admitted else event
            for event in effects.events
        ]


LEADERS: Final = {1: Revision1Leader, 2: Revision2Leader, 4: Revision4Leader}
CLIENTS: Final = {4: Revision4Client}
PHASE_ONES: Final = {4: Revision4PhaseOne}


@dataclass(frozen=True, slots=True)
class EarlierConfig(ProtocolConfig):
    """The configuration of a run under an earlier revision, whatever rules it switches to."""

    revision: int = FIRST_REVISION
    # The behaviour up to revision 3. Later recordings store these parameters.
    eager_bytes: int = field(default=ALWAYS_EAGER, kw_only=True)
    polls_peers: bool = field(default=False, kw_only=True)
    final_veto: bool = field(default=False, kw_only=True)
    # The behaviour up to revision 4.
    asks_all_leaders: bool = field(default=False, kw_only=True)
    strict_elections: bool = field(default=False, kw_only=True)

    @property
    def classes(self) -> Rules:
        """The classes of `rules`, with the behaviour of the revision."""
        return _revised(self.rules, self.revision)


@cache
def _revised(rules: Rules, revision: int) -> Rules:
    return replace(
        rules,
        leader=_overridden(rules.leader, LEADERS.get(revision)),
        client=_overridden(rules.client, CLIENTS.get(revision)),
        phase_one=_overridden(rules.phase_one, PHASE_ONES.get(revision)),
    )


def _overridden(role: type[Any], earlier: type[Any] | None) -> type[Any]:
    return role if earlier is None else type(role.__name__, (earlier, role), {})
