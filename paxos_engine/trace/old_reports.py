"""Tells when the votes that old promises report can be forgotten.

A leader that was away for minutes gets promises with thousands of votes. Whoever keeps those would
make every later checkpoint several times as large and slow.
"""

from collections.abc import Iterable
from typing import Final

from paxos_engine.roles.messages import AcceptedReport

SWEEP_INSTANCES: Final = 1_000
"""The compacted instances between two searches for old reports. A short run keeps them all."""


def is_sweep_due(compacted: int, swept_up_to: int) -> bool:
    """Return whether enough instances have been compacted since the last search."""
    return compacted >= swept_up_to + SWEEP_INSTANCES


def are_compacted(reports: Iterable[AcceptedReport], compacted: int) -> bool:
    """Return whether there are reports, and all are about instances up to `compacted`."""
    return 0 < max((report.instance for report in reports), default=0) <= compacted
