"""What the causes of a wait have in common: their type, their remedy, and who is unavailable."""

from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from paxos_engine.roles.events import Entry
from paxos_engine.trace.view.nodeview import NodeView
from paxos_engine.why.reason import Reason, because

_UNBLOCKING: Final = ("recover", "resume", "heal", "new disk", "write off")
"""The remedies without which a command is never answered."""


class Cause(NamedTuple):
    """The reason why a command or a new disk still waits, with its remedy.

    Args:
        reason: the sentence that states the cause.
        remedy: see `Explanation`; None if the cluster cannot recover.
        details: further sentences about the cause.
        others: names the faults of the cause that `reason` leaves out.
        may_last: whether waiting may be in vain, though there is no remedy to offer.
    """

    reason: Reason
    remedy: tuple[str, ...] | None = ()
    details: tuple[Reason, ...] = ()
    others: str = ""
    may_last: bool = False

    @property
    def is_blocking(self) -> bool:
        """Whether waiting alone never ends it."""
        return self.remedy is None or any(verb in self.remedy for verb in _UNBLOCKING)

    @property
    def in_short(self) -> str:
        """The whole cause, for a status line."""
        return (
            f"{self.reason.in_short}, with {self.others}" if self.others else self.reason.in_short
        )

    @property
    def lines(self) -> tuple[Reason, ...]:
        """All sentences: the cause, the details, then the remedy."""
        if self.remedy is None:
            return (self.reason, *self.details, because("no help"))
        if self.reason.kind == "cause unseen" or (self.may_last and not self.remedy):
            return (self.reason, *self.details)
        kind, *nodes = self.remedy or ("wait",)
        return (self.reason, *self.details, because(f"help: {kind}", nodes=tuple(nodes)))


def recovery_remedy(nodes: Iterable[NodeView], count: int) -> tuple[str, ...] | None:
    """Return the remedy that recovers `count` of `nodes`; None if too few can recover."""
    recoverable = [node for node in nodes if _can_recover(node)][:count]
    if len(recoverable) < count:
        return None
    paused = all(node.status == "paused" for node in recoverable)
    return ("resume" if paused else "recover", *(node.name for node in recoverable))


def _can_recover(node: NodeView) -> bool:
    return node.status != "broken" and not node.has_lost_its_disk


def status_reasons(nodes: Iterable[NodeView]) -> Iterator[Reason]:
    """Yield one sentence per status, naming the unavailable nodes that have it."""
    found: dict[str, list[NodeView]] = {}
    for node in nodes:
        found.setdefault(
            "joining" if node.status == "up" and node.is_joining else node.standing, []
        ).append(node)
    for status, group in found.items():
        names = tuple(node.name for node in group)
        yield because("away", status_entries(group), nodes=names, standing=status)


def status_entries(nodes: Iterable[NodeView]) -> Iterator[Entry | None]:
    """Yield the entry by which each node got its status."""
    return (node.changed for node in nodes)
