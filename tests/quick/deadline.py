"""A pytest plugin that starts no test after a deadline, and lists the files that it cut short."""

from __future__ import annotations

import math
import time
from collections.abc import Generator
from pathlib import Path
from typing import Final

import pytest

REASON: Final = "the time of make quick is over"

WORKED: Final = pytest.StashKey[float]()
"""The seconds that the tests of this worker would have taken on an idle machine."""


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the options."""
    parser.addoption("--deadline", type=float, default=math.inf, help="in seconds since the epoch")
    parser.addoption("--min-work", type=float, default=0, help="seconds to run in any case")
    parser.addoption("--unfinished", type=Path, help="the file that gets the list")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """Count CPU time, which other programs do not inflate, unless the test waits in real time."""
    clock = time.monotonic if item.get_closest_marker("real_time") else time.process_time
    began = clock()
    result = yield
    item.config.stash[WORKED] = item.config.stash.get(WORKED, 0) + clock() - began
    return result


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Skip the test, before its fixtures are made, if it is too late."""
    has_worked = item.config.stash.get(WORKED, 0) >= item.config.getoption("min_work")
    if has_worked and time.time() > item.config.getoption("deadline"):
        pytest.skip(REASON)


@pytest.hookimpl(tryfirst=True)
def pytest_report_teststatus(report: pytest.TestReport) -> tuple[str, str, str] | None:
    """Count such tests apart from other skipped ones, and print nothing for each."""
    if report.skipped and REASON in str(report.longrepr):
        return "postponed", "", ""
    return None


def pytest_terminal_summary(
    terminalreporter: pytest.TerminalReporter, config: pytest.Config
) -> None:
    """Write the list."""
    files = {report.fspath for report in terminalreporter.stats.get("postponed", ())}
    if path := config.getoption("unfinished"):
        path.write_text("\n".join(sorted(files)), encoding="utf-8")
