"""Throughput when all commands are submitted at once, compared with a closed loop."""

from functools import partial
from typing import Final

from benchmarks.measuring.harness import Progress, Sampler, Table, interleave, make_rows
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import LONG, Scale
from benchmarks.systems import ours

BURST_AGAINST: Final = 1_024
"""Outstanding commands in the closed loop that serves as the reference."""


def measure(scale: Scale, progress: Progress) -> list[Table]:
    """Return the burst rate and the steady rate."""
    commands = scale.commands if scale.is_quick else LONG.commands
    samplers: dict[str, Sampler] = {
        "steady": partial(run_isolated, ours.load, BURST_AGAINST, scale.seconds, scale.warm_up),
        "burst": partial(run_isolated, ours.burst, commands),
    }
    title = f"{commands:,} commands at once, against {BURST_AGAINST:,} outstanding"
    return [Table(title, make_rows(interleave(samplers, scale.rounds, progress), ["steady"]))]
