"""The example in the README runs as shown."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

README = Path(__file__).parents[2] / "README.md"


def test_the_program_of_the_readme_prints_what_was_chosen(tmp_path: Path) -> None:
    [program] = re.findall(r"```python\n(.*?)```", README.read_text(encoding="utf-8"), re.DOTALL)
    command = [sys.executable, "-c", program]
    done = subprocess.run(command, capture_output=True, text=True, check=True, cwd=tmp_path)
    first, second = done.stdout.splitlines()
    instance = first.split()[0]
    assert first == f"{instance} 1 ChosenCommand(instance={instance}, value='incr n')"
    assert second == "2"
    assert not done.stderr
