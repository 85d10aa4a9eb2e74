"""The leader of revision 1 (up to version 0.3.0), as far as it differs from the next."""

from msgspec import structs

from paxos_engine.roles.effects import Effects
from paxos_engine.roles.events import Admitted
from paxos_engine.roles.messages import Admit
from paxos_engine.roles.new_disks.disks import DiskTable
from paxos_engine.roles.revisions.revision2 import Revision2Leader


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
