"""What systems put into folders is told apart from people's files."""

from __future__ import annotations

import pytest

from paxos_engine.system_files import is_system_file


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
