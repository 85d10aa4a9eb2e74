"""Whose work a file is, as far as the download says."""

from typing import NamedTuple


class Student(NamedTuple):
    """A student or a group, with their id in a course system and the name of that system.

    Args:
        is_garbled: whether the name is not Unicode in the download, so that it may be misread.
        other_reading: who else the file names can stand for; see `canvas.py`.
        is_guess: whether the download gives no reason to prefer this reading to the other.
        email: their address, if the download has it. Without a student number it is the `id` too.
    """

    name: str
    id: str = ""
    system: str = ""
    is_garbled: bool = False
    other_reading: Student | None = None
    is_guess: bool = False
    email: str = ""
