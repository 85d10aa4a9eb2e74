"""The time and memory in which `paxos-tui grade` finds a bug, or passes a correct file."""

import contextlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import psutil  # type: ignore[import-untyped]

from benchmarks.grading import log_variants as logs
from benchmarks.grading.paxos_variants import RARE_BUGS, STYLES, USUAL_BUGS, variant
from benchmarks.measuring.harness import Progress, Sample, Table, make_rows
from benchmarks.measuring.scale import Scale

TITLE: Final = "paxos-tui grade, from its start to its exit"
CORRECT: Final = "a correct file"
STYLE: Final = "the slowest correct style"
USUAL: Final = "the slowest usual bug"
RARE: Final = "the slowest rare bug"
LOG: Final = "the slowest correct log"
LOG_BUG: Final = "the slowest bug in a log"

POLL_SECONDS: Final = 0.05


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield the table of the correct files, and of the bugs."""
    groups = {
        USUAL: {name: variant(edits) for name, edits in USUAL_BUGS.items()},
        CORRECT: {CORRECT: variant({})},
        STYLE: {style: variant({}, style) for style in STYLES},
        LOG_BUG: {n: logs.log_variant(edits) for n, edits in (logs.UNSAFE | logs.STUCK).items()},
        LOG: {style or "example": logs.log_variant({}, style) for style in ("", *logs.STYLES)}
        | {"a no-op first": logs.log_variant(logs.BARRIER)},
    }
    if scale.is_long:
        groups[RARE] = {name: variant(edits) for name, edits in RARE_BUGS.items()}
    if scale.is_quick:
        groups = {USUAL: dict([next(iter(groups[USUAL].items()))])}
    samples: dict[str, list[Sample]] = {name: [] for name in groups}
    slowest = {}
    for _ in range(scale.capped_rounds(1)):
        for group, files in groups.items():
            progress(group)
            code = 0 if group in (CORRECT, STYLE, LOG) else 1
            found = {name: _grade(name, source, code) for name, source in files.items()}
            slowest[group] = max(found, key=lambda name: found[name]["s"])
            samples[group].append(found[slowest[group]])
    notes = [f"{group}: {name}" for group, name in slowest.items() if name != group]
    notes.append("CPU time and memory are those of all its processes")
    yield Table(TITLE, make_rows(samples, [CORRECT]), notes)


def _grade(name: str, source: str, exit_code: int) -> Sample:
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder, "mine.py")
        path.write_text(source, encoding="utf-8")
        command = [sys.executable, "-m", "paxos_tui", "grade", str(path)]
        start = time.perf_counter()
        peak = 0
        cpu = {}
        with psutil.Popen(command, stdout=subprocess.DEVNULL) as process:
            while process.poll() is None:
                with contextlib.suppress(psutil.Error):
                    family = [process, *process.children(recursive=True)]
                    peak = max(peak, sum(member.memory_info().rss for member in family))
                    cpu.update({member.pid: sum(member.cpu_times()[:2]) for member in family})
                time.sleep(POLL_SECONDS)
        seconds = time.perf_counter() - start
    if process.returncode != exit_code:
        raise RuntimeError(f"grade ended with {process.returncode} for {name}")
    return {"s": seconds, "CPU s": sum(cpu.values()), "MB": peak / 1e6}
