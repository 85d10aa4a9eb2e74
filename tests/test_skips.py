"""CI fails for a test that it could have run, and lists those that it could not."""

import json
import os
import subprocess
import sys

import pytest

from tests import skips

CASES = """
import os, pytest
from tests.skips import needs_dev_extra, needs_ordinary_user

@needs_dev_extra("no_such_module")
def test_missing(): ...

@needs_dev_extra("json")
def test_installed(): ...

@pytest.mark.xfail
def test_known(): assert False

@needs_ordinary_user
def test_user(): assert os.geteuid() == 0
"""


@pytest.mark.parametrize(
    ("reason", "status"),
    [("needs zsh", 1), ("a new reason", 1), ("needs IPv6", 0), ("not for Python 3.15", 1)],
)
def test_only_the_platform_excuses_a_skip(tmp_path, capsys, reason, status):
    log = tmp_path / "log"
    log.write_text(json.dumps(["test_a.py::test_b", reason]))
    assert skips.judge(log) == status
    assert capsys.readouterr().out.endswith(f" 1 in test_a.py: {reason}\n")


@pytest.fixture
def log_of(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "pytest.ini").write_text("[pytest]\naddopts = -p tests.skips")
    (tmp_path / "test_cases.py").write_text(CASES)

    def run(*options):
        subprocess.check_output([sys.executable, "-m", "pytest", "--skip-log=log", *options])
        return tmp_path / "log"

    return run


@pytest.mark.slow
def test_a_missing_package_is_logged_with_its_extra(log_of, capsys):
    assert skips.judge(log_of("-n", "1", "-k", "not test_user")) == 1
    (line,) = capsys.readouterr().out.splitlines()
    assert "skipped 1 in test_cases.py: needs no_such_module, from the extra dev" in line


@pytest.mark.slow
@pytest.mark.skipif(os.geteuid() != 0, reason="only root can become another user")
def test_a_test_that_root_skips_can_still_fail_ci(log_of):
    with pytest.raises(SystemExit, match="do not pass as an ordinary user"):
        skips.judge(log_of("-k", "test_user"))
