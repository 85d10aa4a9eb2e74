"""Code that raises, and a small cluster to run it in."""

from typing import Any, NoReturn

from paxos_engine import (
    Cluster,
    ClusterConfig,
)
from tests.runtime.driving import new_cluster


class Sum:
    """Adds up numbers, and raises on anything else."""

    total = 0

    def apply(self, value: str | bytes) -> str:
        """Add a number."""
        self.total += int(value)
        return str(self.total)

    def snapshot(self) -> bytes:
        """Return the total."""
        return str(self.total).encode()

    def restore(self, snapshot: bytes) -> None:
        """Set the total."""
        self.total = int(snapshot)


def bug(*args: object, **options: object) -> NoReturn:
    raise ValueError("a bug")


def small(**options: Any) -> Cluster:
    quick = {"acceptors": 1, "heartbeat_every": 0.02, "election_timeout": 0.1}
    return new_cluster(ClusterConfig(**quick | options))
