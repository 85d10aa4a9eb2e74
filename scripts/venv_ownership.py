"""Tells the virtual environments that `make` has created from those of the user."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

MARKER: Final = ".created-by-paxos-tui"

_RELEASED_STAMPS: Final = (".installed", ".program")
_OUR_REQUESTS: Final = {"paxos_tui", "pip", "setuptools"}

_RELEASED_OPTIONS: Final = (" --without-pip /", " --without-pip --without-scm-ignore-files /")
"""How Python records the environments of version 0.7.0: before 3.13, and since."""


def is_ours(folder: Path) -> bool:
    """Return whether `make` has created the environment, and so may delete it."""
    return (folder / MARKER).exists() or _is_from_earlier_release(folder)


def venv_arguments(folder: Path) -> str:
    """Return the arguments with which `python -m venv` made it; empty if another tool did."""
    config = folder / "pyvenv.cfg"
    lines = os.fsdecode(config.read_bytes()).splitlines() if config.is_file() else []
    command = next((line for line in lines if line.startswith("command = ")), "")
    _, _, arguments = command.partition(" -m venv")
    return arguments


def _is_from_earlier_release(folder: Path) -> bool:
    """Recognise an environment from before the marker, that is up to version 0.7.0.

    A stamp alone proves nothing: those versions also stamped environments that they only used.
    """
    arguments = venv_arguments(folder)
    if not arguments or Path.cwd().is_relative_to(folder.resolve()):
        return False
    has_our_options = arguments.startswith(_RELEASED_OPTIONS)
    requests = folder.glob("lib/*/site-packages/*.dist-info/REQUESTED")
    has_only_ours = all(path.parent.name.split("-")[0] in _OUR_REQUESTS for path in requests)
    if any((folder / stamp).exists() for stamp in _RELEASED_STAMPS):
        return has_our_options or has_only_ours
    # Its first installation may have been interrupted.
    return has_our_options and has_only_ours and folder.resolve() == Path.cwd() / ".venv"
