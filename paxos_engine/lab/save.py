"""Writes a branch of the lab as a scenario file, with a recording of its past if it needs one."""

import errno
import json
import os
import tempfile
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import closing
from dataclasses import fields, replace
from itertools import chain, islice
from pathlib import Path
from typing import Final, NamedTuple

from paxos_engine.journal.recorded import RecordedPast, recording_of
from paxos_engine.journal.replay import Hole
from paxos_engine.lab.moves import actions_of
from paxos_engine.lab.narration import describe_move
from paxos_engine.progress import CHUNK, Progress
from paxos_engine.roles.events import Entry
from paxos_engine.scenarios.model import BUILT_IN_STARTS, DEFAULT_START, Scenario, Setup
from paxos_engine.scenarios.origins import Origin
from paxos_engine.scenarios.parser import ScenarioError, parse_scenario, read_scenario
from paxos_engine.scenarios.runner import scenario_files, source_origin
from paxos_engine.scenarios.shipped import shipped_scenario
from paxos_engine.simulation.cut import LabError
from paxos_engine.system.file_sync import sync_if_supported
from paxos_engine.system.private_files import tighten
from paxos_engine.system.tomlfile import parse_toml, read_text_file
from paxos_engine.trace.recording.overwriting import overwritten_input
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.recording.recorder import RecorderError, TraceWriter

RECORDING_SUFFIX: Final = ".jsonl.zst"

_TITLE: Final = "A branch from the lab"
_QUESTION: Final = "Where do these moves lead?"


class SavedBranch(NamedTuple):
    """The moves of a branch, its events, and the outcome that the scenario expects."""

    moves: Sequence[str]
    entries: Sequence[Entry]
    chosen: Mapping[int, str]
    violates: str


class SourceExistsError(FileExistsError, LabError):
    """A file exists, and the lab continues it. Programs catch this as either of its bases."""

    def __str__(self) -> str:
        return str(self.strerror)


def save_branch(
    origin: Origin, branch: SavedBranch, path: Path, overwrite: bool, progress: Progress | None
) -> list[Path]:
    """Write the files of a branch and return their paths; see `Lab.save`."""
    if os.path.isdir(path):
        raise LabError(f"{path} is a directory: give the name of a file")
    if path.suffix.lower() != ".toml":
        path = path.with_name(f"{path.name}.toml")
    recording = path.with_suffix(RECORDING_SUFFIX)
    past = origin.past
    files: dict[Path, str | Iterable[Entry]]
    start = replace(origin.start, revision=origin.revision)
    if past is None:
        files = {path: _scenario_text(path, _relative_start(start, path), branch)}
        _refuse_changed_source(origin, start, progress)
    elif past.oldest > 0:
        files = {recording: chain([origin.header()], origin.history(1), branch.entries)}
    else:
        files = {
            path: _scenario_text(path, replace(start, source=recording.name), branch),
            recording: recording_of(past, origin.cut.seq, origin.positions),
        }
    paths = list(files)
    is_own_past = isinstance(past, RecordedPast) and overwritten_input(recording, [past.file])
    if overwrite and is_own_past and path in files:
        del files[recording]  # it holds the past already
    _refuse_existing(origin, list(files), overwrite)
    is_private = _continues_recording(origin)  # its moves and its outcome name the values
    try:
        # A failed or cancelled save leaves the old files as they were.
        with tempfile.TemporaryDirectory(prefix=".lab-", dir=path.parent) as folder:
            for target, content in files.items():
                _write(Path(folder, target.name), content, origin.cut.seq, progress)
                if is_private:
                    tighten(Path(folder, target.name))
                sync_if_supported(Path(folder, target.name))
            for target in reversed(files):
                Path(folder, target.name).replace(target)
    except (OSError, RecorderError, Hole, UnicodeError) as error:
        raise LabError(f"cannot save {path}: {getattr(error, 'strerror', '') or error}") from error
    return paths


def _continues_recording(origin: Origin) -> bool:
    """Return whether the lab began in a cluster or a recording, also by way of a saved branch."""
    is_recording = (file.suffix.lower() != ".toml" for file in files_needed(origin))
    return origin.past is not None or any(is_recording)


def _refuse_existing(origin: Origin, targets: Sequence[Path], overwrite: bool) -> None:
    """Raise if the lab continues one of `targets`, or if one exists and may not be replaced."""
    for target in targets:
        if overwritten_input(target, _files_continued(origin)):
            problem = f"this lab continues {target.name}, so save it under another name"
            if overwrite:
                raise LabError(problem)
            raise SourceExistsError(errno.EEXIST, problem, str(target))
    for target in targets:
        if not overwrite and os.path.lexists(target):
            raise FileExistsError(errno.EEXIST, "the file already exists", str(target))


def portable_branch(origin: Origin, branch: SavedBranch, name: str) -> tuple[str, str]:
    """Return a branch as a scenario for another machine; see `Lab.export`."""
    start = origin.start
    needed = ""
    if origin.past is not None:
        raise LabError("this lab continues a recording, so it cannot be exported as one file")
    if not is_built_in(start.source):
        if (opening := _opening(start)) is None:
            needed = Path(start.source).name
            start = replace(start, source=needed)
        else:
            start = opening[0]
            branch = branch._replace(moves=(*opening[1], *branch.moves))
    start = replace(start, revision=origin.revision)
    return _scenario_text(Path(name), start, branch), needed


def _opening(start: Setup) -> tuple[Setup, list[str]] | None:
    """Return a built-in start and the moves that lead from it to `start`, if there are such."""
    try:
        text = read_text_file(Path(start.source), pipes=False)
        scenario = parse_scenario(text, start.source)
    except OSError, ScenarioError:
        return None
    if start.at is not None or start.wrong:
        return None
    moves = moves_of(scenario, text, start.after or 0)
    return None if moves is None else (scenario.start, moves)


def moves_of(scenario: Scenario, text: str, count: int) -> list[str] | None:
    """Return the first `count` steps as moves; None unless they are such, from a built-in start."""
    steps = scenario.steps[:count]
    start = scenario.start
    if any(step.when is not None for step in steps) or start.hold or not is_built_in(start.source):
        return None
    tables = parse_toml(text, scenario.file).get("step", [])
    played = zip(steps, tables, strict=False)
    moves = [table["do"] for step, table in played if step.do and step.under != "wrong"]
    return [move if isinstance(move, str) else "\n".join(move) for move in moves]


def is_built_in(source: str) -> bool:
    """Return whether a start names an opening or a scenario of this package, and no file."""
    return source in BUILT_IN_STARTS or shipped_scenario(source) is not None


def is_saved_branch(scenario: Scenario) -> bool:
    """Return whether a scenario still has the title or the question that `save_branch` gave it."""
    return scenario.title == _TITLE or scenario.question == _QUESTION


def holds_other_work(path: Path) -> bool:
    """Return whether there is a file at `path` that is not a saved branch."""
    try:
        return os.path.lexists(path) and not is_saved_branch(read_scenario(path, pipes=False))
    except ScenarioError:
        return True


def _write(
    path: Path, content: str | Iterable[Entry], total: int, progress: Progress | None
) -> None:
    if isinstance(content, str):
        path.write_text(content, encoding="utf-8")
        return
    entries = iter(content)
    with closing(TraceWriter(path)) as writer:
        while chunk := list(islice(entries, CHUNK)):
            writer.write(chunk)
            if progress is not None:
                progress(min(chunk[-1].seq, total), total)


def _relative_start(start: Setup, path: Path) -> Setup:
    """Return `start` with the path of its scenario as seen from the new file."""
    if is_built_in(start.source):
        return start
    source = Path(start.source)
    if not source.is_file():
        raise LabError(f"this lab continues {source}, but there is no such file")
    return replace(start, source=os.path.relpath(source.resolve(), path.parent.resolve()))


def _files_continued(origin: Origin) -> Iterator[Path | PinnedFile]:
    if isinstance(origin.past, RecordedPast):
        yield origin.past.file
    yield from files_needed(origin)


def files_needed(origin: Origin) -> list[Path]:
    """Return the earlier files that a saved branch starts from, and that saving does not write."""
    if origin.scenario is None or is_built_in(origin.start.source):
        return []
    # The start's path is absolute, and the working directory may have changed.
    return list(scenario_files(replace(origin.scenario, file=origin.start.source)))


def suggested_name(origin: Origin, stem: str) -> str:
    """Return `stem`.toml, with a number added if the lab continues a file of that name."""
    try:
        inputs = list(_files_continued(origin))
        path = Path(f"{stem}.toml").absolute()
    except LabError, ScenarioError, FileNotFoundError:
        return f"{stem}.toml"  # saving says what is wrong with the files or the working directory
    number = 1
    while any(overwritten_input(it, inputs) for it in (path, path.with_suffix(RECORDING_SUFFIX))):
        number += 1
        path = Path(f"{stem}-{number}.toml")
    return path.name


def _refuse_changed_source(origin: Origin, start: Setup, progress: Progress | None) -> None:
    """Raise LabError unless the files behind `start` still play the run that the lab continues."""
    if origin.scenario is None or is_built_in(start.source):
        return
    problem = f"the file {Path(start.source).name} no longer plays the run that this lab continues"
    branch = replace(origin.scenario, file=start.source, start=start)  # needs no working directory
    try:
        found = source_origin(branch, progress=progress)
    except ScenarioError as error:
        raise LabError(f"{problem}: {error.__cause__}") from error
    if found.entries[1:] != origin.entries[1:]:  # the header has the path as it was typed
        raise LabError(f"{problem}: restore it and the files that it starts from")


def _scenario_text(path: Path, start: Setup, branch: SavedBranch) -> str:
    outcome = f'They violate "{branch.violates}".' if branch.violates else "The run stays safe."
    lines = [
        f"id = {_toml(path.stem.strip() or 'lab')}",
        f"title = {_toml(_TITLE)}",
        f"question = {_toml(_QUESTION)}",
        f"answer = {_toml(outcome)}",
        "",
        "[start]",
        *_start_lines(start),
    ]
    for move in branch.moves:
        actions = actions_of(move)
        lines += ["", "[[step]]", f"do = {_toml(actions[0] if len(actions) == 1 else actions)}"]
        lines.append(f"say = {_toml(describe_move(move))}")
    if not branch.moves:
        lines += ["", "[[step]]", 'say = "The lab begins here."']
    lines += ["", "[expect]"]
    if branch.chosen:
        pairs = ", ".join(f"{instance} = {_toml(text)}" for instance, text in branch.chosen.items())
        lines.append(f"chosen = {{ {pairs} }}")
    if branch.violates:
        lines.append(f"violates = {_toml(branch.violates)}")
    return "\n".join(lines) + "\n"


def _start_lines(start: Setup) -> Iterator[str]:
    yield f"from = {_toml(start.source)}"
    default = Setup(source=start.source, timers=start.source == DEFAULT_START, hold=start.hold)
    for field in fields(Setup):
        if (value := getattr(start, field.name)) != getattr(default, field.name):
            yield f"{field.name} = {_toml(value)}"


def _toml(value: object) -> str:
    """Format a string, number, flag or list. JSON is valid TOML for these, except for DEL."""
    return json.dumps(value, ensure_ascii=False).replace("\x7f", "\\u007f")
