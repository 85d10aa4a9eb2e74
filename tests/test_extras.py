"""The advice on installing an extra fits the installation, and needs no checkout."""

import sys
import tomllib

import pytest

from paxos_engine import extras
from tests.layers import ROOT


def test_the_requirements_are_those_of_the_package():
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    for extra, requirements in extras.REQUIREMENTS.items():
        assert list(requirements) == project["optional-dependencies"][extra]


@pytest.mark.parametrize(
    ("installer", "command"),
    [
        ("pip", "'/my env/python' -m pip install"),
        ("pipx", "pipx inject --include-apps paxos-tui"),
        ("uv", "uv pip install --python '/my env/python'"),
    ],
)
def test_the_command_installs_beside_the_running_program(tmp_path, monkeypatch, installer, command):
    environment = tmp_path / "paxos-tui"
    environment.mkdir()
    if installer == "pipx":
        (environment / "pipx_metadata.json").touch()
    monkeypatch.setattr(sys, "prefix", str(environment))
    monkeypatch.setattr(sys, "executable", "/my env/python")
    monkeypatch.setattr(extras, "find_spec", lambda name: installer != "uv")
    assert extras.install_command("dask") == f"{command} 'dask[distributed]>=2026.1'"
