"""Rewrites click's errors in plain words."""

import re
from typing import Final

_TYPE_NAMES: Final = {"integer": "a whole number", "float": "a number"}
"""Plain wording for click's type names."""


def simplify_message(message: str) -> str:
    """Replace click's type names and range notation in `message` with plain words."""
    message = re.sub(
        r"is not a valid (integer|float)(?: range)?\b",
        lambda found: f"is not {_TYPE_NAMES[found[1]]}",
        message,
    )
    message = re.sub(r"is not in the range (\S+)<=x<=(\S+?)\.?$", r"is not from \1 to \2.", message)
    return re.sub(r"is not in the range x>=(\S+?)\.?$", r"is less than \1.", message)
