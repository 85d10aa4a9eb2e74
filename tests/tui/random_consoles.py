"""Builds the console in each of its modes, and hands it to a random user."""

from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import ExitStack, asynccontextmanager
from pathlib import Path
from typing import Any

import pytest

from paxos_engine import ClusterConfig, Entry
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
from paxos_tui.timeline.narrated_scenario import NarratedScenario
from tests.distributed.harness import LocalCluster
from tests.runtime.driving import new_cluster, submit_all
from tests.tui.driving import TRACES, ConsoleDriver, new_console, timeline_of
from tests.tui.random_user import RandomUser
from tests.virtual_time import current_runner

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
        if mode in ("live", "outage"):
            return new_console(new_cluster(ClusterConfig(past_bytes=1 << 24)))
        if mode == "attached":
            nodes = LocalCluster(tmp_path / "c", leaders=1 + seed % 2, acceptors=1, clients=1)
            cluster = AttachedCluster(stack.enter_context(nodes).directory)
            return new_console(cluster, timeline=AttachedTimeline(cluster))
        if mode == "recording":
            traces = sorted(TRACES.glob("*.jsonl"))
            return new_console(timeline=timeline_of(traces[seed % len(traces)].stem))
        if mode == "recorded outage":
            return new_console(timeline=timeline_of(_recorded_outage()))
        if mode == "scenario":
            narrated = NarratedScenario(perform(shipped_scenario(f"S{1 + seed % 12:02}")))
            return new_console(timeline=timeline_of(narrated))
        if mode == "lab":
            return new_console(timeline=LabTimeline(Lab.single() if seed % 3 == 2 else Lab()))
        course = read_course()
        lesson = course.lessons[seed % len(course.lessons)]
        return new_console(timeline=LessonSession(course, lesson, CourseProgress(course)).timeline)

    with ExitStack() as stack:
        yield make


def _recorded_outage() -> list[Entry]:
    """Return a run whose load loses the quorum, is given up, and goes on after the repair."""
    cluster = new_cluster(ClusterConfig())
    reader = cluster.trace.reader()
    with cluster:
        for _ in range(10):
            submit_all(cluster, ["incr n"] * 2)
        for name in ("A1", "A2", "A3"):
            cluster.fail(name)
        cluster.submit("incr n")
        current_runner().sleep(1.5)
        cluster.give_up()
        current_runner().sleep(0.1)
        for name in ("A1", "A2", "A3"):
            cluster.recover(name)
        submit_all(cluster, ["incr n"] * 2)
    return reader.drain()


async def _cause_outage(console: ConsoleDriver) -> None:
    """Start a load, take its quorum, and give up its commands. Further ones wait."""
    await console.until(lambda: console.view.primaries)
    await console.press("w")
    await console.until(lambda: console.view.answered >= 10)
    await console.press("1", "2", "3")
    await console.wait_for_status("waited")
    await console.press("u")


@asynccontextmanager
async def random_user(app: PaxosApp, mode: str, seed: str) -> AsyncIterator[RandomUser]:
    """Open the console for a random user, and fail if it ends."""
    async with app.run_test(size=(80, 24)) as pilot:  # raises what the console has raised
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted)
        if mode == "outage":
            await _cause_outage(console)
        user = RandomUser(console, seed)
        try:
            yield user
        finally:
            print(*user.log, sep="\n")
        assert app.return_code is None


async def use_at_random(app: PaxosApp, mode: str, bursts: int, seed: str = "") -> None:
    async with random_user(app, mode, seed or mode) as user:
        await user.act(bursts)
