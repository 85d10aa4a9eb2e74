"""The scenarios that ship with the program."""

from __future__ import annotations

from importlib import resources
from typing import Final

from paxos_engine.scenarios.model import Scenario
from paxos_engine.scenarios.parser import parse_scenario

SUFFIX: Final = ".toml"


def shipped_scenarios() -> list[Scenario]:
    """Return all built-in scenarios, sorted by id, with the museum (M) scenarios last."""
    folder = resources.files("paxos_engine.scenarios") / "canon"
    files = [file for file in folder.iterdir() if file.name.endswith(SUFFIX)]
    texts = {file.name.removesuffix(SUFFIX): file.read_text(encoding="utf-8") for file in files}
    return [parse_scenario(texts[name], name) for name in sorted(texts, key=_order)]


def _order(name: str) -> tuple[bool, str]:
    return name.startswith("M"), name


def shipped_scenario(name: str) -> Scenario | None:
    """Return the built-in scenario with the id `name`, ignoring case, or None."""
    return next((s for s in shipped_scenarios() if s.id.lower() == name.lower()), None)
