"""The page's reconnecting, tested without a browser."""

import shutil
import subprocess
from pathlib import Path

import pytest


@pytest.mark.real_time
@pytest.mark.skipif(shutil.which("node") is None, reason="there is no node on the PATH")
def test_the_page_reconnects_by_itself():
    script = Path(__file__).with_name("connection.test.mjs")
    result = subprocess.run(["node", script], capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stdout + result.stderr
