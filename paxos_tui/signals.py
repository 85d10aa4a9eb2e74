"""Temporary signal handlers that respect `nohup`."""

import contextlib
import signal
from collections.abc import Callable, Iterator


@contextlib.contextmanager
def handle_signals(handler: Callable[[int], None], *signals: signal.Signals) -> Iterator[None]:
    """Call `handler` with the number of each of these signals that arrives inside the block.

    An ignored signal stays ignored: that is how `nohup` and shells protect a background job.
    """
    with contextlib.ExitStack() as restore:
        for handled in signals:
            if signal.getsignal(handled) is not signal.SIG_IGN:
                previous = signal.signal(handled, lambda number, frame: handler(number))
                restore.callback(signal.signal, handled, previous)
        yield
