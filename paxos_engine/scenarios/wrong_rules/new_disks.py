"""Wrong rules for replacing a lost disk."""

from paxos_engine.roles.acceptor import PaxosAcceptor
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.messages import Admit
from paxos_engine.roles.new_disks.disks import DiskTable
from paxos_engine.roles.phase_one import PhaseOne


class AdmitsAtOnce(PaxosLeader):
    """A new disk is admitted without a phase 1, and skips only what is known as chosen (S25b)."""

    def _begin_admission(self, node: str, disk: int, now: float, effects: Effects) -> None:
        admit = Admit(self.number, self.log.highest_chosen, ((node, disk),))
        self._admissions.add(node, admit, effects)


class CountsOldPromises(PhaseOne):
    """A promise still counts after its disk was replaced (S25)."""

    def is_replaced(self, acceptor: str, table: DiskTable) -> bool:
        """Take every disk for the current one."""
        return False


class IgnoresTheFloor(PaxosAcceptor):
    """A new disk reports nothing accepted where the old one may have voted (S25c)."""

    def _floor_of(self, admit: Admit) -> int:
        return 0
