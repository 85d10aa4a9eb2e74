"""The order in which the console runs keys, paints, frames and indexing."""

import asyncio
from collections import deque
from collections.abc import Callable

from paxos_engine.runtime.ui_priority import UiPriority
from paxos_tui.console.frame_rate import EFFECT_DELAYS, MAX_INDEX_LAG, FrameScheduler
from tests.tui.driving import open_run


class Loop(UiPriority):
    """A scheduler with a queue in place of the event loop, and a log of its calls."""

    def __init__(self, slices: int = 0, lag: float = 0.0) -> None:
        super().__init__()
        self.calls: list[str] = []
        self.queue: deque[Callable[[], None]] = deque()
        self.scheduler = FrameScheduler(
            self,
            run_frame=lambda: self.calls.append("frame"),
            index_slice=lambda: self.calls.append("index"),
            is_index_behind=lambda: self.calls.count("index") < slices,
            index_lag=lambda: lag,
            call_later=self.queue.append,
            call_after=lambda seconds, callback: self.queue.append(callback),
            submit_due=lambda: self.calls.append("submit"),
        )

    def take(self) -> None:
        self.calls.append("pause")

    def leave(self) -> None:
        self.calls.append("resume")

    def drain(self) -> list[str]:
        while self.queue:
            self.queue.popleft()()
        return self.calls


def test_a_frame_runs_as_soon_as_the_key_is_painted() -> None:
    loop = Loop()
    loop.scheduler.on_key_read()
    loop.scheduler.on_frame_timer()
    assert loop.drain() == ["pause"]
    loop.scheduler.on_key_painted(1)
    assert loop.drain() == ["pause", "resume", "frame"]


def test_a_key_that_is_never_painted_holds_back_only_one_frame() -> None:
    loop = Loop()
    loop.scheduler.on_key_read()
    for _ in range(4):
        loop.scheduler.on_frame_timer()
    assert loop.drain() == ["pause", "frame", "frame", "frame"]


def test_nodes_resume_after_a_paint_unless_a_key_waits() -> None:
    loop = Loop()
    loop.scheduler.on_paint_started()
    loop.scheduler.on_paint_ended()
    assert loop.calls == ["pause", "resume"]
    loop.calls.clear()
    loop.scheduler.on_paint_started()
    loop.scheduler.on_key_read()
    loop.scheduler.on_paint_ended()
    assert loop.calls == ["pause", "pause"]


def test_commands_are_submitted_after_the_paint_of_their_frame() -> None:
    loop = Loop()
    loop.scheduler.on_paint_started()
    loop.scheduler.on_frame_ended()
    assert loop.drain() == ["pause"]
    loop.scheduler.on_paint_ended()
    assert loop.drain() == ["pause", "resume", "submit"]
    loop.calls.clear()
    loop.scheduler.on_frame_ended()
    assert loop.drain() == ["submit"], "a frame without a paint holds nothing back"


def test_a_paint_that_never_ends_holds_commands_back_for_only_two_frames() -> None:
    loop = Loop()
    for _ in range(3):
        loop.scheduler.on_frame_timer()
        loop.scheduler.on_paint_started()
        loop.scheduler.on_frame_ended()
    assert loop.drain()[-3:] == ["frame", "pause", "submit"]
    assert loop.calls.count("submit") == 1


def test_one_slice_at_a_time_is_queued_until_the_index_has_caught_up() -> None:
    loop = Loop(slices=3)
    loop.scheduler.catch_up()
    loop.scheduler.catch_up()
    assert len(loop.queue) == 1
    assert loop.drain() == ["index"] * 3


def test_no_slice_is_queued_until_the_key_is_painted() -> None:
    loop = Loop(slices=2)
    loop.scheduler.catch_up()
    loop.scheduler.on_key_read()
    assert loop.drain() == ["pause"]
    loop.scheduler.on_key_painted(1)
    loop.scheduler.catch_up()  # as each frame does
    slice_for_an_active_user = ["pause", "index", "resume"]
    assert loop.drain() == ["pause", "resume", "frame", *slice_for_an_active_user * 2]


def test_the_nodes_pause_for_an_index_that_lags_noticeably() -> None:
    loop = Loop(slices=1, lag=2 * MAX_INDEX_LAG)
    loop.scheduler.catch_up()
    assert loop.drain() == ["pause", "index", "resume"]


def test_indexing_waits_for_a_paint() -> None:
    loop = Loop(slices=1)
    loop.scheduler.on_paint_started()
    loop.scheduler.catch_up()
    assert "index" not in loop.drain()
    loop.scheduler.on_paint_ended()
    assert "index" in loop.drain()


def test_keys_that_were_typed_ahead_all_go_first() -> None:
    loop = Loop()
    loop.scheduler.on_key_read()
    loop.scheduler.on_key_read()
    loop.scheduler.on_key_painted(1)
    assert loop.drain() == ["pause", "pause"]
    loop.scheduler.on_key_painted(2)
    assert loop.drain() == ["pause", "pause", "resume", "frame"]


def test_the_late_paint_of_a_slow_key_is_not_taken_for_that_of_the_next() -> None:
    loop = Loop()
    loop.scheduler.on_key_read()
    loop.scheduler.on_frame_timer()
    loop.scheduler.on_frame_timer()  # gives up waiting for the first key
    loop.scheduler.on_key_read()
    loop.scheduler.on_key_painted(1)
    assert loop.scheduler.key_waits
    assert loop.drain() == ["pause", "frame", "pause"]


def test_extra_frames_look_for_the_effect_of_a_fault_once_the_nodes_have_resumed() -> None:
    loop = Loop()
    loop.scheduler.on_key_read()
    loop.scheduler.expect_effect()
    loop.scheduler.on_key_painted(1)
    assert loop.calls == ["pause", "resume"]
    assert loop.drain()[2:] == ["frame"] * len(EFFECT_DELAYS)


async def test_the_event_loop_runs_between_the_slices_of_an_index_that_lags() -> None:
    async with open_run("fresh") as console:
        scheduler = console.app._scheduler
        loop = asyncio.get_running_loop()
        order: list[str] = []

        def index_slice() -> None:
            order.append("slice")
            loop.call_soon(order.append, "other")

        scheduler._index_slice = index_slice
        scheduler._is_index_behind = lambda: order.count("slice") < 3
        scheduler.catch_up()
        await console.until(lambda: len(order) == 6)
        assert order == ["slice", "other"] * 3
