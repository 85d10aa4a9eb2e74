"""Shared fixtures of the console's tests."""

from collections import defaultdict
from collections.abc import Iterator
from contextlib import closing
from functools import partial
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest
from textual.app import App
from textual.css.stylesheet import Stylesheet
from textual.widgets import Input

from tests.tui.clock import Clock
from tests.tui.random_consoles import make_app  # noqa: F401 - a fixture
from tests.tui.textual_time import use_real_time, use_virtual_time
from tests.virtual_time import VirtualTime, current_runner


@pytest.fixture(autouse=True)
def textual_follows_the_clock_of_the_test(monkeypatch: pytest.MonkeyPatch) -> None:
    """Put Textual on the virtual clock, unless the test is marked `real_time`."""
    if isinstance(runner := current_runner(), VirtualTime):
        use_virtual_time(monkeypatch, runner)
    else:
        use_real_time(monkeypatch)


@pytest.fixture(autouse=True)
def a_still_and_private_console(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """No blinking, and no files outside of the test."""
    monkeypatch.setenv("PAXOS_TUI_SCREENSHOTS", str(tmp_path))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))
    monkeypatch.setattr(Input, "_toggle_cursor", lambda self: None)


@pytest.fixture(autouse=True, scope="session")
def styles_are_parsed_once_for_each_theme() -> Iterator[None]:
    """Share Textual's cache of parsed rules between consoles, instead of starting one for each."""
    parse_rules = Stylesheet._parse_rules
    caches: defaultdict[object, dict[object, object]] = defaultdict(dict)

    def shared(self: Stylesheet, *args: Any, **options: Any) -> object:
        own = self._parse_cache
        self._parse_cache = caches[frozenset(self._variables.items())]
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


@pytest.fixture
def snap_compare(snap_compare: Any, virtual_time: VirtualTime) -> Iterator[Any]:
    """Take snapshots on the virtual clock: the plugin would let the app make its own event loop."""
    with closing(virtual_time.new_event_loop()) as loop:

        def compare(app: App[None], **options: Any) -> bool:
            app.run = partial(app.run, loop=loop)
            return snap_compare(app, **options)

        yield compare


@pytest.fixture
def few_rows(monkeypatch):
    """Let a ladder keep so few rows that a few seconds of load push the oldest out."""
    monkeypatch.setattr("paxos_engine.Ladder.__init__.__defaults__", (220,))
