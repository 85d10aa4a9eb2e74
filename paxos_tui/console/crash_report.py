"""The last resort after a bug or a signal: log the traceback, and save the labs' unsaved moves."""

import contextlib
import tempfile
import time
import traceback
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Final

from platformdirs import user_state_path

from paxos_tui.console.viewer import SavedMoves
from paxos_tui.text import displayed
from paxos_tui.timeline.lab import LabTimeline

LOG_NAME: Final = "error.log"

BUSY_SECONDS: Final = 2.0
"""How long to wait for a move that is still running."""


def report_crash(error: BaseException, labs: Mapping[LabTimeline, set[SavedMoves]]) -> str:
    """Write the error log and the unsaved branches to a new folder; return what to tell the user.

    That is one line, unless nothing can be written: then it is preceded by the log's text.
    """
    log = "".join(traceback.format_exception(error))
    summary = f"paxos-tui: the console failed ({type(error).__name__})."
    for folder in _new_folders("crash"):
        try:
            path = folder / LOG_NAME
            _append(path, log)  # first, in case saving never ends
            files, unsaved = _save_labs(labs, folder)
            _append(path, unsaved)
        except OSError:
            continue
        line = f"{summary} The traceback is in {path}"
        if files:
            saved = files[0] if len(files) == 1 else folder / "lab-*"
            line += f" and the lab's unsaved moves are in {saved}"
        if unsaved:
            line += " (with a list of the moves that could not be saved)"
        return displayed(line)
    lines = [*log.splitlines(), *"".join(map(_list_moves, labs)).splitlines()]
    return "\n".join(map(displayed, [*lines, f"{summary} No error log can be written."]))


def save_unsaved_moves(labs: Mapping[LabTimeline, set[SavedMoves]]) -> str:
    """Write the unsaved branches, if any, to a new folder; return what to tell the user, or ""."""
    labs = {
        lab: saved
        for lab, saved in list(labs.items())
        if lab.is_busy or _unsaved_branches(lab, saved)  # a busy one may fail to be read
    }
    if not labs:
        return ""
    for folder in _new_folders("unsaved"):
        try:
            files, unsaved = _save_labs(labs, folder)
            if unsaved:
                _append(folder / LOG_NAME, unsaved)
        except OSError:
            continue
        place = files[0] if len(files) == 1 and not unsaved else folder
        return displayed(f"paxos-tui: the lab's unsaved moves are in {place}")
    lines = "".join(map(_list_moves, labs)).splitlines()
    return "\n".join(map(displayed, [*lines, "paxos-tui: the lab's moves cannot be saved."]))


def _new_folders(kind: str) -> Iterator[Path]:
    """Yield a new private folder in the state directory, then one in the temporary directory."""
    prefix = time.strftime(f"{kind}-%Y-%m-%d-")
    with contextlib.suppress(OSError, RuntimeError):  # RuntimeError: there is no home directory
        state = user_state_path("paxos-tui", ensure_exists=True)
        yield Path(tempfile.mkdtemp(prefix=prefix, dir=state))
    with contextlib.suppress(OSError):
        yield Path(tempfile.mkdtemp(prefix=f"paxos-tui-{prefix}"))


def _save_labs(labs: Mapping[LabTimeline, set[SavedMoves]], folder: Path) -> tuple[list[Path], str]:
    """Return the files of the saved branches, and the log's text about those that failed."""
    files: list[Path] = []
    unsaved = ""
    for timeline, saved in list(labs.items()):
        stem = f"lab-{len(files) + 1}" if files else "lab"
        try:
            for file in _save_branches(timeline, saved, folder / stem):
                files.append(file)
        except Exception:  # the lab itself may be what failed
            unsaved += f"\nA lab could not be saved:\n{traceback.format_exc()}"
            unsaved += _list_moves(timeline)
    return files, unsaved


def _unsaved_branches(timeline: LabTimeline, saved: set[SavedMoves]) -> list[str]:
    """Return the names of the branches that the user has made and not saved."""
    deadline = time.monotonic() + BUSY_SECONDS
    while timeline.is_busy and time.monotonic() < deadline:
        time.sleep(0.01)
    return [
        branch.name
        for branch in timeline.lab.fork().branches()
        if branch.moves
        and branch.moves not in timeline.given_moves
        and SavedMoves(branch.wrong_rule, branch.moves) not in saved
    ]


def _save_branches(timeline: LabTimeline, saved: set[SavedMoves], stem: Path) -> Iterator[Path]:
    names = _unsaved_branches(timeline, saved)
    lab = timeline.lab.fork()
    for name in names:
        lab.rewind(0)  # a move that raised has left half of its effects
        lab.switch(name)
        yield lab.save(f"{stem}-{name}.toml")[0]


def _list_moves(timeline: LabTimeline) -> str:
    heading = f"Moves of branch {timeline.branch}:\n" if timeline.moves else ""
    return heading + "".join(f"{move}\n" for move in timeline.moves)


def _append(path: Path, text: str) -> None:
    with path.open("a", encoding="utf-8", errors="backslashreplace") as file:
        file.write(text)
