"""Closes the nodes of a stopped cluster, without waiting for ever for a disk."""

import threading
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final

from paxos_engine.runner import timed_join
from paxos_engine.runtime.loop import NodeLoop

HANG_SECONDS: Final = 10.0
"""How long one write may hold up a stop. To leave it behind is no worse than a crash."""

POLL_SECONDS: Final = 0.1

type Step = Callable[[], None]


def close_nodes(
    loops: Sequence[NodeLoop], then: Step, attempt: Callable[[Step], None]
) -> list[str]:
    """Join the stopped `loops`, and call `then`. `attempt` runs a step and reports its error.

    Returns:
        The nodes whose disks hang. They are closed, and `then` is called, once those answer.
    """
    threads = {loop: in_background(partial(attempt, loop.join)) for loop in loops}
    hanging = [name for loop, thread in threads.items() for name in _wait_for(loop, thread)]

    def finish() -> None:
        for thread in filter(None, threads.values()):
            thread.join()
        attempt(then)

    if hanging:
        in_background(finish)
    else:
        finish()
    return hanging


def _wait_for(loop: NodeLoop, closing: threading.Thread | None) -> list[str]:
    while closing is not None and closing.is_alive():
        if names := loop.hanging_nodes(HANG_SECONDS):
            return names
        timed_join(closing, POLL_SECONDS)
    return []


def in_background(step: Step, name: str = "paxos-close") -> threading.Thread | None:
    """Return a thread that runs `step`, or None after running it here."""
    thread = threading.Thread(target=step, name=name, daemon=True)
    try:
        thread.start()
    except RuntimeError:  # the interpreter is exiting, or out of threads
        step()
        return None
    return thread
