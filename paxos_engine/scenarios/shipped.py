"""The scenarios that ship with the program."""

from dataclasses import replace
from importlib import resources
from importlib.resources.abc import Traversable
from pathlib import Path
from typing import Final

from paxos_engine.scenarios.model import Scenario
from paxos_engine.scenarios.parser import parse_scenario
from paxos_engine.system.system_files import is_system_file

SUFFIX: Final = ".toml"

TOPICS: Final = {
    "Start here": ("S01", "S04", "S08", "S10b"),
    "Majorities": ("S02", "S17", "S18"),
    "Which value a leader must propose": ("S06", "S05", "S05b", "S20"),
    "Late, lost and repeated messages": ("S21", "S13", "S19", "S23", "S30"),
    "Crashes and disks": ("S10a", "S11", "S12", "S31"),
    "Leaders and partitions": ("S03", "S22", "S14", "S15", "S16", "S16b", "S16c"),
    "Gaps and snapshots": ("S07", "S24"),
    "New disks": ("S25b", "S25c", "S25"),
    "Clients, retries and reads": ("S09", "S29", "S32", "S26", "S28", "S27"),
    "Bugs of 2009": ("M01", "M02"),
}
"""The ids of all built-in scenarios, in the order in which to watch them."""

LATEST_EDITIONS: Final = {"S13": 2}
"""The scenarios whose run has changed. Saved branches need the files in `earlier_editions/`."""


def shipped_scenarios() -> list[Scenario]:
    """Return all built-in scenarios, sorted by id, with the museum (M) scenarios last."""
    return [_parse(name) for name in _names()]


def _names() -> list[str]:
    files = [file.name for file in _folder().iterdir() if not is_system_file(file.name)]
    names = [file.removesuffix(SUFFIX) for file in files if file.endswith(SUFFIX)]
    return sorted(names, key=_order)


def _parse(name: str) -> Scenario:
    return _read(_folder() / f"{name}{SUFFIX}", name, LATEST_EDITIONS.get(name, 1))


def _read(file: Traversable, name: str, edition: int) -> Scenario:
    return replace(parse_scenario(file.read_text(encoding="utf-8"), name), edition=edition)


def _folder(name: str = "canon") -> Traversable:
    return resources.files("paxos_engine.scenarios") / name


def _order(name: str) -> tuple[bool, str]:
    return name.startswith("M"), name


def shipped_scenario(name: str) -> Scenario | None:
    """Return the built-in scenario with the id `name`, ignoring case, or None."""
    return next((_parse(shipped) for shipped in _names() if shipped.lower() == name.lower()), None)


def shipped_edition(name: str, edition: int) -> Scenario | None:
    """Return one edition of a built-in scenario, or None."""
    latest = shipped_scenario(name)
    if latest is None or edition > latest.edition:
        return None
    if edition == latest.edition:
        return latest
    return _read(_folder("earlier_editions") / f"{latest.id}-{edition}{SUFFIX}", latest.id, edition)


def is_shipped_file(path: Path) -> bool:
    """Return whether a file is one of the program's own scenarios or lessons."""
    return path.resolve().is_relative_to(Path(__file__).resolve().parents[1])


def scenarios_by_topic() -> dict[str, list[Scenario]]:
    """Return the built-in scenarios, grouped as in `TOPICS`."""
    by_id = {scenario.id: scenario for scenario in shipped_scenarios()}
    return {topic: [by_id[name] for name in names] for topic, names in TOPICS.items()}


def next_scenario_id(scenario: Scenario) -> str:
    """Return the id that follows a built-in scenario in `TOPICS`, or "" if none does."""
    ids = [name for names in TOPICS.values() for name in names]
    return ids[ids.index(scenario.file) + 1] if scenario.file in ids[:-1] else ""
