"""CPU time of the UI thread for a frame and for a table page, on synthetic events."""

import json
import sys
import tempfile
from functools import partial
from pathlib import Path
from typing import Final

from benchmarks.measuring.harness import Progress, Sample, Sampler, Table, interleave, make_rows
from benchmarks.measuring.scale import Scale
from benchmarks.ui import terminal

FRAME: Final = (sys.executable, "-m", "benchmarks.ui.frame_app")
FRAMES: Final = {"idle": 0, "1,000 events a frame": 1_000}
INSTANCES: Final = (1_000, 1_000_000)
FIRST_AND_PAGE: Final = ("ms a page", "ms first frame")


def frames(scale: Scale, progress: Progress) -> Table:
    """Return the cost of applying one frame's events and painting it."""
    rows = []
    for case, events in FRAMES.items():
        samplers: dict[str, Sampler] = {
            "full repaint": partial(frame, "everything", 1_000, events, "ms a frame"),
            "single messages": partial(frame, "messages", 1_000, events, "ms a frame"),
            "console": partial(frame, "changed", 1_000, events, "ms a frame"),
        }
        rows += make_rows(interleave(samplers, scale.rounds, progress), ["full repaint"], case)
    return Table("a frame, in CPU time of the UI thread", rows)


def pages(scale: Scale, progress: Progress) -> Table:
    """Return the cost of scrolling the instance table by one page."""
    samplers: dict[str, Sampler] = {
        f"{instances:,} instances": partial(frame, "changed", instances, 0, *FIRST_AND_PAGE)
        for instances in INSTANCES
    }
    results = interleave(samplers, scale.rounds, progress)
    return Table(
        "the table of instances, in CPU time of the UI thread",
        make_rows(results, [f"{INSTANCES[0]:,} instances"]),
    )


def frame(mode: str, instances: int, events: int, *figures: str) -> Sample:
    """Run `frame_app` in a pty, and return the named figures."""
    with tempfile.TemporaryDirectory() as directory:
        report = Path(directory) / "figures.json"
        command = (*FRAME, mode, str(instances), str(events), str(report))
        with terminal.started(command) as screen:
            screen.wait_for_exit()
        found = json.loads(report.read_text(encoding="utf-8"))
        return {name: found[name] for name in figures}
