"""Lays out the steps of an advice for the terminal."""

from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from paxos_engine.distributed.advice_text import Step


def steps_text(heading: str, steps: Iterable[Step]) -> str:
    """Return an empty line, the heading, and the list of steps."""
    from paxos_engine.distributed.log_format import printable
    from paxos_tui.wrapping import output_width

    return "\n".join(["", heading, *map(printable, step_lines(steps, output_width()))])


def step_lines(steps: Iterable[Step], width: int) -> Iterator[str]:
    """Yield the lines of the advice. A command is never broken, so that it can be copied."""
    from paxos_tui.wrapping import wrap

    for step in steps:
        if len(line := f"- {step}") <= width:
            yield line
            continue
        yield from wrap(f"- {step.text}", 2, width=width)
        if step.command:
            yield f"  {step.command}"
