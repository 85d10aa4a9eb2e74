"""Milestones: the notable events at which stepping through a trace stops."""

from typing import Final

from paxos_engine.roles import events as ev

DOWN_OR_UP: Final = (ev.Failed, ev.Paused, ev.Crashed, ev.Recovered, ev.Resumed, ev.Restarted)

MILESTONES: Final = frozenset((
    ev.Prepared, ev.BecamePrimary, ev.Yielded, ev.GapFound, ev.GapFilled,
    *DOWN_OR_UP, ev.NewDisk, ev.Admitted,
    ev.FaultsChanged, ev.WrittenOff, ev.Skipped, ev.Violation,
))  # fmt: skip
"""Event types that change the cluster's situation.

Phase 1 starts, the primary changes, a node or the network fails, a disk is replaced, or a leader is
written off. Decisions are detected by the view instead.
"""


def is_turn(entry: ev.Entry) -> bool:
    """Return whether the entry is one of the `MILESTONES` (unrelated to a node's turn)."""
    return type(entry.event) in MILESTONES


def instance_of(entry: ev.Entry) -> int | None:
    """Return the instance that an entry is about; None if it is about none."""
    instance = getattr(entry.event, "instance", None)
    # Instances begin at 1. An event says 0 for none, as the answer to a command that was given up.
    return instance if isinstance(instance, int) and instance > 0 else None
