"""Which file uses which: the imports that ruff finds, and the uses that are only strings.

The graph is read from the source, so it needs no earlier test run and covers child processes.
Ruff also finds imports inside functions, and those under `TYPE_CHECKING` that mirror lazy exports.
"""

from __future__ import annotations

import heapq
import json
import math
import re
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator
from fnmatch import fnmatchcase
from pathlib import PurePosixPath
from typing import Final

from tests.quick.checkout import Checkout

PRODUCT: Final = ("paxos_engine/", "paxos_tui/")
CLI: Final = "paxos_tui/cli.py"
COMMANDS: Final = "paxos_tui/commands"
ROOT_CONFTEST: Final = "tests/conftest.py"

ONLY_MENTIONS: Final = ("tests/quick/graph.py", "tests/test_quick.py")
"""These name files in their strings without using them."""

_PACKAGE: Final = r"(?:paxos_engine|paxos_tui|benchmarks|examples|docs|tests)"
_MODULE: Final = re.compile(rf"({_PACKAGE}(?:\.\w+)+|(?<=from ){_PACKAGE}|(?<=import ){_PACKAGE})")
_COMPUTED_MODULE: Final = re.compile(rf'import_module\(f"({_PACKAGE}[\w.]*)\.\{{')
_RUN_PACKAGE: Final = re.compile(r'"-m",\s+"([\w.]+)"')
_PATH: Final = re.compile(r"""["']([\w./*{}-]+)["']""")
_PATH_PART: Final = re.compile(r'(?:/ |Path\(|joinpath\(|with_name\()"([\w-]+)"')
_COMMAND: Final = re.compile(r"""(?:["']|paxos-tui )(\w+)(?=[\s"'`])""")


def is_test(path: str) -> bool:
    """Return whether pytest collects tests from the file."""
    return path.startswith("tests/") and fnmatchcase(PurePosixPath(path).name, "test_*.py")


class Graph:
    """The uses between the files of a checkout. In doubt, a file counts as used."""

    def __init__(self, checkout: Checkout) -> None:
        self._checkout = checkout
        self._modules = {
            path: "" if path in ONLY_MENTIONS else text
            for path, text in checkout.texts.items()
            if path.endswith(".py")
        }
        self._users: defaultdict[str, set[str]] = defaultdict(set)
        self._used: defaultdict[str, set[str]] = defaultdict(set)
        self._strings: defaultdict[str, set[str]] = defaultdict(set)  # string -> its modules
        for user, text in self._modules.items():
            for string in _PATH.findall(text):
                self._strings[re.sub(r"\{.*?\}", "*", string)].add(user)
        for uses in (
            self._imports(),
            self._modules_in_strings(),
            self._conftests(),
            self._files_in_strings(),
            self._uses_of_changed_files(),
            self._commands(),  # last, because it follows the others
        ):
            for user, used in list(uses):
                if used != user and used in checkout.files:
                    self._users[used].add(user)
                    self._used[user].add(used)

    def distances(self, path: str) -> dict[str, float]:
        """Return the files that depend on `path`. A way through much-connected files is long."""
        found: dict[str, float] = {}
        queue = [(0.0, path)]
        while queue:
            distance, used = heapq.heappop(queue)
            # The root conftest imports the whole program, but only to guard and patch it.
            if used in found or (used == ROOT_CONFTEST and not path.startswith("tests/")):
                continue
            found[used] = distance
            for user in self._users[used] - found.keys():
                step = math.log2(1 + len(self._users[used]) * len(self._used[user]))
                heapq.heappush(queue, (distance + step, user))
        return found

    def scanners(self, path: str) -> set[str]:
        """Return the modules outside the product with a pattern, such as "*.py", that matches."""
        found = {
            user
            for string, users in self._strings.items()
            if re.search(r"\*.*\.\w+$", string)
            and fnmatchcase(f"/{path}", "*/" + string.replace("**/", ""))
            for user in users
            if not user.startswith(PRODUCT)
        }
        if path.startswith("tests/") and path.endswith(".py"):  # most scan only the product
            return {user for user in found if re.search(r'"tests[/"]', self._modules[user])}
        return found

    def _imports(self) -> Iterator[tuple[str, str]]:
        command = [sys.executable, "-m", "ruff", "analyze", "graph", "--preview"]
        done = subprocess.run(command, cwd=self._checkout.root, capture_output=True, check=True)
        for user, imported in json.loads(done.stdout).items():
            yield from ((user, used) for used in imported)

    def _modules_in_strings(self) -> Iterator[tuple[str, str]]:
        """Yield what is run with `-m` or `-c`, patched by name, or imported by a computed name."""
        for user, text in self._modules.items():
            for name in set(_MODULE.findall(text)):
                yield user, self._file_of(name)
            for name in _RUN_PACKAGE.findall(text):
                yield user, self._file_of(f"{name}.__main__")
            for name in _COMPUTED_MODULE.findall(text):
                if (folder := name.replace(".", "/")) != COMMANDS:
                    yield from ((user, used) for used in self._modules_in(folder))
        for user in self._strings["paxos-tui"]:
            if not user.startswith(PRODUCT):
                yield user, "paxos_tui/__main__.py"

    def _conftests(self) -> Iterator[tuple[str, str]]:
        for test in filter(is_test, self._modules):
            yield from ((test, f"{folder}/conftest.py") for folder in PurePosixPath(test).parents)

    def _files_in_strings(self) -> Iterator[tuple[str, str]]:
        """Yield the files that a module names, and the data in the folders that it names."""
        naming: defaultdict[str, set[str]] = defaultdict(set)
        for string, users in self._strings.items():
            if "/" in string or "." in string:
                naming[string.partition("/*")[0].rstrip("/")] |= users
        for user, text in self._modules.items():
            for name in _PATH_PART.findall(text):
                naming[name].add(user)
        for path in self._checkout.files:
            if snapshot := re.match(r"(.*)/__snapshots__/(\w+)", path):
                yield f"{snapshot[1]}/{snapshot[2]}.py", path
                continue
            users = set().union(*(naming.get(name, ()) for name in _names_of(path)))
            if path.endswith(".toml"):  # a scenario, a lesson or a theme is asked for by its stem
                users |= self._strings.get(PurePosixPath(path).stem, set())
            yield from ((user, path) for user in users if _can_read(user, path))

    def _uses_of_changed_files(self) -> Iterator[tuple[str, str]]:
        """Yield the uses that matter only for the changed file itself, not for what it imports."""
        for path in self._checkout.changed:
            file = PurePosixPath(path)
            if file.suffix == ".md":
                yield from ((user, path) for user in self.scanners(path))
            elif file.name == "__init__.py":
                yield from ((m, path) for m in self._modules if m.startswith(f"{file.parent}/"))
            elif file.suffix == ".py" and not self._checkout.has(path):
                # Ruff sees only the import of its package.
                users = self._users[f"{file.parent}/__init__.py"]
                yield from ((u, path) for u in users if file.stem in self._modules.get(u, ""))

    def _commands(self) -> Iterator[tuple[str, str]]:
        """Yield the commands that a page or a user of the command line names."""
        callers = self.distances(CLI)
        for user, text in self._checkout.texts.items():
            if user.endswith(".md"):
                names = re.findall(r"paxos-tui (\w+)", text)
            elif user in callers and not user.startswith(PRODUCT):
                names = _COMMAND.findall(text)
            else:
                continue
            yield from ((user, f"{COMMANDS}/{name}.py") for name in set(names))
        for user in filter(is_test, self._users[CLI]):  # they may list all commands
            yield from ((user, command) for command in self._modules_in(COMMANDS))

    def _modules_in(self, folder: str) -> list[str]:
        return [path for path in self._checkout.files if path.rpartition("/")[0] == folder]

    def _file_of(self, name: str) -> str:
        """Return the file that defines a dotted name, or an empty string."""
        stem = name.replace(".", "/")
        while stem:
            for path in (f"{stem}.py", f"{stem}/__init__.py"):
                if path in self._checkout.files:
                    return path
            stem = stem.rpartition("/")[0]
        return ""


def _names_of(path: str) -> set[str]:
    """Return the strings by which code may find a file. Data is also found by its folders."""
    parts = path.split("/")
    ends = [len(parts)] if path.endswith(".py") else range(1, len(parts) + 1)
    names = {"/".join(parts[start:end]) for end in ends for start in range(end)}
    return names - {"tests", "tui", "paxos_engine", "paxos_tui", "__init__.py", "__main__.py"}


def _can_read(user: str, path: str) -> bool:
    """Return whether `user` may read `path`: the product reads only the data that it ships."""
    is_shipped_data = path.startswith((*PRODUCT, "docs/", "themes/")) and not path.endswith(".py")
    return is_shipped_data or not user.startswith(PRODUCT)
