"""No key, click, paste or terminal size ends the console, in any mode."""

from collections.abc import Callable
from itertools import product
from typing import Any

import pytest

from paxos_tui.console.actions import ACTIONS
from paxos_tui.console.lab_actions import LAB_ACTIONS
from paxos_tui.console.view_spec import SIDE
from tests.tui.driving import ConsoleDriver
from tests.tui.random_consoles import MakeApp, random_user, use_at_random
from tests.tui.random_user import TEXTS, RandomUser
from tests.work_budget import one_in

MODES = (
    "live",
    "recording",
    "scenario",
    "lab",
    "lesson",
    pytest.param("attached", marks=pytest.mark.real_time),
    "outage",
    "recorded outage",
)

OUTAGES = ("recorded outage", "outage")


@pytest.mark.slow
@pytest.mark.parametrize("mode", MODES)
async def test_random_input_does_not_end_the_console(make_app: MakeApp, mode: str) -> None:
    await use_at_random(make_app(mode, 0), mode, bursts=12)


@pytest.mark.slow
@pytest.mark.parametrize("mode", OUTAGES)
async def test_no_key_ends_the_console_in_an_outage(make_app: MakeApp, mode: str) -> None:
    async with random_user(make_app(mode, 0), mode, mode) as user:
        await user.press_every_key()


@pytest.mark.slow
@pytest.mark.parametrize("mode", OUTAGES)
async def test_no_move_in_a_list_ends_the_console(make_app: MakeApp, mode: str) -> None:
    async with random_user(make_app(mode, 0), mode, mode) as user:
        await user.move_through_every_list()


@pytest.mark.soak
@pytest.mark.parametrize("mode", [*OUTAGES, "lab"])
@pytest.mark.parametrize("pane", ["ladder", "instances", *SIDE])
async def test_no_key_ends_the_console_in_any_list(make_app: MakeApp, mode: str, pane: str) -> None:
    async with random_user(make_app(mode, 0), mode, f"{mode} {pane}") as user:
        await user.press_every_key(pane)


@pytest.mark.soak
@pytest.mark.parametrize("mode", MODES)
@pytest.mark.parametrize("seed", range(1, 4))
async def test_much_random_input_does_not_end_the_console(
    make_app: MakeApp, mode: str, seed: int
) -> None:
    await use_at_random(make_app(mode, seed), mode, bursts=200, seed=f"{mode} {seed}")


@pytest.mark.slow
@pytest.mark.parametrize("mode", ["scenario", "lab", "lesson"])
async def test_the_console_survives_shrinking_to_one_cell(make_app: MakeApp, mode: str) -> None:
    app = make_app(mode, 0)
    async with app.run_test(size=(1, 1)) as pilot:
        user = RandomUser(ConsoleDriver(app, pilot), mode)
        for size in ((80, 24), (26, 30), (200, 1), (1, 1), (80, 24)):
            user.resize(*size)
            await user.settle()
        await ConsoleDriver(app, pilot).wait_for_text("page 1 of" if mode == "lesson" else "SAFE")


@pytest.mark.slow
@pytest.mark.parametrize("mode", ["live", "lab"])
@pytest.mark.parametrize("every", one_in(2, [6, 1]), ids=["some answers", "all answers"])
async def test_no_answer_to_any_prompt_ends_the_console(
    make_app: MakeApp, mode: str, every: int
) -> None:
    app = make_app(mode, 0)
    prompts = []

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
        for (answer, validate), text in [*product(prompts, TEXTS)][::every]:
            if not (validate and validate(text)):
                answer(text)
                await return_home()
        await user.settle()
