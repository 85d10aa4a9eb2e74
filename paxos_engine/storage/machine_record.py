"""The file that says which state machine the history in a data directory belongs to.

Any machine replaces the stored state at its next snapshot, so a wrong one destroys data. The record
is not part of the manifest: earlier versions can still open the directory, and a user who means to
change the machine can remove it.
"""

from __future__ import annotations

from pathlib import Path
from typing import Final

from paxos_engine.storage.device import Device, write_atomically
from paxos_engine.storage.disk import StorageError

NAME: Final = "state-machine.txt"
TEMP_NAME: Final = f"{NAME}.new"

KEY_VALUE_STORE: Final = "the key-value store"
"""The name of the built-in machine. That of a user's machine is `module:Class`."""

MAX_NAME_BYTES: Final = 400


def read_machine(directory: Path) -> str:
    """Return the recorded name, or "" without a record. A damaged one counts as a user's machine.

    Raises:
        OSError: the record exists, but cannot be read.
    """
    try:
        with (directory / NAME).open("rb") as file:
            text = file.read(MAX_NAME_BYTES).decode("utf-8-sig", errors="replace").strip()
    except FileNotFoundError:
        return ""
    return text if text and text.isprintable() else "of an unknown name"


def write_machine(directory: Path, name: str, device: Device) -> None:
    """Record the name of a machine, atomically and durably. Raises OSError."""
    write_atomically(directory / NAME, f"{name}\n".encode(errors="replace"), device)


def refuse_own_machine(directory: Path, recorded: str, remedy: str) -> None:
    """Raise StorageError with `remedy` if `recorded`, from `read_machine`, is a user's machine."""
    if recorded and recorded != KEY_VALUE_STORE:
        raise StorageError(
            f"{directory} belongs to the state machine {recorded}, whose state the key-value store"
            f" would erase: {remedy}. To use the key-value store anyway, remove {directory / NAME}"
        )


def takeover_warning(directory: Path, recorded: str, machine: str) -> str:
    """Return the warning for a user's machine that continues the history of the `recorded` one."""
    owner = recorded if recorded == KEY_VALUE_STORE else f"the state machine {recorded}"
    return (
        f"{directory} was made for {owner}, and {machine} takes it over: its next snapshot keeps"
        " only as much of the stored state as it understands"
    )
