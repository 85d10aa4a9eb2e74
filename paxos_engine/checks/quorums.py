"""Quorum intersection: the only invariant that depends on the configuration alone."""

from typing import Final

from paxos_engine.checks.base import Invariant, InvariantCheck, violated
from paxos_engine.roles.events import Entry, Header, Violation
from paxos_engine.roles.quorum import Quorums

QUORUMS_INTERSECT: Final = "every two quorums share an acceptor"


class ConfiguredQuorums(Quorums):
    """The quorums of a trace header, unvalidated so that the checker can report bad ones."""

    def __post_init__(self) -> None:
        """Skip validation."""


class QuorumIntersectionCheck(InvariantCheck):
    """Checks that the header's phase 1 and phase 2 quorums intersect."""

    watches = (Header,)
    rules = (
        Invariant(
            QUORUMS_INTERSECT,
            'Howard, Malkhi, Spiegelman, "Flexible Paxos", 3',
            "Each quorum of phase 1 shares an acceptor with each quorum of phase 2, so that the"
            " promises report every value that may be chosen.",
        ),
    )

    def observe(self, entry: Entry) -> Violation | None:
        """Check one trace entry, and return the violation that it reveals, if any."""
        if not isinstance(entry.event, Header):
            return None
        try:
            distinct = tuple(dict.fromkeys(entry.event.acceptors))
            Quorums(distinct, *entry.event.quorum)
        except ValueError as error:
            return violated(entry, QUORUMS_INTERSECT, "disjoint quorums", error=error)
        return None
