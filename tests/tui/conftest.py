"""Shared fixtures of the console's tests."""

from __future__ import annotations

import asyncio
import subprocess
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NoReturn
from unittest.mock import patch

import pytest
import textual.app
import textual.pilot
from textual.app import App
from textual.css.stylesheet import Stylesheet
from textual.message_pump import MessagePump
from textual.pilot import Pilot
from textual.widgets import Input

from paxos_engine import Cluster
from tests.tui.clock import Clock
from tests.tui.random_consoles import make_app  # noqa: F401 - a fixture

WITH_A_CLUSTER = {
    "test_attach.py": "the console on a cluster of processes",
    "test_node_faults.py": "nodes that break under load, with real disks",
    "test_check.py": "a recording of the demo",
    "test_cli.py": "paxos-tui run, and signals",
    "test_crash_report.py": "a console on a terminal that meets a bug",
    "test_explore.py": "processes that play",
    "test_explore_dask.py": "processes that play",
    "test_failures.py": "exceptions in a running cluster",
    "test_grade_cli.py": "the child process that runs the user's Paxos",
    "test_keys.py": "each key that acts on a cluster, once",
    "test_lab_entry.py": "the lab from a running cluster",
    "test_levels.py": "runs that tell less",
    "test_output.py": "pipes and exit codes",
    "test_pages.py": "a page in a pager",
    "test_progress.py": "progress on a terminal",
    "test_replay_cli.py": "a replay on a terminal",
    "test_random_input.py": "random keys in the live and the attached console",
    "test_report.py": "what a run comes to",
    "test_repeats.py": "runs with repeated options",
    "test_run.py": "what a run comes to",
    "test_startup.py": "what a new process imports",
    "test_terminal.py": "the console on a terminal",
    "test_timeline.py": "what a running cluster remembers",
    "test_typing.py": "keys that come fast",
    "test_violation.py": "a rule that is broken while one looks",
    "test_without_colour.py": "the console on a terminal",
}
"""The files whose tests may start a real cluster or a process, and for what.

All others show a recorded trace (`driving.open_trace`): a cluster costs a hundred times as much.
"""


@pytest.fixture(autouse=True)
def a_cluster_only_where_it_is_listed(
    request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Fail a test that starts a cluster or a process unless `WITH_A_CLUSTER` lists its file."""
    if request.path.name in WITH_A_CLUSTER:
        return

    def refuse(*_: object, **__: object) -> NoReturn:
        pytest.fail(
            f"{request.path.name} starts a real cluster or a process: show a recorded trace"
            " (driving.open_trace), or put the file into WITH_A_CLUSTER in tests/tui/conftest.py"
        )

    monkeypatch.setattr(Cluster, "start", refuse)
    monkeypatch.setattr(subprocess, "Popen", refuse)


@pytest.fixture(autouse=True)
def a_still_and_private_console(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """No blinking, and no files outside of the test."""
    monkeypatch.setenv("PAXOS_TUI_SCREENSHOTS", str(tmp_path))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.setattr(Input, "_toggle_cursor", lambda self: None)


async def messages_are_processed(app: App[None], timeout: float) -> bool:
    """Wait for the messages that are queued now; return False if the app fails or has closed.

    Unlike Textual's pilot, this wakes no idle widget, which was a fifth of the tests' work.
    """
    if not app.screen_stack:
        return False
    widgets = app.screen.walk_children(with_self=True)
    waiting: set[MessagePump] = set()
    done = asyncio.Event()

    def arrive(pump: MessagePump) -> None:
        waiting.remove(pump)
        if not waiting:
            done.set()

    for pump in (app, *(widget for widget in widgets if not is_idle(widget))):
        if pump.call_later(arrive, pump):
            waiting.add(pump)
    if waiting:
        ends = [asyncio.create_task(event.wait()) for event in (done, app._exception_event)]
        ended, _ = await asyncio.wait(ends, timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
        for task in ends:
            task.cancel()
        assert ended, f"still busy: {waiting}"
    return not waiting


def is_idle(pump: MessagePump) -> bool:
    """Return whether a widget has no message, and is not handling one."""
    queue = pump._message_queue
    return queue.empty() and bool(queue.ready_event._waiters)


@pytest.fixture(autouse=True)
def a_key_waits_for_its_effect_alone(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make the pilot wait only until every widget has processed its pending messages.

    Textual waits for an idle process too. Where a cluster runs there is none, and each key would
    take a second or two. The layout, which follows a moment later, is made at once.
    """

    async def thrice(self: Pilot[None], timeout: float = 30.0) -> bool:
        for _ in range(3):
            if not await messages_are_processed(self.app, timeout):
                return False
            self.app.screen._on_timer_update()
        return True

    async def soon(*_: float) -> None:
        for _ in range(3):
            await asyncio.sleep(0)

    monkeypatch.setattr(Pilot, "_wait_for_screen", thrice)
    monkeypatch.setattr(textual.app, "wait_for_idle", soon)
    monkeypatch.setattr(textual.pilot, "wait_for_idle", soon)


@pytest.fixture(autouse=True, scope="session")
def styles_are_parsed_once_for_each_theme() -> Iterator[None]:
    """Share Textual's cache of parsed rules between consoles, instead of starting one for each."""
    parse_rules = Stylesheet._parse_rules
    caches: defaultdict[object, dict[object, object]] = defaultdict(dict)

    def shared(self: Stylesheet, *args: Any, **options: Any) -> object:
        own, self._parse_cache = self._parse_cache, caches[frozenset(self._variables.items())]
        try:
            return parse_rules(self, *args, **options)
        finally:
            self._parse_cache = own  # Textual empties it when the theme changes

    with patch.object(Stylesheet, "_parse_rules", shared):
        yield


@pytest.fixture
def clock() -> Clock:
    """Return a clock that the test sets by hand."""
    return Clock()
