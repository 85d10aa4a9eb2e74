"""A running system of several processes, as the `cluster` benchmark sees it."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from benchmarks.measuring.driver import Submit


class Deployed(NamedTuple):
    """How to submit a command, and the process ids of each kind of node."""

    submit: Submit
    pids: Mapping[str, Sequence[int]]


def takeover_figures(seconds: float, heartbeat: float) -> dict[str, float]:
    """Return the duration of a takeover, also in the system's own heartbeat intervals."""
    return {"ms": seconds * 1e3, "heartbeat intervals": seconds / heartbeat}
