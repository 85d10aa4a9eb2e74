"""The example in the README runs as shown, and its figures are those of the manual."""

import re
import subprocess
import sys
from pathlib import Path

import pytest

README = Path(__file__).parents[2] / "README.md"


def test_the_program_of_the_readme_prints_what_was_chosen(tmp_path: Path) -> None:
    [program] = re.findall(r"```python\n(.*?)```", README.read_text(encoding="utf-8"), re.DOTALL)
    command = [sys.executable, "-c", program]
    done = subprocess.run(command, capture_output=True, text=True, check=True, cwd=tmp_path)
    first, second = done.stdout.splitlines()
    assert re.fullmatch(r"1 ChosenCommand\(instance=\d+, value='set n 1'\)", first)
    assert second == "2"
    assert not done.stderr


@pytest.mark.parametrize(
    ("sentence", "row"),
    [
        (
            "| a single command: median, p99 | {} ms, {} ms | {} ms, {} ms |",
            "| five acceptors | {} ms | {} ms | PySyncObj: {} ms, {} ms |",
        ),
        (
            "without batching (our default) | {}/s | {}/s |",
            "| the default | {}/s | PySyncObj without batching: {}/s |",
        ),
        (
            "with batching (PySyncObj's default) | {}/s | {}/s |",
            "a-batch) | {}/s | PySyncObj's default, with batching: {}/s |",
        ),
        ("our median is {} ms, and etcd's {} ms", "a single command, median | {} ms | etcd: {} ms"),
    ],
)
def test_a_headline_figure_is_the_one_on_the_page_of_figures(sentence: str, row: str) -> None:
    pattern = re.escape(sentence).replace(r"\{\}", r"([\d.,]+)")
    stated = re.search(pattern, README.read_text(encoding="utf-8"))
    figures = (README.parent / "docs/figures.md").read_text(encoding="utf-8")
    assert row.format(*stated.groups()) in figures
