"""No key, click, paste or terminal size ends the console, in any mode."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack
from itertools import product
from pathlib import Path
from typing import Any

import pytest

from paxos_engine import Cluster, ClusterConfig
from paxos_engine.distributed.attach.attached import AttachedCluster
from paxos_engine.lab import Lab
from paxos_engine.lessons.catalog import read_course
from paxos_engine.scenarios import perform
from paxos_engine.scenarios.shipped import shipped_scenario
from paxos_tui.console.actions import ACTIONS
from paxos_tui.console.app import PaxosApp
from paxos_tui.console.lab_actions import LAB_ACTIONS
from paxos_tui.course.progress import CourseProgress
from paxos_tui.course.session import LessonSession
from paxos_tui.timeline.attached import AttachedTimeline
from paxos_tui.timeline.lab import LabTimeline
from paxos_tui.timeline.story import NarratedScenario
from tests.distributed.harness import LocalCluster
from tests.tui.driving import TRACES, ConsoleDriver, timeline_of
from tests.tui.random_user import TEXTS, RandomUser

MODES = ("live", "recording", "scenario", "lab", "lesson", "attached")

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
            return PaxosApp(Cluster(ClusterConfig(past_bytes=1 << 24)))
        if mode == "attached":
            nodes = LocalCluster(tmp_path / "c", leaders=1 + seed % 2, acceptors=1, clients=1)
            cluster = AttachedCluster(stack.enter_context(nodes).directory)
            return PaxosApp(cluster, timeline=AttachedTimeline(cluster))
        if mode == "recording":
            traces = sorted(TRACES.glob("*.jsonl"))
            return PaxosApp(timeline=timeline_of(traces[seed % len(traces)].stem))
        if mode == "scenario":
            story = NarratedScenario(perform(shipped_scenario(f"S{1 + seed % 12:02}")))
            return PaxosApp(timeline=timeline_of(story))
        if mode == "lab":
            return PaxosApp(timeline=LabTimeline(Lab.single() if seed % 3 == 2 else Lab()))
        course = read_course()
        lesson = course.lessons[seed % len(course.lessons)]
        return PaxosApp(timeline=LessonSession(course, lesson, CourseProgress(course)).timeline)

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


@pytest.mark.parametrize("mode", MODES)
async def test_random_input_does_not_end_the_console(make_app: MakeApp, mode: str) -> None:
    await use_at_random(make_app(mode, 0), mode, bursts=12)


@pytest.mark.soak
@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize("seed", range(1, 4))
async def test_much_random_input_does_not_end_the_console(
    make_app: MakeApp, mode: str, seed: int
) -> None:
    await use_at_random(make_app(mode, seed), f"{mode} {seed}", bursts=200)


@pytest.mark.parametrize("mode", ["scenario", "lab", "lesson"])
async def test_the_console_survives_shrinking_to_one_cell(make_app: MakeApp, mode: str) -> None:
    app = make_app(mode, 0)
    async with app.run_test(size=(1, 1)) as pilot:
        user = RandomUser(ConsoleDriver(app, pilot), mode)
        for size in ((80, 24), (26, 30), (200, 1), (1, 1), (80, 24)):
            user.resize(*size)
            await user.settle()
        await ConsoleDriver(app, pilot).wait_for_text("page 1 of" if mode == "lesson" else "SAFE")


@pytest.mark.soak
@pytest.mark.parametrize("mode", ["live", "lab"])
async def test_no_answer_to_any_prompt_ends_the_console(make_app: MakeApp, mode: str) -> None:
    app, prompts = make_app(mode, 0), []

    def ask(_: str, answer: Callable[[str], None], validate: Any = None, **__: object) -> None:
        prompts.append((answer, validate))

    app.dialogs.ask = ask
    async with app.run_test(size=(80, 24)) as pilot:
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted and console.view.primaries)
        user = RandomUser(console, mode)

        async def return_home() -> None:
            while app.screen is not app.main and app.return_code is None:
                user.press("escape")
                await user.settle()
            app.viewer.switch(app.viewer.home)

        for action in (*LAB_ACTIONS, *ACTIONS):
            app.action_do(action.name, *action.args)
            await return_home()
        assert len(prompts) >= 5
        for (answer, validate), text in product(prompts, TEXTS):
            if not (validate and validate(text)):
                answer(text)
                await return_home()
        await user.settle()
