"""Disk tables: the highest known disk number of each node whose disk was replaced.

Each disk of a node has a number, from 1. A table leaves out first disks, so it is empty until a
disk is replaced. (The crash vector of Michael, Ports, Sharma and Szekeres, "Recovering Shared
Objects Without Stable Storage", 2017.)
"""

from typing import Final

DiskTable = tuple[tuple[str, int], ...]
"""(node, disk number) pairs, sorted by node."""

FIRST_DISK: Final = 1


def disk_of(table: DiskTable, node: str) -> int:
    """Return the highest disk number of `node` that `table` knows."""
    return dict(table).get(node, FIRST_DISK)


def merge_tables(one: DiskTable, other: DiskTable) -> DiskTable:
    """Return the table with the higher disk number of each node."""
    if not other:
        return one
    highest = dict(one)
    for node, disk in other:
        if disk > highest.get(node, FIRST_DISK):
            highest[node] = disk
    return tuple(sorted(highest.items()))


def describe_table(table: DiskTable) -> str:
    """Format a table as `disk 2 of A1, disk 3 of L2`."""
    return ", ".join(f"disk {disk} of {node}" for node, disk in table)
