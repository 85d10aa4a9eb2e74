"""Accounts for skipped tests, so that CI leaves no test for a user to run first.

As a pytest plugin, this adds `--skip-log=FILE`. `python -m tests.skips FILE` then judges that file.
"""

import json
import os
import re
import subprocess
import sys
import tempfile
from collections import Counter
from importlib.util import find_spec
from pathlib import Path
from typing import NamedTuple

import pytest

ROOT_REASON = "nothing is forbidden to root"

UNAVOIDABLE = re.compile(
    "Linux|kernel|IPv6|loopback address|device that is always full|namespaces are not allowed"
    "|only root"
)
"""The reasons that no installation can remove. Any other fails CI."""

NOBODY = 65534

needs_ordinary_user = pytest.mark.skipif(os.geteuid() == 0, reason=ROOT_REASON)


def needs_dev_extra(module: str) -> pytest.MarkDecorator:
    """Return a mark that skips a test unless `module` is installed."""
    reason = f"needs {module}, from the extra dev: pip install -e '.[dev]'"
    return pytest.mark.skipif(find_spec(module) is None, reason=reason)


needs_gevent = needs_dev_extra("gevent")


class Skip(NamedTuple):
    """A line of the log."""

    test_id: str
    reason: str


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--skip-log", help="append the skipped tests to this file")


def pytest_terminal_summary(terminalreporter, config: pytest.Config) -> None:
    if config.option.skip_log is None or hasattr(config, "workerinput"):
        return
    with open(config.option.skip_log, "a", encoding="utf-8") as log:
        for report in terminalreporter.stats.get("skipped", []):
            _, _, reason = report.longrepr
            print(json.dumps(Skip(report.nodeid, reason.removeprefix("Skipped: "))), file=log)


def _read(log: Path) -> set[Skip]:
    return {Skip(*json.loads(line)) for line in log.read_text(encoding="utf-8").splitlines()}


def _as_ordinary_user() -> list[str]:
    """Return the start of a command line that gives up root's rights."""
    # In a user namespace, a checkout or a Python in root's home stays readable.
    namespace = ["unshare", "--user", f"--map-user={NOBODY}", f"--map-group={NOBODY}"]
    if subprocess.call([*namespace, "true"], stderr=subprocess.DEVNULL) == 0:
        return namespace
    return ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"]


def _run_as_ordinary_user(skips: set[Skip]) -> set[Skip]:
    """Run the tests again, and return those that are still skipped. Exit if one fails."""
    print("As an ordinary user:", flush=True)
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o1777)
        log = Path(folder, "skips")
        command = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider"]
        command += [f"--basetemp={folder}/tmp", f"--skip-log={log}"]
        command += sorted(skip.test_id for skip in skips)
        if subprocess.call([*_as_ordinary_user(), *command]):
            sys.exit("FAILED: the tests that root skips do not pass as an ordinary user.")
        return _read(log)


def judge(log: Path) -> int:
    """Run what root has skipped, print the remaining skips, and return the exit code."""
    skips = _read(log)
    if by_root := {skip for skip in skips if skip.reason == ROOT_REASON}:
        skips -= by_root
        skips |= _run_as_ordinary_user(by_root)
    if not skips:
        print("No test was left out.")
    counts = Counter((skip.test_id.partition("::")[0], skip.reason) for skip in skips)
    status = 0
    for (file, reason), count in sorted(counts.items()):
        if UNAVOIDABLE.search(reason):
            print(f"Skipped on this platform: {count} in {file}: {reason}")
        else:
            print(f"FAILED: skipped {count} in {file}: {reason}")
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(judge(Path(sys.argv[1])))
