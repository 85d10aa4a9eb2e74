"""The one place where tests change how Textual tells the time and how its pilot waits.

Textual takes an event loop, but no clock: it imports `time.monotonic` into its own modules.
"""

import asyncio

import pytest
import textual.app
import textual.pilot
from textual.app import App
from textual.message_pump import MessagePump
from textual.pilot import Pilot
from textual.screen import UPDATE_PERIOD

from tests.virtual_time import VirtualTime

CLOCKS = (
    "textual._time.get_time",  # timers, animations, and the times of messages
    "textual.message_pump.time",  # when a widget counts as idle
    "textual.widget.monotonic",  # whether a widget is scrolling
    "textual.command.monotonic",  # how the palette batches its results
)

PAINT_SECONDS = 2.5 * UPDATE_PERIOD
"""Enough for two updates of the screen: one may cause a new layout, which the next one paints."""


def use_virtual_time(patch: pytest.MonkeyPatch, time: VirtualTime) -> None:
    """Give Textual the virtual clock, and let the pilot wait by sleeping.

    That clock moves only once every message has been handled, so a sleep waits for them all.
    """

    async def wait_for_screen(pilot: Pilot[None], timeout: float = 30.0) -> bool:
        await asyncio.sleep(PAINT_SECONDS)
        return True

    for name in CLOCKS:
        patch.setattr(name, time.clock)
    patch.setattr(Pilot, "_wait_for_screen", wait_for_screen)
    _never_wait_for_an_idle_process(patch)


def use_real_time(patch: pytest.MonkeyPatch) -> None:
    """Make the pilot wait until every widget has handled its messages, and lay out at once."""

    async def wait_for_screen(pilot: Pilot[None], timeout: float = 30.0) -> bool:
        for _ in range(3):
            if not await _messages_are_handled(pilot.app, timeout):
                return False
            pilot.app.screen._on_timer_update()
        return True

    patch.setattr(Pilot, "_wait_for_screen", wait_for_screen)
    _never_wait_for_an_idle_process(patch)


def _never_wait_for_an_idle_process(patch: pytest.MonkeyPatch) -> None:
    """Textual waits until the process uses no CPU, which a cluster's process always does."""

    async def soon(*_: float) -> None:
        for _ in range(3):
            await asyncio.sleep(0)

    patch.setattr(textual.app, "wait_for_idle", soon)
    patch.setattr(textual.pilot, "wait_for_idle", soon)


async def _messages_are_handled(app: App[None], timeout: float) -> bool:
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

    for pump in (app, *(widget for widget in widgets if not _is_idle(widget))):
        if pump.call_later(arrive, pump):
            waiting.add(pump)
    if waiting:
        ends = [asyncio.create_task(event.wait()) for event in (done, app._exception_event)]
        ended, _ = await asyncio.wait(ends, timeout=timeout, return_when=asyncio.FIRST_COMPLETED)
        for task in ends:
            task.cancel()
        assert ended, f"still busy: {waiting}"
    return not waiting


def _is_idle(pump: MessagePump) -> bool:
    """Return whether a widget has no message, and is not handling one."""
    queue = pump._message_queue
    return queue.empty() and bool(queue.ready_event._waiters)
