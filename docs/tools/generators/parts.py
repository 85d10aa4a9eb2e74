"""The overview of the source: its main parts, and how large each is."""

from collections.abc import Iterable
from pathlib import Path
from typing import Final, NamedTuple

from docs.tools.markdown import paragraph, table
from tests.layers import ENGINE, ROOT, TUI


class Part(NamedTuple):
    """Folders that serve one purpose."""

    name: str
    purpose: str
    folders: tuple[Path, ...]


def _engine(*names: str) -> tuple[Path, ...]:
    return tuple(ENGINE / name for name in names)


def _tui(*names: str) -> tuple[Path, ...]:
    return tuple(TUI / name for name in names)


CORE: Final = (
    Part(
        "protocol",
        "Leaders, acceptors and clients, as pure state machines.",
        _engine("roles"),
    ),
    Part(
        "cluster",
        "Runs them on threads, UDP and disks, and injects faults.",
        _engine("node", "wire", "storage", "faults", "runtime"),
    ),
)

PARTS: Final = (
    *CORE,
    Part(
        "trace",
        "Records each run, checks it against the rules, and replays it.",
        _engine("trace", "checks", "journal"),
    ),
    Part(
        "explanations",
        "Turns a trace into the message log, and says why things happened.",
        _engine("ladder", "why"),
    ),
    Part(
        "processes",
        "Runs each node as a process, on one machine or several.",
        _engine("distributed"),
    ),
    Part(
        "simulation",
        "Runs the protocol on a virtual clock: searches for bugs, scenarios and the lab.",
        _engine("simulation", "explore", "variants", "scenarios", "lab"),
    ),
    Part(
        "teaching",
        "The course, the grader, marking a class, and the course in a browser.",
        _engine("lessons", "grader") + _tui("course", "grade_report", "marking", "web", "site"),
    ),
    Part(
        "console",
        "The screens, and what they draw.",
        _tui("console", "timeline", "picture", "folding", "activity"),
    ),
    Part(
        "command line",
        "The commands, and their reports.",
        _tui("commands"),
    ),
    Part(
        "helpers",
        "Files and the operating system, and running and copying a user's code.",
        _engine("system", "user_code"),
    ),
)


def overview() -> str:
    """Return the table of the parts, and a sentence on the share of the core."""
    rows = (
        (part.name, part.purpose, _folder_names(part), _rounded(_count_lines(part.folders)))
        for part in PARTS
    )
    core_lines = sum(_count_lines(part.folders) for part in CORE)
    one_in = round(_count_lines((ENGINE, TUI)) / core_lines)
    sentence = f"""The first two parts are the core, and have about one in {one_in} lines of the
        source. They use the trace and the helpers, and import no other part."""
    header = ("part", "what it is for", "folders", "lines of Python")
    return f"{table(header, rows)}\n\n{paragraph(sentence)}"


def _folder_names(part: Part) -> str:
    paths = (
        folder.relative_to(ENGINE if folder.parent == ENGINE else ROOT) for folder in part.folders
    )
    return ", ".join(f"`{path.as_posix()}/`" for path in paths)


def _count_lines(folders: Iterable[Path]) -> int:
    files = (file for folder in folders for file in folder.rglob("*.py"))
    return sum(file.read_bytes().count(b"\n") for file in files)


def _rounded(lines: int) -> str:
    """Return a size in whole thousands, so that few changes outdate the page."""
    return f"{round(lines, -3):,}"
