"""The page's scripts, tested without a browser. Each file says what it checks."""

import shutil
import subprocess
from pathlib import Path

import pytest


@pytest.mark.real_time
@pytest.mark.skipif(shutil.which("node") is None, reason="there is no node on the PATH")
@pytest.mark.parametrize("name", ["code_file", "picture", "python", "storage"])
def test_the_script(name):
    script = Path(__file__).with_name(f"{name}.test.mjs")
    result = subprocess.run(["node", script], capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout + result.stderr
