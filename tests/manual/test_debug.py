"""The story of `docs/guide/debug.md` goes as it is told."""

import re
from contextlib import closing
from pathlib import Path

import pytest

from docs.tools.reference import DOCS
from paxos_engine import TraceFile
from tests.manual.shell_examples import each_part, exits
from tests.tui.conftest import (  # noqa: F401 - fixtures
    a_still_and_private_console,
    textual_follows_the_clock_of_the_test,
)
from tests.tui.driving import timeline_of
from tests.tui.lab_driving import open_lab
from tests.virtual_time import current_runner

PAGE = (DOCS / "guide/debug.md").read_text(encoding="utf-8")
SEARCH = "Search when you have no recording"
VARIANT = "Test your own variant"
KEY_NAMES = {"↑": "up", "→": "right", "Escape": "escape", "Backspace": "backspace"}


def keys_of_the_steps() -> list[str]:
    """Return the keys of each numbered step, separated by spaces."""
    steps = re.findall(r"^\d\. .*(?:\n   .*)*", PAGE, re.MULTILINE)
    keys = (" ".join(re.findall(r"`(.*?)`", step)).split() for step in steps)
    return [" ".join(KEY_NAMES.get(key, key) for key in pressed) for pressed in keys]


async def follow_the_steps() -> None:
    back, enter, prepare, swapped, original, accept = keys_of_the_steps()
    async with open_lab(timeline_of(TraceFile(Path("bug.jsonl")))) as console:
        await console.press(*back.split())
        assert "prepare 2.L2" in console.cursor_row()
        await console.keys(f"{enter} {prepare}")
        assert "[A2] A3 ─▶ L2 promise 2.L2: #3 X from A2" in console.choices()[0]
        await console.keys(swapped)
        assert "accept #3 X 2.L2" in console.choices()[0]
        await console.keys(original)
        assert "accept #3 no-op 2.L2" in console.choices()[0]
        await console.keys(accept)
        assert "#3 has two chosen values" in console.top()
        await console.keys("S")
        await console.type("two-values.toml")
        await console.wait_for_text("two-values.jsonl.zst")
        await console.keys("R enter")
        assert console.top().endswith("  SAFE ")


def in_the_console(shell, line):
    with closing(current_runner().new_event_loop()) as loop:
        loop.run_until_complete(follow_the_steps())


def with_the_variant(shell, line):
    _, _, section = PAGE.partition(VARIANT)
    code = re.findall(r"```python\n([^`]*)```", section)[0]
    Path("one_number.py").write_text(code, encoding="utf-8")
    return shell.run(line, 1)


SPECIAL = {
    "paxos-tui check bug.jsonl": exits(1),
    "paxos-tui replay bug.jsonl": in_the_console,
    "paxos-tui explore --rule last-reply --runs 10": exits(1),
    "paxos-tui explore --exhaustive --rounds 1 --rule last-reply": exits(1),
    "paxos-tui explore --rule one_number.py": with_the_variant,
}


LONG_PARTS = [SEARCH, VARIANT]


@pytest.mark.slow
@each_part("guide/debug.md", cut_at=LONG_PARTS, soak=LONG_PARTS, special=SPECIAL)
def test_the_commands(part, tmp_path):
    part.run(tmp_path)


def test_the_python_example_prints_what_the_page_shows(capsys):
    ((code, output),) = re.findall(r"```python\n([^`]*)```\n\n```text\n([^`]*)```", PAGE)
    exec(code, {})
    assert capsys.readouterr().out == output
