"""Tells a client node that the leaders got different results, so that it refuses commands."""

from collections.abc import Collection, Iterable
from typing import Final

from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.state_hashes import (
    describe_differences,
    differing_instance,
    last_common_instance,
)
from paxos_engine.roles.new_disks.disks import disk_of

GONE_SECONDS: Final = 2.0
"""A leader that is written off counts until it has reported no hash for this long."""


class LeaderComparison:
    """Remembers that two leaders differ, until they agree or one of them has a new disk.

    It is not enough that one of them stops: that may be the one that has given the answers.
    """

    def __init__(self, written_off: Collection[str] = ()) -> None:
        self._written_off = written_off
        self._reports: dict[str, NodeStatus] = {}  # the last with a hash, by leader
        self._reported_at: dict[str, float] = {}
        self._instances: dict[tuple[str, str], int] = {}  # up to which each pair differs

    @property
    def difference(self) -> str:
        """Which leaders differ; empty if none do."""
        return describe_differences(self._instances)

    def update(self, reports: Iterable[NodeStatus], now: float) -> None:
        """Take in the leaders' new reports."""
        for report in reports:
            name = report.name
            if disk_of(report.disks, name) > disk_of(self._reports.get(name, report).disks, name):
                self._forget(name)
            if report.state_hash is not None:
                self._reports[name] = report
                self._reported_at[name] = now
                self._compare(report)
        for name in self._written_off:
            if now - self._reported_at.get(name, now) > GONE_SECONDS:
                self._forget(name)

    def _compare(self, report: NodeStatus) -> None:
        for name, peer in self._reports.items():
            pair = (min(name, report.name), max(name, report.name))
            if (instance := differing_instance(report, peer)) is not None:
                self._instances.setdefault(pair, instance)
            # Equal hashes from before the difference prove nothing.
            elif (last_common_instance(report, peer) or 0) >= self._instances.get(pair, 0):
                self._instances.pop(pair, None)

    def _forget(self, name: str) -> None:
        self._reports.pop(name, None)
        self._instances = {pair: at for pair, at in self._instances.items() if name not in pair}
