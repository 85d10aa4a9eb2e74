"""A file or folder that a course system has named."""

from dataclasses import dataclass
from typing import Final

from paxos_tui.marking.files import Entry
from paxos_tui.marking.student import Student

ATTEMPT_DIGITS: Final = 20
"""Numbers of attempts are padded to this length, so that they sort as text."""


@dataclass(frozen=True, slots=True)
class Upload:
    """A file or folder of a download, with what its name says.

    Args:
        file_name: the name that the student gave it; empty for a folder that the system has made.
        attempt: sorts a student's attempts by time.
        tiebreak: tells apart students who have one name and no id.
    """

    entry: Entry
    student: Student
    file_name: str = ""
    attempt: str = ""
    tiebreak: str = ""
