"""The `lab` command."""

import pytest

from paxos_tui.console.app import PaxosApp
from paxos_tui.timeline.lab import LabTimeline
from tests.tui.command import call


@pytest.fixture
def opened(monkeypatch: pytest.MonkeyPatch) -> list[LabTimeline]:
    """Collect the timelines that the command would show on a terminal."""
    shown: list[LabTimeline] = []
    monkeypatch.setattr("paxos_tui.commands.lab.require_terminal", lambda instead: None)
    monkeypatch.setattr(
        PaxosApp, "run_on_terminal", lambda app, mouse: shown.append(app.timeline) or 0
    )
    return shown


@pytest.mark.parametrize(
    ("options", "expected", "welcome"),
    [
        ("", (False, 3, ""), "L1 proposes X"),
        ("--single --acceptors 5 --rule own-value", (True, 5, "own-value"), "L2 wants Y"),
        ("--single --leaders 1", (True, 3, ""), "L1 wants X, and you"),
    ],
)
def test_the_options_shape_the_lab(
    opened: list[LabTimeline], options: str, expected: tuple[bool, int, str], welcome: str
) -> None:
    assert call("lab", *options.split()).returncode == 0
    (timeline,) = opened
    assert (timeline.is_single, len(timeline.header.acceptors), timeline.rules.name) == expected
    assert welcome in timeline.remark


@pytest.mark.parametrize(
    ("options", "reason"),
    [
        ("--acceptors 0", "acceptors, not 0"),
        ("--leaders 99", "leaders, not 99"),
        ("--rule own-valu", "own-value"),
    ],
)
def test_a_bad_option_gives_one_line(opened: list[LabTimeline], options: str, reason: str) -> None:
    done = call("lab", *options.split())
    assert (done.returncode, done.stderr.count("\n"), opened) == (2, 1, [])
    assert reason in done.stderr


def test_without_a_terminal_it_points_to_the_library() -> None:
    done = call("lab")
    assert done.returncode == 2
    assert "paxos_engine.Lab" in done.stderr
