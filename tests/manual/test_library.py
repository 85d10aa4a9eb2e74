"""The examples of the page on the Python API run as they are shown."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

import pytest

PAGE = Path(__file__).parents[2] / "docs/guide/library.md"
EXAMPLES = re.findall(r"```python\n(.*?)```", PAGE.read_text(encoding="utf-8"), re.DOTALL)


@pytest.mark.real_time
def test_the_examples_run_one_after_the_other_in_one_folder(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    assert len(EXAMPLES) == 7
    for example in EXAMPLES:
        exec(example, {"__name__": "example"})  # each has its own imports


def test_the_examples_pass_mypy(tmp_path: Path) -> None:
    for number, example in enumerate(EXAMPLES):
        (tmp_path / f"example_{number}.py").write_text(example, encoding="utf-8")
    # From the project's root, mypy finds the strict settings and the cache of `make lint`.
    command = [sys.executable, "-m", "mypy", str(tmp_path)]
    done = subprocess.run(command, cwd=PAGE.parents[2], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
