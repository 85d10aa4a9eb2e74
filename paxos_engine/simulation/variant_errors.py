"""The errors of a user's variant, each reported in one line."""

import traceback
from pathlib import PurePath
from typing import Final

from paxos_engine.roles.assembly.variant import Variant

_ENGINE: Final = PurePath(__file__).parents[1]


class VariantError(ValueError):
    """A variant does not load, raises an exception, or cannot be judged."""


def describe_error(variant: Variant, error: BaseException) -> str:
    """Return an exception with the last place that it passed: in the variant, or else in ours."""
    text = f"{type(error).__name__}: {' '.join(str(error).split()):.300}".removesuffix(": ")
    frames = traceback.extract_tb(error.__traceback__)[::-1]
    for frame in frames:
        if frame.filename == variant.path:
            return f"{variant.name}:{frame.lineno}: {text}"
    for frame in frames:
        if (file := PurePath(frame.filename)).is_relative_to(_ENGINE):
            place = f"{file.relative_to(_ENGINE.parent)}:{frame.lineno}"
            return f"{variant.name} makes {frame.name} fail at {place}: {text}"
    return f"{variant.name}: {text}"
