"""Tells the promises that a leader has heard from those that were only made."""

from collections import defaultdict
from collections.abc import Iterator
from typing import Final, NamedTuple

from paxos_engine.roles import events as ev
from paxos_engine.trace.view.takeovers import Takeover
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.reason import Reason, because

type Promises = list[tuple[ev.Entry, ev.Promised]]

UNHEARD: Final = {
    "lost": "promise lost",
    "under way": "promise under way",
    "arrived": "promise too late",
}
"""The fate of a promise that the leader has not used -> the kind of sentence that says so."""


class Heard(NamedTuple):
    """The promises that a takeover rests on.

    Args:
        promises: those that reached the leader in time, if `is_certain`; else those that may have.
        is_certain: whether the evidence shows which ones reached it.
    """

    promises: Promises
    is_certain: bool

    @property
    def acceptors(self) -> tuple[str, ...]:
        """The acceptors that made the promises."""
        return tuple(sorted({entry.node for entry, _ in self.promises}))

    @property
    def entries(self) -> list[ev.Entry]:
        """The entries of the promises."""
        return [entry for entry, _ in self.promises]


def promises_needed(evidence: Evidence, takeover: Takeover) -> int:
    """Return how many promises complete the takeover's phase 1."""
    return max(evidence.quorum) if takeover.admits_a_disk else evidence.quorum[0]


def promises_heard(evidence: Evidence, takeover: Takeover) -> Heard:
    """Return the promises that reached the leader before its phase 1 was over."""
    end = takeover.became_primary or takeover.ended
    needed = promises_needed(evidence, takeover)
    made = [found for found in _made(takeover) if end is None or found[0].seq < end.seq]
    is_certain = _shows_arrivals(evidence, takeover)
    if is_certain:
        made = [found for found in made if _is_in_time(evidence, takeover, found[0].node, end)]
    names = {entry.node for entry, _ in made}
    cited = _cited(evidence, takeover)
    if cited <= names and len(cited) >= needed:  # else they are for one instance, or too few
        return Heard([found for found in made if found[0].node in cited], is_certain=True)
    needed_them_all = takeover.became_primary is not None and len(names) <= needed
    return Heard(made, is_certain or needed_them_all)


def unheard_promises(evidence: Evidence, takeover: Takeover, heard: Heard) -> Iterator[Reason]:
    """Say what became of the promises that were made, but are not among `heard`."""
    if not _shows_arrivals(evidence, takeover):
        return
    groups: defaultdict[str, dict[str, ev.Entry | None]] = defaultdict(dict)
    for entry, _ in _made(takeover):
        if entry.node not in heard.acceptors:
            fate = evidence.arrivals.of_promise(entry.node, takeover.number)
            groups[fate.state][entry.node] = fate.entry or entry
    fields = {"leader": takeover.prepared.node, "number": takeover.number}
    for state, kind in UNHEARD.items():
        if group := groups[state]:
            yield because(kind, group.values(), acceptors=tuple(sorted(group)), **fields)


def _made(takeover: Takeover) -> Promises:
    return [
        (promise, promise.event)
        for promise in takeover.promises
        if isinstance(promise.event, ev.Promised)
    ]


def _shows_arrivals(evidence: Evidence, takeover: Takeover) -> bool:
    return evidence.arrivals.are_known_since(takeover.earlier_use or takeover.prepared)


def _is_in_time(
    evidence: Evidence, takeover: Takeover, acceptor: str, end: ev.Entry | None
) -> bool:
    state, entry = evidence.arrivals.of_promise(acceptor, takeover.number)
    return state == "arrived" and entry is not None and (end is None or entry.seq < end.seq)


def _cited(evidence: Evidence, takeover: Takeover) -> set[str]:
    """Return the acceptors whose promises the takeover's first proposal cites."""
    header = evidence.view.header
    if header is not None and header.mode == "classic":
        return set()  # proposals name the promises for their instance
    for _, proposed in evidence.of_node(takeover.prepared.node, ev.Proposed):
        if proposed.number == takeover.number:
            return set(map(evidence.arrivals.sender, proposed.promises))
    return set()
