"""The caller's environment reaches neither the tests nor the processes that they start."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

CALLER = {
    "PYTHONUNBUFFERED": "1",
    "NO_COLOR": "1",
    "FORCE_COLOR": "1",
    "COLUMNS": "20",
    "LINES": "5",
    "XDG_STATE_HOME": "/nowhere",
    "TEXTUAL_FPS": "1",
    "TERM": "dumb",
    "LC_ALL": "POSIX",
}


def test_a_child_process_inherits_none_of_the_callers_settings() -> None:
    output = subprocess.check_output(["env"], text=True)
    assert {f"{name}={value}" for name, value in CALLER.items()}.isdisjoint(output.splitlines())
    assert "\nCOLUMNS=" not in output


def test_textual_is_imported_without_the_callers_settings() -> None:
    from textual.constants import MAX_FPS

    assert MAX_FPS == 60


@pytest.mark.slow
def test_both_hold_when_the_caller_sets_them_all() -> None:
    command = [sys.executable, "-m", "pytest", __file__, "-k", "callers_settings", "-q"]
    command += ["-p", "no:cacheprovider"]
    root = Path(__file__).parent.parent
    done = subprocess.run(
        command, env=os.environ | CALLER, cwd=root, capture_output=True, check=False
    )
    assert b"2 passed" in done.stdout, done.stdout + done.stderr
