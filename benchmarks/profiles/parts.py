"""Attributes profile samples to parts of the program. Each directory is one part."""

import linecache
import re
from collections.abc import Iterable
from functools import cache
from pathlib import Path
from typing import Final

type Location = tuple[str, int]
"""A file name and a line number."""

ROOT: Final = Path(__file__).parents[2]

PACKAGES: Final = ("paxos_engine", "paxos_tui", "benchmarks")

ELSEWHERE: Final = "elsewhere"
"""The part for stacks without any of our code, such as interpreter start-up."""

SELECTORS: Final = "/selectors.py"
CALL: Final = re.compile(r"\.(sendto|recvfrom|recv)\(")
"""Socket calls have no Python frame, so they are recognised by the calling line."""


def part_of(module: str) -> str:
    """Return the part of a module: its directory within the checkout."""
    return module.rpartition("/")[0] or ELSEWHERE


@cache
def module_of(file: str) -> str:
    """Return a file's path within the checkout, or an empty string if it is not our code."""
    path = Path(file)
    if not path.is_relative_to(ROOT):
        return ""
    module = path.relative_to(ROOT).as_posix()
    return module if module.partition("/")[0] in PACKAGES else ""


def part_at(stack: Iterable[Location]) -> str:
    """Return the part of our innermost frame in `stack`, which is ordered innermost first.

    Library code and generated code count for their caller. Socket calls are listed separately.
    """
    for file, line in stack:
        if file.endswith(SELECTORS):
            return "system call: select"
        if module := module_of(file):
            call = CALL.search(linecache.getline(file, line))
            return f"system call: {call[1]}" if call else part_of(module)
    return ELSEWHERE
