"""Three steps for a newcomer: see a value chosen, fail the primary, and see the history go on."""

from typing import Final

import msgspec

from paxos_engine import ClusterView
from paxos_engine.roles.values import ZERO
from paxos_engine.trace.view.reachability import newest_primary, required_quorum
from paxos_tui.picture.status import failed_primary


class GuideLine(msgspec.Struct, frozen=True):
    """What the page shows above the live cluster.

    Args:
        step: from 1 to 3.
        text: uses only words that it, or the step before, explains.
        button: the label of the button that leads on, or "".
        is_last: whether the guide is over, so that the button opens the course.
    """

    step: int
    text: str
    button: str = ""
    is_last: bool = False


COLUMNS: Final = "Each column is a computer. A1 to A5 vote on values, such as orders in a shop."
TOO_FEW: Final = (
    "Too many computers are down, so the rest have to wait. Press r to bring them back."
)
TOO_FEW_DISKS: Final = (
    "Too many computers have lost their disks. Load the page again to start anew."
)
STOPPED: Final = "You have stopped the cluster. Press space to let it go on."
IN_PAST: Final = "You are looking at the past. Press End to return to the present."
NO_PRIMARY: Final = "Wait for a computer to get a ★."
NO_LOAD: Final = "No new values are being sent. Press w to send more."


class Guide:
    """Follows the cluster, and says what a newcomer should look at or do next."""

    def __init__(self) -> None:
        self._has_read_first_step = False
        self._primary = ""  # the leader that `p` acts on, until it is down
        self._last_before_failure: int | None = None  # the highest instance that was proposed
        self._ending: GuideLine | None = None

    @property
    def asks_for_failure(self) -> bool:
        """Whether the visitor's next step is to fail the primary."""
        return self._has_read_first_step and self._last_before_failure is None

    def proceed(self, view: ClusterView) -> bool:
        """Take a click on the button; return whether it asks to fail the primary."""
        named = self._primary
        self._observe(view)
        was_asking = self.asks_for_failure and named == self._primary
        self._has_read_first_step = True
        return was_asking

    def line(self, view: ClusterView, *, has_load: bool) -> GuideLine:
        """Return the line for the present state of the cluster. Call it in every frame."""
        self._observe(view)
        if self._ending is not None:
            return self._ending
        obstacle = _obstacle(view, has_load)
        if self._last_before_failure is not None:
            return GuideLine(3, obstacle or self._takeover_text(view))
        if self._has_read_first_step:
            return GuideLine(2, obstacle) if obstacle else self._second_step(view)
        if obstacle or not view.chosen_count:
            return GuideLine(1, obstacle or f"{COLUMNS} Here comes the first…")
        chosen = "When most have voted, the value is CHOSEN: it can never change."
        return GuideLine(1, f"{COLUMNS} {chosen}", "Next")

    def _second_step(self, view: ClusterView) -> GuideLine:
        if self._primary not in view.primaries:
            return GuideLine(2, NO_PRIMARY)
        text = f"{self._primary}★ is the primary: the computer that proposes the values."
        return GuideLine(2, f"{text} What if it fails? Press p to find out.", "Make it fail")

    def _takeover_text(self, view: ClusterView) -> str:
        if successor := self._successor(view):
            return f"{successor}★ took over. Now watch it get a new value CHOSEN…"
        if view.nodes[self._primary].status == "up":
            return NO_PRIMARY
        return f"{self._primary}, which proposed the values, is down. Another takes over…"

    def _successor(self, view: ClusterView) -> str:
        """Return the primary that came after ours, or "". An older one may not know its fate."""
        ours = view.nodes[self._primary].number or ZERO
        return newest_primary(it for it in view.leaders if (it.number or ZERO) > ours) or ""

    def _observe(self, view: ClusterView) -> None:
        if self._ending is not None:
            return
        old = view.nodes.get(self._primary)
        successor = old and self._successor(view)
        if self._last_before_failure is None:
            if old is not None and old.status != "up":
                self._last_before_failure = view.matrix.highest
                self._has_read_first_step = True
            elif primary := failed_primary(view) or newest_primary(view.leaders):
                self._primary = primary
        elif self._primary in view.primaries and not successor:  # it came back in time
            self._last_before_failure = None
        elif successor and (first := _first_chosen(view, successor, self._last_before_failure)):
            text = (
                f"{successor} took over, and the values went on with #{first}."
                " None was lost or changed:"
                " the instance table has them all, and the log below it keeps every fault."
            )
            self._ending = GuideLine(3, text, "Start the course", is_last=True)


def _first_chosen(view: ClusterView, leader: str, after: int) -> int | None:
    """Return the first instance above `after` that was chosen under the number of `leader`."""
    for instance in range(after + 1, view.matrix.highest_chosen + 1):
        decision = view.matrix.chosen.get(instance)
        if decision is not None and decision[0] == view.nodes[leader].number:
            return instance
    return None


def _obstacle(view: ClusterView, has_load: bool) -> str:
    """Return why no value can be chosen, if the visitor has seen to that; else ""."""
    nodes = view.nodes.values()
    if nodes and not _can_choose(view, {node.name for node in nodes if node.status == "up"}):
        with_disk = {node.name for node in nodes if not node.has_lost_its_disk}
        return TOO_FEW if _can_choose(view, with_disk) else TOO_FEW_DISKS
    if view.fault_rules.is_partitioned:
        return "The network is cut, so the computers may have to wait. Press h to mend it."
    return "" if has_load else NO_LOAD


def _can_choose(view: ClusterView, names: set[str]) -> bool:
    """Return whether `names` include a leader and a quorum of the acceptors."""
    voters = sum(node.name in names for node in view.acceptors)
    leaders = [node for node in view.leaders if node.name in names]
    return any(voters >= required_quorum(view, leader) for leader in leaders)
