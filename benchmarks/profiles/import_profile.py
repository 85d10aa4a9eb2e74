"""Import time of the console by package, compared with a bare Textual app."""

import re
import subprocess
import sys
from collections import Counter
from collections.abc import Mapping
from functools import partial
from typing import Final

from benchmarks.measuring.harness import Progress, Sample, Sampler, Table, interleave, make_rows
from benchmarks.measuring.scale import Scale
from benchmarks.ui.console import STARTS

IMPORTS: Final = {
    "console": "import paxos_tui.cli, paxos_tui.console.app",
    "bare app": "import benchmarks.ui.bare_app",
}

GROUPS: Final[Mapping[str, str]] = {
    "textual": "textual and rich",
    "rich": "textual and rich",
    "paxos_engine": "paxos_engine",
    "paxos_tui": "paxos_tui",
    "click": "click",
}
"""The table row for each package."""

STANDARD = "standard library"
OTHER = "other packages"
ALL = "all"

LINE: Final = re.compile(r"^import time:\s*(\d+) \|\s*\d+ \|\s*(\S+)\s*$", re.MULTILINE)
"""Matches a line of `-X importtime`: self time, cumulative time (both in us) and module."""


def table(scale: Scale, progress: Progress) -> Table:
    """Return the import time of each group of packages."""
    samplers: dict[str, Sampler] = {
        name: partial(import_times, code) for name, code in IMPORTS.items()
    }
    for sampler in samplers.values():
        sampler()  # fills the bytecode cache
    results = interleave(samplers, STARTS * scale.rounds, progress)
    groups = dict.fromkeys([*GROUPS.values(), STANDARD, OTHER, ALL])
    rows = {
        group: [
            {f"{name}, ms": samples[turn][group] for name, samples in results.items()}
            for turn in range(STARTS * scale.rounds)
        ]
        for group in groups
    }
    notes = [
        "self time of each package's modules, without their own imports",
        "measured with python -X importtime, which adds some overhead per module",
    ]
    return Table("imports at the start", make_rows(rows), notes)


def import_times(code: str) -> Sample:
    """Return the milliseconds that a fresh interpreter spends on imports, by group, and in all."""
    command = (sys.executable, "-X", "importtime", "-c", code)
    done = subprocess.run(command, capture_output=True, text=True, check=True)
    return {group: us / 1e3 for group, us in by_group(done.stderr).items()}


def by_group(output: str) -> dict[str, int]:
    """Parse `-X importtime` output into microseconds per group and in total."""
    spent: Counter[str] = Counter(dict.fromkeys([*GROUPS.values(), STANDARD, OTHER], 0))
    for us, module in LINE.findall(output):
        spent[group_of(module)] += int(us)
    return {**spent, ALL: spent.total()}


def group_of(module: str) -> str:
    """Return the group of a module, by its full name."""
    package = module.partition(".")[0]
    return GROUPS.get(package, STANDARD if package in sys.stdlib_module_names else OTHER)
