"""Wall time of `check`, `explain` and `replay --ladder` on a large recording."""

import tempfile
import time
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.measuring import versions
from benchmarks.measuring.harness import Progress, Sample, Table, interleave, make_rows
from benchmarks.measuring.scale import Scale
from benchmarks.traces import trace

COMMANDS: Final = 20_000
JSON: Final = "json alone"


def measure(scale: Scale, progress: Progress) -> list[Table]:
    """Record one run, and time each command on that file."""
    count = 200 if scale.is_quick else COMMANDS
    table = Table(f"a recording of {count:,} commands")
    with tempfile.TemporaryDirectory() as directory:
        path = Path(directory) / "run.jsonl"
        progress(f"recording {count:,} commands")
        # The older version writes the file, so that both can read it.
        writer = scale.baseline or versions.ROOT
        versions.time_command(writer, "run", "--commands", str(count), "--record", str(path))
        for case, arguments in {
            "check": ("check",),
            "explain": ("explain", "--instance", str(count)),
            "replay --ladder": ("replay", "--ladder"),
        }.items():
            samplers = versions.command_samplers(scale, *arguments, str(path))
            samplers[JSON] = partial(_time_parsing, path)
            results = interleave(samplers, scale.capped_rounds(1), progress)
            table.rows += make_rows(results, [JSON, versions.BASELINE], case)
        table.notes.append(
            f"{JSON}: json.loads on each line of the {path.stat().st_size / 1e6:,.0f} MB"
        )
    return [table]


def _time_parsing(path: Path) -> Sample:
    start = time.perf_counter()
    trace.parse(path)
    return {"s": time.perf_counter() - start}
