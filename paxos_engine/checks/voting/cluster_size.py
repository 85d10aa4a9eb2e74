"""The number of acceptors and the quorum of a plain log, which has no header to state them."""

from typing import Final, NamedTuple

from paxos_engine.trace.recording.forms import quoted
from paxos_engine.trace.recording.plain.log import PlainLog
from paxos_engine.trace.wording import counted

MIN_ACCEPTORS: Final = 3
"""This many are assumed even if fewer have written a line."""

MAX_ACCEPTORS: Final = 1_000
"""Some rules cost time for each acceptor. More names mean that `node` holds something else."""


class ClusterSizeError(ValueError):
    """The given number of acceptors or size of a quorum does not fit the log."""


class ClusterSize(NamedTuple):
    """How many acceptors there are, and how many of their votes choose a value."""

    acceptors: int
    phase2: int


def assumed_size(log: PlainLog, acceptors: int | None, phase2: int | None) -> ClusterSize:
    """Return the size as given, by default that of the nodes that promise or vote, and a majority.

    Raises:
        ClusterSizeError: `acceptors` is too low, `phase2` too high, or the log has too many nodes.
    """
    acceptors = acceptors or max(MIN_ACCEPTORS, len(log.acceptors))
    phase2 = phase2 or acceptors // 2 + 1
    if len(log.acceptors) > MAX_ACCEPTORS:
        raise ClusterSizeError(f"over {MAX_ACCEPTORS:,} nodes promise or vote: give each one name")
    if acceptors < len(log.acceptors):
        voters = f"{len(log.acceptors):,} nodes promise or vote"
        raise ClusterSizeError(
            f"{voters}, so there cannot be only {counted(acceptors, 'acceptor')}"
        )
    if phase2 > acceptors:
        raise ClusterSizeError(f"a quorum of {phase2:,} needs more than {acceptors:,} acceptors")
    return ClusterSize(acceptors, phase2)


def size_with_deciders(log: PlainLog, size: ClusterSize, phase2: int | None) -> ClusterSize | None:
    """Return the size if the nodes that only decide are acceptors too; None if it stays `size`.

    Where no acceptor decides, the nodes that do are learners of their own.
    """
    nodes = len(log.acceptors.keys() | log.deciders.keys())
    if nodes <= size.acceptors or log.acceptors.keys().isdisjoint(log.deciders):
        return None
    return assumed_size(log, nodes, phase2)


def size_doubt(log: PlainLog, size: ClusterSize, larger: ClusterSize) -> str:
    """Return the reason for a log whose verdict differs between two sizes."""
    node = min(log.deciders.keys() - log.acceptors.keys())
    return (
        f"the verdict depends on whether nodes that only decide, such as {quoted(node)}, are"
        f" acceptors too. If all are, give --acceptors {larger.acceptors}. If none is, give"
        f" --acceptors {size.acceptors}"
    )
