"""Runs the same measurement on this checkout and on an earlier one, the baseline.

Code that runs on the baseline may use only the released API and commands.
"""

import compileall
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.measuring.harness import Sample, Sampler
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale

ROOT: Final = Path(__file__).resolve().parents[2]
PACKAGES: Final = ("paxos_engine", "paxos_tui")
BASELINE: Final = "baseline"


def is_checkout(directory: Path) -> bool:
    """Return whether `directory` contains the program's packages."""
    return all((directory / package / "__init__.py").is_file() for package in PACKAGES)


def precompile(root: Path) -> None:
    """Compile the packages under `root`, as pip would, so that no sample includes that time."""
    for package in PACKAGES:
        compileall.compile_dir(root / package, quiet=2)


@contextmanager
def staged(checkout: Path) -> Iterator[Path]:
    """Yield a compiled copy of the program in `checkout`, without that version's benchmarks."""
    with tempfile.TemporaryDirectory() as name:
        copy = Path(name)
        for directory in (*PACKAGES, "themes"):
            if (checkout / directory).is_dir():
                shutil.copytree(checkout / directory, copy / directory)
        precompile(copy)
        yield copy


def run_on(root: Path, sampler: Sampler) -> Sample:
    """Take a sample in a new process that imports the program from `root`."""
    sys.path.insert(0, str(root))  # a spawned process inherits the search path
    try:
        return run_isolated(sampler)
    finally:
        sys.path.remove(str(root))


def time_command(root: Path, *arguments: str) -> Sample:
    """Return the wall time of a `paxos-tui` command of the version in `root`.

    Raises:
        RuntimeError: the command failed.
    """
    start = time.perf_counter()
    process = subprocess.run(
        [sys.executable, "-m", "paxos_tui", *arguments],
        cwd=root,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        text=True,
        check=False,
    )
    if process.returncode:
        error = process.stderr.strip().rpartition("\n")[2]
        raise RuntimeError(f"paxos-tui {arguments[0]} exited with {process.returncode}: {error}")
    return {"s": time.perf_counter() - start}


def command_samplers(scale: Scale, *arguments: str) -> dict[str, Sampler]:
    """Return samplers that time a command in this checkout and in the baseline, if any."""
    precompile(ROOT)
    roots = {"ours": ROOT, BASELINE: scale.baseline}
    return {name: partial(time_command, root, *arguments) for name, root in roots.items() if root}
