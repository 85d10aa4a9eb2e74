"""The files of a git checkout, and its uncommitted changes."""

from __future__ import annotations

import os
import subprocess
from functools import cached_property
from pathlib import Path


class Checkout:
    """Files are named by their paths from `root`. Those that git ignores do not count."""

    def __init__(self, root: Path) -> None:
        self.root = root

    @cached_property
    def changed(self) -> set[str]:
        """The files that are edited, staged, deleted or untracked. A renamed one has both names."""
        edited = self._paths("diff", "-z", "--name-only", "--no-renames", "--relative", "HEAD")
        return edited | self._untracked

    @cached_property
    def files(self) -> set[str]:
        """All files, including those that the changes delete."""
        return self._paths("ls-files", "-z") | self.changed

    @cached_property
    def texts(self) -> dict[str, str]:
        """The text of each module and each page."""
        return {
            path: (self.root / path).read_text(encoding="utf-8", errors="replace")
            for path in self.files
            if path.endswith((".py", ".md")) and self.has(path)
        }

    def has(self, path: str) -> bool:
        """Return whether the file exists now."""
        return (self.root / path).is_file()

    def diff(self, path: str) -> str:
        """Return the changed lines of a tracked file, with a few lines around them."""
        return self._git("diff", "--no-ext-diff", "--no-color", "HEAD", "--", path)

    @cached_property
    def _untracked(self) -> set[str]:
        return self._paths("ls-files", "-z", "--others", "--exclude-standard")

    def _paths(self, *arguments: str) -> set[str]:
        return set(self._git(*arguments).split("\0")) - {""}

    def _git(self, *arguments: str) -> str:
        done = subprocess.run(["git", *arguments], cwd=self.root, capture_output=True, check=True)
        return os.fsdecode(done.stdout)
