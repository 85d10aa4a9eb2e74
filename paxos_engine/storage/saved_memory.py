"""The files in which nodes have saved their memory, because their logs were not in order."""

import contextlib
import re
import shlex
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Final

from paxos_engine.storage.device import Device

_SAVED_NAME: Final = re.compile(r"saved-\d+\.log-\d{8}")


def saved_files(directory: Path) -> list[Path]:
    """Return the files that `DurableDisk.save_aside` has completed."""
    return [path for path in directory.glob("saved-*") if _SAVED_NAME.fullmatch(path.name)]


def newest_saved_file(directory: Path) -> Path | None:
    """Return the file that was saved last, if any. Raises OSError."""
    return max(saved_files(directory), key=lambda path: path.stat().st_mtime_ns, default=None)


def mark_outdated(directory: Path, device: Device) -> None:
    """Rename the saved files of a node that starts without them, so that no advice names them."""
    with contextlib.suppress(OSError):  # no reason to keep the node down
        for path in saved_files(directory):
            device.rename(path, path.with_name(f"outdated.{path.name}"))


def renaming_text(nodes: Sequence[str]) -> str:
    """Return the words that lead up to `renaming_command`."""
    subject = "that node has" if len(nodes) == 1 else "those nodes have"
    return (
        f"the memory of {' '.join(nodes)} was saved at the last stop: unless {subject} run"
        " elsewhere since, rename it with"
    )


def renaming_command(moves: Iterable[tuple[Path, Path]]) -> str:
    """Return the shell command that renames each saved file to its target."""
    return " && ".join(shlex.join(["mv", str(saved), str(target)]) for saved, target in moves)
