"""Finds the pages of the manual, which are installed with the program."""

from collections.abc import Mapping
from importlib import resources
from importlib.resources.abc import Traversable
from pathlib import Path, PurePath
from typing import Final

from paxos_engine.system.system_files import is_system_file

SECTIONS: Final = {"guide": "Guide", "reference": "Reference", "": "Figures, and for contributors"}
"""The headings of the list of pages, by folder."""

TOUR: Final = "tour"
"""The first page of the guide, although it is not in its folder."""


def sections() -> Mapping[str, Mapping[str, Traversable]]:
    """Return the files of the manual by section and name, from the package or the checkout."""
    packaged = resources.files("paxos_tui") / "docs"
    root = packaged if packaged.is_dir() else Path(__file__).parents[1] / "docs"
    by_folder = {folder: _pages_in(root / folder) for folder in SECTIONS}
    by_folder["guide"] = {TOUR: by_folder[""].pop(TOUR), **by_folder["guide"]}
    return {SECTIONS[folder]: files for folder, files in by_folder.items()}


def _pages_in(folder: Traversable) -> dict[str, Traversable]:
    files = [file for file in folder.iterdir() if not is_system_file(file.name)]
    files.sort(key=lambda file: file.name)
    return {PurePath(file.name).stem: file for file in files if file.name.endswith(".md")}


def title_of(page: Traversable) -> str:
    """Return the first heading of a page."""
    return page.read_text(encoding="utf-8").partition("\n")[0].removeprefix("# ")
