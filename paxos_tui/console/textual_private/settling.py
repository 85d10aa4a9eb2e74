"""Tells whether an application has finished reacting to its input.

Textual cannot tell. Its pilot waits until the process uses no CPU, which a cluster always does.
"""

from typing import Any

from textual.app import App
from textual.message_pump import MessagePump
from textual.screen import ModalScreen

from paxos_tui.console.textual_private.compositor import repaint_now


def settle(app: App[Any]) -> bool:
    """Return whether all messages are handled and the layout is current; if it is due, renew it.

    Call it from a message handler of `app`, which itself does not count as unfinished.
    """
    if _has_messages(app) or any(map(_is_busy, app._registry)):
        return False
    if any(
        isinstance(worker.node, ModalScreen) and not worker.is_finished for worker in app.workers
    ):
        return False  # the palette's search; workers of the main screen may run for long
    screen = app.screen
    if app._batch_count:
        return True  # there is no layout while the terminal is stalled
    if screen._layout_required or screen._scroll_required or screen._callbacks:
        repaint_now(screen)
        return False
    return True


def _has_messages(pump: MessagePump) -> bool:
    return bool(pump.message_queue_size or pump._pending_message or pump._next_callbacks)


def _is_busy(pump: MessagePump) -> bool:
    """Return whether a widget has messages, or does anything but wait for one."""
    return _has_messages(pump) or not pump._message_queue.ready_event._waiters
