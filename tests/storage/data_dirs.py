"""Opens the data directory that the storage tests use."""

from pathlib import Path

from paxos_engine.storage.datadir import DataDir


def open_dir(path: Path, **more: bool) -> DataDir:
    """Open the directory of a cluster of one leader and three acceptors."""
    return DataDir(path, ["L1"], ["A1", "A2", "A3"], **more)  # type: ignore[arg-type]
