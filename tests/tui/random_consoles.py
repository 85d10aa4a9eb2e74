"""Builds the console in each of its modes, and hands it to a random user."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.distributed.attach.attached import AttachedCluster
from paxos_engine.lab import Lab
from paxos_engine.lessons.catalog import read_course
from paxos_engine.scenarios import perform
from paxos_engine.scenarios.shipped import shipped_scenario
from paxos_tui.console.app import PaxosApp
from paxos_tui.course.progress import CourseProgress
from paxos_tui.course.session import LessonSession
from paxos_tui.timeline.attached import AttachedTimeline
from paxos_tui.timeline.lab import LabTimeline
from paxos_tui.timeline.story import NarratedScenario
from tests.distributed.harness import LocalCluster
from tests.runtime.driving import new_cluster
from tests.tui.driving import TRACES, ConsoleDriver, new_console, timeline_of
from tests.tui.random_user import RandomUser

MakeApp = Callable[[str, int], PaxosApp]


@pytest.fixture
def make_app(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[MakeApp]:
    """Return a function that builds the console of a mode. Files stay inside `tmp_path`."""
    save = Lab.save

    def save_here(lab: Lab, path: Path, *args: Any) -> list[Path]:
        return save(lab, tmp_path / path.name, *args)

    monkeypatch.setattr(Lab, "save", save_here)
    monkeypatch.setattr(PaxosApp, "exit", lambda *_, **__: None)  # quitting is no failure
    monkeypatch.setattr(PaxosApp, "_fatal_error", PaxosApp.panic)  # pytest prints the traceback

    def make(mode: str, seed: int) -> PaxosApp:
        if mode == "live":
            return new_console(new_cluster(ClusterConfig(past_bytes=1 << 24)))
        if mode == "attached":
            nodes = LocalCluster(tmp_path / "c", leaders=1 + seed % 2, acceptors=1, clients=1)
            cluster = AttachedCluster(stack.enter_context(nodes).directory)
            return new_console(cluster, timeline=AttachedTimeline(cluster))
        if mode == "recording":
            traces = sorted(TRACES.glob("*.jsonl"))
            return new_console(timeline=timeline_of(traces[seed % len(traces)].stem))
        if mode == "scenario":
            story = NarratedScenario(perform(shipped_scenario(f"S{1 + seed % 12:02}")))
            return new_console(timeline=timeline_of(story))
        if mode == "lab":
            return new_console(timeline=LabTimeline(Lab.single() if seed % 3 == 2 else Lab()))
        course = read_course()
        lesson = course.lessons[seed % len(course.lessons)]
        return new_console(timeline=LessonSession(course, lesson, CourseProgress(course)).timeline)

    with ExitStack() as stack:
        yield make


async def use_at_random(app: PaxosApp, seed: str, bursts: int) -> None:
    async with app.run_test(size=(80, 24)) as pilot:  # raises what the console has raised
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted)
        user = RandomUser(console, seed)
        try:
            await user.act(bursts)
        finally:
            print(*user.log, sep="\n")
        assert app.return_code is None
