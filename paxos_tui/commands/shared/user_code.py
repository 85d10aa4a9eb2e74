"""Loads the user's own Paxos for a command."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING

from paxos_tui.commands.shared.errors import fail
from paxos_tui.text import visible

if TYPE_CHECKING:
    from paxos_engine.grader.program import Program


@contextlib.contextmanager
def playable_code(path: Path | None) -> Iterator[Program | None]:
    """Make the file at `path`, if any, available to labs and scenarios; exit if it cannot start."""
    if path is None:
        yield None
        return
    from paxos_engine.grader.lab import as_rules
    from paxos_engine.grader.program import Program
    from paxos_engine.grader.stages import first_error
    from paxos_engine.grader.steps import CodeError

    try:
        program = Program(path)
    except CodeError as error:
        fail(visible(f"{path}: {error}", full=True))
    with program, as_rules(program):
        if step := first_error(program):
            fail(visible(f"{path}: {step.error_text}", full=True))
        yield program
