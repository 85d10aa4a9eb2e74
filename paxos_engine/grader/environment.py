"""The environment of the processes that grade, in which Python runs code the same way for all."""

import os
from typing import Final

_FINDING_PACKAGES: Final = frozenset(
    {
        "PYTHONPATH",
        "PYTHONHOME",
        "PYTHONPLATLIBDIR",
        "PYTHONUSERBASE",
        "PYTHONNOUSERSITE",
        "PYTHONPYCACHEPREFIX",
    }
)


def grading_environment() -> dict[str, str]:
    """Return this process's variables, but of Python's own only those that find packages."""
    kept = {
        name: value
        for name, value in os.environ.items()
        if name in _FINDING_PACKAGES or not name.startswith("PYTHON")
    }
    return kept | {"PYTHONHASHSEED": "0", "PYTHONWARNINGS": "ignore"}
