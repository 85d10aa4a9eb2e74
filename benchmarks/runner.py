"""Runs the selected benchmarks, shows progress, and prints each table as soon as it is done."""

import json
from collections.abc import Sequence
from contextlib import nullcontext
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import TextIO

from rich.console import Console
from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn, TimeElapsedColumn

from benchmarks import aims, headline, report, suite
from benchmarks.measuring import machine, versions
from benchmarks.measuring.harness import Table
from benchmarks.measuring.scale import LONG, QUICK, USUAL, Scale

SCALES = {scale.name: scale for scale in (QUICK, USUAL, LONG)}


@dataclass(frozen=True, slots=True)
class Options:
    """The options of `paxos-tui bench`."""

    only: Sequence[str] = ()
    scale: str = "usual"
    as_json: bool = False
    with_aims: bool = False
    baseline: Path | None = None

    @property
    def names(self) -> Sequence[str]:
        """The benchmarks to run."""
        everything = self.scale == "long" and not self.with_aims
        return self.only or (tuple(suite.BENCHMARKS) if everything else headline.BENCHMARKS)

    def error(self) -> str:
        """Return a message about the first invalid option, or an empty string."""
        for name in self.only:
            if name not in suite.BENCHMARKS:
                return f"--only: no benchmark {name!r}: choose from {', '.join(suite.BENCHMARKS)}"
        if self.baseline and not versions.is_checkout(self.baseline):
            return f"--baseline: {str(self.baseline)!r} is not a checkout of paxos-tui"
        return ""


class ProgressBar:
    """Shows a bar on a terminal, and one line for each step elsewhere."""

    def __init__(self, stream: TextIO, names: Sequence[str]) -> None:
        self._names = names
        self._bar = Progress(
            BarColumn(20),
            MofNCompleteColumn(),
            TimeElapsedColumn(),
            TextColumn("{task.description}", markup=False),
            console=Console(file=stream),
            auto_refresh=False,  # a refresh thread would disturb the samples
            transient=True,
            redirect_stdout=False,
        )
        self._task = self._bar.add_task("", total=len(names))

    def show(self, benchmark: str, step: str) -> None:
        """Show the step that starts now."""
        text = f"{benchmark}: {step}"
        done = self._names.index(benchmark)
        if self._bar.console.is_interactive:
            self._bar.start()
            self._bar.update(self._task, completed=done, description=text, refresh=True)
        else:
            self._bar.console.out(f"[{done + 1}/{len(self._names)}] {text}", highlight=False)

    def hide(self) -> None:
        """Erase the bar until the next step."""
        self._bar.live.stop()


def bench(options: Options, out: TextIO, err: TextIO) -> bool:
    """Print results to `out` and progress to `err`; return whether every benchmark succeeded."""
    host = machine.describe()  # first, so that the load average does not include this run
    console = None if options.as_json else report.console_for(out)
    if console:
        report.show(host, {}, console)
    with versions.staged(options.baseline) if options.baseline else nullcontext() as baseline:
        scale = replace(SCALES[options.scale], baseline=baseline)
        results = _run(options.names, scale, console, err)
    if options.as_json:
        verdicts = aims.as_data(results) if options.with_aims else None
        out.write(json.dumps(report.as_data(host, scale.name, results, verdicts)) + "\n")
    else:
        out.write(headline.as_markdown(results, scale))
        if options.with_aims:
            out.write(aims.as_markdown(results))
    return all(table.title != suite.FAILED for tables in results.values() for table in tables)


def _run(
    names: Sequence[str], scale: Scale, console: Console | None, err: TextIO
) -> report.Results:
    results: dict[str, list[Table]] = {name: [] for name in names}
    bar = ProgressBar(err, names)
    try:
        for name, tables in results.items():
            for table in suite.run(name, scale, partial(bar.show, name)):
                tables.append(table)
                if console:
                    bar.hide()
                    report.show_table(name, table, console)
    finally:
        bar.hide()
    return results
