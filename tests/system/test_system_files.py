"""What systems put into folders is told apart from people's files."""

import shutil

import pytest

from paxos_engine.lessons.catalog import BUILT_IN, _lesson_files
from paxos_engine.scenarios import shipped
from paxos_engine.system.system_files import is_system_file
from paxos_tui.console import themes
from paxos_tui.manual_pages import _pages_in
from paxos_tui.marking.files import Folder, visible_entries
from paxos_tui.site.build import _copy_folder
from paxos_tui.site.wheel import _is_shipped
from tests.layers import ROOT


@pytest.mark.parametrize(
    "name",
    [
        "lost+found", ".DS_Store", "._log-000001", "Icon\r", "Desktop.ini", "$RECYCLE.BIN",
        "mine.py:Zone.Identifier", ".Trash-1000", ".nfs00000000012a4f0b00000003",
    ],
)  # fmt: skip
def test_a_file_of_the_system(name: str) -> None:
    assert is_system_file(name)


@pytest.mark.parametrize("name", ["log-000001", ".git", "_mine.py", "Icon", "my-desktop.ini"])
def test_a_file_of_a_person(name: str) -> None:
    assert not is_system_file(name)


def littered(source, tmp_path):
    """Copy a folder as macOS does to a memory stick, with a binary twin beside each file."""
    copy = shutil.copytree(source, tmp_path / source.name)
    for path in list(copy.rglob("*")):
        path.with_name(f"._{path.name}").write_bytes(b"\0\5\x16\7\xff")
    (copy / "desktop.ini").touch()
    (copy / "lost+found").mkdir()
    return copy


def test_they_are_no_themes(tmp_path, monkeypatch):
    expected = themes.load_shipped()
    folder = littered(themes._data(), tmp_path)
    monkeypatch.setattr(themes, "_data", lambda: folder)
    assert themes.load_shipped.__wrapped__() == expected


def test_they_are_no_scenarios(tmp_path, monkeypatch):
    expected = shipped._names()
    folder = littered(shipped._folder(), tmp_path)
    monkeypatch.setattr(shipped, "_folder", lambda: folder)
    assert shipped._names() == expected


def test_they_are_no_lessons(tmp_path):
    assert len(_lesson_files(littered(BUILT_IN, tmp_path))) == len(_lesson_files(BUILT_IN))


def test_they_are_no_pages(tmp_path):
    guide = ROOT / "docs/guide"
    assert list(_pages_in(littered(guide, tmp_path))) == list(_pages_in(guide))


def test_they_are_no_work_of_a_student(tmp_path):
    (tmp_path / "lost+found").mkdir()
    for name in ("ada.py", "ada.py:Zone.Identifier", "Icon\r"):
        (tmp_path / name).touch()
    assert [entry.path.name for entry in visible_entries(Folder(tmp_path))] == ["ada.py"]


def test_they_are_not_published(tmp_path):
    _copy_folder(littered(ROOT / "themes", tmp_path), tmp_path / "site")
    assert not any(is_system_file(path.name) for path in (tmp_path / "site").iterdir())
    assert (tmp_path / "site/paxos-safe.toml").exists()
    assert not _is_shipped("paxos_tui/docs/._tour.md")
