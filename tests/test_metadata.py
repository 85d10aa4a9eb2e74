"""The package metadata declares only dependencies that are used, in versions that work."""

import re
import tomllib
from importlib.metadata import version
from pathlib import Path

from packaging.requirements import Requirement

ROOT = Path(__file__).parent.parent


def test_every_package_that_is_required_is_imported() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    imported = {"pip"}  # `site` runs it with `python -m`
    for package in ("paxos_engine", "paxos_tui"):
        for path in (ROOT / package).rglob("*.py"):
            source = path.read_text(encoding="utf-8")
            imported |= {*re.findall(r"^ *(?:from|import) (\w+)", source, re.MULTILINE)}
    imported = {{"zmq": "pyzmq", "yaml": "PyYAML"}.get(module, module) for module in imported}
    assert {
        re.split(r"[^\w-]", requirement)[0] for requirement in project["dependencies"]
    } <= imported


def test_an_install_without_the_constraints_gets_no_untested_textual_or_click() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    allowed = {
        requirement.name: requirement.specifier
        for requirement in map(Requirement, project["dependencies"])
    }
    assert allowed["textual"] == f"=={version('textual')}"
    assert "9.0" not in allowed["click"]
