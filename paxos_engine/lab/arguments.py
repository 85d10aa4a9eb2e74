"""Checks the arguments with which a program asks for a new lab."""

from paxos_engine.roles.revisions.selection import CURRENT_REVISION, FIRST_REVISION
from paxos_engine.scenarios.model import DEFAULT_START, Setup
from paxos_engine.scenarios.origins import Origin, built_in_origin
from paxos_engine.scenarios.parser import MAX_NODES
from paxos_engine.simulation.cut import LabError


def new_origin(source: str, acceptors: int, leaders: int, revision: int | None) -> Origin:
    """Return the built-in start `source`, by default in the current revision; or raise LabError."""
    for kind, count in (("acceptors", acceptors), ("leaders", leaders)):
        if not 1 <= count <= MAX_NODES[kind]:
            raise LabError(f"the lab has 1 to {MAX_NODES[kind]} {kind}, not {count}")
    revision = CURRENT_REVISION if revision is None else known_revision(revision)
    timers = source == DEFAULT_START
    start = Setup(acceptors, leaders, timers=timers, source=source, revision=revision)
    return built_in_origin(start)


def known_revision(revision: int) -> int:
    """Return `revision`, or raise LabError if the protocol has none such."""
    if type(revision) is not int or not FIRST_REVISION <= revision <= CURRENT_REVISION:
        known = f"{FIRST_REVISION} to {CURRENT_REVISION}"
        raise LabError(f"the protocol has the revisions {known}, not {revision!r}")
    return revision
