"""The time to enter the lab from a cluster or a recording, to make a move, and to undo one."""

import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.measuring import versions
from benchmarks.measuring.harness import Progress, Sample, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import Scale
from benchmarks.systems import ours
from benchmarks.traces.past import BYTES
from paxos_engine import relax_collector
from paxos_engine.lab import Lab

COMMANDS: Final = 5_000
OUTSTANDING: Final = (1, 64)
MOVES: Final = 26
"""The moves before the undo, which replays all but the last."""

AIMS_MS: Final = {"enter": 500, "step": 16, "undo": 200}

RECORDED_COMMANDS: Final = 30_000
EARLY_EVENT: Final = 500
EARLY_TITLE: Final = f"the lab at event {EARLY_EVENT} of a recording"
SAVED_TITLE: Final = f"the lab at event {EARLY_EVENT} of a saved past, which has its inputs last"
SHORT: Final = "its first tenth"
LONG: Final = "the whole file"


def measure(scale: Scale, progress: Progress) -> Iterator[Table]:
    """Yield the table of the three times, and those of a recording and of a saved past."""
    commands = min(COMMANDS, scale.commands) if scale.is_quick else COMMANDS
    table = Table(f"the lab after {commands:,} commands, with all checks")
    for outstanding in OUTSTANDING:
        progress(f"{outstanding} outstanding")
        rounds = [run_isolated(use_lab, commands, outstanding) for _ in range(scale.rounds)]
        for case in AIMS_MS:
            samples = [sample for found in rounds for sample in found[case]]
            table.rows += make_rows({f"{case}, {outstanding} out": samples})
    table.notes.append("each includes the list of choices and the state of the acceptors")
    table.notes.append("aims: " + ", ".join(f"{case} {ms} ms" for case, ms in AIMS_MS.items()))
    yield table
    yield _measure_early_event(EARLY_TITLE, _record, scale, progress)
    yield _measure_early_event(SAVED_TITLE, _save, scale, progress)


def _measure_early_event(
    title: str,
    make_files: Callable[[Path, int], tuple[Path, Path]],
    scale: Scale,
    progress: Progress,
) -> Table:
    """Compare the same moment in a recording, and in one that is ten times as long."""
    commands = RECORDED_COMMANDS // 10 if scale.is_quick else RECORDED_COMMANDS
    table = Table(title)
    with tempfile.TemporaryDirectory() as directory:
        progress(f"recording {commands:,} commands")
        long, short = make_files(Path(directory), commands)
        samplers = {
            LONG: partial(run_isolated, enter_early, str(long)),
            SHORT: partial(run_isolated, enter_early, str(short)),
        }
        table.rows += make_rows(interleave(samplers, scale.rounds, progress), [SHORT])
    table.notes.append(f"the whole file has {commands:,} commands")
    return table


def _record(directory: Path, commands: int) -> tuple[Path, Path]:
    """Return the recording of a run, and its first tenth."""
    long = directory / "long.jsonl"
    short = directory / "short.jsonl"
    versions.time_command(versions.ROOT, "run", "--commands", str(commands), "--record", str(long))
    lines = long.read_bytes().splitlines(keepends=True)
    short.write_bytes(b"".join(lines[: len(lines) // 10]))
    return long, short


def _save(directory: Path, commands: int) -> tuple[Path, Path]:
    """Return the pasts that the lab saves at the end of an unrecorded run, and after a tenth."""
    with ours.running(ours.Setup(options={"past_bytes": BYTES})) as cluster:
        ours.submit_all(cluster, commands, max(OUTSTANDING))
        lab = Lab.from_cluster(cluster)
        _, long = lab.save(directory / "long")
        _, short = Lab.from_cluster(cluster, lab.begins // 10).save(directory / "short")
    return long, short


def enter_early(path: str) -> Sample:
    """Return the time to open the lab at `EARLY_EVENT` of a recording."""
    relax_collector()
    start = time.process_time()
    Lab.from_recording(path, EARLY_EVENT).choices()
    return {"CPU ms": (time.process_time() - start) * 1e3}


def use_lab(commands: int, outstanding: int) -> dict[str, list[Sample]]:
    """Enter the lab right after the last answer, make moves and undo one; return the times."""
    relax_collector()
    found: dict[str, list[Sample]] = {case: [] for case in AIMS_MS}

    @contextmanager
    def timed(case: str) -> Iterator[None]:
        wall = time.perf_counter()
        cpu = time.thread_time()
        yield
        lab.choices()
        lab.acceptors()
        wall = time.perf_counter() - wall
        cpu = time.thread_time() - cpu
        found[case].append({"ms": wall * 1e3, "CPU ms": cpu * 1e3})

    with ours.running(ours.Setup(options={"past_bytes": BYTES})) as cluster:
        ours.submit_all(cluster, commands, outstanding)
        with timed("enter"):
            lab = Lab.from_cluster(cluster)
        for _ in range(MOVES):
            choice = lab.choices()[0]
            with timed("step"):
                if choice.messages:
                    lab.do(choice.messages[0].move())
                else:
                    lab.submit("X")
        with timed("undo"):
            lab.undo()
        assert lab.checker.checked
        assert not lab.violations
    return found
