"""The tables of the pages about the course, the grader and the browser."""

import inspect
import re
from collections.abc import Iterable, Mapping, Sequence

from docs.tools.markdown import table
from paxos_engine.grader.interface import (
    LOG_METHODS,
    METHODS,
    AcceptorNode,
    LeaderNode,
    LogAcceptorNode,
    ProposerNode,
)
from paxos_engine.grader.levels import LEVELS
from paxos_engine.scenarios.model import Feature, Puzzle
from paxos_tui.course.guide import SIGNS, TASK_KEYS, Entry
from paxos_tui.web import limits
from paxos_tui.web.report import csv_rows


def puzzle_keys() -> str:
    """Return the keys of `[puzzle]`. The field `wrong` is none: it follows from `under`."""
    fields = re.findall(r"^    (\w+): (.*(?:\n {8}.*)*)", inspect.getdoc(Puzzle) or "", re.M)
    rows = ((f"`{name}`", text.removesuffix(".")) for name, text in fields if name != "wrong")
    return table(("key", "meaning"), rows)


def features() -> str:
    """Return what each name in `introduces` adds to the help of a lesson."""
    rows = (
        (f"`{feature}`", _names(TASK_KEYS, feature), _names(SIGNS, feature)) for feature in Feature
    )
    return table(("name", "keys", "signs and words"), rows)


def _names(entries: Iterable[Entry], feature: Feature) -> str:
    return " ".join(f"`{entry.name}`" for entry in entries if entry.feature is feature)


def interface() -> str:
    """Return the methods of both classes, each with the calls that its `node` offers."""
    return _classes(METHODS, (AcceptorNode, ProposerNode))


def log_interface() -> str:
    """Return the same for a log."""
    return _classes(LOG_METHODS, (LogAcceptorNode, LeaderNode))


def _classes(roles: Mapping[str, Mapping[str, Sequence[str]]], nodes: Sequence[type]) -> str:
    parts = []
    for role, node in zip(roles, nodes, strict=True):
        methods = "".join(
            f"    def {name}({', '.join(('self', *parameters))})\n"
            for name, parameters in roles[role].items()
        )
        calls = "\n".join(
            f"- `node.{name}({', '.join(list(inspect.signature(call).parameters)[1:])})`:"
            f" {inspect.getdoc(call)}"
            for name, call in (item for kind in node.__mro__ for item in vars(kind).items())
            if not name.startswith("_")
        )
        parts += [f"```text\nclass {role}:\n{methods}```", inspect.getdoc(node) or "", calls]
    return "\n\n".join(parts)


def levels() -> str:
    """Return the levels of partial credit."""
    rows = ((str(level.value), f"`{level.name.lower()}`", text) for level, text in LEVELS.items())
    return table(("level", "column", "the file"), rows)


def report_columns() -> str:
    """Return the columns of `serve --report --csv`."""
    rows = []
    for options, subject in (("--csv", "student and lesson"), ("--csv --questions", "question")):
        (columns,) = csv_rows({"visitors": [], "questions": []}, questions=subject == "question")
        rows.append((f"`{options}`", subject, ", ".join(f"`{column}`" for column in columns)))
    return table(("options", "a row for each", "columns"), rows)


def class_limits() -> str:
    """Return what a class and each of its visitors may use."""
    rows = (
        ("visitors at once", f"{limits.DEFAULT_VISITORS}, or `--max-visitors`"),
        ("idle time", f"{limits.DEFAULT_IDLE_MINUTES} minutes, or `--idle-minutes`"),
        ("names in a class", f"{limits.MAX_NAMES:,}, of {limits.MAX_NAME_LENGTH} characters each"),
        ("a message from the browser, such as a paste", f"{limits.MAX_MESSAGE_BYTES >> 10} KiB"),
        ("the screen", f"{limits.MAX_COLUMNS} columns and {limits.MAX_ROWS} rows"),
        ("a search with `B`", f"{limits.MAX_SEARCH_SECONDS} seconds"),
        ("a visitor's memory", f"{limits.MAX_MEMORY_BYTES // 10**6} MB"),
    )
    return table(("what", "limit"), rows)
