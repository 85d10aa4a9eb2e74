"""Fills in `index.html` with what it needs before any other file has arrived."""

import base64
import hashlib
import json
import re
from pathlib import Path
from typing import Final

from paxos_engine.lessons.catalog import Course
from paxos_engine.scenarios.shipped import shipped_scenarios
from paxos_tui.site.parts import PYTHON
from paxos_tui.site.wheel import data_folder

VIEW_TITLES: Final = {
    "course": "The course",
    "scenarios": "The list of scenarios",
    "lab": "The lab",
    "single": "The lab, with one decision",
    "grade": "The grader",
}

NEEDED_SUFFIXES: Final = (".js", ".wasm", ".zip", ".json")
"""The files without which the site does not start."""

MOVING_PARTS: Final = re.compile(r'(?m)^(#\w+\{animation:|<g id="\w+" visibility="hidden">).*\n')
"""The lines of a picture from `docs/tools/svg.py` that its still frame does not need."""


def complete_page(assets: Path, course: Course) -> None:
    """Move `startup.js` into the page, with the titles and the names of files that it needs."""
    startup = assets / "startup.js"
    script = startup.read_text(encoding="utf-8")
    startup.unlink()
    script_hash = base64.b64encode(hashlib.sha256(script.encode()).digest()).decode()
    needed = sorted(path.name for path in assets.iterdir() if path.suffix in NEEDED_SUFFIXES)
    data = {"titles": titles(course), "files": [f"ASSETS/{name}" for name in needed]}
    index = assets / "index.html"
    page = index.read_text(encoding="utf-8")
    page = page.replace("PYTHON_VERSION", PYTHON)
    page = page.replace("STARTUP_HASH", f"sha256-{script_hash}")
    page = page.replace("STARTUP_SCRIPT", script)
    page = page.replace("PAGE_DATA", json.dumps(data).replace("<", r"\u003c"))
    index.write_text(page, encoding="utf-8")


def write_still_picture(folder: Path) -> None:
    """Write the introduction's picture as it looks without motion."""
    moving = (data_folder("docs") / "pictures/failover.svg").read_text(encoding="utf-8")
    (folder / "failover-still.svg").write_text(MOVING_PARTS.sub("", moving), encoding="utf-8")


def titles(course: Course) -> dict[str, str]:
    """Return what each address opens, by the address in lower case."""
    found = dict(VIEW_TITLES)
    for lesson in course.lessons:
        title = f"Lesson {lesson.label}: {lesson.scenario.title}"
        found.setdefault(f"lesson={lesson.scenario.id.lower()}", title)
        found[f"lesson={lesson.label}"] = title  # a number goes first, as in `Course.find`
    for scenario in shipped_scenarios():
        name = scenario.id.lower()
        found[f"scenario={name}"] = f"Scenario {scenario.id}: {scenario.title}"
        found[f"wrong={name}"] = f"Scenario {scenario.id}, with a wrong rule: {scenario.title}"
    return found
