"""Stops a variant whose code does not return.

A timer samples the stack, so a variant that does return runs at full speed. The timer counts
processor time: neither a busy machine nor a stop in a debugger looks like a loop.
"""

import contextlib
import signal
import traceback
from collections.abc import Collection, Iterator
from pathlib import PurePath
from types import FrameType
from typing import Final

SAMPLE_SECONDS: Final = 0.25

MAX_SAMPLES: Final = 12
"""One call may last this many samples. A method of the protocol takes microseconds."""

MAX_SAMPLES_OF_A_MODULE: Final = 80
"""The top level of a file gets longer, because it may import large packages."""


class EndlessLoop(BaseException):
    """A call in a variant has not returned; the text names its file and line.

    It is no `Exception`, which would stop only one node, and let the next one loop again.
    """


class _StackSampler:
    """Counts for how many samples each call in some files has been running."""

    def __init__(self, files: Collection[str]) -> None:
        self._files = files
        self._samples: dict[FrameType, int] = {}

    def sample(self, signal_number: int, innermost: FrameType | None) -> None:
        """Raise `EndlessLoop` for the innermost call that has lasted too long."""
        stack = (frame for frame, _ in traceback.walk_stack(innermost))
        self._samples = {
            frame: self._samples.get(frame, 0) + 1
            for frame in stack
            if frame.f_code.co_filename in self._files
        }
        for frame, samples in self._samples.items():
            is_module = frame.f_code.co_name == "<module>"
            max_samples = MAX_SAMPLES_OF_A_MODULE if is_module else MAX_SAMPLES
            if samples > max_samples:
                raise EndlessLoop(_describe(frame, max_samples * SAMPLE_SECONDS))


def _describe(frame: FrameType, seconds: float) -> str:
    code = frame.f_code
    line = frame.f_lineno or code.co_firstlineno  # a jump may have no line
    return (
        f"{PurePath(code.co_filename).name}:{line}: {code.co_name} has not returned after"
        f" {seconds:g} s of processor time. Is this an endless loop?"
    )


@contextlib.contextmanager
def stopping_loops(files: Collection[str]) -> Iterator[None]:
    """Raise `EndlessLoop` inside the block if a call in one of these source files does not return.

    Only the main thread gets signals, so this has no effect on any other.
    """
    with contextlib.ExitStack() as restore:
        with contextlib.suppress(ValueError):  # on another thread
            previous = signal.signal(signal.SIGVTALRM, _StackSampler(files).sample)
            restore.callback(signal.signal, signal.SIGVTALRM, previous)
            signal.setitimer(signal.ITIMER_VIRTUAL, SAMPLE_SECONDS, SAMPLE_SECONDS)
            restore.callback(signal.setitimer, signal.ITIMER_VIRTUAL, 0)
        yield
