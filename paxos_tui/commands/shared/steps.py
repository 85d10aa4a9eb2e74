"""Lays out the steps of an advice for the terminal."""

from collections.abc import Iterable, Iterator

lazy from paxos_engine.distributed.advice_text import Step
lazy from paxos_engine.distributed.log_format import printable
lazy from paxos_tui.wrapping import output_width, wrap


def steps_text(heading: str, steps: Iterable[Step]) -> str:
    """Return an empty line, the heading, and the list of steps."""
    return "\n".join(["", heading, *map(printable, step_lines(steps, output_width()))])


def step_lines(steps: Iterable[Step], width: int) -> Iterator[str]:
    """Yield the lines of the advice. A command is never broken, so that it can be copied."""
    for step in steps:
        if len(line := f"- {step}") <= width:
            yield line
            continue
        yield from wrap(f"- {step.text}", 2, width=width)
        if step.command:
            yield f"  {step.command}"
