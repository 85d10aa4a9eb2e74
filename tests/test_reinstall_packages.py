"""After a change of Python, the user's own packages come back, or are named."""

import json
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest

from scripts import reinstall_packages

OLD = Path("lib/python3.11/site-packages")
NEW = Path("lib/python3.15/site-packages")


def add_package(folder, name, *, needs=(), is_requested=False, origin=None):
    info = folder / f"{name.replace('-', '_')}-1.0.dist-info"
    info.mkdir(parents=True)
    lines = [f"Name: {name}", "Version: 1.0", *(f"Requires-Dist: {line}" for line in needs)]
    (info / "METADATA").write_text("\n".join(lines))
    if is_requested:
        (info / "REQUESTED").touch()
    if origin:
        (info / "direct_url.json").write_text(json.dumps(origin))


@pytest.fixture
def reinstall(tmp_path, monkeypatch):
    """Run the script with a pip that fails for `broken`, and return what it was asked for."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("sys.prefix", str(tmp_path))
    monkeypatch.setattr("sysconfig.get_path", lambda name: str(NEW))
    NEW.mkdir(parents=True)
    Path("constraints.txt").write_text("# pins\nPyYAML==6\npytest==8\n")

    def run():
        asked = []

        def pip(command, **_):
            (program,) = (at for at, word in enumerate(command) if word.startswith("paxos-tui=="))
            asked.append(" ".join(command[program + 1 :]))
            return SimpleNamespace(returncode="broken" in asked[-1])

        monkeypatch.setattr(subprocess, "run", pip)
        reinstall_packages.main()
        return asked

    return run


def test_only_the_users_packages_and_the_extras_are_installed_and_only_once(reinstall):
    needs = ["backports.zstd>=1; python_version < '3.14'", "pytest<9; extra == 'test'"]
    add_package(OLD, "paxos-tui", needs=needs, is_requested=True)
    add_package(OLD, "flask", needs=["Werk_Zeug>=3", "blinker"])
    for name in ("backports.zstd", "pip", "setuptools", "blinker", "present"):
        add_package(OLD, name, is_requested=True)
    add_package(OLD, "werk-zeug")
    add_package(OLD, "pytest")
    add_package(NEW, "present")
    (OLD / "half_deleted-1.0.dist-info").mkdir()
    assert reinstall() == ["blinker==1.0", "flask==1.0", "pytest"]
    assert reinstall() == []


def test_a_package_from_a_folder_or_a_url_is_never_sought_in_a_registry(reinstall):
    git = {"vcs_info": {"vcs": "git", "commit_id": "abc"}, "subdirectory": "lib"}
    add_package(OLD, "app", needs=["mine"])
    add_package(OLD, "mine", origin={"url": "file:///mine", "dir_info": {"editable": True}})
    add_package(OLD, "ours", origin={"url": "ssh://host/ours", **git})
    add_package(OLD, "wheel", origin={"url": "file:///wheel.whl", "archive_info": {}})
    assert reinstall() == [
        "--editable file:///mine",
        "ours @ git+ssh://host/ours@abc#subdirectory=lib",
        "wheel @ file:///wheel.whl",
        "app==1.0",
    ]


def test_a_failure_is_named_and_stops_nothing(reinstall, capsys):
    add_package(OLD, "broken")
    add_package(OLD, "fine")
    assert reinstall() == ["broken==1.0", "fine==1.0"]
    errors = capsys.readouterr().err
    assert "NOT installed" in errors
    assert errors.endswith("-m pip install broken==1.0\n")
    assert "fine" not in errors.replace(str(Path.cwd()), "")
